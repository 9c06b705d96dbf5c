package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An update that follows a received signal does not change that signal's meaning unnoticed. */
class ReceiveOrderTest {
  private record Observed(int approved, @Nullable Throwable refusal, List<String> warnings) {}

  private static Integer approve(WorkflowContext context, String form) {
    AtomicInteger amount = new AtomicInteger(2_000);
    AtomicBoolean decided = new AtomicBoolean();
    context.<Integer, Integer>onUpdate(
        "change",
        Integer.class,
        Integer.class,
        _ -> {
          if (decided.get() && !form.equals("unguarded")) {
            throw new IllegalStateException("decided");
          }
        },
        amount::getAndSet);
    if (form.equals("with a signal handler")) {
      context.onSignal("add", Integer.class, amount::addAndGet);
    }
    Callable<String> receive = () -> context.receive("approve", String.class);
    Callable<String> timeout =
        () -> {
          context.sleep(Duration.ofDays(1));
          return "";
        };
    Callable<String> never =
        () -> {
          context.await(() -> false);
          return "";
        };
    switch (form) {
      case "race" -> context.race(List.of(receive, () -> context.receive("reject", String.class)));
      case "timer" -> context.race(List.of(timeout, receive));
      case "condition" -> context.race(List.of(receive, never));
      case "nested loser" ->
          context.race(List.of(receive, () -> context.race(List.of(timeout, never))));
      case "all" -> context.all(List.of(receive));
      case "nested" -> context.all(List.of(() -> context.any(List.of(receive))));
      default -> context.receive("approve", String.class);
    }
    decided.set(true);
    return amount.get();
  }

  /** The owner's death lets the update reach the inbox before the code has resumed. */
  private static Observed changeAfterApproval(String form) {
    return changeAfterApproval(form, VirtualCluster.of(3));
  }

  private static Observed changeAfterApproval(String form, SimulatedCluster.Builder builder) {
    var type =
        WorkflowType.of("purchase", 1, String.class, Integer.class, ReceiveOrderTest::approve);
    try (VirtualCluster cluster = builder.register(type).open()) {
      var run = cluster.start(type, "p", form);
      cluster.advance(Duration.ofMinutes(1));
      run.signal("approve", "");
      cluster.killOwner("p");
      Throwable refusal = catchThrowable(() -> run.update("change", Integer.class, 999_900));
      return new Observed(
          run.result(),
          refusal,
          cluster.client().warnings("p", cluster.describe("p").summary().run()).stream()
              .map(RunWarning::kind)
              .toList());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"guarded", "race", "timer", "condition", "nested loser", "all", "nested"})
  @Tag("long")
  void aValidatorSeesWhatTheCodeDidWithTheSignal(String form) {
    for (int seed = 1; seed <= 8; seed++) {
      for (Owners owners : List.of(Owners.LEADER, Owners.EVERY_NODE)) {
        Observed observed =
            changeAfterApproval(form, VirtualCluster.of(3).seed(seed).owners(owners));

        assertThat(observed.approved()).as("seed %d, %s", seed, owners).isEqualTo(2_000);
        assertThat(observed.refusal()).isInstanceOf(UpdateFailedException.class);
        assertThat(observed.warnings()).isEmpty();
      }
    }
  }

  @Test
  void anUnguardedUpdateIsReportedAsLate() {
    assertThat(changeAfterApproval("unguarded"))
        .isEqualTo(new Observed(2_000, null, List.of(RunWarning.LATE_MESSAGE)));
  }

  @Test
  void aRunWithSignalHandlersKeepsThatOrderToo() {
    Observed observed = changeAfterApproval("with a signal handler");

    assertThat(observed.approved()).isEqualTo(2_000);
    assertThat(observed.refusal()).isInstanceOf(UpdateFailedException.class);
    assertThat(observed.warnings()).isEmpty();
  }

  /** Takes the approval only after an hour. */
  private static Integer approveLater(WorkflowContext context, String form) {
    AtomicInteger amount = new AtomicInteger(2_000);
    context.<Integer, Integer>onUpdate(
        "change",
        Integer.class,
        Integer.class,
        next -> {
          if (next < 0) {
            throw new IllegalArgumentException("negative");
          }
        },
        amount::getAndSet);
    context.onSignal("set", Integer.class, amount::set);
    context.sleep(Duration.ofHours(1));
    if (form.equals("poll")) {
      var _ = context.poll("approve", String.class).orElseThrow();
    } else {
      context.receive("approve", String.class);
    }
    return amount.get();
  }

  @ParameterizedTest
  @CsvSource({
    "receive, approve change, true",
    "receive, approve set, true",
    "poll, approve change, true",
    "receive, change approve, false",
    "receive, approve rejected, false",
    "receive, change set restart approve, false",
    "receive, change set restart approve set, true",
    "receive, approve change kill, true",
    "receive, approve change deploy, true",
    "receive, approve deploy change, true",
    "receive, change deploy approve, false"
  })
  void aHandlerThatOvertakesAWaitingSignalIsReported(String form, String events, boolean warns) {
    var type =
        WorkflowType.of("purchase", 1, String.class, Integer.class, ReceiveOrderTest::approveLater);
    try (VirtualCluster cluster = VirtualCluster.of(3).register(type).open()) {
      cluster.start(type, "p", form);
      for (String event : events.split(" ", -1)) {
        var run = cluster.client().handle("p", Integer.class);
        cluster.advance(Duration.ofMinutes(1));
        switch (event) {
          case "approve" -> run.signal("approve", "");
          case "set" -> run.signal("set", 999_900);
          case "change" -> run.update("change", Integer.class, 999_900);
          case "rejected" ->
              assertThat(catchThrowable(() -> run.update("change", Integer.class, -1)))
                  .isInstanceOf(UpdateFailedException.class);
          case "deploy" -> cluster.deploy(type);
          case "restart" -> cluster.client().restart("p", 4);
          default -> cluster.killOwner("p");
        }
      }
      cluster.advance(Duration.ofHours(2));

      assertThat(cluster.client().handle("p", Integer.class).result())
          .isEqualTo(events.contains("rejected") ? 2_000 : 999_900);
      assertThat(cluster.client().warnings("p", cluster.describe("p").summary().run()))
          .extracting(RunWarning::kind)
          .isEqualTo(warns ? List.of(RunWarning.CODE) : List.of());
    }
  }

  @ParameterizedTest
  @CsvSource({"approve set, true", "set approve, false"})
  void aSignalThatIsOvertakenBeforeAContinuationIsReported(String signals, boolean warns) {
    var type =
        WorkflowType.<Integer, Integer>of(
            "purchase",
            1,
            Integer.class,
            Integer.class,
            (context, approved) -> {
              if (approved > 0) {
                return context.receive("approve", Integer.class) + approved;
              }
              AtomicInteger amount = new AtomicInteger(2_000);
              context.onSignal("set", Integer.class, amount::set);
              context.sleep(Duration.ofHours(1));
              return context.continueAsNew(amount.get());
            });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "p", 0);
      long first = cluster.describe("p").summary().run();
      for (String signal : signals.split(" ", -1)) {
        run.signal(signal, 7);
      }
      cluster.advance(Duration.ofHours(2));

      assertThat(run.result()).isEqualTo(14);
      assertThat(cluster.client().warnings("p", first))
          .extracting(RunWarning::kind)
          .isEqualTo(warns ? List.of(RunWarning.CODE) : List.of());
    }
  }
}

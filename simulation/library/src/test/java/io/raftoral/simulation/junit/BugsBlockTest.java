package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A bug stops a run until a fix is deployed, or an operator lets its exception through. */
class BugsBlockTest {
  private static final String NPE = NullPointerException.class.getName();

  private final List<String> calls = new ArrayList<>();

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("order", 1, String.class, String.class, code);
  }

  private static VirtualCluster open(Owners owners, WorkflowType<?, ?> type) {
    VirtualCluster cluster = VirtualCluster.of(3).owners(owners).register(type).open();
    List.of("a", "b").forEach(cluster::allowBugs);
    return cluster;
  }

  private void step(WorkflowContext context, String name) {
    context.sideEffect(name, Boolean.class, _ -> calls.add(name)).withTimeout(ofHours(1)).call();
  }

  private WorkflowType<String, String> order(Runnable bug) {
    return type((context, _) ->
        context.saga(saga -> {
          step(context, "charge");
          saga.compensateWith(() -> step(context, "refund"));
          bug.run();
          return context.receive("ship", String.class);
        }));
  }

  private static void dereferenceNull() {
    throw new NullPointerException("no address");
  }

  private static List<String> groups(VirtualCluster cluster) {
    cluster.advance(ofSeconds(3));
    return cluster.client().failingSteps().stream()
        .map(group -> group.count() + " " + group.step() + ": " + group.failureType())
        .toList();
  }

  private static RunStatus status(VirtualCluster cluster, String id) {
    cluster.advance(ofSeconds(3));
    return cluster.describe(id).summary().status();
  }

  static Stream<Owners> owners() {
    return Stream.of(Owners.LEADER, Owners.EVERY_NODE);
  }

  static Stream<Throwable> exceptions() {
    return Stream.of(
        new NullPointerException(),
        new ClassCastException(),
        new StringIndexOutOfBoundsException(),
        new ArithmeticException(),
        new NoSuchMethodError(),
        new IllegalArgumentException(),
        new IllegalStateException(new NullPointerException()),
        new AssertionError());
  }

  @ParameterizedTest
  @MethodSource("exceptions")
  void onlyTheListedExceptionsBlock(Throwable thrown) {
    var type =
        order(() -> {
          if (thrown instanceof Error error) {
            throw error;
          }
          throw (RuntimeException) thrown;
        });
    boolean isBug = !thrown.getClass().getSimpleName().matches("Illegal.*|Assertion.*");
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      cluster.allowBugs("a");
      cluster.start(type, "a", "");

      assertThat(status(cluster, "a")).isEqualTo(isBug ? RunStatus.RUNNING : RunStatus.FAILED);
      assertThat(calls.contains("refund")).isEqualTo(!isBug);
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void blockedRunsAreGroupedUntilADeploymentResumesThem(Owners owners) {
    var broken = order(BugsBlockTest::dereferenceNull);
    try (VirtualCluster cluster = open(owners, broken)) {
      var a = cluster.start(broken, "a", "");
      cluster.start(broken, "b", "");
      assertThat(groups(cluster)).containsExactly("2 #code: " + NPE);

      cluster.restart(cluster.killOwner("a"));
      cluster.advance(ofHours(1));
      assertThat(groups(cluster)).containsExactly("2 #code: " + NPE);
      FailingStepGroup group = cluster.client().failingSteps().getFirst();
      assertThat(group.waiting()).isEqualTo(2);
      assertThat(group.sampleMessage()).contains("no address", "BugsBlockTest.java:");
      for (RunFilter filter : List.of(group.filter(), group.messages().getFirst().filter())) {
        assertThat(cluster.client().search(RunSearch.ALL.withFilter(filter)).matches()).hasSize(2);
      }

      // The fixed code only waits, so no journal entry shows that the bug is gone.
      cluster.deploy(order(() -> {}));
      assertThat(groups(cluster)).isEmpty();
      a.signal("ship", "shipped");
      assertThat(a.result()).isEqualTo("shipped");
      assertThat(calls).containsExactly("charge", "charge");
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void anOperatorLetsOneExceptionThroughAtATime(Owners owners) {
    var type =
        type((context, _) ->
            context.saga(saga -> {
              AtomicBoolean returned = new AtomicBoolean();
              context.onSignal("returned", Boolean.class, returned::set);
              saga.compensateWith(() -> {
                context.await(returned::get);
                step(context, "refund");
              });
              saga.compensateWith(BugsBlockTest::dereferenceNull);
              saga.compensateWith(BugsBlockTest::dereferenceNull);
              dereferenceNull();
              return "";
            }));
    try (VirtualCluster cluster = open(owners, type)) {
      var run = cluster.start(type, "a", "");
      int requests = 0;
      for (String step : List.of("#code", "#compensation", "#compensation")) {
        assertThat(groups(cluster)).containsExactly("1 " + step + ": " + NPE);
        assertThatThrownBy(() -> cluster.client().failStep("a", "#signal other"))
            .isInstanceOf(RefusedException.class);
        String requestId = "request-" + requests++;
        cluster.client().failStep("a", step, requestId);
        cluster.advance(ofSeconds(3));
        cluster.client().failStep("a", step, requestId);
      }

      // No entry records the decisions yet, and the next owner still follows them.
      cluster.restart(cluster.killOwner("a"));
      assertThat(groups(cluster)).isEmpty();
      run.signal("returned", true);
      assertThat(status(cluster, "a")).isEqualTo(RunStatus.FAILED);
      assertThat(calls).containsExactly("refund");
    }
  }

  private static WorkflowType<String, String> account(AtomicBoolean broken) {
    // Compiled code reuses one instance of such an exception.
    NullPointerException preallocated = new NullPointerException();
    return type((context, _) -> {
      AtomicInteger balance = new AtomicInteger();
      context.onSignal(
          "deposit",
          Integer.class,
          (Integer amount) -> {
            if (broken.get() && amount > 1) {
              throw preallocated;
            }
            balance.addAndGet(amount);
          });
      context.receive("close", String.class);
      return balance.toString();
    });
  }

  @ParameterizedTest
  @MethodSource("owners")
  void anOperatorDropsOneSignalAndTheOthersWait(Owners owners) {
    AtomicBoolean broken = new AtomicBoolean(true);
    var type = account(broken);
    try (VirtualCluster cluster = open(owners, type)) {
      cluster.allowHandlerFailures("a");
      var run = cluster.start(type, "a", "");
      List.of(1, 20, 1, 300).forEach(amount -> run.signal("deposit", amount));

      for (int dropped = 0; dropped < 2; dropped++) {
        assertThat(groups(cluster)).containsExactly("1 #signal deposit: " + NPE);
        cluster.client().failStep("a", "#signal deposit");
      }
      run.signal("close", "");
      assertThat(run.result()).isEqualTo("2");
      assertThat(groups(cluster)).isEmpty();
    }
  }

  @ParameterizedTest
  @MethodSource("owners")
  void aRetryReplaysTheRunAndLosesNoSignal(Owners owners) {
    AtomicBoolean broken = new AtomicBoolean(true);
    var type = account(broken);
    try (VirtualCluster cluster = open(owners, type)) {
      var run = cluster.start(type, "a", "");
      List.of(1, 20, 300).forEach(amount -> run.signal("deposit", amount));
      run.signal("close", "");
      assertThat(groups(cluster)).hasSize(1);
      cluster.client().retryStep("a", "");
      assertThat(groups(cluster)).hasSize(1);

      broken.set(false);
      cluster.client().retryStep("a", "#signal deposit");
      assertThat(run.result()).isEqualTo("321");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"validator", "handler", "saga", "branch"})
  void anUpdateFailsInsteadOfBlocking(String place) {
    var type =
        type((context, _) -> {
          Callable<String> bug =
              () -> {
                dereferenceNull();
                return "";
              };
          context.<String, String>onUpdate(
              "change",
              String.class,
              String.class,
              _ -> {
                if (place.equals("validator")) {
                  dereferenceNull();
                }
              },
              _ -> {
                switch (place) {
                  case "saga" ->
                      context.saga(_ -> {
                        dereferenceNull();
                        return "";
                      });
                  case "branch" -> context.all(List.of(bug));
                  default -> dereferenceNull();
                }
                return "";
              });
          return context.receive("close", String.class);
        });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "a", "");

      assertThatThrownBy(() -> run.update("change", String.class, ""))
          .isInstanceOf(UpdateFailedException.class);
      run.signal("close", "closed");
      assertThat(run.result()).isEqualTo("closed");
    }
  }

  @Test
  void aSimulatedTestFailsAtOnceWithTheStack() {
    var type = order(BugsBlockTest::dereferenceNull);

    assertThatThrownBy(
            () -> {
              try (VirtualCluster cluster = VirtualCluster.of(3).register(type).open()) {
                cluster.start(type, "a", "").result();
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll(NPE + ": no address", "\tat ", "dereferenceNull", "allowBugs");
  }

  @Test
  void aStoredRunStillFails() {
    var type =
        order(BugsBlockTest::dereferenceNull).withOldRules(OldRules.NONE.inFormat(Format.TENTH));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      cluster.start(type, "a", "");

      assertThat(status(cluster, "a")).isEqualTo(RunStatus.FAILED);
    }
  }
}

package io.raftoral.simulation.junit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages, timers and children take effect in the order of the log, and no handler is cut off. */
class MessageOrderTest {
  private static final List<Owners> OWNERS = List.of(Owners.LEADER, Owners.EVERY_NODE);

  private final List<String> calls = new ArrayList<>();

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  private static final WorkflowType<String, String> SLEEPER =
      type("sleeper", (context, seconds) -> sleep(context, Integer.parseInt(seconds)));

  private static String sleep(WorkflowContext context, int seconds) {
    context.sleep(ofSeconds(seconds));
    return "";
  }

  private String step(WorkflowContext context, String name, int seconds) {
    context
        .sideEffect(
            name,
            Boolean.class,
            _ -> SimulatedCall.taking(ofSeconds(seconds)).call(() -> calls.add(name)))
        .withTimeout(ofMinutes(5))
        .call();
    return "";
  }

  private static List<String> warnings(VirtualCluster cluster) {
    return cluster.client().stream(RunFilter.ALL).toList().stream()
        .flatMap(run -> cluster.client().warnings(run.workflowId(), run.run()).stream())
        .map(RunWarning::kind)
        .distinct()
        .toList();
  }

  /** Sends an update without waiting for its result. */
  private static CompletableFuture<Answer> sendUpdate(VirtualCluster cluster, String name) {
    int owner = cluster.nodes().indexOf(cluster.owner("w")) + 1;
    byte[] value = "\"\"".getBytes(StandardCharsets.UTF_8);
    return cluster
        .engine(owner)
        .requests()
        .execute(new Request.Signal("w", name, name, value, true));
  }

  // Timers, children and signals

  @ParameterizedTest
  @ValueSource(strings = {"sleep", "await", "receive", "race", "child"})
  @Tag("long")
  void anAuctionClosesOnTimeBehindSlowHandlers(String form) {
    var auction =
        type(
            "auction",
            (context, _) -> {
              AtomicInteger highest = new AtomicInteger();
              context.onSignal(
                  "bid",
                  Integer.class,
                  bid -> {
                    step(context, "check", 3);
                    highest.set(bid);
                  });
              Callable<String> withdrawn = () -> context.receive("withdraw", String.class);
              switch (form) {
                case "sleep" -> sleep(context, 10);
                case "await" -> context.await(() -> highest.get() > 1_000, ofSeconds(10));
                case "receive" -> context.receive("withdraw", String.class, ofSeconds(10));
                case "race" -> context.race(List.of(withdrawn, () -> sleep(context, 10)));
                default -> context.startChild(SLEEPER, "c", "10").result();
              }
              return highest.toString();
            });
    for (Owners owners : OWNERS) {
      try (VirtualCluster cluster =
          VirtualCluster.of(3).owners(owners).register(auction, SLEEPER).open()) {
        var run = cluster.start(auction, "w", "");
        var start = cluster.now().plusMillis(500);
        for (int bid = 0; bid < 40; bid++) {
          cluster
              .session()
              .runFor(Duration.between(cluster.now(), start.plusSeconds(bid)), () -> false);
          run.signal("bid", bid);
        }

        assertThat(run.result()).as("%s", owners).isEqualTo("9");
      }
    }
  }

  /** Event {@code n} occurs in second {@code 2n + 2}, while a slow handler excludes all code. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  @Tag("long")
  void eventsThatPileUpKeepTheirOrder(int seed) {
    List<String> kinds =
        new Random(seed)
            .ints(8, 0, 4)
            .mapToObj(List.of("timer", "child", "signal", "receive")::get)
            .toList();
    var type =
        type(
            "w",
            (context, _) -> {
              List<Integer> order = new ArrayList<>();
              context.onSignal("busy", String.class, _ -> step(context, "busy", 30));
              context.onSignal("event", Integer.class, order::add);
              List<Callable<Boolean>> branches = new ArrayList<>();
              for (int n : IntStream.range(0, kinds.size()).boxed().toList().reversed()) {
                branches.add(() -> {
                  switch (kinds.get(n)) {
                    case "timer" -> sleep(context, 2 * n + 2);
                    case "child" -> context.startChild(SLEEPER, "c" + n, "" + (2 * n + 2)).result();
                    case "receive" -> context.receive("letter" + n, Integer.class);
                    default -> {
                      return false;
                    }
                  }
                  return order.add(n);
                });
              }
              context.all(branches);
              context.await(() -> order.size() == kinds.size());
              return order.toString();
            });
    Owners owners = OWNERS.get(seed % 2);
    try (VirtualCluster cluster =
        VirtualCluster.of(3).seed(seed).owners(owners).register(type, SLEEPER).open()) {
      var run = cluster.start(type, "w", "");
      var start = cluster.now();
      cluster.session().runFor(ofMillis(500), () -> false);
      run.signal("unreceived", "");
      run.signal("busy", "");
      for (int n = 0; n < kinds.size(); n++) {
        cluster
            .session()
            .runFor(Duration.between(cluster.now(), start.plusSeconds(2L * n + 2)), () -> false);
        switch (kinds.get(n)) {
          case "signal" -> run.signal("event", n);
          case "receive" -> run.signal("letter" + n, n);
          default -> {}
        }
      }
      cluster.session().runFor(ofSeconds(1), () -> false);
      if (seed > 4) {
        cluster.restartAll();
      }

      assertThat(run.result()).as("%s", kinds).isEqualTo("[0, 1, 2, 3, 4, 5, 6, 7]");
    }
  }

  @ParameterizedTest
  @CsvSource({"5, approved", "15, expired"})
  void aTimeoutOfABlockedRunCountsOnlyTheSignalsThatCameInTime(int second, String expected) {
    AtomicBoolean broken = new AtomicBoolean(true);
    var type =
        type(
            "w",
            (context, _) -> {
              AtomicBoolean approved = new AtomicBoolean();
              context.onSignal("approve", Boolean.class, approved::set);
              context.onSignal("note", Integer.class, n -> approved.set(broken.get() && 1 / n > 0));
              boolean inTime = context.await(approved::get, ofSeconds(10));
              step(context, "notify", 0);
              return inTime ? "approved" : "expired";
            });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      cluster.allowBugs("w");
      var run = cluster.start(type, "w", "");
      run.signal("note", 0);
      cluster.advance(ofSeconds(second));
      run.signal("approve", true);
      cluster.advance(ofSeconds(20));
      broken.set(false);
      cluster.client().retryStep("w", "");

      assertThat(run.result()).isEqualTo(expected);
    }
  }

  @Test
  void aLoopProcessesAnItemThatArrivesWhileAnotherHandlerDelaysItsTimeout() {
    var type =
        type(
            "w",
            (context, _) -> {
              List<String> work = new ArrayList<>();
              context.onSignal("ping", String.class, _ -> step(context, "ping", 20));
              context.onSignal("add", String.class, work::add);
              while (context.await(() -> !work.isEmpty(), ofSeconds(10))) {
                step(context, work.removeFirst(), 0);
              }
              return "";
            });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "w", "");
      run.signal("ping", "");
      cluster.advance(ofSeconds(15));
      run.signal("add", "item");
      run.result();

      assertThat(calls).containsExactly("ping", "item");
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  // Updates

  /** Holds a seat for ten seconds, and then releases it in five. */
  private WorkflowType<String, String> seat(String form) {
    return type(
            "w",
            (context, _) -> {
              AtomicBoolean answered = new AtomicBoolean();
              context.onSignal("ping", String.class, _ -> step(context, "ping", 0));
              context.<String, String>onUpdate(
                  "confirm",
                  String.class,
                  String.class,
                  _ -> {},
                  _ -> {
                    answered.set(true);
                    return step(context, "confirm", 0);
                  });
              Callable<String> hold =
                  () ->
                      context.saga(saga -> {
                        saga.compensateWith(() -> {
                          if (form.equals("awaits")) {
                            context.await(answered::get);
                          } else if (form.equals("receives")) {
                            context.receive("returned", String.class, ofSeconds(4));
                          }
                          step(context, "release", 5);
                        });
                        sleep(context, form.matches("loses|cancelled") ? 60 : 10);
                        throw new IllegalStateException("expired");
                      });
              Callable<String> swallowing =
                  () -> {
                    try {
                      return hold.call();
                    } catch (IllegalStateException _) {
                      return "expired";
                    }
                  };
              Callable<String> awaiting =
                  () -> {
                    context.await(answered::get);
                    return "";
                  };
              return switch (form) {
                case "returns" -> swallowing.call();
                case "carries on" -> swallowing.call() + awaiting.call();
                case "sibling carries on" -> context.any(List.of(hold, awaiting));
                case "branch" -> context.all(List.of(hold)).getFirst();
                case "loses" -> context.race(List.of(hold, () -> sleep(context, 10)));
                case "cleans up" -> {
                  try {
                    yield hold.call();
                  } finally {
                    context.shielded(() -> step(context, "audit", 5));
                  }
                }
                default -> hold.call();
              };
            })
        .withQuery("state", String.class, (_, _) -> "visible");
  }

  @ParameterizedTest
  @CsvSource({
    "fails, ping release",
    "cancelled, release",
    "returns, ping release",
    "branch, ping release",
    "loses, ping release",
    "cleans up, ping release audit",
    "carries on, ping release confirm",
    "sibling carries on, ping release confirm",
    "awaits, confirm ping release",
    "receives, confirm ping release"
  })
  @Tag("long")
  void anUpdateWaitsForACompensation(String form, String expected) {
    var type = seat(form);
    for (Owners owners : OWNERS) {
      calls.clear();
      try (VirtualCluster cluster = VirtualCluster.of(3).owners(owners).register(type).open()) {
        var run = cluster.start(type, "w", "");
        cluster.advance(ofSeconds(10));
        if (form.equals("cancelled")) {
          run.cancel("by the test");
        }
        cluster.advance(ofSeconds(1));
        var _ = sendUpdate(cluster, "confirm");
        run.signal("ping", "");
        assertThat(run.query("state", String.class)).isEqualTo("visible");
        cluster.advance(ofSeconds(1));
        if (owners.equals(Owners.LEADER)) {
          cluster.restart(cluster.killOwner("w"));
        }
        cluster.advance(ofSeconds(30));

        assertThat(cluster.describe("w").summary().status().ended()).isTrue();
        assertThat(String.join(" ", calls.stream().distinct().toList())).isEqualTo(expected);
      }
    }
  }

  @Test
  void theCallerOfAWaitingUpdateLearnsThatTheRunHasEnded() {
    var type = seat("fails");
    try (VirtualCluster cluster = VirtualCluster.of(3).register(type).open()) {
      var run = cluster.start(type, "w", "");
      cluster.advance(ofSeconds(11));

      assertThatThrownBy(() -> run.update("confirm", String.class, ""))
          .isInstanceOfSatisfying(
              RefusedException.class,
              refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.RUN_ENDED));
    }
  }

  @Test
  void anUpdateWaitsWhileOnlyTheChildOfASagaCompensates() {
    var child = seat("cancelled");
    var parent =
        type(
            "parent",
            (context, _) -> {
              context.<String, String>onUpdate(
                  "confirm", String.class, String.class, _ -> {}, _ -> "confirmed");
              return context.saga(_ -> {
                var _ = context.startChild(child, "c", "");
                sleep(context, 10);
                throw new IllegalStateException("expired");
              });
            });
    try (VirtualCluster cluster = VirtualCluster.of(3).register(parent, child).open()) {
      var run = cluster.start(parent, "w", "");
      cluster.advance(ofSeconds(11));

      assertThatThrownBy(() -> run.update("confirm", String.class, ""))
          .isInstanceOfSatisfying(
              RefusedException.class,
              refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.RUN_ENDED));
      assertThat(calls).containsExactly("release");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aValidatorSeesTheResultOfARaceWhoseLoserIsSlow(boolean endsAtOnce) {
    var type =
        type(
            "w",
            (context, _) -> {
              AtomicBoolean decided = new AtomicBoolean();
              context.<String, String>onUpdate(
                  "change",
                  String.class,
                  String.class,
                  _ -> {
                    if (decided.get()) {
                      throw new IllegalStateException("decided");
                    }
                  },
                  value -> value);
              context.race(
                  List.<Callable<String>>of(
                      () -> step(context, "fast", 1), () -> step(context, "slow", 4)));
              decided.set(true);
              return endsAtOnce ? "" : sleep(context, 60);
            });
    try (VirtualCluster cluster = VirtualCluster.of(3).register(type).open()) {
      var run = cluster.start(type, "w", "");
      cluster.advance(ofSeconds(2));

      assertThatThrownBy(() -> run.update("change", String.class, ""))
          .isInstanceOf(UpdateFailedException.class)
          .hasMessageContaining("decided");
    }
  }

  @Test
  void anUpdateWaitsForTheCleanupOfCancelledCode() {
    var type =
        type(
            "w",
            (context, _) -> {
              context.<String, String>onUpdate(
                  "confirm", String.class, String.class, _ -> {}, _ -> "confirmed");
              try {
                return sleep(context, 600);
              } finally {
                context.shielded(() -> step(context, "release", 5));
              }
            });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "w", "");
      cluster.client().cancel("w", "stop");
      cluster.advance(ofSeconds(2));

      assertThatThrownBy(() -> run.update("confirm", String.class, ""))
          .isInstanceOfSatisfying(
              RefusedException.class,
              refused -> assertThat(refused.code()).isEqualTo(RefusedException.Code.RUN_ENDED));
      assertThat(calls).containsExactly("release");
    }
  }

  // Continue-as-new

  @ParameterizedTest
  @CsvSource({"true, false", "true, true", "false, false"})
  void aContinuationTakesMessagesOnlyWhileAHandlerAwaitsOne(boolean approves, boolean everyNode) {
    var type =
        type(
            "w",
            (context, input) -> {
              if (!input.isEmpty()) {
                return context.receive("deposit", String.class);
              }
              AtomicBoolean approved = new AtomicBoolean();
              context.onSignal("approve", String.class, _ -> approved.set(true));
              context.onSignal("deposit", String.class, _ -> step(context, "lost deposit", 0));
              context.onSignal(
                  "refund",
                  String.class,
                  _ -> step(context, "refund " + context.await(approved::get, ofSeconds(60)), 90));
              sleep(context, 5);
              return context.continueAsNew("next");
            });
    Owners owners = everyNode ? Owners.EVERY_NODE : Owners.LEADER;
    try (VirtualCluster cluster = VirtualCluster.of(3).owners(owners).register(type).open()) {
      var run = cluster.start(type, "w", "");
      run.signal("refund", "");
      cluster.advance(ofSeconds(20));
      cluster.restartAll();
      if (approves) {
        run.signal("approve", "");
      } else {
        cluster.advance(ofSeconds(60));
      }
      run.signal("deposit", "kept");

      assertThat(run.result()).isEqualTo("kept");
      assertThat(calls).containsExactly("refund " + approves);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "sleep, main, true",
    "child, main, true",
    "sleep, handler, true",
    "sleep, handler after return, true",
    "await, main, false",
    "await, handler, false",
    "fulfilled await, main, true"
  })
  void aContinuationFinishesTheHandlersThatAReturnWould(
      String wait, String caller, boolean finishes) {
    var type =
        type(
            "w",
            (context, input) -> {
              if (!input.isEmpty()) {
                return context.receive("deposit", String.class);
              }
              AtomicBoolean closing = new AtomicBoolean();
              context.onSignal("deposit", String.class, _ -> step(context, "lost deposit", 0));
              context.onSignal(
                  "refund",
                  String.class,
                  _ -> {
                    switch (wait) {
                      case "sleep" -> sleep(context, 60);
                      case "child" -> context.startChild(SLEEPER, "c", "60").result();
                      case "await" -> context.await(() -> false);
                      default -> context.await(closing::get);
                    }
                    step(context, "credit note", 0);
                  });
              context.onSignal(
                  "roll",
                  String.class,
                  _ -> {
                    sleep(context, 10);
                    context.continueAsNew("next");
                  });
              sleep(context, caller.equals("handler") ? 600 : 5);
              closing.set(true);
              return caller.equals("main") ? context.continueAsNew("next") : "";
            });
    try (VirtualCluster cluster = VirtualCluster.of(3).register(type, SLEEPER).open()) {
      var run = cluster.start(type, "w", "");
      run.signal("refund", "");
      if (!caller.equals("main")) {
        run.signal("roll", "");
      }
      cluster.advance(ofSeconds(20));
      run.signal("deposit", "kept");
      cluster.restartAll();

      assertThat(run.result()).isEqualTo("kept");
      assertThat(calls).isEqualTo(finishes ? List.of("credit note") : List.of());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {Format.TENTH, Format.ELEVENTH})
  void aHandlerThatCatchesTheCancellationOfAContinuationIsReported(int format) {
    var type =
        type(
                "w",
                (context, input) -> {
                  context.onSignal(
                      "deposit",
                      String.class,
                      _ -> {
                        var _ = catchThrowable(() -> context.await(() -> false));
                      });
                  sleep(context, 5);
                  return input.isEmpty() ? context.continueAsNew("next") : input;
                })
            .withOldRules(OldRules.NONE.inFormat(format));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "w", "");
      run.signal("deposit", "");
      run.result();

      assertThat(warnings(cluster)).containsExactly(RunWarning.LATE_MESSAGE);
    }
  }
}

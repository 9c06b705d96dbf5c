package io.raftoral.simulation.junit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Request;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A run's end accounts for every message that it accepted, and every step that it took. */
class RunEndTest {
  private final List<String> calls = new ArrayList<>();

  private static WorkflowType<Integer, Integer> type(WorkflowCode<Integer, Integer> code) {
    return WorkflowType.of("account", 1, Integer.class, Integer.class, code);
  }

  /** Returns a type whose runs are like the stored runs of an edition. */
  private static WorkflowType<Integer, Integer> type(
      int edition, WorkflowCode<Integer, Integer> code) {
    return type(code).withOldRules(OldRules.ofEdition(edition));
  }

  private static VirtualCluster open(WorkflowType<?, ?>... types) {
    return VirtualCluster.of(1).register(types).open();
  }

  private int step(WorkflowContext context, String name, long ms) {
    return context
        .sideEffect(
            name,
            Integer.class,
            _ -> {
              SimulatedCall.taking(ofMillis(ms)).run(() -> calls.add(name));
              return 0;
            })
        .withTimeout(Duration.ofMinutes(5))
        .withFinishOnCancel()
        .call();
  }

  private int sleep(WorkflowContext context, long seconds) {
    context.sleep(ofSeconds(seconds));
    return 0;
  }

  /** The kinds of warnings of all runs. */
  private static List<String> warnings(VirtualCluster cluster) {
    return cluster.client().stream(RunFilter.ALL).toList().stream()
        .flatMap(run -> cluster.client().warnings(run.workflowId(), run.run()).stream())
        .map(RunWarning::kind)
        .distinct()
        .toList();
  }

  private static RunStatus status(VirtualCluster cluster) {
    return cluster.describe("w").summary().status();
  }

  /** Starts with a balance of 0 and continues as new. The next run returns its final balance. */
  private WorkflowType<Integer, Integer> account(WorkflowCode<AtomicInteger, ?> first) {
    return type((context, initial) -> {
      AtomicInteger balance = new AtomicInteger(initial);
      context.onSignal("deposit", Integer.class, (Integer amount) -> balance.addAndGet(amount));
      context.onUpdate("add", Integer.class, Integer.class, _ -> {}, balance::addAndGet);
      if (initial == 0) {
        balance.set(100);
        first.run(context, balance);
      }
      sleep(context, 1);
      return balance.get();
    });
  }

  private WorkflowType<Integer, Integer> account(
      int edition, WorkflowCode<AtomicInteger, ?> first) {
    return account(first).withOldRules(OldRules.ofEdition(edition));
  }

  @ParameterizedTest(name = "edition {0}, cleanup {1}")
  @CsvSource({"2, step", "3, step", "3, unshielded", "3, sleep", "3, fork", "3, handlers"})
  void aDepositDuringTheCleanupOfAContinuationReachesTheNextRunExceptInAStoredRun(
      int edition, String cleanup) {
    var type =
        account(
            edition,
            (context, balance) -> {
              Callable<Integer> release = () -> step(context, "release", 5_000);
              try {
                return context.<Integer>continueAsNew(balance.get());
              } finally {
                switch (cleanup) {
                  case "step" -> context.shielded(release::call);
                  case "sleep" -> context.shielded(() -> sleep(context, 5));
                  case "fork" -> context.shielded(() -> context.all(List.of(release, release)));
                  case "handlers" -> {
                    context.shielded(release::call);
                    context.shielded(() -> context.await(context::handlersFinished));
                  }
                  default -> release.call();
                }
              }
            });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      run.signal("deposit", 7);

      assertThat(run.result()).isEqualTo(edition == 3 ? 107 : 100);
      assertThat(warnings(cluster)).isEqualTo(edition == 3 ? List.of() : List.of("late-message"));
    }
  }

  @Test
  void anUpdateDuringThatCleanupIsAnsweredByTheNextRun() {
    var type =
        account((context, balance) -> {
          try {
            return context.<Integer>continueAsNew(balance.get());
          } finally {
            context.shielded(() -> step(context, "release", 3_000));
          }
        });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));

      assertThat(run.update("add", Integer.class, 7)).isEqualTo(107);
      assertThat(run.result()).isEqualTo(107);
    }
  }

  @ParameterizedTest(name = "edition {0}, cleanup in {1}")
  @CsvSource({"2, main", "3, main", "2, handler", "3, handler"})
  void aDepositAfterAHandlersContinuationReachesTheNextRunExceptInAStoredRun(
      int edition, String place) {
    var type =
        account(
            edition,
            (context, balance) -> {
              context.onSignal(
                  "roll",
                  Integer.class,
                  (Integer _) -> {
                    try {
                      context.continueAsNew(balance.get());
                    } finally {
                      context.shielded(() -> sleep(context, place.equals("handler") ? 5 : 0));
                    }
                  });
              if (place.equals("main")) {
                context.shielded(() -> step(context, "release", 9_000));
              }
              return sleep(context, 60);
            });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      run.signal("roll", 0);
      cluster.advance(ofSeconds(1));
      run.signal("deposit", 7);

      assertThat(run.result()).isEqualTo(edition == 3 ? 107 : 100);
      // The input does not reflect the main code's step either.
      List<String> overtaken = place.equals("main") ? List.of("outcome-unknown") : List.of();
      assertThat(warnings(cluster)).isEqualTo(edition == 3 ? overtaken : List.of("late-message"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cleanupThatAwaitsAMessageGetsItWithAWarning(boolean inBranch) {
    var type =
        account((context, balance) -> {
          Callable<Integer> confirm =
              () -> {
                sleep(context, 5);
                context.await(() -> balance.get() > 100);
                return 0;
              };
          try {
            return context.<Integer>continueAsNew(balance.get());
          } finally {
            context.shielded(() -> inBranch ? context.any(List.of(confirm)) : confirm.call());
          }
        });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      run.signal("deposit", 7);

      assertThat(run.result()).isEqualTo(100);
      assertThat(warnings(cluster)).containsExactly("late-message");
    }
  }

  @Test
  void aMessageIsHandledIfTheCodeReturnsAfterFailedCleanupThatSlept() {
    var type =
        type((context, _) -> {
          AtomicInteger balance = new AtomicInteger();
          context.onSignal("deposit", Integer.class, (Integer each) -> balance.addAndGet(each));
          try {
            try {
              return context.<Integer>continueAsNew(0);
            } finally {
              context.shielded(() -> 1 / sleep(context, 5));
            }
          } catch (ArithmeticException _) {
            return balance.get();
          }
        });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      run.signal("deposit", 7);

      assertThat(run.result()).isEqualTo(7);
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  @Test
  void handlersRunAgainIfFailedCleanupReplacesTheContinuation() {
    var type =
        account((context, balance) -> {
          try {
            try {
              return context.<Integer>continueAsNew(balance.get());
            } finally {
              context.shielded(() -> 1 / step(context, "release", 5_000));
            }
          } catch (ArithmeticException _) {
            return 0;
          }
        });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      run.signal("deposit", 7);

      assertThat(run.result()).isEqualTo(107);
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  @ParameterizedTest(name = "edition {0}, after {1} s")
  @CsvSource({"2, 5", "3, 5", "3, 1"})
  void aHandlersContinuationCompensatesTheSagaOfTheMainCodeExceptInAStoredRun(
      int edition, int seconds) {
    var type =
        account(
            edition,
            (context, balance) -> {
              context.onSignal("roll", Integer.class, (Integer _) -> context.continueAsNew(1));
              return context.saga(saga -> {
                step(context, "charge", 3_000);
                saga.compensateWith(() -> step(context, "refund", 10));
                sleep(context, 60);
                return step(context, "ship", 10);
              });
            });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(seconds));
      run.signal("roll", 0);

      assertThat(run.result()).isEqualTo(1);
      assertThat(calls).isEqualTo(edition == 3 ? List.of("charge", "refund") : List.of("charge"));
      assertThat(warnings(cluster))
          .isEqualTo(edition == 3 ? List.of() : List.of("compensation-incomplete"));
    }
  }

  @ParameterizedTest(name = "in a branch: {0}")
  @ValueSource(booleans = {false, true})
  void aSagaThatEndsDuringTheCleanupOfAContinuingHandlerCompensates(boolean inBranch) {
    var type =
        account((context, _) -> {
          context.onSignal(
              "roll",
              Integer.class,
              (Integer _) -> {
                try {
                  context.continueAsNew(1);
                } finally {
                  context.shielded(() -> sleep(context, 10));
                }
              });
          Callable<Integer> order =
              () ->
                  context.saga(saga -> {
                    saga.compensateWith(() -> step(context, "refund", 10));
                    step(context, "charge", 10);
                    return sleep(context, 5);
                  });
          return inBranch ? context.any(List.of(order)) : order.call();
        });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      run.signal("roll", 0);
      cluster.advance(ofSeconds(5));
      cluster.restartAll();

      assertThat(run.result()).isEqualTo(1);
      assertThat(calls).containsExactly("charge", "refund");
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "saga, charge refund, ''",
    "all, charge charge refund, ''",
    "bounded all, charge, outcome-unknown",
    "any, charge, outcome-unknown",
    "shielded saga, charge, outcome-unknown",
    "no saga, charge, outcome-unknown"
  })
  void aStepThatAHandlersContinuationOvertakesIsCompensatedOrReported(
      String form, String steps, String warning) {
    var type =
        account((context, _) -> {
          context.onSignal("roll", Integer.class, (Integer _) -> context.continueAsNew(1));
          Callable<Integer> charge = () -> step(context, "charge", 3_000);
          Callable<Integer> order =
              () ->
                  context.saga(saga -> {
                    switch (form) {
                      case "all" -> context.all(List.of(charge, charge));
                      case "bounded all" -> context.all(List.of(charge, charge), 1);
                      case "any" -> context.any(List.of(charge));
                      default -> charge.call();
                    }
                    saga.compensateWith(() -> step(context, "refund", 10));
                    return 0;
                  });
          return switch (form) {
            case "shielded saga" -> context.shielded(order::call);
            case "no saga" -> charge.call();
            default -> order.call();
          };
        });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      run.signal("roll", 0);

      assertThat(run.result()).isEqualTo(1);
      assertThat(String.join(" ", calls)).isEqualTo(steps);
      assertThat(String.join(" ", warnings(cluster))).isEqualTo(warning);
    }
  }

  @Test
  void aFailureThatReplacesAHandlersContinuationIsReported() {
    var type =
        account((context, _) -> {
          context.onSignal("roll", Integer.class, (Integer _) -> context.continueAsNew(1));
          throw new IllegalStateException("unexpected " + step(context, "check", 3_000));
        });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      run.signal("roll", 0);
      cluster.advance(ofSeconds(5));

      assertThat(status(cluster)).isEqualTo(RunStatus.FAILED);
      assertThat(warnings(cluster)).contains("unhandled-message");
    }
  }

  @Test
  void aSagaWhoseOwnCodeContinuesKeepsItsSteps() {
    var type =
        account((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> step(context, "refund", 10));
              step(context, "charge", 10);
              return context.<Integer>continueAsNew(1);
            }));
    try (VirtualCluster cluster = open(type)) {
      assertThat(cluster.start(type, "w", 0).result()).isEqualTo(1);
      assertThat(calls).containsExactly("charge");
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  @ParameterizedTest(name = "edition {0}")
  @ValueSource(ints = {2, 3})
  void aCompensationThatContinuesSkipsNoOtherExceptInAStoredRun(int edition) {
    var type =
        account(
            edition,
            (context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> step(context, "refund", 10));
                  saga.compensateWith(() -> context.continueAsNew(1));
                  throw new IllegalStateException("sold out");
                }));
    try (VirtualCluster cluster = open(type)) {
      assertThat(cluster.start(type, "w", 0).result()).isEqualTo(1);
      assertThat(calls).isEqualTo(edition == 3 ? List.of("refund") : List.of());
      assertThat(warnings(cluster))
          .isEqualTo(edition == 3 ? List.of() : List.of("compensation-incomplete"));
    }
  }

  private int book(WorkflowContext context, String name, long ms, boolean cleansUpInSaga) {
    Runnable cleanup = () -> context.shielded(() -> sleepMs(context, 500));
    try {
      return context.saga(saga -> {
        saga.compensateWith(() -> step(context, "cancel " + name, 10));
        try {
          return step(context, "book " + name, ms);
        } finally {
          if (cleansUpInSaga) {
            cleanup.run();
          }
        }
      });
    } finally {
      if (!cleansUpInSaga) {
        cleanup.run();
      }
    }
  }

  private static int sleepMs(WorkflowContext context, long ms) {
    context.sleep(ofMillis(ms));
    return 0;
  }

  @ParameterizedTest(name = "edition {0}, cleanup in the saga: {1}")
  @CsvSource({"2, true", "3, true", "3, false"})
  void aSagaThatLosesARaceDuringCleanupIsCompensatedOrReportedAlsoInAStoredRun(
      int edition, boolean inSaga) {
    var type =
        type(
            edition,
            (context, _) ->
                context.race(
                    List.<Callable<Integer>>of(
                        () -> book(context, "a", 2_000, inSaga),
                        () -> book(context, "b", 2_200, inSaga))));
    try (VirtualCluster cluster = open(type)) {
      cluster.start(type, "w", 0).result();

      boolean compensates = edition == 3 && inSaga;
      assertThat(calls.contains("cancel b")).isEqualTo(compensates);
      assertThat(calls).contains("book a", "book b").doesNotContain("cancel a");
      assertThat(warnings(cluster)).isEqualTo(compensates ? List.of() : List.of("outcome-unknown"));
    }
  }

  private int order(WorkflowContext context, int input) {
    return context.saga(saga -> {
      saga.compensateWith(() -> step(context, "refund", 10));
      step(context, "charge", 10);
      return sleep(context, 3_600) + input;
    });
  }

  /** A class, because the markers of a lambda may be attributed to the others in its file. */
  private static final class WithMarker implements WorkflowCode<Integer, Integer> {
    @Override
    public Integer run(WorkflowContext context, Integer input) {
      return context.changed("fee") ? 1 : 0;
    }
  }

  @Test
  void sagasThatTimedOutDuringAnOutageCompensateAfterARollback() {
    var marked = type(new WithMarker());
    var plain = type(this::order);
    try (VirtualCluster cluster =
        VirtualCluster.of(1).owners(Owners.EVERY_NODE).register(marked).open()) {
      var withMarker = cluster.engine(1).views().announcedTypes();
      cluster.deploy(plain);
      StartOptions options = StartOptions.DEFAULT.withTimeout(ofSeconds(10));
      for (int i = 0; i < 6; i++) {
        cluster.client().start("account", "w" + i, "0", options);
      }
      cluster.advance(ofSeconds(2));
      // The restarted node will own its runs before the cluster learns that it lacks the marker.
      var _ =
          cluster.engine(1).requests().execute(new Request.Announce(1, "n1", withMarker, "stale"));
      cluster.advance(ofSeconds(1));
      cluster.engine(1).makeDurable();
      cluster.kill("n1");
      cluster.session().runFor(ofSeconds(15), () -> false);
      cluster.restart("n1");
      cluster.session().runFor(ofSeconds(15), () -> false);
      assertThat(calls).as("the replay waits for the announcement").doesNotContain("refund");
      cluster.deploy(plain);
      cluster.advance(ofSeconds(30));

      assertThat(cluster.client().stream(RunFilter.ALL))
          .allMatch(run -> run.status() == RunStatus.TIMED_OUT);
      assertThat(Collections.frequency(calls, "refund")).isEqualTo(6);
    }
  }

  @ParameterizedTest(name = "owner dies: {0}")
  @ValueSource(booleans = {true, false})
  void refusedConnectionsDoNotRuleOutTheAttemptOfAnEarlierOwner(boolean ownerDies) {
    AtomicBoolean refuses = new AtomicBoolean(!ownerDies);
    var type =
        type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> step(context, "refund", 10));
              return context
                  .sideEffect(
                      "charge",
                      Integer.class,
                      _ -> {
                        if (refuses.getAndSet(true)) {
                          throw new ConnectException("refused");
                        }
                        return SimulatedCall.taking(ofSeconds(30)).call(() -> 0);
                      })
                  .withTimeout(Duration.ofHours(1))
                  .withRetry(
                      RetryPolicy.exponential(2, ofSeconds(5))
                          .notExecutedOn(List.of(ConnectException.class)))
                  .call();
            }));
    try (VirtualCluster cluster = open(type)) {
      cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      cluster.restartAll();
      cluster.advance(ofSeconds(2));
      // The doubt must survive a replay.
      cluster.restartAll();
      cluster.advance(ofSeconds(60));

      assertThat(calls).containsExactly("refund");
      assertThat(warnings(cluster)).isEqualTo(ownerDies ? List.of("outcome-unknown") : List.of());
    }
  }

  @ParameterizedTest(name = "edition {0}, timed: {1}")
  @CsvSource({"2, false", "3, false", "3, true"})
  void aCancelledHandlersCompensationGetsTheSignalThatItAwaitsAlsoInAStoredRun(
      int edition, boolean timed) {
    var type =
        type(
            edition,
            (context, _) -> {
              AtomicBoolean confirmed = new AtomicBoolean();
              context.onSignal("confirm", Integer.class, (Integer _) -> confirmed.set(true));
              context.onSignal(
                  "order",
                  Integer.class,
                  (Integer _) ->
                      context.saga(saga -> {
                        saga.compensateWith(() -> {
                          if (timed) {
                            context.await(confirmed::get, Duration.ofDays(1));
                          } else {
                            context.await(confirmed::get);
                          }
                          step(context, "refund", 10);
                        });
                        return sleep(context, 60);
                      }));
              return sleep(context, 60);
            });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      run.signal("order", 0);
      cluster.advance(ofSeconds(1));
      run.cancel("by the test");
      cluster.advance(ofSeconds(1));
      cluster.restartAll();
      run.signal("confirm", 0);
      cluster.advance(ofSeconds(5));

      assertThat(calls).containsExactly("refund");
      assertThat(status(cluster)).isEqualTo(RunStatus.CANCELLED);
    }
  }

  @Test
  void codeContinuesAfterAnAllThatWasRefusedForItsSize() {
    var type =
        type((context, _) -> {
          try {
            return context.all(Collections.<Callable<Integer>>nCopies(200_000, () -> 0), 2).size();
          } catch (LimitExceededException _) {
            return step(context, "split", 10) + sleep(context, 5);
          }
        });
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      cluster.restartAll();

      assertThat(run.result()).isZero();
      assertThat(calls).containsExactly("split");
    }
  }

  @ParameterizedTest(name = "with a handler: {0}")
  @ValueSource(booleans = {false, true})
  void aQueryIsAnsweredWhileACancelledStepFinishes(boolean hasHandler) {
    var type =
        type(
                (context, _) -> {
                  ReplicatedVar<Integer> stage = context.replicated("stage", Integer.class, 0);
                  if (hasHandler) {
                    context.onSignal("ping", Integer.class, (Integer _) -> {});
                  }
                  stage.set(1);
                  return step(context, "charge", 90_000);
                })
            .withQuery(
                "stage", Integer.class, (state, _) -> state.variable("stage", Integer.class, 0));
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      run.cancel("by the test");

      assertThat(run.query("stage", Integer.class)).isEqualTo(1);
      assertThat(calls).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"timer", "branch", "child"})
  void anEventPrecedesLaterSignals(String event) {
    var child = WorkflowType.of("child", 1, Integer.class, Integer.class, (c, _) -> sleep(c, 10));
    var type =
        type((context, _) -> {
          context.onSignal("work", Integer.class, (Integer _) -> step(context, "work", 1_200));
          switch (event) {
            case "timer" -> sleep(context, 10);
            case "branch" -> context.any(List.<Callable<Integer>>of(() -> sleep(context, 10)));
            default -> context.startChild(child, "c", 0).result();
          }
          step(context, "due", 1);
          return sleep(context, 600);
        });
    try (VirtualCluster cluster = open(type, child)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      Instant start = cluster.now();
      for (int i = 1; i <= 30; i++) {
        run.signal("work", i);
        cluster
            .session()
            .runFor(Duration.between(cluster.now(), start.plusSeconds(i)), () -> false);
      }
      cluster.advance(ofSeconds(30));

      assertThat(calls.indexOf("due")).isBetween(10, 14);
    }
  }

  @ParameterizedTest(name = "edition {0}")
  @ValueSource(ints = {2, 3})
  void aShieldedBoundedAllThatLosesARaceStartsNoFurtherItemExceptInAStoredRun(int edition) {
    var type =
        type(
            edition,
            (context, _) -> {
              List<Callable<Integer>> items =
                  IntStream.range(0, 6)
                      .<Callable<Integer>>mapToObj(_ -> () -> step(context, "item", 2_000))
                      .toList();
              return context.shielded(() ->
                  context.race(
                      List.<Callable<Integer>>of(
                          () -> context.all(items, 2).size(), () -> sleep(context, 1))));
            });
    try (VirtualCluster cluster = open(type)) {
      assertThat(cluster.start(type, "w", 0).result()).isZero();
      assertThat(calls).hasSize(edition == 3 ? 2 : 6);
      assertThat(warnings(cluster).contains("code")).isEqualTo(edition == 2);
    }
  }

  @ParameterizedTest(name = "edition {0}")
  @ValueSource(ints = {2, 3})
  void aCancelledAnyWhoseFirstBranchHasFailedEndsAsCancelledExceptInAStoredRun(int edition) {
    var type =
        type(
            edition,
            (context, zero) ->
                context.any(
                    List.<Callable<Integer>>of(
                        () -> Integer.parseInt("-", zero), () -> sleep(context, 60))));
    try (VirtualCluster cluster = open(type)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      run.cancel("by the test");
      cluster.advance(ofSeconds(1));

      assertThat(status(cluster)).isEqualTo(edition == 3 ? RunStatus.CANCELLED : RunStatus.FAILED);
      assertThat(warnings(cluster)).isEqualTo(edition == 3 ? List.of() : List.of("code"));
    }
  }

  @Test
  void anAnyOfAStoredRunThatLosesARaceAfterAFailureIsNotReported() {
    var type =
        type(
            2,
            (context, zero) -> {
              Callable<Integer> quote =
                  () ->
                      context.any(
                          List.<Callable<Integer>>of(() -> 1 / zero, () -> sleep(context, 60)));
              return context.race(List.<Callable<Integer>>of(quote, () -> sleep(context, 5)));
            });
    try (VirtualCluster cluster = open(type)) {
      assertThat(cluster.start(type, "w", 0).result()).isZero();
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  @ParameterizedTest(name = "edition {0}")
  @ValueSource(ints = {2, 3})
  void aShieldedRaceOfACompensatingChildEndsWithItsTimerExceptInAStoredRun(int edition) {
    var child =
        WorkflowType.of(
                "child",
                1,
                Integer.class,
                Integer.class,
                (context, _) ->
                    context.<Integer, RuntimeException>saga(saga -> {
                      saga.compensateWith(() -> sleep(context, 600));
                      return sleep(context, 60);
                    }))
            .withOldRules(OldRules.ofEdition(edition));
    var type =
        type(
            edition,
            (context, _) -> {
              ChildWorkflow<Integer> started = context.startChild(child, "c", 0);
              try {
                return sleep(context, 60);
              } finally {
                context.shielded(() ->
                    context.race(
                        List.<Callable<Integer>>of(started::result, () -> sleep(context, 5))));
              }
            });
    try (VirtualCluster cluster = open(type, child)) {
      SimulatedRun<Integer> run = cluster.start(type, "w", 0);
      cluster.advance(ofSeconds(1));
      run.cancel("by the test");
      cluster.advance(ofSeconds(30));

      assertThat(status(cluster).ended()).isEqualTo(edition == 3);
      cluster.advance(Duration.ofMinutes(10));
      assertThat(warnings(cluster).contains("code")).isEqualTo(edition == 2);
    }
  }
}

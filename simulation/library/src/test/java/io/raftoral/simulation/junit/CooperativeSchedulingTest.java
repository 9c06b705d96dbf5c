package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Scheduling;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests {@link Scheduling#COOPERATIVE}, under which a run's branches and message handlers execute
 * one at a time, and can therefore share its fields.
 */
class CooperativeSchedulingTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration DAY = Duration.ofDays(1);

  /** External calls by operation key, as a service that deduplicates would see them. */
  private final Map<String, String> calls = new LinkedHashMap<>();

  private WorkflowCode<String, String> code = (_, input) -> input;

  private final WorkflowType<String, String> plain =
      WorkflowType.of(
          "plain", 1, String.class, String.class, (context, input) -> code.run(context, input));

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(plain)
          .register(Trial.class)
          .register(Plan.class, calls)
          .register(Campaign.class, calls)
          .reset(calls::clear)
          .build();

  @DistributedWorkflow
  static class Trial {
    @Replicated private boolean converted;

    public String run() {
      return Workflow.race(
          List.<Callable<String>>of(
              () -> {
                Workflow.await(() -> converted);
                return "converted";
              },
              () -> {
                Workflow.sleep(Duration.ofDays(14));
                return "expired";
              }));
    }

    @Signal
    public void convert() {
      converted = true;
    }
  }

  @DistributedWorkflow
  static class Plan {
    private final Map<String, String> bank;
    @Replicated private int cents = 1000;

    Plan(Map<String, String> bank) {
      this.bank = bank;
    }

    public int run() {
      Workflow.sleep(Duration.ofHours(1));
      return cents;
    }

    @Update
    public String upgrade() {
      cents = 5000;
      return charge();
    }

    @SideEffect(timeout = "1h")
    String charge() {
      bank.put(Workflow.operationKey(), "charge " + cents);
      return "receipt for " + cents;
    }
  }

  @DistributedWorkflow
  static class Campaign {
    private final Map<String, String> mails;

    Campaign(Map<String, String> mails) {
      this.mails = mails;
    }

    public boolean run(int count, int atOnce) {
      List<Integer> recipients = IntStream.range(0, count).boxed().toList();
      return Workflow.all(recipients, atOnce, this::mail).equals(recipients);
    }

    @SideEffect(timeout = "1h")
    int mail(int recipient) {
      mails.put(Workflow.operationKey(), "mail " + recipient);
      return recipient;
    }
  }

  private Effect<String> effect(String name) {
    return Workflow.context()
        .sideEffect(
            name,
            String.class,
            effect -> {
              calls.put(effect.operationKey(), name);
              return name;
            })
        .withTimeout(Duration.ofHours(1));
  }

  /** A call whose dependency is down for its first attempt, and that is retried after a day. */
  private String slowCall(String name) {
    return slowCall(name, true);
  }

  private String slowCall(String name, boolean finishesOnCancel) {
    return Workflow.context()
        .sideEffect(
            name,
            String.class,
            effect -> {
              if (effect.attempt() == 1) {
                throw new IOException("unavailable");
              }
              calls.put(effect.operationKey(), name);
              return name;
            })
        .withTimeout(Duration.ofHours(1))
        .withRetry(RetryPolicy.exponential(2, DAY))
        .withFinishOnCancel(finishesOnCancel)
        .call();
  }

  private static Callable<String> after(Duration delay, Callable<String> then) {
    return () -> {
      Workflow.sleep(delay);
      return then.call();
    };
  }

  private static Callable<String> when(BooleanSupplier condition, Callable<String> then) {
    return () -> {
      Workflow.await(condition);
      return then.call();
    };
  }

  /**
   * Submits an update directly to the engine, without waiting. A client would wait for the result,
   * so the handler's steps would be over before a fault could be injected at them.
   */
  private void submitUpdate(String name, String requestId, String json) {
    Session session = cluster.session();
    var _ =
        Objects.requireNonNull(session.control().engine(session.awaitUpToDateOwner("w")))
            .requests()
            .execute(
                new Request.Signal(
                    "w", requestId, name, json.getBytes(StandardCharsets.UTF_8), true));
  }

  private SimulatedRun<String> start(WorkflowCode<String, String> started) {
    code = started;
    SimulatedRun<String> run = cluster.start(plain, "w", "");
    cluster.advance(Duration.ofSeconds(1));
    return run;
  }

  @ParameterizedTest
  @EnumSource(Disaster.class)
  @Tag("long")
  void signalWinsRaceAgainstTimerWithACrashAtEveryStep(Disaster disaster) {
    cluster
        .everyStepOf(Trial::run, "w")
        .withRequestsAfter(Duration.ofDays(2), client -> client.handle("w").signal("convert", null))
        .withCheck(run -> assertThat(run.result()).isEqualTo("\"converted\""))
        .survives(disaster);
  }

  @ParameterizedTest
  @EnumSource(Disaster.class)
  @Tag("long")
  void updateChargesOnceWithACrashAtEveryStep(Disaster disaster) {

    cluster
        .everyStepOf(Plan::run, "w")
        .withRequestsAfter(MINUTE, _ -> submitUpdate("upgrade", "u1", "null"))
        .withCheck(run -> {
          assertThat(run.result()).isEqualTo("5000");
          assertThat(calls.values()).containsExactly("charge 5000");
          assertThat(cluster.client().handle("w").update("upgrade", "u1", String.class, null))
              .isEqualTo("receipt for 5000");
        })
        .survives(disaster);
  }

  @ParameterizedTest
  @EnumSource(Disaster.class)
  @Tag("long")
  void boundedFanOutSendsEachMailOnceWithACrashAtEveryStep(Disaster disaster) {
    cluster
        .everyStepOf(Campaign::run, "w", 7, 3)
        .withCheck(run -> {
          assertThat(run.result()).isEqualTo("true");
          assertThat(calls.values()).hasSize(7).doesNotHaveDuplicates();
        })
        .survives(disaster);
  }

  @Test
  @Tag("long")
  void twentyThousandItemsComplete() {
    assertThat(cluster.start(Campaign::run, "w", 20_000, 50).result()).isTrue();
    assertThat(calls).hasSize(20_000);
    assertThat(new HashSet<>(calls.values())).hasSize(20_000);
  }

  @Test
  void fanOutThatCannotFitIsRefusedBeforeItsFirstItem() {
    assertThatThrownBy(() -> cluster.start(Campaign::run, "w", 200_000, 50).result())
        .hasMessageContaining("none was started");
    assertThat(calls).isEmpty();
  }

  @Test
  void itemsDoNotStartAfterAFailure() {
    SimulatedRun<String> run =
        start((context, _) -> {
          List<Integer> started = new ArrayList<>();
          try {
            context.all(
                List.of(1, 2, 3, 4),
                2,
                item -> {
                  started.add(item);
                  context.sleep(MINUTE.multipliedBy(item));
                  throw new IllegalStateException();
                });
          } catch (IllegalStateException _) {
            return started.toString();
          }
          return "no failure";
        });
    assertThat(run.result()).isEqualTo("[1, 2]");
  }

  @Test
  void branchesShareVariablesAndWakeEachOther() {
    code =
        (context, _) -> {
          ReplicatedVar<Integer> count = context.replicated("count", Integer.class, 0);
          Callable<String> increment =
              () -> {
                effect("work").call();
                count.update(n -> n + 1);
                return "done";
              };
          return context
              .all(
                  List.of(
                      when(() -> count.get() == 2, () -> "saw " + count.get()),
                      increment,
                      increment))
              .toString();
        };
    cluster
        .everyStepOf(plain, "w", "")
        .withCheck(run -> assertThat(run.result()).isEqualTo("\"[saw 2, done, done]\""))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void effectSeesTheVariablesAsTheyWereWhenItWasCalled() {
    SimulatedRun<String> run =
        start((context, _) -> {
          ReplicatedVar<String> shared = context.replicated("shared", String.class, "");
          return context
              .all(
                  List.of("a", "b"),
                  item -> {
                    shared.set(item);
                    return context
                        .sideEffect("read", String.class, _ -> shared.get())
                        .withTimeout(Duration.ofHours(1))
                        .call();
                  })
              .toString();
        });
    assertThat(run.result()).isEqualTo("[a, b]");
  }

  @Test
  void handlerExcludesOtherCodeUntilItsEffectsHaveEnded() {
    SimulatedRun<String> run =
        start((context, _) -> {
          List<String> log = new ArrayList<>();
          context.onSignal(
              "pay",
              String.class,
              (String name) -> {
                log.add("begin " + name);
                context.all(List.of(name + 1, name + 2), this::slowCall);
                log.add("end " + name);
              });
          context.sleep(MINUTE);
          log.add("timer");
          return log.toString();
        });
    run.signal("pay", "a");
    run.signal("pay", "b");
    cluster.advance(Duration.ofHours(1));
    cluster.restartAll();
    assertThat(run.result()).isEqualTo("[begin a, end a, begin b, end b, timer]");
  }

  @Test
  void signalThatArrivedInTimeBeatsATimerThatExpiredBehindAHandler() {
    SimulatedRun<String> run =
        start((context, _) -> {
          context.onSignal("pay", String.class, this::slowCall);
          return context.race(
              List.of(
                  after(MINUTE, () -> "expired"),
                  () -> context.<String>receive("reply", String.class)));
        });
    run.signal("pay", "a");
    run.signal("reply", "in time");
    assertThat(run.result()).isEqualTo("in time");
  }

  @Test
  void timersThatExpiredDuringAnOutageFireInDeadlineOrder() {
    SimulatedRun<String> run =
        start((context, _) -> {
          List<Integer> fired = new ArrayList<>();
          context.all(
              List.of(5, 2, 4, 1, 3),
              minutes -> {
                context.sleep(MINUTE.multipliedBy(minutes));
                return fired.add(minutes);
              });
          return fired.toString();
        });
    cluster.nodes().forEach(cluster::kill);
    cluster.advance(MINUTE.multipliedBy(6));
    cluster.nodes().forEach(cluster::restart);
    assertThat(run.result()).isEqualTo("[1, 2, 3, 4, 5]");
  }

  @Test
  void loserOfARaceLeavesItsSignalInTheInbox() {
    SimulatedRun<String> run =
        start((context, _) -> {
          context.sleep(MINUTE);
          String first =
              context.race(
                  List.<Callable<String>>of(
                      () -> context.receive("a", String.class),
                      () -> context.receive("b", String.class)));
          return first + context.poll("a", String.class).orElse("lost");
        });
    run.signal("b", "1");
    run.signal("a", "2");
    assertThat(run.result()).isEqualTo("12");
  }

  @Test
  void conditionHoldsWhenItsBranchResumes() {
    SimulatedRun<String> run =
        start((context, _) -> {
          int[] inside = {0};
          return context
              .all(
                  List.of(1, 2, 3),
                  _ -> {
                    context.await(() -> inside[0] == 0);
                    int seen = ++inside[0];
                    context.sleep(MINUTE);
                    inside[0]--;
                    return seen;
                  })
              .toString();
        });
    assertThat(run.result()).isEqualTo("[1, 1, 1]");
  }

  @Test
  void conditionMayCallOperationsAndThrowsInItsOwnBranch() {
    SimulatedRun<String> run =
        start((context, _) -> {
          Instant start = context.now();
          List<String> items = new ArrayList<>(List.of("a"));
          return context.any(
              List.of(
                  when(() -> items.getFirst().isEmpty(), () -> "empty"),
                  when(() -> context.now().isAfter(start.plus(MINUTE)), () -> "late"),
                  after(
                      DAY,
                      () -> {
                        items.clear();
                        return after(DAY, () -> "timer").call();
                      })));
        });
    assertThat(run.result()).isEqualTo("late");
  }

  @Test
  void readyHandlerFinishesAndWaitingHandlerIsCancelledWhenTheRunEnds() {
    SimulatedRun<String> run =
        start((context, _) -> {
          Set<String> reached = new HashSet<>();
          context.onUpdate(
              "await",
              String.class,
              String.class,
              (String _) -> {},
              (String state) -> {
                context.await(() -> reached.contains(state));
                return effect(state).call();
              });
          context.sleep(MINUTE);
          reached.add("shipped");
          return "done";
        });
    WorkflowHandle<?> handle = cluster.client().handle("w");
    submitUpdate("await", "u1", "\"shipped\"");
    submitUpdate("await", "u2", "\"returned\"");
    assertThat(run.result()).isEqualTo("done");
    assertThat(handle.update("await", "u1", String.class, "shipped")).isEqualTo("shipped");
    assertThatThrownBy(() -> handle.update("await", "u2", String.class, "returned"))
        .isInstanceOf(UpdateFailedException.class)
        .hasMessageContaining("ended while the handler was waiting");
  }

  @Test
  void runContinuesAsNewAfterItsHandlersHaveFinished() {
    SimulatedRun<String> run =
        start((context, input) -> {
          if (!input.isEmpty()) {
            return input;
          }
          StringBuilder state = new StringBuilder("got ");
          context.onSignal(
              "add",
              String.class,
              (String item) -> {
                context.sleep(DAY);
                state.append(item);
              });
          context.sleep(MINUTE);
          context.await(context::handlersFinished);
          return context.continueAsNew(state.toString());
        });
    run.signal("add", "a");
    assertThat(run.result()).isEqualTo("got a");
  }

  @Test
  void exceptionOfAWaitingSignalHandlerCompensatesAStoredEdition1Run() {
    cluster.deploy(plain.withOldRules(OldRules.EDITION_1));
    SimulatedRun<String> run =
        start((context, _) -> {
          context.onSignal(
              "fail",
              String.class,
              (String why) -> {
                context.sleep(MINUTE);
                throw new IllegalStateException(why);
              });
          return context.saga(saga -> {
            saga.compensateWith(() -> effect("refund").call());
            return context.race(List.of(after(DAY, () -> "done")));
          });
        });
    run.signal("fail", "broken");
    assertThatThrownBy(run::result).hasMessageContaining("broken");
    assertThat(calls.values()).containsExactly("refund");
  }

  @Test
  void cancellationInterruptsAnExclusiveHandlerWhichCompensates() {
    SimulatedRun<String> run =
        start((context, _) -> {
          context.onSignal(
              "pay",
              String.class,
              (String name) ->
                  context.saga(saga -> {
                    saga.compensateWith(() -> {
                      context.sleep(MINUTE);
                      effect("release").call();
                    });
                    return slowCall(name, false);
                  }));
          return when(() -> false, () -> "").call();
        });
    run.signal("pay", "a");
    cluster.advance(MINUTE);
    run.cancel("stop");
    cluster.advance(MINUTE.multipliedBy(2));
    assertThat(run.describe().summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(calls.values()).containsExactly("release");
  }

  @Test
  void concurrentAtMostOnceEffectsNeverRunTwice() {
    code =
        (context, _) ->
            "sent "
                + context
                    .all(
                        List.of("a", "b", "c"),
                        item -> {
                          try {
                            return context
                                .sideEffect(
                                    "send",
                                    String.class,
                                    _ -> calls.merge(item, "sent", String::concat))
                                .withTimeout(Duration.ofHours(1))
                                .withDelivery(Delivery.AT_MOST_ONCE)
                                .call();
                          } catch (OutcomeUnknownException _) {
                            return "unknown";
                          }
                        })
                    .size();
    cluster
        .everyStepOf(plain, "w", "")
        .withCheck(_ -> assertThat(calls.values()).isSubsetOf("sent"))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void historyShowsTheKeysThatConcurrentEffectsUsed() {
    start((context, _) ->
            context.all(List.of("a", "b", "c"), 2, item -> effect(item).call()).toString())
        .result();
    assertThat(
            cluster
                .client()
                .history("w")
                .filter(entry -> entry.kind().equals("effect"))
                .collect(Collectors.toMap(HistoryEntry::key, HistoryEntry::name)))
        .isEqualTo(calls)
        .hasSize(3);
  }

  @Test
  void openForkKeepsItsConcurrencyAndItsSchedulerAfterADeployment() {
    int[] atOnce = {1};
    SimulatedRun<String> run =
        start((context, _) -> {
          StringBuilder log = new StringBuilder();
          context.all(
              List.of("a", "b", "c"),
              atOnce[0],
              item -> {
                log.append(item);
                context.sleep(DAY);
                return log.append(item);
              });
          return log.toString();
        });
    cluster.advance(DAY.plus(MINUTE));
    atOnce[0] = 3;
    cluster.deploy(plain);
    assertThat(run.result()).isEqualTo("aabbcc");
  }

  /** Open runs depend on this order, so the expected history must never change. */
  @Test
  void schedulingOrderIsPartOfTheFormat() {
    SimulatedRun<String> run =
        start((context, _) -> {
          ReplicatedVar<String> log = context.replicated("log", String.class, "");
          BooleanSupplier handled = () -> log.get().contains("H");
          context.onSignal(
              "go",
              Void.class,
              _ -> {
                log.update(text -> text + "H");
                effect("charge").withDelivery(Delivery.AT_MOST_ONCE).call();
                log.update(text -> text + "h");
              });
          context.all(
              List.of(
                  when(handled, () -> log.update(text -> text + "a")),
                  when(handled, () -> log.update(text -> text + "b")),
                  () -> log.update(text -> text + "c")),
              2);
          return log.get();
        });
    run.signal("go", null);
    assertThat(run.result()).isEqualTo("Hhacb");
    assertThat(
            cluster
                .client()
                .history("w")
                .map(entry -> entry.branch() + entry.position() + " " + entry.kind()))
        .containsExactly(
            "1 fork-all",
            "2 signal",
            "3 assign",
            "2.0.4 intent",
            "2.0.5 effect",
            "2.0.6 assign",
            "1.0.7 assign",
            "1.0.8 branch-end",
            "1.2.9 assign",
            "1.2.10 branch-end",
            "1.1.11 assign",
            "1.1.12 branch-end",
            "13 join",
            "14 completed");
    assertThat(calls.keySet()).singleElement().asString().endsWith("/2.0.4");
  }

  @Test
  void restartInsideAForkKeepsFinishedItems() {
    start((context, _) ->
            context
                .all(
                    List.of("a", "b"),
                    1,
                    item -> effect(item).withDelivery(Delivery.AT_MOST_ONCE).call())
                .toString())
        .result();
    long secondIntent =
        cluster
            .client()
            .history("w")
            .filter(entry -> entry.name().equals("b"))
            .findFirst()
            .orElseThrow()
            .position();
    cluster.client().restart("w", secondIntent);
    cluster.advance(MINUTE);
    assertThat(calls.values()).containsExactly("a", "b", "b");
  }

  @Test
  void aStoredThreadsRunContinuesAsACooperativeRun() {
    cluster.deploy(plain.withOldRules(OldRules.THREADS));
    SimulatedRun<String> run =
        start((context, input) ->
            input.isEmpty() ? context.continueAsNew(context.receive("next", String.class)) : input);
    cluster.rollBack();
    assertThat(scheduling()).isEqualTo(Scheduling.THREADS);
    run.signal("next", "done");
    assertThat(run.result()).isEqualTo("done");
    assertThat(scheduling()).isEqualTo(Scheduling.COOPERATIVE);
  }

  private Scheduling scheduling() {
    return cluster.client().scheduling("w", cluster.describe("w").summary().run());
  }

  @ParameterizedTest
  @EnumSource(EffectMoment.class)
  void updateReturnsItsReceiptIfTheLeaderDiesAtItsCharge(EffectMoment moment) {
    var run = cluster.start(Plan::run, "w");
    cluster.killLeader(moment, "charge");
    assertThat(run.update("upgrade", String.class, null)).isEqualTo("receipt for 5000");
    assertThat(calls.values()).containsExactly("charge 5000");
  }

  @Test
  void handlerThatStartedInTimeWinsAgainstATimerThatExpiresDuringItsCharge() {
    SimulatedRun<String> run =
        start((context, _) -> {
          List<String> log = new ArrayList<>();
          context.onSignal("convert", Void.class, _ -> log.add(slowCall("charge")));
          context.race(
              List.of(
                  after(MINUTE, () -> "" + log.add("expired")),
                  when(() -> !log.isEmpty(), () -> "" + log.add("converted"))));
          return log.toString();
        });
    run.signal("convert", null);
    cluster.advance(Duration.ofHours(1));
    cluster.restartAll();
    assertThat(run.result()).isEqualTo("[charge, converted]");
  }

  @Test
  void restartPointIgnoresInterleavedAttemptsThatSucceededLater() {
    start((context, _) -> context.all(List.of("a", "b"), this::slowCall).toString()).result();
    assertThat(cluster.client().restartPoint("w"))
        .isEqualTo(cluster.describe("w").summary().checkpoints() - 1);
  }

  @Test
  void aStoredThreadsRunBecomesCooperativeOnlyIfItsRestartCopiesNothing() {
    cluster.deploy(plain.withOldRules(OldRules.THREADS));
    start((context, _) -> context.all(List.of("a", "b"), item -> effect(item).call()).toString())
        .result();
    cluster.deploy(plain);
    cluster.client().restart("w", 2);
    cluster.advance(MINUTE);
    assertThat(scheduling()).isEqualTo(Scheduling.THREADS);
    assertThat(cluster.describe("w").result()).isEqualTo("\"[a, b]\"");
    assertThat(calls).hasSize(2);

    cluster.client().restart("w", 0);
    assertThat(scheduling()).isEqualTo(Scheduling.COOPERATIVE);
  }
}

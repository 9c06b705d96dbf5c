package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Work that a failed saga, a losing branch or a cancelled run never used is undone or reported. */
class KeptWorkTest {
  private static final TaskType<String, String> BOOK =
      TaskType.of("book", String.class, String.class)
          .withRetry(RetryPolicy.exponential(5, ofSeconds(1)));

  private final Set<String> held = new HashSet<>();
  private final Set<String> keys = new HashSet<>();
  private final List<String> calls = new ArrayList<>();

  /** Takes a second to book, in a saga if the name starts with "undoable" or "returning". */
  private final WorkflowType<String, String> leg =
      WorkflowType.<String, String>of("leg", 1, String.class, String.class, this::leg);

  private String leg(WorkflowContext context, String what) {
    if (!what.startsWith("returning")) {
      return what.startsWith("undoable") ? bookInSaga(context, what) : book(context, what);
    }
    try {
      if (what.endsWith("kept")) {
        return book(context, what) + sleep(context, 60_000);
      }
      return context.saga(saga -> {
        saga.compensateWith(() -> release(context, what));
        return context
            .<String>all(List.of(() -> book(context, what), () -> sleep(context, 800)))
            .getFirst();
      });
    } catch (WorkflowCancelledException _) {
      return "cancelled";
    }
  }

  private String step(WorkflowContext context, String name, Runnable call) {
    return context
        .sideEffect(name, String.class, effect -> perform(name, effect.idempotencyKey(), call))
        .withTimeout(ofSeconds(30))
        .call();
  }

  private String perform(String name, String key, Runnable call) throws Exception {
    SimulatedCall.taking(ofSeconds(1)).run(() -> receive(key, call));
    calls.add(name);
    return name;
  }

  private void receive(String key, Runnable call) {
    if (keys.add(key)) {
      call.run();
    }
  }

  private String book(WorkflowContext context, String what) {
    step(context, "book", () -> held.add(what));
    return what;
  }

  private void release(WorkflowContext context, String what) {
    step(context, "release", () -> held.remove(what));
  }

  private String bookInSaga(WorkflowContext context, String what) {
    return context.saga(saga -> {
      saga.compensateWith(() -> release(context, what));
      return book(context, what);
    });
  }

  private String child(WorkflowContext context, String what) {
    return context.startChild(leg, what, what).result();
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("trip", 1, String.class, String.class, code);
  }

  private VirtualCluster open(int nodes, WorkflowType<String, String> type) {
    return VirtualCluster.of(nodes)
        .register(type, leg)
        .worker(worker ->
            worker.handle(
                BOOK, (what, task) -> perform("book", task.idempotencyKey(), () -> held.add(what))))
        .open();
  }

  private static List<String> warnings(VirtualCluster cluster) {
    return cluster.client().stream(RunFilter.ALL).toList().stream()
        .flatMap(run -> cluster.client().warnings(run.workflowId(), run.run()).stream())
        .map(RunWarning::kind)
        .toList();
  }

  /** Returns the kinds of warnings of the run and its children. */
  private List<String> run(WorkflowCode<String, String> code, Consumer<VirtualCluster> meanwhile) {
    var type = type(code);
    try (VirtualCluster cluster = open(1, type)) {
      cluster.start(type, "w", "");
      meanwhile.accept(cluster);
      cluster.advance(ofHours(1));
      assertThat(cluster.describe("w").summary().status().ended()).isTrue();
      return warnings(cluster);
    }
  }

  private static void cancelDuringFirstStep(VirtualCluster cluster) {
    cluster.advance(ofMillis(500));
    cluster.client().cancel("w", "changed my mind");
  }

  @Test
  void aCompensationAfterAChildUndoesItIfItCompletesDespiteTheCancellation() {
    List<String> warnings =
        run(
            (context, _) ->
                context.saga(saga -> {
                  child(context, "car");
                  saga.compensateWith(() -> release(context, "car"));
                  return book(context, "hotel");
                }),
            KeptWorkTest::cancelDuringFirstStep);

    assertThat(calls).containsExactly("book", "release");
    assertThat(held).isEmpty();
    assertThat(warnings).isEmpty();
  }

  @Test
  void aSagaWithoutCompensationsEndsItsChildrenBeforeItThrows() {
    List<String> warnings =
        run(
            (context, _) -> {
              try {
                context.saga(_ -> {
                  context.startChild(leg, "car", "undoable car");
                  context.sleep(ofMillis(500));
                  throw new IllegalStateException("sold out");
                });
              } catch (IllegalStateException _) {
                step(context, "apologize", () -> {});
              }
              return "";
            },
            _ -> {});

    assertThat(calls).containsExactly("book", "release", "apologize");
    assertThat(warnings).isEmpty();
  }

  enum Race {
    RACE,
    ANY,
    ALL_IN_A_LOSER,
    SAGA_IN_A_LOSER
  }

  private String race(WorkflowContext context, Race form, String loser, long delayMs) {
    Callable<String> first = () -> child(context, "undoable first");
    AtomicBoolean booked = new AtomicBoolean();
    Callable<String> second =
        () -> {
          context.sleep(ofMillis(delayMs));
          booked.set(child(context, loser).equals(loser));
          return loser;
        };
    Callable<String> waits =
        () -> {
          context.await(booked::get);
          return "";
        };
    return switch (form) {
      case RACE -> context.race(List.of(first, second));
      case ANY -> context.any(List.of(first, second));
      case ALL_IN_A_LOSER ->
          context.race(List.of(first, () -> context.all(List.of(waits, second)).getLast()));
      case SAGA_IN_A_LOSER -> context.race(List.of(first, () -> context.saga(_ -> second.call())));
    };
  }

  @ParameterizedTest
  @EnumSource
  void aRaceReturnsAfterItsLosingChildHasCompensated(Race form) {
    List<String> warnings =
        run(
            (context, _) -> {
              race(context, form, "undoable second", 500);
              return step(context, "confirm", () -> {});
            },
            _ -> {});

    assertThat(calls).containsExactly("book", "book", "release", "confirm");
    assertThat(held).containsExactly("undoable first");
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aLosingChildThatCompletesIsReported(Race form) {
    List<String> warnings = run((context, _) -> race(context, form, "second", 500), _ -> {});

    assertThat(held).containsExactlyInAnyOrder("undoable first", "second");
    assertThat(warnings).containsExactly(RunWarning.OUTCOME_UNKNOWN);
  }

  static Stream<Arguments> plans() {
    Race[] forms = Race.values();
    return IntStream.range(0, forms.length * Integer.getInteger("faults.tries", 3))
        .mapToObj(seed -> Arguments.of(forms[seed % forms.length], seed));
  }

  @ParameterizedTest(name = "{0}, seed {1}")
  @MethodSource("plans")
  void underFaultsARaceOfChildrenBooksOnceOrWarns(Race form, long seed) {
    var type = type((context, _) -> race(context, form, "undoable second", seed % 3));
    VirtualCluster.of(3)
        .register(type, leg)
        .faults(FaultPlan.fromSeed(seed).without("client"))
        .run(cluster -> {
          String winner = cluster.start(type, "w", "").result();
          cluster.advance(ofHours(1));

          assertThat(cluster.describe("w").summary().status()).isEqualTo(RunStatus.COMPLETED);
          if (!warnings(cluster).contains(RunWarning.OUTCOME_UNKNOWN)) {
            assertThat(held).containsExactly(winner);
          }
        });
  }

  @ParameterizedTest
  @EnumSource
  void aShieldedRaceEndsItsLosingChildToo(Race form) {
    List<String> warnings =
        run(
            (context, _) -> {
              context.shielded(() -> race(context, form, "undoable second", 500));
              return step(context, "confirm", () -> {});
            },
            _ -> {});

    assertThat(calls).containsExactly("book", "book", "release", "confirm");
    assertThat(held).containsExactly("undoable first");
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aChildThatCompletesAfterLosingAShieldedRaceIsReported(Race form) {
    List<String> warnings =
        run((context, _) -> context.shielded(() -> race(context, form, "second", 500)), _ -> {});

    assertThat(held).containsExactlyInAnyOrder("undoable first", "second");
    assertThat(warnings).containsExactly(RunWarning.OUTCOME_UNKNOWN);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLoserDoesNotCancelTheChildOfItsShieldedCode(boolean inBranch) {
    List<String> warnings =
        run(
            (context, _) -> {
              Callable<Object> start = () -> context.startChild(leg, "car", "undoable car");
              Callable<String> loser =
                  () -> {
                    context.shielded(() -> inBranch ? context.all(List.of(start)) : start.call());
                    return sleep(context, 5_000);
                  };
              context.race(List.of(loser, () -> sleep(context, 500)));
              return sleep(context, 5_000);
            },
            _ -> {});

    assertThat(held).containsExactly("undoable car");
    assertThat(warnings).isEmpty();
  }

  private static String sleep(WorkflowContext context, long millis) {
    context.sleep(ofMillis(millis));
    return "timer";
  }

  @ParameterizedTest
  @CsvSource({"car, false", "car, true", "undoable car, false", "undoable car, true"})
  void aChildOfAFailedAllIsUndoneOrReported(String what, boolean inSaga) {
    List<String> warnings =
        run(
            (context, _) -> {
              Supplier<String> recovers =
                  () -> {
                    try {
                      context.all(
                          List.of(
                              () -> child(context, what),
                              () -> sleep(context, 500) + failAfter(context, 0)));
                    } catch (IllegalStateException _) {
                      sleep(context, 5_000);
                    }
                    return "recovered";
                  };
              return inSaga ? context.saga(_ -> recovers.get()) : recovers.get();
            },
            _ -> {});

    assertThat(calls).startsWith("book");
    assertThat(held).isEqualTo(what.equals("car") ? Set.of("car") : Set.of());
    assertThat(warnings).hasSameSizeAs(held);
  }

  /** How a transfer takes the money. */
  enum Debit {
    STEP,
    TASK,
    CHILD,
    STEP_IN_ALL,
    CHILD_IN_ALL
  }

  /** What a transfer does about a cancellation. */
  enum Protection {
    NONE,
    CATCH_AND_RETURN,
    SAGA,
    SHIELD,
    SHIELDED_CLEANUP
  }

  private String transfer(WorkflowContext context, Debit debit, Protection protection) {
    Supplier<String> steps =
        () -> {
          switch (debit) {
            case STEP -> book(context, "debit");
            case TASK ->
                context.task(BOOK, "debit").withTimeout(ofSeconds(30)).withFinishOnCancel().call();
            case CHILD -> child(context, "debit");
            case STEP_IN_ALL ->
                context.all(List.of(() -> book(context, "debit"), () -> sleep(context, 800)));
            case CHILD_IN_ALL ->
                context.all(List.of(() -> child(context, "debit"), () -> sleep(context, 800)));
          }
          return step(context, "credit", () -> held.remove("debit"));
        };
    try {
      return switch (protection) {
        case SAGA ->
            context.saga(saga -> {
              saga.compensateWith(() -> release(context, "debit"));
              return steps.get();
            });
        case SHIELD -> context.shielded(steps::get);
        case NONE, CATCH_AND_RETURN, SHIELDED_CLEANUP -> steps.get();
      };
    } catch (WorkflowCancelledException cancelled) {
      if (protection == Protection.CATCH_AND_RETURN) {
        return "cancelled";
      }
      if (protection == Protection.SHIELDED_CLEANUP) {
        context.shielded(() -> release(context, "debit"));
      }
      throw cancelled;
    }
  }

  static Stream<Arguments> transfers() {
    return Stream.of(Debit.values())
        .flatMap(debit -> Stream.of(Protection.values()).map(each -> Arguments.of(debit, each)));
  }

  @ParameterizedTest
  @MethodSource("transfers")
  void workThatOutlastsTheCancellationIsUndoneOrReported(Debit debit, Protection protection) {
    List<String> warnings =
        run(
            (context, _) -> transfer(context, debit, protection),
            KeptWorkTest::cancelDuringFirstStep);

    boolean isKept = protection == Protection.NONE || protection == Protection.CATCH_AND_RETURN;
    assertThat(calls).startsWith("book");
    assertThat(held).isEqualTo(isKept ? Set.of("debit") : Set.of());
    assertThat(warnings).isEqualTo(isKept ? List.of(RunWarning.OUTCOME_UNKNOWN) : List.of());
  }

  @ParameterizedTest
  @EnumSource
  void aNewOwnerReportsWorkThatOutlastedTheCancellation(Debit debit) {
    var type = type((context, _) -> transfer(context, debit, Protection.NONE));
    for (long killMs = 100; killMs <= 700; killMs += 100) {
      keys.clear();
      held.clear();
      try (VirtualCluster cluster = open(3, type)) {
        cluster.start(type, "w", "");
        cancelDuringFirstStep(cluster);
        cluster.advance(ofMillis(killMs));
        cluster.killLeader();
        cluster.advance(ofHours(1));

        assertThat(warnings(cluster))
            .as("warnings after a failover at %d ms, with %s", killMs, held)
            .contains(RunWarning.OUTCOME_UNKNOWN);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRollingDeploymentKeepsTheReportOfWorkThatOutlastedTheCancellation(Debit debit) {
    var type = type((context, _) -> transfer(context, debit, Protection.NONE));
    try (VirtualCluster cluster = open(3, type)) {
      cluster.start(type, "w", "");
      cancelDuringFirstStep(cluster);
      cluster.deploy(type);
      cluster.advance(ofHours(1));

      assertThat(held).containsExactly("debit");
      assertThat(warnings(cluster)).contains(RunWarning.OUTCOME_UNKNOWN);
    }
  }

  @ParameterizedTest
  @CsvSource({"cancelled, car", "failed, car", "cancelled, undoable car", "failed, undoable car"})
  void aChildThatOutlastsItsParentIsUndoneOrReported(String parent, String what) {
    List<String> warnings =
        run(
            (context, _) -> {
              context.startChild(leg, what, what);
              return sleep(context, 700) + failAfter(context, 0);
            },
            parent.equals("cancelled") ? KeptWorkTest::cancelDuringFirstStep : _ -> {});

    assertThat(held).isEqualTo(what.equals("car") ? Set.of("car") : Set.of());
    assertThat(warnings).hasSameSizeAs(held);
  }

  @Test
  void anInheritedChildThatOutlastsTheCancellationIsReported() {
    List<String> warnings =
        run(
            (context, input) -> {
              if (!input.isEmpty()) {
                return context.child("car", String.class).result();
              }
              context.startChild(leg, "car", "car");
              return context.continueAsNew("next", ContinueOptions.DEFAULT.withChildren());
            },
            KeptWorkTest::cancelDuringFirstStep);

    assertThat(held).containsExactly("car");
    assertThat(warnings).containsExactly(RunWarning.OUTCOME_UNKNOWN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"run", "race", "call"})
  void aChildThatUndoesItsWorkAndReturnsIsNotReported(String cancelledBy) {
    List<String> warnings =
        run(
            (context, _) -> {
              Callable<String> books = () -> child(context, "returning car");
              if (cancelledBy.equals("call")) {
                var child = context.startChild(leg, "car", "returning car");
                sleep(context, 500);
                child.cancel("sold out");
                return sleep(context, 5_000);
              }
              return cancelledBy.equals("race")
                  ? context.race(List.of(books, () -> sleep(context, 500)))
                  : books.call();
            },
            cancelledBy.equals("run") ? KeptWorkTest::cancelDuringFirstStep : _ -> {});

    assertThat(calls).containsExactly("book", "release");
    assertThat(warnings).isEmpty();
  }

  @Test
  void aLosingChildThatCatchesItsCancellationAndKeepsItsWorkIsReported() {
    List<String> warnings =
        run(
            (context, _) ->
                context.race(
                    List.of(() -> child(context, "returning, kept"), () -> sleep(context, 5_000))),
            _ -> {});

    assertThat(held).containsExactly("returning, kept");
    assertThat(warnings).containsExactly(RunWarning.OUTCOME_UNKNOWN);
  }

  @Test
  void aChildIsNotReportedIfTheSagaOfAContinuedParentUndoesIt() {
    List<String> warnings =
        run(
            (context, input) ->
                input.isEmpty()
                    ? context.continueAsNew("next", ContinueOptions.DEFAULT.withChildren())
                    : transfer(context, Debit.CHILD, Protection.SAGA),
            KeptWorkTest::cancelDuringFirstStep);

    assertThat(calls).containsExactly("book", "release");
    assertThat(warnings).isEmpty();
  }

  @Test
  void aLaterCancellationDoesNotReportTheStepOfAFailedAll() {
    List<String> warnings =
        run(
            (context, _) -> {
              try {
                context.all(
                    List.of(
                        () -> book(context, "car"),
                        () -> sleep(context, 500) + failAfter(context, 0)));
              } catch (IllegalStateException _) {
                release(context, "car");
              }
              return sleep(context, 60_000);
            },
            cluster -> {
              cluster.advance(ofSeconds(30));
              cluster.client().cancel("w", "changed my mind");
            });

    assertThat(calls).containsExactly("book", "release");
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void cleanupThatCancelsItsOwnChildIsReported(boolean inSaga) {
    List<String> warnings =
        run(
            (context, _) -> {
              Runnable cleanup =
                  () ->
                      context.race(
                          List.of(
                              () -> child(context, "undoable refund"), () -> sleep(context, 500)));
              if (inSaga) {
                return context.saga(saga -> {
                  saga.compensateWith(cleanup::run);
                  return sleep(context, 60_000);
                });
              }
              try {
                return sleep(context, 60_000);
              } finally {
                context.shielded(cleanup::run);
              }
            },
            KeptWorkTest::cancelDuringFirstStep);

    assertThat(held).isEmpty();
    assertThat(warnings).containsExactly(RunWarning.COMPENSATION_INCOMPLETE);
  }

  @Test
  void aRunThatCompletesDespiteItsCancellationIsNotReported() {
    List<String> warnings =
        run((context, _) -> book(context, "car"), KeptWorkTest::cancelDuringFirstStep);

    assertThat(held).containsExactly("car");
    assertThat(warnings).isEmpty();
  }

  private String failAfter(WorkflowContext context, long seconds) {
    context.sleep(ofSeconds(seconds));
    throw new IllegalStateException("sold out");
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 5})
  void aFailedAllReportsTheSagaThatAFinishedBranchKept(long seconds) {
    List<String> warnings =
        run(
            (context, _) ->
                context
                    .<String>all(
                        List.of(
                            () -> bookInSaga(context, "car"), () -> failAfter(context, seconds)))
                    .getFirst(),
            _ -> {});

    assertThat(held).hasSize(seconds == 0 ? 0 : 1);
    assertThat(warnings).hasSameSizeAs(held);
  }

  /** The reservation expires after two seconds, and its release takes the third. */
  private String reserve(WorkflowContext context, String form) {
    AtomicBoolean confirmed = new AtomicBoolean();
    AtomicBoolean expired = new AtomicBoolean();
    context.<String, Boolean>onUpdate(
        "confirm",
        String.class,
        Boolean.class,
        _ -> {
          if (form.equals("guarded") && expired.get()) {
            throw new IllegalStateException("expired");
          }
        },
        _ -> confirmed.compareAndSet(false, true));
    try {
      return context.saga(saga -> {
        saga.compensateWith(() -> release(context, "seat"));
        book(context, "seat");
        expired.set(!context.await(confirmed::get, ofSeconds(1)));
        return expired.get() ? failAfter(context, 0) : "confirmed";
      });
    } catch (IllegalStateException failed) {
      if (form.equals("throws")) {
        throw failed;
      }
      if (form.equals("waits")) {
        context.sleep(ofSeconds(1));
      }
      return "expired";
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"throws", "returns", "guarded", "waits"})
  void anUpdateDuringTheFinalCompensationIsRefused(String form) {
    List<String> warnings =
        run(
            (context, _) -> reserve(context, form),
            cluster -> {
              cluster.advance(ofMillis(2_500));
              Throwable refusal =
                  catchThrowable(() ->
                      cluster
                          .client()
                          .handle("w", String.class)
                          .update("confirm", Boolean.class, ""));
              assertThat(refusal instanceof RefusedException).isEqualTo(!form.equals("waits"));
            });

    assertThat(held).isEmpty();
    assertThat(warnings).isEmpty();
  }
}

package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.RacingCluster.Rules;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs each feature at every {@link CodePosition}, and checks the business result, because replicas
 * can agree on a wrong one. The first seeds take one position each. Later ones nest positions, and
 * vary the timing of the steps and of a handler that interrupts them. Every run is finally replayed
 * on restarted nodes.
 */
class CodePositionTest {
  private static final List<CodePosition> POSITIONS = List.of(CodePosition.values());

  private final List<String> ledger = new ArrayList<>();
  private @Nullable RacingCluster cluster;
  private OldRules rules = OldRules.NONE;

  /**
   * The generated part of a program.
   *
   * @param other the position of a feature's second part
   * @param auditAtMs when a handler starts a slow side effect, which defers all other code
   * @param variant selects among a feature's alternatives
   */
  record Layout(
      int seed,
      List<CodePosition> position,
      List<CodePosition> other,
      long auditAtMs,
      int variant) {
    static Layout of(int seed) {
      if (seed < POSITIONS.size()) {
        return new Layout(seed, List.of(POSITIONS.get(seed)), List.of(), 500, seed);
      }
      SplittableRandom random = new SplittableRandom(seed);
      return new Layout(
          seed, nested(random), nested(random), 250L * random.nextInt(12), random.nextInt(60));
    }

    private static List<CodePosition> nested(SplittableRandom random) {
      return random
          .ints(random.nextInt(1, 4), 0, POSITIONS.size())
          .mapToObj(POSITIONS::get)
          .toList();
    }

    <T> T pick(List<T> alternatives) {
      return alternatives.get(variant % alternatives.size());
    }
  }

  static Stream<Layout> layouts() {
    return IntStream.iterate(Integer.getInteger("positions.seed", 0), seed -> seed + 1)
        .limit(Integer.getInteger("positions.count", 12))
        .mapToObj(Layout::of);
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void aChargeThatOneMarkerMovesHappensOnce(Layout layout) {
    start(layout, movedCharge(layout, false));
    cluster().deployed.deploy(movedCharge(layout, true));

    finish();

    assertThat(ledger).containsExactly("charge");
  }

  @ParameterizedTest
  @CsvSource({
    "THREADS, MAIN, BRANCH",
    "THREADS, BRANCH, MAIN",
    "THREADS, BRANCH, BRANCH",
    "EDITION_1, BRANCH, MAIN",
    "EDITION_2, MAIN, BRANCH"
  })
  void aMarkerAlsoHasOneAnswerInAStoredFormat7Run(
      Rules older, CodePosition first, CodePosition second) {
    rules = older.stored().inFormat(7);
    aChargeThatOneMarkerMovesHappensOnce(new Layout(0, List.of(second), List.of(first), 0, 0));
  }

  @Test
  void codeThatFollowsItemsWithDifferentAnswersIsWarned() {
    Function<Boolean, WorkflowType<String, String>> build =
        hasMarker ->
            type(
                List.of(),
                context -> {
                  List<Boolean> items =
                      context.all(
                          List.of(1, 30),
                          1,
                          seconds -> {
                            context.sleep(Duration.ofSeconds(seconds));
                            return hasMarker && context.changed("fee");
                          });
                  return items + " " + (hasMarker && context.changed("fee"));
                });
    start(Layout.of(0), build.apply(false));
    cluster().deployed.deploy(build.apply(true));

    assertThat(finish()).isEqualTo("[false, true] true");
    assertThat(cluster().warnings("w")).singleElement().asString().contains("different paths");
  }

  private WorkflowType<String, String> movedCharge(Layout layout, boolean hasMarker) {
    boolean movesLater = layout.pick(List.of(true, false));
    return type(
        List.of(),
        context -> {
          Function<Boolean, String> chargeIf =
              onNewPath ->
                  (hasMarker && context.changed("move")) == onNewPath
                      ? call(context, "charge", 0).call()
                      : "";
          var _ = CodePosition.runAt(layout.other, context, () -> chargeIf.apply(!movesLater));
          context.sleep(Duration.ofSeconds(30));
          return CodePosition.runAt(layout.position, context, () -> chargeIf.apply(movesLater));
        });
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void onlyTheWinnerOfARaceStaysBooked(Layout layout) {
    String winner =
        run(layout, context -> raceBookings(layout, context, Effect::withFinishOnCancel));

    assertThat(ledger)
        .containsExactlyInAnyOrder("a", "b", winner.equals("a") ? "undo b" : "undo a");
    assertThat(cluster().warningKinds()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"BRANCH, SAGA", "RACE_WINNER, SAGA", "SAGA, BRANCH"})
  void aCompensationCoversTheBookingOfAFailedInnerSaga(CodePosition outer, CodePosition inner) {

    onlyTheWinnerOfARaceStaysBooked(new Layout(0, List.of(), List.of(outer, inner), 9_000, 0));
  }

  @Test
  void aFailedInnerSagaWithoutLateWorkLeavesTheCompensationToASibling() {

    String result =
        run(
            new Layout(0, List.of(), List.of(), 9_000, 0),
            context -> {
              try {
                return context.<String, RuntimeException>saga(saga -> {
                  saga.compensateWith(call(context, "undo b", 0)::call);
                  throw new UnsupportedOperationException(
                      context.race(
                          List.<Callable<String>>of(
                              () -> context.saga(_ -> bookAndWait(context)),
                              call(context, "b", 3_000).withFinishOnCancel()::call,
                              () -> {
                                context.sleep(SECOND);
                                return "expired";
                              })));
                });
              } catch (UnsupportedOperationException failed) {
                return "failed";
              }
            });

    assertThat(result).isEqualTo("failed");
    assertThat(ledger).containsExactly("a", "b", "undo b");
    assertThat(cluster().warningKinds()).isEmpty();
  }

  private String bookAndWait(WorkflowContext context) {
    String booking =
        context.saga(saga -> {
          saga.compensateWith(call(context, "undo a", 0)::call);
          return call(context, "a", 0).call();
        });
    return booking + context.receive("never", String.class);
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void anInterruptibleBookingThatLosesARaceIsUndoneOrReported(Layout layout) {
    String loser =
        run(layout, context -> raceBookings(layout, context, step -> step)).equals("a") ? "b" : "a";

    if (ledger.indexOf("undo " + loser) < ledger.indexOf(loser)) {
      assertReported(loser);
    } else {
      assertThat(ledger).containsExactlyInAnyOrder("a", "b", "undo " + loser);
    }
  }

  @Test
  void aStoredFormat7RunKeepsBothBookingsAndReportsThat() {
    rules = OldRules.EDITION_2.inFormat(7);
    Layout layout = Layout.of(0);

    var _ = run(layout, context -> raceBookings(layout, context, Effect::withFinishOnCancel));

    assertThat(ledger).containsExactly("a", "b");
    assertReported("b");
  }

  /** Both branches can end before the race is decided, so no cancellation reaches the loser. */
  @ParameterizedTest
  @CsvSource({"MAIN, 0", "MAIN, 1", "BRANCH, 1", "SAGA, 1", "RACE_WINNER, 1", "BRANCH, 2"})
  void aBookingThatLosesARaceInAStoredThreadsRunIsUndoneOrReported(
      CodePosition inside, int variant) {
    rules = OldRules.THREADS;
    Layout layout = new Layout(0, List.of(), List.of(inside), 0, variant);
    String winner =
        run(layout, context -> raceBookings(layout, context, Effect::withFinishOnCancel));
    String loser = winner.equals("a") ? "b" : "a";
    if (ledger.contains("undo " + loser)) {
      assertThat(cluster().warningKinds()).isEmpty();
    } else {
      assertReported(loser);
    }
    assertThat(ledger).doesNotContain("undo " + winner);
  }

  @ParameterizedTest
  @EnumSource(names = {"SAGA", "MAIN"})
  void aTieInAStoredThreadsRunIsReported(CodePosition position) {
    rules = OldRules.THREADS;
    var _ =
        run(
            new Layout(0, List.of(), List.of(), 0, 0),
            context ->
                CodePosition.runAt(
                        List.of(position),
                        context,
                        () ->
                            context.any(
                                List.<Callable<String>>of(
                                    call(context, "a", 1_000)::call,
                                    call(context, "b", 1_000)::call)))
                    + call(context, "confirm", 0).call());
    assertThat(cluster().warningKinds()).containsExactly(RunWarning.OUTCOME_UNKNOWN);
  }

  private String raceBookings(
      Layout layout, WorkflowContext context, UnaryOperator<Effect<String>> options) {
    List<CodePosition> insideSaga =
        layout.other.stream()
            .filter(
                Set.of(CodePosition.BRANCH, CodePosition.SAGA, CodePosition.RACE_WINNER)::contains)
            .toList();
    BiFunction<String, Integer, Callable<String>> book =
        (hotel, ms) ->
            () ->
                context.saga(saga -> {
                  saga.compensateWith(call(context, "undo " + hotel, 0)::call);
                  return CodePosition.runAt(
                      insideSaga, context, () -> options.apply(call(context, hotel, ms)).call());
                });
    return context.race(
        List.of(book.apply("a", 1_000), book.apply("b", layout.pick(List.of(1_500, 1_000, 750)))));
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void aChargeWithoutAReplyThatLosesARaceIsReported(Layout layout) {
    String result =
        run(
            layout,
            context -> {
              Effect<String> charge =
                  layout.pick(
                      List.of(
                          failingCharge(context, new IOException("no reply"))
                              .withRetry(RetryPolicy.exponential(2, Duration.ofSeconds(9))),
                          call(context, "charge", 9_000).withDelivery(Delivery.AT_MOST_ONCE),
                          call(context, "charge", 9_000)));
              return context.saga(saga -> {
                saga.compensateWith(call(context, "refund", 0)::call);
                return context.race(
                    List.<Callable<String>>of(
                        charge::call,
                        () -> {
                          context.sleep(SECOND);
                          return "expired";
                        }));
              });
            });

    assertThat(result).isEqualTo("expired");
    assertThat(ledger).containsExactly("charge");
    assertReported("charge");
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void anAtMostOnceChargeWithoutAReplyIsVerifiedOrReported(Layout layout) {
    Exception lostReply =
        layout.pick(
            List.of(
                new HttpTimeoutException("request timed out"),
                new IllegalStateException(new SocketTimeoutException("Read timed out")),
                new IOException(new SocketException("Connection reset"))));
    String verifier = layout.pick(List.of("happened", "none", "unknown", "ruled out"));

    String result =
        run(
            layout,
            context -> {
              Effect<String> charge =
                  failingCharge(context, lostReply).withDelivery(Delivery.AT_MOST_ONCE);
              try {
                return switch (verifier) {
                  case "happened" -> charge.withVerify(_ -> Verified.happened("receipt")).call();
                  case "unknown" -> charge.withVerify(_ -> Verified.unknown()).call();
                  case "ruled out" -> charge.withVerify(_ -> Verified.ruledOut()).call();
                  default -> charge.call();
                };
              } catch (SideEffectFailedException failed) {
                return failed.failureType();
              }
            });

    assertThat(ledger).containsExactly("charge");
    assertThat(result)
        .isEqualTo(verifier.equals("happened") ? "receipt" : lostReply.getClass().getName());
    if (verifier.equals("none") || verifier.equals("unknown")) {
      assertReported("charge");
    } else {
      assertThat(cluster().warningKinds()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 2", "false, 1"})
  void anAtMostOnceChargeWithoutAReplyIsRetriedOnlyIfRuledOut(boolean ruledOut, int attempts) {
    String result =
        run(
            Layout.of(0),
            context -> {
              try {
                return failingCharge(context, new HttpTimeoutException("slow"))
                    .withDelivery(Delivery.AT_MOST_ONCE)
                    .withRetry(RetryPolicy.exponential(2, SECOND))
                    .withVerify(_ -> ruledOut ? Verified.ruledOut() : Verified.unknown())
                    .call();
              } catch (SideEffectFailedException failed) {
                return failed.failureMessage();
              }
            });

    assertThat(result).isEqualTo("slow");
    assertThat(ledger).hasSize(attempts);
  }

  @ParameterizedTest
  @MethodSource("layouts")
  @Tag("long")
  void aSuspendingHandlerKeepsTheResultOfAnAtMostOnceStep(Layout layout) {
    Function<Boolean, WorkflowType<String, String>> build =
        fixed ->
            type(
                    layout.position,
                    context -> {
                      List<String> notes = new ArrayList<>();
                      context.onSignal(
                          "note",
                          String.class,
                          _ -> {
                            if (layout.pick(List.of(false, true))) {
                              var _ = context.now();
                            }
                            if (!fixed) {
                              throw new ArithmeticException("a bug");
                            }
                            notes.add(
                                layout
                                    .pick(
                                        List.<Supplier<String>>of(
                                            () ->
                                                context.compute("note", String.class, () -> "note"),
                                            () -> "note",
                                            () -> call(context, "note", 0).call()))
                                    .get());
                          });
                      String receipt =
                          call(context, "charge", 9_000).withDelivery(Delivery.AT_MOST_ONCE).call();
                      context.await(() -> !notes.isEmpty());
                      return receipt + notes;
                    })
                .withSuspendOn(List.of(ArithmeticException.class));
    start(layout, build.apply(false));

    cluster().signal("note", "");
    cluster().nodes.advance(15_000);
    assertThat(cluster().run().problem()).contains("a bug");
    cluster().deployed.deploy(build.apply(true));
    IntStream.rangeClosed(1, 3).forEach(node -> cluster().nodes.node(node).blocked.clear());

    assertThat(finish()).isEqualTo("charge[note]");
    assertThat(ledger).containsOnlyOnce("charge");
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void aRetryKeepsItsKeyAndItsProgress(Layout layout) {
    String result =
        run(
            layout,
            context ->
                context
                    .sideEffect(
                        "copy",
                        String.class,
                        effect -> {
                          ledger.add(effect.operationKey());
                          Optional<String> saved = effect.progress().last(String.class);
                          effect.progress().report("page 7");
                          return saved.orElseThrow();
                        })
                    .withHeartbeatTimeout(SECOND)
                    .withRetry(RetryPolicy.exponential(2, SECOND))
                    .call());

    assertThat(result).isEqualTo("page 7");
    assertThat(ledger).hasSize(2).containsOnly(ledger.getFirst());
  }

  @ParameterizedTest
  @MethodSource("layouts")
  void aFailedSagaUndoesItsStepsInReverseOrder(Layout layout) {
    String result =
        run(
            layout,
            context -> {
              try {
                return context.saga(saga -> {
                  for (String step : List.of("a", "b")) {
                    saga.compensateWith(() ->
                        CodePosition.runAt(
                            layout.other,
                            context,
                            () -> call(context, "undo " + step, 500).call()));
                    call(context, step, 500).call();
                  }
                  return RacingCluster.call(context, ledger, "fail");
                });
              } catch (SideEffectFailedException failed) {
                return failed.failureMessage();
              }
            });

    assertThat(result).isEqualTo("fail");
    assertThat(ledger).containsExactly("a", "b", "fail", "undo b", "undo a");
    assertThat(cluster().warningKinds()).isEmpty();
  }

  private Effect<String> failingCharge(WorkflowContext context, Exception failure) {
    return context.<String>sideEffect(
        "charge",
        String.class,
        _ -> {
          ledger.add("charge");
          throw failure;
        });
  }

  private Effect<String> call(WorkflowContext context, String name, long ms) {
    return call(context, name, ms, ledger);
  }

  /** A call that its service books after {@code ms}, even if the caller is interrupted. */
  private Effect<String> call(WorkflowContext context, String name, long ms, List<String> booked) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              SteppedRuntime runtime = cluster().nodes.runtime;
              var caller = runtime.current();
              long dueMs = runtime.nowMs() + ms;
              runtime.schedule(
                  ms,
                  () -> {
                    booked.add(name);
                    caller.wake();
                  });
              try {
                do {
                  runtime.block();
                } while (runtime.nowMs() < dueMs);
              } catch (InterruptedException interrupted) {
                // A reply can arrive together with the interrupt.
                if (runtime.nowMs() < dueMs) {
                  throw interrupted;
                }
              }
              return name;
            })
        .withTimeout(Duration.ofMinutes(1));
  }

  private WorkflowType<String, String> type(
      List<CodePosition> position, Function<WorkflowContext, String> feature) {
    return RacingCluster.type(
            (context, _) -> {
              context.onSignal(
                  "audit",
                  String.class,
                  _ -> {
                    if (rules.cooperative()) {
                      call(context, "audit", 2_000, new ArrayList<>()).call();
                    }
                  });
              String result = CodePosition.runAt(position, context, () -> feature.apply(context));
              return result + context.receive("end", String.class);
            })
        .withOldRules(rules);
  }

  private String run(Layout layout, Function<WorkflowContext, String> feature) {
    start(layout, type(layout.position, feature));
    return finish();
  }

  private void start(Layout layout, WorkflowType<String, String> type) {
    cluster = new RacingCluster(type);
    cluster().start().nodes.advance(layout.auditAtMs);
    cluster().signal("audit", "");
    cluster().nodes.advance(2_500);
  }

  @CanIgnoreReturnValue
  private String finish() {
    cluster().nodes.advance(40_000);
    cluster().deployed.deploy(cluster().nodes.node(1).registered.getFirst());
    cluster().signal("end", "");
    RunDescription run = cluster().finish();
    assertThat(run.summary().status()).as("%s", run).isEqualTo(RunStatus.COMPLETED);
    assertThat(run.divergences()).isEmpty();
    return Objects.requireNonNull(run.result()).replace("\"", "");
  }

  private void assertReported(String step) {
    assertThat(cluster().warnings("w"))
        .anyMatch(warning ->
            warning.kind().equals(RunWarning.OUTCOME_UNKNOWN)
                && warning.message().startsWith("step " + step + " "));
  }

  private RacingCluster cluster() {
    return Objects.requireNonNull(cluster);
  }
}

package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchException;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.LibraryStep;
import io.raftoral.workflow.internal.base.OldRules;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A run's warnings name exactly the work that it leaves behind. */
class LeftoverWorkTest {
  private static final String NONE = "";

  private final List<String> calls = new ArrayList<>();
  private OldRules rules = OldRules.NONE;
  private int nodes = 1;
  private WorkflowCode<String, String> childCode = (_, input) -> input;

  private WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code).withOldRules(rules);
  }

  private WorkflowType<String, String> childType() {
    return type("child", (context, input) -> childCode.run(context, input));
  }

  private String child(WorkflowContext context, String id) {
    return context.startChild(childType(), id, id).result();
  }

  /** A call that takes a second. */
  private Effect<String> step(WorkflowContext context, String name) {
    return context
        .<String>sideEffect(
            name,
            String.class,
            _ -> {
              SimulatedCall.taking(ofSeconds(1)).run(() -> calls.add(name));
              return name;
            })
        .withTimeout(ofSeconds(30));
  }

  private static Effect<String> failing(WorkflowContext context, Exception failure) {
    return context
        .<String>sideEffect(
            "charge",
            String.class,
            _ -> {
              throw failure;
            })
        .withTimeout(ofSeconds(30));
  }

  /** A call that is refused after a second. */
  private static Effect<String> declined(WorkflowContext context, String name) {
    return context
        .<String>sideEffect(
            name,
            String.class,
            _ -> {
              SimulatedCall.taking(ofSeconds(1)).run(() -> {});
              throw new IllegalArgumentException("declined");
            })
        .notOn(List.of(IllegalArgumentException.class))
        .withTimeout(ofSeconds(30));
  }

  private String refundable(WorkflowContext context, Callable<String> body) throws Exception {
    return context.saga(saga -> {
      saga.compensateWith(step(context, "refund")::call);
      return body.call();
    });
  }

  private static String sleep(WorkflowContext context, long millis) {
    context.sleep(ofMillis(millis));
    return "timer";
  }

  private static String orElse(Effect<String> step) {
    try {
      return step.call();
    } catch (SideEffectFailedException _) {
      return "fallback";
    }
  }

  private static void cancelSoon(VirtualCluster cluster) {
    cluster.advance(ofMillis(500));
    cluster.client().cancel("w", "changed my mind");
  }

  private static List<RunWarning> warnings(VirtualCluster cluster) {
    return cluster.client().stream(RunFilter.ALL).toList().stream()
        .flatMap(run -> cluster.client().warnings(run.workflowId(), run.run()).stream())
        .toList();
  }

  /** Returns the subjects of the outcome-unknown warnings, and the kinds of the others. */
  private static String summary(VirtualCluster cluster) {
    return String.join(
        ", ",
        warnings(cluster).stream()
            .map(each ->
                each.kind().equals(RunWarning.OUTCOME_UNKNOWN)
                    ? each.message()
                            .replaceFirst("^(step \\S+( of child \\S+)?|child \\S+) .*", "$1")
                        + (each.count() > 1 ? " x" + each.count() : "")
                    : each.kind())
            .toList());
  }

  private String run(WorkflowCode<String, String> code, Consumer<VirtualCluster> meanwhile) {
    var type = type("main", code);
    try (VirtualCluster cluster = VirtualCluster.of(nodes).register(type, childType()).open()) {
      cluster.start(type, "w", "");
      meanwhile.accept(cluster);
      cluster.advance(ofHours(1));
      return summary(cluster);
    }
  }

  private String run(WorkflowCode<String, String> code) {
    return run(code, _ -> {});
  }

  /** Lets another run cancel this one while the caller is blocked in an update. */
  private static void updateAndCancel(VirtualCluster cluster) {
    cluster.client().start("child", "canceller", "\"\"");
    var _ =
        catchThrowable(
            () -> cluster.client().handle("w", String.class).update("go", String.class, ""));
  }

  @ParameterizedTest
  @CsvSource({
    "none, step debit",
    "cleanup in the main code, step debit",
    "cleanup in the handler, ''",
    "saga in the handler, ''",
    "last step, ''"
  })
  void theStepOfAnUpdateThatOutlastsTheCancellationIsUndoneOrReported(String form, String warned) {
    childCode =
        (context, _) -> {
          sleep(context, 500);
          context.cancel("w", "changed my mind");
          return "";
        };
    WorkflowCode<String, String> code =
        (context, _) -> {
          Callable<String> transfer =
              () -> step(context, "debit").call() + step(context, "credit").call();
          context.<String, String>onUpdate(
              "go",
              String.class,
              String.class,
              _ -> {},
              _ -> {
                try {
                  return switch (form) {
                    case "saga in the handler" -> refundable(context, transfer);
                    case "last step" -> step(context, "debit").call();
                    default -> transfer.call();
                  };
                } catch (Exception cancelled) {
                  if (form.equals("cleanup in the handler")) {
                    context.shielded(step(context, "refund")::call);
                  }
                  throw (RuntimeException) cancelled;
                }
              });
          try {
            return sleep(context, 60_000);
          } finally {
            if (form.equals("cleanup in the main code")) {
              context.shielded(step(context, "unlock")::call);
            }
          }
        };

    assertThat(run(code, LeftoverWorkTest::updateAndCancel)).isEqualTo(warned);
    assertThat(calls).startsWith("debit").doesNotContain("credit");
  }

  @ParameterizedTest
  @ValueSource(strings = {"main", "branch", "guarded"})
  void anUpdateDuringTheCompensationOfACancelledRunIsRefused(String form) {
    WorkflowCode<String, String> code =
        (context, _) -> {
          AtomicBoolean closed = new AtomicBoolean();
          context.<String, String>onUpdate(
              "confirm",
              String.class,
              String.class,
              _ -> {
                if (form.equals("guarded") && closed.get()) {
                  throw new IllegalStateException("the reservation has ended");
                }
              },
              _ -> "confirmed");
          Callable<String> hold =
              () -> {
                try {
                  return sleep(context, 60_000);
                } finally {
                  closed.set(true);
                }
              };
          return form.equals("branch")
              ? context.<String>all(List.of(() -> refundable(context, hold))).getFirst()
              : refundable(context, hold);
        };

    String warnings =
        run(
            code,
            cluster -> {
              cancelSoon(cluster);
              cluster.advance(ofMillis(300));
              assertThatThrownBy(() ->
                      cluster
                          .client()
                          .handle("w", String.class)
                          .update("confirm", String.class, ""))
                  .isInstanceOf(RefusedException.class);
            });

    assertThat(warnings).isEmpty();
  }

  @Test
  void aContinuationDuringTheBackoffAfterALostReplyIsReported() {
    WorkflowCode<String, String> code =
        (context, input) -> {
          context.onSignal("roll", String.class, (String _) -> context.continueAsNew("next"));
          return input.isEmpty() ? failing(context, new SocketTimeoutException()).call() : input;
        };

    String warnings =
        run(
            code,
            cluster -> {
              cluster.advance(ofMillis(500));
              cluster.client().handle("w", String.class).signal("roll", "");
            });

    assertThat(warnings).isEqualTo("step charge");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStoredEdition2RunIsWarnedOfItsOpenChild(boolean shielded) {
    childCode = (context, _) -> sleep(context, 60_000);
    WorkflowCode<String, String> code =
        (context, _) -> {
          context.receive("go", String.class);
          return shielded
              ? context.shielded(() -> context.startChild(childType(), "c", "").id())
              : context.startChild(childType(), "c", "").id();
        };
    rules = OldRules.EDITION_2;

    String warnings =
        run(
            code,
            cluster -> {
              rules = OldRules.NONE;
              cluster.deploy(type("main", code), childType());
              cluster.client().handle("w", String.class).signal("go", "");
            });

    assertThat(warnings).isEqualTo(RunWarning.CHILD_CANCELLED);
  }

  @ParameterizedTest
  @CsvSource({
    "undeclared, step slow",
    "readOnly, ''",
    "readOnly and finishing, ''",
    "saga in the branch, ''",
    "model call, ''"
  })
  void eachAdviceAboutTheLoserOfAnAnyInASagaRemovesTheWarning(String form, String warned) {
    WorkflowCode<String, String> code =
        (context, _) -> {
          Effect<String> slow = step(context, "slow");
          Callable<String> loser =
              switch (form) {
                case "readOnly" -> slow.readOnly()::call;
                case "readOnly and finishing" -> slow.readOnly().withFinishOnCancel()::call;
                case "saga in the branch" -> () -> refundable(context, slow::call);
                case "model call" ->
                    context.<String>sideEffect(
                            "model",
                            String.class,
                            (EffectBody<String> & LibraryStep.Harmless)
                                _ -> SimulatedCall.taking(ofSeconds(1)).call(() -> "answer"))
                        ::call;
                default -> slow::call;
              };
          Callable<String> winner =
              () ->
                  sleep(context, 500)
                      + context
                          .sideEffect("fast", String.class, _ -> "")
                          .withTimeout(ofSeconds(1))
                          .call();
          return context.saga(_ -> context.any(List.of(loser, winner)));
        };

    assertThat(run(code)).isEqualTo(warned);
  }

  /**
   * R registers a compensation, r reads, s is a step, c is a child with a step, and q a child that
   * reads. The cancellation comes during L. D is a declined call of that step, and d of another.
   */
  @ParameterizedTest
  @CsvSource({
    "RLs, ''",
    "LRs, ''",
    "RsRLs, ''",
    "sRLRs, ''",
    "RrLs, ''",
    "rRLs, ''",
    "ssLRs, ''",
    "ssRRLs, ''",
    "RRsLs, ''",
    "RDLs, ''",
    "RDrDLs, ''",
    "RDRLs, ''",
    "qRLs, ''",
    "qRsRLs, ''",
    "qRRLs, ''",
    "RdLs, ''",
    "cRLs, ''",
    "sRLs, ''",
    "DLs, step late",
    "RqLs, step late",
    "Ls, step late",
    "RsL, ''",
    "RsLs, step late",
    "sRsLs, step late"
  })
  void aCompensationCoversTheStepsNextToIt(String program, String warned) {
    childCode =
        (context, id) ->
            id.equals("q") ? step(context, "read").readOnly().call() : step(context, id).call();
    WorkflowCode<String, String> code =
        (context, _) ->
            context.saga(saga -> {
              for (int i = 0; i < program.length(); i++) {
                char each = program.charAt(i);
                switch (each) {
                  case 'R' -> saga.compensateWith(() -> {});
                  case 'r' -> step(context, "read").readOnly().call();
                  case 'c', 'q' -> child(context, "" + each);
                  case 'D', 'd' -> orElse(declined(context, each == 'D' ? "late" : "other"));
                  default -> step(context, each == 'L' ? "late" : "other").call();
                }
              }
              return "";
            });
    long earlierSteps = program.substring(0, program.indexOf('L')).replace("R", "").length();

    String warnings =
        run(
            code,
            cluster -> {
              cluster.advance(ofSeconds(earlierSteps));
              cancelSoon(cluster);
            });

    assertThat(calls).endsWith("late");
    assertThat(warnings).isEqualTo(warned);
  }

  static Stream<Arguments> failures() {
    return Stream.of(
        Arguments.of(new ConnectException(), "", NONE),
        Arguments.of(new SocketTimeoutException(), "", "step charge"),
        Arguments.of(new SocketTimeoutException(), "notOn", "step charge"),
        Arguments.of(new IOException("connection reset"), "notOn", "step charge"),
        Arguments.of(new FileNotFoundException(), "notOn", NONE),
        Arguments.of(new IllegalStateException("503"), "", "step charge"),
        Arguments.of(new IllegalStateException("503"), "notExecutedOn", NONE),
        Arguments.of(new SocketTimeoutException(), "rejectsLateRequests", NONE),
        Arguments.of(new SocketTimeoutException(), "readOnly", NONE));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void aRunOfFormat10ThatIsCancelledInAnOutageReportsOnlyRequestsThatMayArrive(
      Exception failure, String declared, String warned) {
    rules = OldRules.NONE.inFormat(10);
    WorkflowCode<String, String> code =
        (context, _) -> {
          Effect<String> charge = failing(context, failure);
          return refundable(
              context,
              (switch (declared) {
                    case "notOn" -> charge.notOn(List.of(failure.getClass()));
                    case "notExecutedOn" -> charge.notExecutedOn(List.of(failure.getClass()));
                    case "rejectsLateRequests" -> charge.rejectsLateRequests();
                    case "readOnly" -> charge.readOnly();
                    default -> charge;
                  })
                  ::call);
        };

    assertThat(run(code, LeftoverWorkTest::cancelSoon)).isEqualTo(warned);
    assertThat(calls).containsExactly("refund");
  }

  @ParameterizedTest
  @CsvSource({
    "compensated, ''",
    "compensated by the outer saga, ''",
    "at most once, ''",
    "committed, step charge",
    "no saga, step charge",
    "registered afterwards, step charge",
    "compensation fails, 'compensation-incomplete, step charge'"
  })
  void onlyACompletedCompensationSettlesADoubt(String form, String warned) {
    WorkflowCode<String, String> code =
        (context, _) -> {
          Effect<String> charge =
              failing(context, new SocketTimeoutException())
                  .withRetry(RetryPolicy.NONE)
                  .rejectsLateRequests();
          return switch (form) {
            case "compensated" -> refundable(context, charge::call);
            case "compensated by the outer saga" ->
                refundable(context, () -> context.saga(_ -> charge.call()));
            case "at most once" ->
                refundable(
                    context,
                    failing(context, new IOException("reset"))
                            .withDelivery(Delivery.AT_MOST_ONCE)
                            .rejectsLateRequests()
                        ::call);
            case "committed" -> refundable(context, () -> orElse(charge));
            case "registered afterwards" ->
                refundable(context, () -> step(context, "reserve").call() + charge.call());
            case "compensation fails" ->
                context.saga(saga -> {
                  saga.compensateWith(() -> Integer.parseInt("broken"));
                  return charge.call();
                });
            default -> charge.call();
          };
        };

    assertThat(run(code)).isEqualTo(warned);
  }

  @ParameterizedTest
  @ValueSource(strings = {"file", "network"})
  void anyIoErrorOfAnAtMostOnceStepIsInDoubt(String error) {
    IOException failure =
        error.equals("file") ? new NoSuchFileException("a") : new IOException("reset");

    String warnings =
        run((context, _) ->
            orElse(failing(context, failure).withDelivery(Delivery.AT_MOST_ONCE))
                + context.receive("never", String.class));

    assertThat(warnings).isEqualTo("step charge");
  }

  @ParameterizedTest
  @ValueSource(strings = {"last attempt", "total timeout", "at most once", "branches"})
  void aDoubtIsReportedOnceEvenIfTheRunRecordsNothingFurther(String form) {
    nodes = 3;
    WorkflowCode<String, String> code =
        (context, _) -> {
          Effect<String> lost = failing(context, new SocketTimeoutException());
          Effect<String> charge =
              switch (form) {
                case "total timeout" -> lost.withTotalTimeout(ofSeconds(5));
                case "at most once" -> lost.withDelivery(Delivery.AT_MOST_ONCE);
                default -> lost.withRetry(RetryPolicy.exponential(2, ofSeconds(1)));
              };
          Callable<String> body =
              () -> {
                return context.saga(_ -> {
                  assertThat(catchException(charge::call)).isNotNull();
                  return context.receive("go", String.class);
                });
              };
          return form.equals("branches")
              ? context.<String>all(List.of(body, () -> sleep(context, 1_000))).getFirst()
              : body.call();
        };

    String warnings =
        run(
            code,
            cluster -> {
              cluster.advance(ofMinutes(5));
              assertThat(summary(cluster)).isEqualTo("step charge");
              cluster.killLeader();
              cluster.client().handle("w", String.class).signal("go", "");
            });

    assertThat(warnings).isEqualTo("step charge");
  }

  @Test
  void aRetriedRunDoesNotInheritTheDoubtOfItsStep() {
    AtomicBoolean isRepaired = new AtomicBoolean();
    WorkflowCode<String, String> code =
        (context, _) ->
            (isRepaired.get()
                    ? step(context, "charge")
                    : failing(context, new SocketTimeoutException()))
                .withRetry(RetryPolicy.exponential(2, ofSeconds(1)))
                .call();

    String warnings =
        run(
            code,
            cluster -> {
              cluster.advance(ofMinutes(1));
              assertThat(summary(cluster)).isEqualTo("step charge");
              isRepaired.set(true);
              cluster.client().retryStep("w", "charge");
            });

    assertThat(calls).containsExactly("charge");
    assertThat(warnings).as("the failed run's warning only").isEqualTo("step charge");
  }

  @Test
  void anAttemptThatTheVerifierRulesOutIsNotInDoubt() {
    WorkflowCode<String, String> code =
        (context, _) ->
            refundable(
                context,
                failing(context, new IOException("reset"))
                        .withDelivery(Delivery.AT_MOST_ONCE)
                        .withVerify(_ -> Verified.ruledOut())
                    ::call);

    assertThat(run(code)).isEmpty();
  }

  private String transfer(WorkflowContext context) {
    return step(context, "debit").call() + step(context, "credit").call();
  }

  @ParameterizedTest
  @CsvSource({
    "covered, ''",
    "grandchild, ''",
    "uncovered, step debit of child \"c\"",
    "no saga, step debit",
    "saga commits, step debit of child \"c\""
  })
  void aChildLeavesItsLateStepToTheSagaOfItsParent(String form, String warned) {
    childCode =
        (context, id) ->
            form.equals("grandchild") && id.equals("c") ? child(context, "g") : transfer(context);
    WorkflowCode<String, String> code =
        (context, _) -> {
          Callable<String> child = () -> child(context, "c");
          return switch (form) {
            case "no saga" -> child.call();
            case "uncovered" -> context.saga(_ -> child.call());
            case "saga commits" ->
                refundable(context, () -> context.race(List.of(child, () -> sleep(context, 300))))
                    + sleep(context, ofHours(10).toMillis());
            default -> refundable(context, child);
          };
        };

    assertThat(run(code, form.equals("saga commits") ? _ -> {} : LeftoverWorkTest::cancelSoon))
        .isEqualTo(warned);
    assertThat(calls).startsWith("debit").doesNotContain("credit");
  }

  @ParameterizedTest
  @CsvSource({"1500, step debit of child \"c\"", "5000, ''"})
  void aTerminatedParentLosesNothingThatItsChildHasLeftToIt(long afterMs, String warned) {
    childCode = (context, _) -> transfer(context);
    WorkflowCode<String, String> code =
        (context, _) -> {
          try {
            return refundable(context, () -> child(context, "c"));
          } finally {
            context.shielded(() -> context.await(() -> false, ofHours(10)));
          }
        };

    String warnings =
        run(
            code,
            cluster -> {
              cancelSoon(cluster);
              cluster.advance(ofMillis(afterMs - 500));
              cluster.client().terminate("w", "stop");
            });

    assertThat(warnings).isEqualTo(warned);
  }

  @ParameterizedTest
  @CsvSource({"true, ''", "false, step debit of child \"c\""})
  void aFailoverAfterTheChildsEndChangesNoReport(boolean covered, String warned) {
    nodes = 3;
    childCode = (context, _) -> transfer(context);
    WorkflowCode<String, String> code =
        (context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> sleep(context, 3_000));
              if (!covered) {
                context.saga(_ -> "uses up the compensation");
              }
              return child(context, "c");
            });
    for (long killMs = 700; killMs <= 4_000; killMs += 550) {
      long delayMs = killMs;
      String warnings =
          run(
              code,
              cluster -> {
                cancelSoon(cluster);
                cluster.advance(ofMillis(delayMs));
                cluster.killLeader();
              });
      assertThat(warnings).as("after %d ms", killMs).isEqualTo(warned);
    }
  }

  @Test
  void aFailoverDuringTheCompensationCountsADoubtOnce() {
    nodes = 3;
    WorkflowCode<String, String> code =
        (context, _) ->
            refundable(
                context,
                failing(context, new SocketTimeoutException()).withRetry(RetryPolicy.NONE)::call);
    for (long killMs = 100; killMs <= 1_500; killMs += 200) {
      long delayMs = killMs;
      String warnings =
          run(
              code,
              cluster -> {
                cluster.advance(ofMillis(delayMs));
                cluster.killLeader();
              });
      assertThat(warnings).as("after %d ms", killMs).isEqualTo("step charge");
    }
  }

  @Test
  void anAnyThatReturnsDespiteACancellationReportsItsCancelledBranch() {
    WorkflowCode<String, String> code =
        (context, _) ->
            context.any(
                List.of(
                    () -> transfer(context),
                    () -> sleep(context, 200) + step(context, "winner").call()));

    assertThat(run(code, LeftoverWorkTest::cancelSoon)).isEqualTo("step debit");
    assertThat(calls).containsExactly("debit", "winner");
  }

  @Test
  void aLosingChildThatOnlyReadsIsNotReported() {
    childCode = (context, _) -> step(context, "quote").readOnly().withFinishOnCancel().call();

    String warnings =
        run((context, _) ->
            context.race(List.of(() -> child(context, "c"), () -> sleep(context, 500))));

    assertThat(calls).containsExactly("quote");
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true, ''", "false, child \"c\""})
  void aDiscardedSagaKeepsNothingOfAChildThatOnlyReads(boolean reads, String warned) {
    childCode =
        (context, _) -> (reads ? step(context, "quote").readOnly() : step(context, "book")).call();
    WorkflowCode<String, String> code =
        (context, _) ->
            context
                .<String>all(
                    List.of(
                        () -> refundable(context, () -> child(context, "c")),
                        () -> sleep(context, 60_000)))
                .getFirst();

    String warnings =
        run(
            code,
            cluster -> {
              cluster.advance(ofSeconds(2));
              cancelSoon(cluster);
            });

    assertThat(warnings).isEqualTo(warned);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStepThatOnlyReadsIsNoObstacleToARestart(boolean declared) {
    var type =
        type(
            "main",
            (context, _) ->
                refundable(
                    context,
                    () -> {
                      Effect<String> quote = step(context, "quote");
                      Effect<String> check =
                          failing(context, new SocketTimeoutException())
                              .withRetry(RetryPolicy.NONE);
                      return (declared ? quote.readOnly() : quote).call()
                          + step(context, "book").call()
                          + (declared ? check.readOnly() : check).call();
                    }));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      cluster.start(type, "w", "");
      cluster.advance(ofSeconds(10));

      assertThat(cluster.describe("w").summary().status()).isEqualTo(RunStatus.FAILED);
      var plan = cluster.client().restartPlan("w", 0);
      assertThat(plan.position()).isZero();
      assertThat(plan.warning().isEmpty()).isEqualTo(declared);
    }
  }
}

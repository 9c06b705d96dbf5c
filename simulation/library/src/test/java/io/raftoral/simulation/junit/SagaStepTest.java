package io.raftoral.simulation.junit;

import static io.raftoral.simulation.junit.KeyedService.Fault.DECLINED;
import static io.raftoral.simulation.junit.KeyedService.Fault.DECLINED_WITH_LOST_REPLY;
import static io.raftoral.simulation.junit.KeyedService.Fault.LATE;
import static io.raftoral.simulation.junit.KeyedService.Fault.LOST_REPLY;
import static io.raftoral.simulation.junit.KeyedService.Fault.REFUSED;
import static io.raftoral.workflow.RunStatus.CANCELLED;
import static io.raftoral.workflow.RunStatus.COMPLETED;
import static io.raftoral.workflow.RunStatus.FAILED;
import static io.raftoral.workflow.RunStatus.RUNNING;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.KeyedService.Fault;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.Saga;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A saga is all or nothing, without declarations. */
class SagaStepTest {
  private final KeyedService service = new KeyedService();
  private SimulatedCluster.Builder builder = VirtualCluster.of(1);
  private StartOptions options = StartOptions.DEFAULT;
  private WorkflowCode<String, String> childCode = this::call;
  private final WorkflowType<String, String> child =
      WorkflowType.of(
          "child", 1, String.class, String.class, (context, name) -> childCode.run(context, name));

  private record End(RunStatus status, List<String> ledger, List<String> warnings) {}

  private String call(WorkflowContext context, String name) {
    return service.step(context, name).call();
  }

  private String undoable(WorkflowContext context, Saga saga, String name) {
    return saga.step(() -> call(context, name), result -> call(context, "undo " + result));
  }

  private String undoableChild(WorkflowContext context, Saga saga, String name) {
    return saga.step(
        () -> context.startChild(child, name, name).result(),
        result -> call(context, "undo " + result));
  }

  private static String sleep(WorkflowContext context, long millis) {
    context.sleep(ofMillis(millis));
    return "timer";
  }

  private static RunStatus status(VirtualCluster cluster) {
    return cluster.describe("w").summary().status();
  }

  private static void cancelSoon(VirtualCluster cluster) {
    cluster.advance(ofMillis(500));
    cluster.client().cancel("w", "stop");
  }

  private End run(WorkflowCode<String, String> code, Consumer<VirtualCluster> meanwhile) {
    var type = WorkflowType.of("w", 1, String.class, String.class, code);
    try (VirtualCluster cluster = builder.register(type, child).open()) {
      service.clock = cluster::now;
      cluster.client().start("w", "w", "\"\"", options);
      meanwhile.accept(cluster);
      cluster.advance(ofMinutes(10));
      List<String> warnings =
          cluster.client().stream(RunFilter.ALL).toList().stream()
              .flatMap(run -> cluster.client().warnings(run.workflowId(), run.run()).stream())
              .map(RunWarning::message)
              .toList();
      return new End(status(cluster), service.ledger, warnings);
    }
  }

  private static End clean(RunStatus status, String... ledger) {
    return new End(status, List.of(ledger), List.of());
  }

  @ParameterizedTest
  @CsvSource({"LATE, true", "LATE, false", "LOST_REPLY, true", "REFUSED, false"})
  void aCancelledChargeWithoutAnAnswerIsResolvedBeforeItsRefund(Fault fault, boolean isPaired) {
    service.inject("charge", fault, fault);
    End end =
        run(
            (context, _) ->
                context.saga(saga -> {
                  if (isPaired) {
                    undoable(context, saga, "charge");
                  } else {
                    saga.compensateWith(() -> call(context, "undo charge"));
                    call(context, "charge");
                  }
                  return call(context, "ship");
                }),
            SagaStepTest::cancelSoon);

    assertThat(end).isEqualTo(clean(CANCELLED, "charge", "undo charge"));
  }

  @ParameterizedTest
  @EnumSource(names = {"DECLINED", "DECLINED_WITH_LOST_REPLY"})
  void aDeclinedStepIsNotUndone(Fault fault) {
    service.inject("charge", fault);
    End end =
        run(
            (context, _) ->
                context.saga(
                    saga -> undoable(context, saga, "hold") + undoable(context, saga, "charge")),
            _ -> {});

    assertThat(end).isEqualTo(clean(FAILED, "hold", "undo hold"));
  }

  @Test
  void aStepThatProvablyNeverBeganStopsAtOnce() {
    service.inject("charge", REFUSED);
    End end =
        run(
            (context, _) ->
                context.saga(saga ->
                    saga.step(
                        service
                                .step(context, "charge")
                                .notExecutedOn(List.of(UncheckedIOException.class))
                            ::call,
                        _ -> call(context, "undo charge"))),
            SagaStepTest::cancelSoon);

    assertThat(end).isEqualTo(clean(CANCELLED));
  }

  @ParameterizedTest
  @ValueSource(strings = {"step", "child", "child with a saga", "branch", "timeout"})
  void aCancellationDuringTheLastStepComesTooLate(String form) {
    if (form.equals("child with a saga")) {
      childCode = (context, name) -> context.saga(saga -> saga.step(() -> call(context, name)));
    } else if (form.equals("timeout")) {
      options = options.withTimeout(ofMillis(1_500));
    }
    End end =
        run(
            (context, _) -> {
              Callable<String> order =
                  () ->
                      context.saga(saga ->
                          undoable(context, saga, "charge")
                              + (form.startsWith("child")
                                  ? context.startChild(child, "c", "ship").result()
                                  : call(context, "ship")));
              return form.equals("branch") ? context.all(List.of(order)).getFirst() : order.call();
            },
            cluster -> {
              cluster.advance(ofSeconds(1));
              if (!form.equals("timeout")) {
                cancelSoon(cluster);
              }
            });

    assertThat(end).isEqualTo(clean(COMPLETED, "charge", "ship"));
  }

  @Test
  void aCancellationThatCameTooLateForASagaStopsTheCodeAfterIt() {
    End end =
        run(
            (context, _) ->
                context.saga(saga -> undoable(context, saga, "charge")) + call(context, "mail"),
            SagaStepTest::cancelSoon);

    assertThat(end).isEqualTo(clean(CANCELLED, "charge"));
  }

  @Test
  void aBodyThatSwallowsTheCancellationCompensates() {
    End end =
        run(
            (context, _) ->
                context.saga(saga -> {
                  undoable(context, saga, "charge");
                  try {
                    return call(context, "ship");
                  } catch (WorkflowCancelledException _) {
                    return "not shipped";
                  }
                }),
            SagaStepTest::cancelSoon);

    assertThat(end).isEqualTo(clean(CANCELLED, "charge", "undo charge"));
  }

  @ParameterizedTest
  @CsvSource({
    "attempts, true", "attempts, false",
    "gateway timeout, true", "gateway timeout, false",
    "total timeout, true", "total timeout, false",
    "at most once, true", "at most once, false",
    "refusal without a key, true", "refusal without a key, false"
  })
  void anActionInDoubtWaitsForAnOperatorWhateverItsLimit(String limit, boolean completes) {
    service.inject("charge", Collections.nCopies(9, LOST_REPLY).toArray(Fault[]::new));
    End end =
        run(
            (context, _) -> {
              Effect<String> charge = service.step(context, "charge");
              Effect<String> limited =
                  switch (limit) {
                    case "attempts" -> charge.withRetry(RetryPolicy.NONE);
                    case "gateway timeout" ->
                        context
                            .<String>sideEffect(
                                "charge",
                                String.class,
                                _ -> {
                                  service.ledger.add("charge");
                                  throw new IllegalStateException("504");
                                })
                            .withTimeout(KeyedService.TIMEOUT)
                            .withRetry(RetryPolicy.NONE);
                    case "total timeout" -> charge.withTotalTimeout(ofSeconds(5));
                    case "at most once" -> charge.withDelivery(Delivery.AT_MOST_ONCE);
                    default -> withoutKey(context);
                  };
              return context.saga(saga ->
                  saga.step(limited::call, result -> call(context, "undo " + result))
                      + sleep(context, 60_000));
            },
            cluster -> {
              cancelSoon(cluster);
              cluster.advance(ofHours(1));
              assertThat(status(cluster)).isEqualTo(RUNNING);
              assertThat(cluster.describe("w").activities().getFirst().until()).isNull();
              if (completes) {
                cluster.client().completeStep("w", "charge", "by hand");
              } else {
                cluster.client().failStep("w", "charge");
              }
            });

    if (completes) {
      assertThat(end).isEqualTo(clean(CANCELLED, "charge", "undo by hand"));
    } else {
      assertThat(end.status()).isEqualTo(FAILED);
      assertThat(end.ledger()).containsExactly("charge");
      assertThat(end.warnings()).singleElement().asString().startsWith("step charge");
    }
  }

  /** Loses its first reply, and then refuses what it takes for a second request. */
  private Effect<String> withoutKey(WorkflowContext context) {
    return context
        .sideEffect(
            "charge",
            String.class,
            effect -> {
              if (effect.attempt() > 1) {
                throw new KeyedService.Declined();
              }
              return service.send("charge", "");
            })
        .notOn(List.of(KeyedService.Declined.class))
        .withTimeout(KeyedService.TIMEOUT);
  }

  @Test
  void anOperatorsRetryGivesAnActionAnotherTotalTimeout() {
    service.inject("charge", LATE);
    End end =
        run(
            (context, _) ->
                context.saga(saga ->
                    saga.step(
                        service.step(context, "charge").withTotalTimeout(ofSeconds(5))::call,
                        _ -> call(context, "undo charge"))),
            cluster -> {
              cluster.advance(ofHours(1));
              cluster.client().retryStep("w", "charge");
            });

    assertThat(end).isEqualTo(clean(COMPLETED, "charge"));
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "true, true"})
  void aBranchThatReturnsAfterItsStepBeatsATimer(boolean inSaga, boolean isPaired) {
    List<String> results = new ArrayList<>();
    if (isPaired) {
      service.inject("charge", LOST_REPLY);
    }
    End end =
        run(
            (context, _) -> {
              Callable<String> timer = () -> sleep(context, 500);
              Callable<String> charge = () -> call(context, "charge");
              String result =
                  !inSaga
                      ? context.race(List.of(charge, timer))
                      : context.saga(saga ->
                          context.race(
                              List.of(
                                  isPaired ? () -> undoable(context, saga, "charge") : charge,
                                  timer)));
              results.add(result);
              return result;
            },
            _ -> {});

    assertThat(end).isEqualTo(clean(COMPLETED, "charge"));
    assertThat(results).containsOnly("charge");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRaceDoesNotWaitForAServiceThatIsDown(boolean inChildren) {
    service.inject("slow", Collections.nCopies(30, REFUSED).toArray(Fault[]::new));
    End end =
        run(
            (context, _) ->
                context.saga(_ ->
                    context.any(
                        List.of("slow", "fast").stream()
                            .<Callable<String>>map(name ->
                                () ->
                                    inChildren
                                        ? context.startChild(child, name, name).result()
                                        : call(context, name))
                            .toList())),
            cluster -> {
              cluster.advance(ofSeconds(5));
              assertThat(status(cluster)).isEqualTo(COMPLETED);
            });

    assertThat(end.ledger()).containsExactly("fast");
  }

  @Test
  void aSagaInsideALoserResolvesItsStepAndUndoesIt() {
    service.inject("charge", LATE);
    End end =
        run(
            (context, _) ->
                context.race(
                    List.of(
                        () -> context.saga(saga -> undoable(context, saga, "charge")),
                        () -> sleep(context, 500))),
            _ -> {});

    assertThat(end).isEqualTo(clean(COMPLETED, "charge", "undo charge"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTimerComesTooLateForASagaWhoseLastStepCannotBeUndone(boolean branchContinues) {
    End end =
        run(
            (context, _) -> {
              Callable<String> order =
                  () ->
                      context.saga(saga ->
                          undoable(context, saga, "charge")
                              + saga.step(() -> call(context, "ship")))
                          + (branchContinues ? call(context, "mail") : "");
              return context.race(List.of(order, () -> sleep(context, 1_500)));
            },
            _ -> {});

    assertThat(end.ledger()).containsExactly("charge", "ship");
    assertThat(end.warnings().isEmpty()).isEqualTo(!branchContinues);
  }

  @Test
  void aSiblingsSuccessDoesNotHandleTheFailureOfAStep() {
    service.inject("charge", LOST_REPLY);
    End end =
        run(
            (context, _) -> {
              Callable<String> charge =
                  () -> {
                    try {
                      return service.step(context, "charge").withRetry(RetryPolicy.NONE).call();
                    } finally {
                      context.shielded(() -> sleep(context, 5_000));
                    }
                  };
              return context
                  .all(List.of(charge, () -> sleep(context, 2_000) + call(context, "mail")))
                  .getFirst();
            },
            _ -> {});

    assertThat(end.warnings()).singleElement().asString().startsWith("step charge");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedChildsStepsAreReportedUnlessItUndidThem(boolean hasSaga) {
    service.inject("credit", DECLINED);
    childCode =
        (context, _) ->
            hasSaga
                ? context.saga(saga -> undoable(context, saga, "debit") + call(context, "credit"))
                : call(context, "debit") + call(context, "credit");
    End end = run((context, _) -> context.saga(saga -> undoableChild(context, saga, "c")), _ -> {});

    assertThat(end.ledger()).hasSize(hasSaga ? 2 : 1);
    assertThat(end.warnings()).hasSize(hasSaga ? 0 : 1).allMatch(each -> each.startsWith("child"));
  }

  @Test
  void aStepWhoseActionThenFailsIsReported() {
    End end =
        run(
            (context, _) ->
                context.saga(saga ->
                    saga.step(
                        () -> "" + Integer.parseInt(call(context, "charge")),
                        _ -> call(context, "undo charge"))),
            _ -> {});

    assertThat(end.warnings()).singleElement().asString().startsWith("step charge succeeded");
  }

  @Test
  void aCompensationWaitsUntilAnInterruptedBodyWithAHeartbeatHasEnded() {
    End end =
        run(
            (context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> call(context, "delete"));
                  return context
                      .sideEffect(
                          "copy",
                          String.class,
                          effect -> {
                            try {
                              return SimulatedCall.taking(ofSeconds(20)).call(() -> "copied");
                            } finally {
                              var _ = Thread.interrupted();
                              for (int part = 0; part < 5; part++) {
                                effect.progress().report(part);
                                SimulatedCall.taking(ofSeconds(20)).run(() -> {});
                              }
                              service.ledger.add("flush");
                            }
                          })
                      .withHeartbeatTimeout(ofSeconds(30))
                      .call();
                }),
            SagaStepTest::cancelSoon);

    assertThat(end.ledger()).containsExactly("flush", "delete");
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "false, 1"})
  void theEndOfARetryLimitOutsideASagaIsReportedUnlessTheCodeHandlesIt(
      boolean handles, int warnings) {
    service.inject("mail", LOST_REPLY);
    End end =
        run(
            (context, _) -> {
              try {
                return service.step(context, "mail").withRetry(RetryPolicy.NONE).call();
              } catch (RuntimeException failed) {
                if (!handles) {
                  throw failed;
                }
                return "no mail";
              }
            },
            _ -> {});

    assertThat(end.warnings()).hasSize(warnings);
  }

  @Test
  void allAttemptsSeeTheVariablesAsTheyWereAtTheCall() {
    List<Integer> sent = new ArrayList<>();
    End end =
        run(
            (context, _) -> {
              ReplicatedVar<Integer> amount = context.replicated("amount", Integer.class, 1000);
              context.onSignal("change", Integer.class, amount::set);
              return context
                  .sideEffect(
                      "charge",
                      String.class,
                      effect -> {
                        sent.add(amount.get());
                        if (effect.attempt() < 3) {
                          throw new IOException("reset");
                        }
                        return "";
                      })
                  .withTimeout(KeyedService.TIMEOUT)
                  .call();
            },
            cluster -> {
              cluster.advance(ofMillis(500));
              cluster.client().handle("w", String.class).signal("change", 2000);
              cluster.advance(ofSeconds(1));
              cluster.restartAll();
            });

    assertThat(end.status()).isEqualTo(COMPLETED);
    assertThat(sent).hasSizeGreaterThan(2).containsOnly(1000);
  }

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("saga.seeds", 60));
  }

  /** Generates three undoable parts and a last step, with faults, a stop and a crash. */
  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("long")
  void everySagaIsCompleteOrUndoneWithoutAWarning(int seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> names = List.of("a", "b", "c");
    List<Boolean> inChild = names.stream().map(_ -> random.nextInt(3) == 0).toList();
    boolean isParallel = random.nextBoolean();
    for (String name : List.of("a", "b", "c", "ship", "undo a", "undo b")) {
      List<Fault> faults =
          name.startsWith("undo")
              ? List.of(Fault.NONE, LATE, LOST_REPLY, REFUSED)
              : List.of(
                  Fault.NONE, Fault.NONE, LATE, LOST_REPLY, REFUSED, DECLINED_WITH_LOST_REPLY);
      service.inject(
          name,
          random
              .ints(random.nextInt(3), 0, faults.size())
              .mapToObj(faults::get)
              .toArray(Fault[]::new));
    }
    String stop = List.of("none", "cancel", "timeout", "continue").get(random.nextInt(4));
    long stopMs = 1 + random.nextLong(random.nextBoolean() ? 5_000 : 30_000);
    if (stop.equals("timeout")) {
      options = options.withTimeout(ofMillis(stopMs));
    }
    builder =
        VirtualCluster.of(3).seed(seed).owners(seed % 2 == 0 ? Owners.LEADER : Owners.EVERY_NODE);
    End end =
        run(
            (context, input) -> {
              context.onSignal(
                  "continue", String.class, (String _) -> context.continueAsNew("next"));
              return !input.isEmpty()
                  ? input
                  : context.saga(saga -> {
                    context.all(
                        names,
                        isParallel ? 3 : 1,
                        name ->
                            inChild.get(names.indexOf(name))
                                ? undoableChild(context, saga, name)
                                : undoable(context, saga, name));
                    return undoable(context, saga, "ship");
                  });
            },
            cluster -> {
              cluster.advance(ofMillis(stopMs));
              if (stop.equals("cancel") && status(cluster) == RUNNING) {
                cluster.client().cancel("w", "stop");
              } else if (stop.equals("continue") && status(cluster) == RUNNING) {
                cluster.client().handle("w", String.class).signal("continue", "");
              }
              cluster.advance(ofMillis(random.nextLong(2_000)));
              if (random.nextBoolean()) {
                cluster.killOwner("w");
              }
            });

    assertThat(end.status().ended()).isTrue();
    assertThat(end.warnings()).isEmpty();
    assertThat(end.ledger()).doesNotHaveDuplicates();
    List<String> kept = new ArrayList<>();
    for (String entry : end.ledger()) {
      assertThat(entry.startsWith("undo ") ? kept.remove(entry.substring(5)) : kept.add(entry))
          .as("%s follows its step in %s", entry, end)
          .isTrue();
    }
    if (kept.isEmpty()) {
      assertThat(end.status() != COMPLETED || stop.equals("continue")).as("%s", end).isTrue();
    } else {
      assertThat(kept).containsExactlyInAnyOrder("a", "b", "c", "ship");
      assertThat(end.status()).isEqualTo(COMPLETED);
    }
  }
}

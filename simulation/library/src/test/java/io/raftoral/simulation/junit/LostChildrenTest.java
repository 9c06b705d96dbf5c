package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Edge cases of the wait for the children of a lost race or a failed saga. */
class LostChildrenTest {
  private final List<String> calls = new ArrayList<>();

  /** The input is a behaviour and a number of seconds. */
  private final WorkflowType<String, String> leg =
      WorkflowType.<String, String>of("leg", 1, String.class, String.class, this::leg);

  private String leg(WorkflowContext context, String input) {
    Duration time = ofSeconds(Long.parseLong(input.split(" ", 2)[1]));
    switch (input.split(" ", 2)[0]) {
      case "sleeps" -> context.sleep(time);
      case "books" -> step(context, "book", time);
      case "shielded" -> context.shielded(() -> sleep(context, time));
      case "continues" -> {
        step(context, "poll", time);
        return context.continueAsNew(input);
      }
      default -> throw new IllegalArgumentException(input);
    }
    return input;
  }

  private String step(WorkflowContext context, String name, Duration time) {
    return context
        .sideEffect(
            name,
            String.class,
            _ -> {
              SimulatedCall.taking(time).run(() -> calls.add(name));
              return name;
            })
        .withTimeout(time.plusSeconds(30))
        .call();
  }

  private static String sleep(WorkflowContext context, Duration time) {
    context.sleep(time);
    return "timer";
  }

  private String child(WorkflowContext context, String input) {
    return context.startChild(leg, input.replace(' ', '-'), input).result();
  }

  private static String raceTimer(WorkflowContext context, Callable<String> task) {
    return context.race(List.of(task, () -> sleep(context, ofSeconds(10))));
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("trip", 1, String.class, String.class, code);
  }

  private record Observed(RunStatus status, long seconds, List<String> warnings) {}

  private Observed run(WorkflowCode<String, String> code) {
    return run(code, _ -> {});
  }

  private Observed run(WorkflowCode<String, String> code, Consumer<VirtualCluster> meanwhile) {
    var type = type(code);
    try (VirtualCluster cluster =
        VirtualCluster.of(1).register(type, leg).queue("q", QueueLimits.NONE).open()) {
      cluster.client().queues().pause("q");
      var start = cluster.now();
      cluster.start(type, "w", "");
      meanwhile.accept(cluster);
      for (int i = 0; i < 240 && !cluster.describe("w").summary().status().ended(); i++) {
        cluster.advance(i < 60 ? ofSeconds(1) : ofMinutes(1));
      }
      long seconds = Duration.between(start, cluster.now()).toSeconds();
      cluster.advance(ofHours(2));
      var description = cluster.describe("w");
      return new Observed(
          description.summary().status(),
          seconds,
          cluster.client().warnings("w", description.summary().run()).stream()
              .map(RunWarning::message)
              .toList());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"sleeps 3600", "continues 3", "queued"})
  void aTimeoutIsPromptAndSilent(String input) {
    Observed observed =
        run((context, _) ->
            raceTimer(
                context,
                () ->
                    input.equals("queued")
                        ? context.startChild(leg, "c", "sleeps 1", QueueEntry.in("q")).result()
                        : child(context, input)));

    assertThat(observed.seconds()).isLessThan(20);
    assertThat(observed.warnings()).isEmpty();
  }

  @Test
  void aRaceEndsWhenTheJournalIsFull() {
    Observed observed =
        run(
            (context, _) -> {
              try {
                return context.<String>race(
                    List.of(
                        () -> child(context, "sleeps 3600"),
                        () -> {
                          while (context.poll("stop", String.class).isEmpty()) {}
                          return "stopped";
                        }));
              } catch (LimitExceededException _) {
                return "full";
              }
            },
            _ -> {});

    assertThat(observed.status()).isEqualTo(RunStatus.COMPLETED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sets", "sleeps"})
  void aLoserHandlesNoMessagesAfterItsCodeHasEnded(String form) {
    List<String> handled = new ArrayList<>();
    Observed observed =
        run(
            (context, input) ->
                !input.isEmpty()
                    ? input
                    : raceTimer(
                            context,
                            () -> {
                              context.onSignal(
                                  "note",
                                  String.class,
                                  _ -> {
                                    handled.add("note");
                                    if (form.equals("sleeps")) {
                                      context.sleep(ofSeconds(15));
                                      step(context, "handler", ofSeconds(1));
                                    }
                                  });
                              return child(context, "shielded 30");
                            })
                        + sleep(context, ofSeconds(20)),
            cluster -> {
              cluster.advance(ofSeconds(20));
              cluster.client().handle("w", String.class).signal("note", "");
            });

    assertThat(observed.status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(handled).isEmpty();
  }

  @Test
  void aLosingChildThatOutlastsTheWaitIsReported() {
    Observed observed =
        run((context, _) -> raceTimer(context, () -> child(context, "shielded 2400")));

    assertThat(observed.warnings()).isNotEmpty();
  }

  @Test
  void aSagaInsideALoserWaitsUntilItsChildHasEnded() {
    Observed observed =
        run((context, _) ->
            raceTimer(context, () -> context.saga(_ -> child(context, "shielded 9000"))));

    assertThat(observed.seconds()).isBetween(9_000L, 9_060L);
  }

  @Test
  void anInnerSagaDoesNotHideALosingChild() {
    Observed observed =
        run((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> step(context, "refund", ofSeconds(1)));
              raceTimer(context, () -> context.saga(_ -> child(context, "books 20")));
              return step(context, "charge", ofSeconds(1));
            }));

    assertThat(observed.warnings()).isNotEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"guarded handler", "fallback"})
  void aHarmlessSignalDuringACompensationIsNotReported(String form) {
    Observed observed =
        run(
            (context, _) -> {
              AtomicBoolean expired = new AtomicBoolean();
              AtomicBoolean confirmed = new AtomicBoolean();
              context.onSignal(
                  "confirm",
                  String.class,
                  _ -> {
                    if (form.equals("fallback") || !expired.get()) {
                      confirmed.set(true);
                    }
                  });
              try {
                return context.saga(saga -> {
                  saga.compensateWith(() -> step(context, "release", ofSeconds(2)));
                  step(context, "book", ofSeconds(1));
                  expired.set(true);
                  throw new IllegalStateException("expired");
                });
              } catch (IllegalStateException _) {
                return form.equals("fallback")
                    ? child(context, "sleeps 600") + step(context, "use " + confirmed, ofSeconds(1))
                    : "expired";
              }
            },
            cluster -> {
              cluster.advance(ofSeconds(2));
              cluster.client().handle("w", String.class).signal("confirm", "");
            });

    assertThat(observed.warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4, 5, 6, 7, 8, 9, 10, 11})
  void aRestartInsideTheWaitEnds(int position) {
    var type = type((context, _) -> raceTimer(context, () -> child(context, "shielded 60")));
    try (VirtualCluster cluster = VirtualCluster.of(3).register(type, leg).open()) {
      cluster.start(type, "w", "");
      cluster.advance(ofSeconds(position % 2 == 0 ? 30 : 90));
      // A refused restart leaves the original run, which must end too.
      var _ = catchThrowable(() -> cluster.client().restart("w", position));
      cluster.advance(ofSeconds(5));
      cluster.killLeader();
      cluster.advance(ofSeconds(90));
      assertThat(cluster.describe("w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
  }

  @Test
  void aCancellationDuringTheLastWaitComesTooLateForTheSaga() {
    Observed observed =
        run(
            (context, _) ->
                context.saga(saga -> {
                  saga.compensateWith(() -> step(context, "refund", ofSeconds(1)));
                  step(context, "charge", ofSeconds(1));
                  return raceTimer(context, () -> child(context, "shielded 600"));
                }),
            cluster -> {
              cluster.advance(ofSeconds(60));
              cluster.client().cancel("w", "stop");
            });

    assertThat(observed.status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aHandlerContinuesAsNewDuringTheWait() {
    Observed observed =
        run(
            (context, input) -> {
              context.onSignal("roll", String.class, _ -> context.continueAsNew("next"));
              return input.isEmpty()
                  ? raceTimer(context, () -> child(context, "shielded 40"))
                  : input;
            },
            cluster -> {
              cluster.advance(ofSeconds(20));
              cluster.client().handle("w", String.class).signal("roll", "");
            });

    assertThat(observed.status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void aRaceInAHandlerWaitsForItsChild() {
    Observed observed =
        run(
            (context, _) -> {
              context.onSignal(
                  "go", String.class, _ -> raceTimer(context, () -> child(context, "books 20")));
              return sleep(context, ofSeconds(15));
            },
            cluster -> cluster.client().handle("w", String.class).signal("go", ""));

    assertThat(observed.status()).isEqualTo(RunStatus.COMPLETED);
    assertThat(observed.warnings()).hasSize(1);
  }
}

package io.raftoral.simulation.junit;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.wire.Format;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No step of a saga's child follows that saga's compensations. */
class SagaChildrenTest {
  private final List<String> calls = new ArrayList<>();
  private final Set<String> keys = new HashSet<>();

  /** The hotel takes five seconds, the flight fails after one, and a stuck child never ends. */
  private final WorkflowType<String, String> booking =
      WorkflowType.<String, String>of(
          "booking",
          1,
          String.class,
          String.class,
          (context, what) ->
              switch (what) {
                case "flight" -> {
                  context.sleep(ofSeconds(1));
                  throw new IllegalStateException("sold out");
                }
                case "stuck" -> {
                  context.shielded(() -> context.await(() -> false));
                  yield what;
                }
                case "museum" -> {
                  context.sleep(ofSeconds(20));
                  yield step(context, "book " + what, 1);
                }
                default -> step(context, "book " + what, 5);
              });

  /** How a saga waits for its children, and what ends it. */
  enum Form {
    ALL,
    IN_TURN,
    NOT_AWAITED,
    NESTED_SAGA,
    SHIELDED,
    LOST_RACE,
    CANCELLED_EXPLICITLY,
    HANDLER
  }

  private String step(WorkflowContext context, String name, long seconds) {
    return context
        .sideEffect(
            name,
            String.class,
            effect -> {
              String key = effect.idempotencyKey();
              SimulatedCall.taking(ofSeconds(seconds)).run(() -> receive(key, name));
              return name;
            })
        .withTimeout(ofMinutes(10))
        .call();
  }

  private void receive(String key, String name) {
    if (keys.add(key)) {
      calls.add(name);
    }
  }

  private ChildWorkflow<String> book(WorkflowContext context, String what) {
    return context.startChild(booking, what, what);
  }

  private String saga(WorkflowContext context, Callable<?> body) throws Exception {
    return context.saga(saga -> {
      saga.compensateWith(() -> step(context, "release", 0));
      return String.valueOf(body.call());
    });
  }

  private String inTurn(WorkflowContext context) {
    ChildWorkflow<String> hotel = book(context, "hotel");
    return book(context, "flight").result() + hotel.result();
  }

  private String trip(WorkflowContext context, Form form) throws Exception {
    Callable<String> hotel = () -> book(context, "hotel").result();
    Callable<String> flight = () -> book(context, "flight").result();
    return switch (form) {
      case ALL -> saga(context, () -> context.all(List.of(hotel, flight)));
      case IN_TURN -> saga(context, () -> inTurn(context));
      case NOT_AWAITED -> saga(context, () -> book(context, "hotel").id() + flight.call());
      case NESTED_SAGA -> saga(context, () -> context.saga(_ -> inTurn(context)));
      case SHIELDED -> context.shielded(() -> saga(context, () -> inTurn(context)));
      case LOST_RACE -> context.race(List.of(() -> saga(context, hotel), flight));
      case CANCELLED_EXPLICITLY ->
          saga(
              context,
              () -> {
                ChildWorkflow<String> child = book(context, "hotel");
                context.sleep(ofSeconds(1));
                child.cancel("too slow");
                throw new IllegalStateException("too slow");
              });
      case HANDLER -> {
        boolean[] failed = {false};
        context.onSignal(
            "go",
            String.class,
            (String _) -> {
              try {
                saga(context, () -> inTurn(context));
              } catch (Exception _) {
                failed[0] = true;
              }
            });
        context.await(() -> failed[0]);
        throw new IllegalStateException("sold out");
      }
    };
  }

  private static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("trip", 1, String.class, String.class, code);
  }

  /** The kinds of warnings of the parent and its children. */
  private static List<String> warnings(VirtualCluster cluster) {
    return cluster.client().stream(RunFilter.ALL).toList().stream()
        .flatMap(run -> cluster.client().warnings(run.workflowId(), run.run()).stream())
        .map(RunWarning::kind)
        .toList();
  }

  private static RunStatus status(VirtualCluster cluster, String id) {
    return cluster.describe(id).summary().status();
  }

  private void runTrip(VirtualCluster cluster, WorkflowType<String, String> type, Form form) {
    var run = cluster.start(type, "w", "");
    if (form == Form.HANDLER) {
      run.signal("go", "");
    }
    cluster.advance(ofMinutes(20));
    assertThat(status(cluster, "w")).isEqualTo(RunStatus.FAILED);
  }

  @ParameterizedTest
  @EnumSource
  void aChildsStepPrecedesTheCompensation(Form form) {
    var type = type((context, _) -> trip(context, form));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type, booking).open()) {
      runTrip(cluster, type, form);

      assertThat(calls).containsExactly("book hotel", "release");
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  static Stream<Arguments> plans() {
    Form[] forms = Form.values();
    return IntStream.range(0, forms.length * Integer.getInteger("faults.tries", 2))
        .mapToObj(seed -> Arguments.of(forms[seed % forms.length], seed));
  }

  @ParameterizedTest(name = "{0}, seed {1}")
  @MethodSource("plans")
  void underFaultsALaterStepIsReported(Form form, long seed) {
    var type = type((context, _) -> trip(context, form));
    VirtualCluster.of(3)
        .register(type, booking)
        .faults(FaultPlan.fromSeed(seed).without("client"))
        .run(cluster -> {
          runTrip(cluster, type, form);

          assertThat(calls).contains("release");
          if (!calls.getLast().equals("release")) {
            assertThat(warnings(cluster)).contains(RunWarning.OUTCOME_UNKNOWN);
          }
        });
  }

  @Test
  void aStoredEdition2RunCompensatesFirstAndWarns() {
    var type = type((context, _) -> trip(context, Form.ALL)).withOldRules(OldRules.EDITION_2);
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type, booking).open()) {
      runTrip(cluster, type, Form.ALL);

      assertThat(calls).containsExactly("release", "book hotel");
      // The child is a new run, and reports that its step has outlasted the parent.
      for (String id : List.of("w", "hotel")) {
        assertThat(cluster.client().warnings(id, cluster.describe(id).summary().run()))
            .extracting(RunWarning::kind)
            .containsExactly(RunWarning.OUTCOME_UNKNOWN);
      }
    }
  }

  @Test
  void aChildThatCompletesBeforeItsCompensationIsRegisteredIsReported() {
    var type =
        type((context, _) -> saga(context, () -> step(context, "charge", 0) + inTurn(context)));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type, booking).open()) {
      runTrip(cluster, type, Form.IN_TURN);

      assertThat(calls).containsExactly("charge", "book hotel", "release");
      assertThat(cluster.client().warnings("w", cluster.describe("w").summary().run()))
          .singleElement()
          .extracting(RunWarning::message)
          .asString()
          .startsWith("child \"hotel\" completed");
    }
  }

  @Test
  void aChildOfTheSagasOwnCleanupFinishes() {
    var type =
        type((context, _) ->
            saga(
                context,
                () -> {
                  try {
                    return step(context, "charge", 0) + book(context, "flight").result();
                  } finally {
                    var _ = context.shielded(() -> book(context, "museum"));
                  }
                }));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type, booking).open()) {
      runTrip(cluster, type, Form.IN_TURN);

      assertThat(calls).containsExactly("charge", "book museum", "release");
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  @Test
  void aCancelledRunWaitsForTheChildThatItWasNotAwaiting() {
    var type =
        type((context, _) ->
            saga(context, () -> book(context, "hotel").id() + book(context, "museum").result()));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type, booking).open()) {
      var _ = cluster.start(type, "w", "");
      cluster.advance(ofSeconds(1));
      cluster.client().cancel("w", "stop");
      cluster.advance(ofMinutes(1));

      assertThat(status(cluster, "w")).isEqualTo(RunStatus.CANCELLED);
      assertThat(calls).containsExactly("book hotel", "release");
      assertThat(warnings(cluster)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"before the saga", "with a policy"})
  void anotherChildKeepsRunning(String started) {
    var type =
        type((context, _) -> {
          Callable<String> flight = () -> book(context, "flight").result();
          try {
            return switch (started) {
              case "before the saga" -> book(context, "museum").id() + saga(context, flight);
              default ->
                  saga(
                      context,
                      () ->
                          context
                                  .startChild(
                                      booking, "museum", "museum", ParentClosePolicy.TERMINATE)
                                  .id()
                              + flight.call());
            };
          } catch (WorkflowFailedException _) {
            return context.child("museum", String.class).result();
          }
        });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type, booking).open()) {
      assertThat(cluster.start(type, "w", "").result()).isEqualTo("book museum");
    }
  }

  @ParameterizedTest(name = "timed out: {0}")
  @ValueSource(booleans = {false, true})
  void aStuckChildDelaysAStoredRunsCompensationByHalfAnHour(boolean timesOut) {
    var type =
        type((context, _) ->
            saga(
                context,
                () -> {
                  ChildWorkflow<String> stuck = book(context, "stuck");
                  var _ = context.startChild(booking, "also stuck", "stuck");
                  return timesOut ? stuck.result() : book(context, "flight").result();
                }));
    var stored = type.withOldRules(OldRules.NONE.inFormat(Format.TENTH));
    try (VirtualCluster cluster = VirtualCluster.of(3).register(stored, booking).open()) {
      Duration timeout = timesOut ? ofSeconds(1) : Duration.ofHours(10);
      var _ = cluster.client().start(stored, "w", "", StartOptions.DEFAULT.withTimeout(timeout));
      cluster.advance(ofMinutes(20));
      cluster.restartAll();
      cluster.advance(ofMinutes(9));
      assertThat(calls).isEmpty();
      cluster.advance(ofMinutes(2));

      assertThat(calls).containsExactly("release");
      assertThat(status(cluster, "w")).isEqualTo(timesOut ? RunStatus.TIMED_OUT : RunStatus.FAILED);
      assertThat(warnings(cluster)).contains(RunWarning.OUTCOME_UNKNOWN);
    }
  }

  @ParameterizedTest(name = "abandoned at first: {0}")
  @ValueSource(booleans = {false, true})
  void replayFollowsTheRecordedPolicy(boolean abandonedAtFirst) {
    boolean[] abandons = {abandonedAtFirst};
    var type =
        type((context, _) -> {
          try {
            return saga(
                context,
                () -> {
                  var _ =
                      abandons[0]
                          ? context.startChild(booking, "hotel", "hotel", ParentClosePolicy.ABANDON)
                          : book(context, "hotel");
                  return book(context, "flight").result();
                });
          } catch (WorkflowFailedException _) {
            context.sleep(ofMinutes(1));
            return "given up";
          }
        });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type, booking).open()) {
      var run = cluster.start(type, "w", "");
      cluster.advance(ofSeconds(30));
      abandons[0] = !abandonedAtFirst;
      cluster.restartAll();

      assertThat(run.result()).isEqualTo("given up");
    }
  }

  @Test
  void aRestartBooksEverythingAgain() {
    boolean[] soldOut = {true};
    var type =
        type((context, _) ->
            context.saga(saga -> {
              saga.compensateWith(() -> step(context, "release", 0));
              ChildWorkflow<String> hotel = book(context, "hotel");
              context.sleep(ofSeconds(1));
              var _ =
                  context
                      .sideEffect(
                          "pay",
                          String.class,
                          _ -> {
                            if (soldOut[0]) {
                              throw new IllegalArgumentException("declined");
                            }
                            return "";
                          })
                      .withTimeout(ofSeconds(1))
                      .notOn(List.of(IllegalArgumentException.class))
                      .call();
              return hotel.result();
            }));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type, booking).open()) {
      runTrip(cluster, type, Form.IN_TURN);
      soldOut[0] = false;
      cluster.client().restart("w", cluster.client().restartPoint("w"));
      cluster.advance(ofMinutes(1));

      assertThat(status(cluster, "w")).isEqualTo(RunStatus.COMPLETED);
      assertThat(calls).containsExactly("book hotel", "release", "book hotel");
    }
  }

  @Test
  void theCleanupOfABranchIsNotReportedAsOvertaken() {
    var type =
        type((context, input) -> {
          if (!input.isEmpty()) {
            return input;
          }
          context.onSignal("roll", String.class, (String _) -> context.continueAsNew("next"));
          Callable<String> hold =
              () -> {
                try {
                  context.sleep(ofMinutes(5));
                  return "";
                } finally {
                  var _ = context.shielded(() -> step(context, "release", 1));
                }
              };
          return context.all(List.of(hold)).getFirst();
        });
    try (VirtualCluster cluster = VirtualCluster.of(1).register(type).open()) {
      var run = cluster.start(type, "w", "");
      cluster.advance(ofSeconds(1));
      run.signal("roll", "");

      assertThat(run.result()).isEqualTo("next");
      assertThat(calls).containsExactly("release");
      assertThat(warnings(cluster)).isEmpty();
    }
  }
}

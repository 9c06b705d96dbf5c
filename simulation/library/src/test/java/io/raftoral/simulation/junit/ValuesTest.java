package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Regression tests for the serialization of inputs, recorded values and results. */
class ValuesTest {
  sealed interface Event {
    record Paid(int cents) implements Event {}
  }

  enum Room {
    SINGLE,
    DOUBLE;

    @Override
    public String toString() {
      return "a room";
    }
  }

  enum Size {
    SMALL,
    LARGE;

    @Override
    public String toString() {
      return this == SMALL ? "small" : "very large";
    }
  }

  record Item(String name, BigDecimal price) {}

  private static final Map<String, Integer> EXECUTION_COUNTS = new ConcurrentHashMap<>();

  private static <I, O extends @Nullable Object> WorkflowType<I, O> type(
      Class<I> input, Class<O> result, WorkflowCode<I, O> code) {
    return WorkflowType.of("w", 1, input, result, code);
  }

  private static SimulatedCluster cluster(WorkflowType<?, ?> type) {
    return SimulatedCluster.of(3).register(type).build().open();
  }

  @Test
  void aSignalOfASealedTypeArrives() {
    WorkflowType<String, Integer> type =
        type(
            String.class,
            Integer.class,
            (context, input) ->
                ((Event.Paid) context.<Event>receive("event", Event.class)).cents());
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", "x");
      cluster.client().handle("a").signal("event", new Event.Paid(5));
      assertThat(run.result()).isEqualTo(5);
    }
  }

  @Test
  void anEnumWithCustomTextIsTheSameOnEveryReplicaAndInTheNextRun() {
    WorkflowType<Room, Room> type =
        type(
            Room.class,
            Room.class,
            (context, room) -> {
              var variable = context.replicated("room", Room.class, Room.SINGLE);
              variable.set(
                  context
                      .sideEffect("book", Room.class, call -> room)
                      .withTimeout(Duration.ofHours(1))
                      .call());
              return room == Room.SINGLE ? context.continueAsNew(Room.DOUBLE) : variable.get();
            });
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", Room.SINGLE);
      assertThat(run.result()).isEqualTo(Room.DOUBLE);
    }
  }

  @Test
  void aListOfRecordsKeepsItsDeclaredElementType() {
    TypeRef<List<Item>> items = new TypeRef<>() {};
    WorkflowType<List<Item>, String> type =
        WorkflowType.of(
            "w",
            1,
            items,
            new TypeRef<String>() {},
            (context, input) -> {
              List<Item> found =
                  context
                      .sideEffect("find", items, call -> input)
                      .withTimeout(Duration.ofHours(1))
                      .call();
              var variable = context.replicated("found", items, List.of());
              variable.set(found);
              context.sleep(Duration.ofSeconds(1));
              return variable.get().getFirst().name()
                  + context.compute("again", items, variable::get).getFirst().price();
            });
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", List.of(new Item("pen", new BigDecimal("1.50"))));
      assertThat(run.result()).isEqualTo("pen1.50");
    }
  }

  @Test
  void anUntypedMapPreservesTimeZonesAndDecimalPrecision() {
    ZonedDateTime start = ZonedDateTime.parse("2026-07-01T00:30+02:00[Europe/Paris]");
    WorkflowType<ZonedDateTime, Boolean> type =
        type(
            ZonedDateTime.class,
            Boolean.class,
            (context, date) -> {
              Map<?, ?> found =
                  context
                      .sideEffect(
                          "f", Map.class, call -> Map.of("a", new BigDecimal("0.10"), "b", 0.1))
                      .withTimeout(Duration.ofHours(1))
                      .call();
              return date.equals(start)
                  && found.equals(Map.of("a", new BigDecimal("0.10"), "b", 0.1));
            });
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", start);
      assertThat(run.result()).isTrue();
    }
  }

  /** The engine truncates the message in the middle of an emoji. */
  @Test
  void aTruncatedFailureMessageDoesNotBlockTheRun() {
    WorkflowType<String, String> type =
        type(
            String.class,
            String.class,
            (context, input) -> {
              var error = context.replicated("error", String.class, "");
              try {
                context
                    .sideEffect(
                        "f",
                        String.class,
                        call -> {
                          throw new IllegalStateException(
                              "x".repeat(3_999) + "\ud83d\ude00".repeat(10));
                        })
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.NONE)
                    .call();
              } catch (RuntimeException failed) {
                error.set(String.valueOf(failed.getMessage()));
              }
              context.receive("go", String.class);
              return "end";
            });
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", "x");
      cluster.advance(Duration.ofSeconds(5));
      cluster.nodes().forEach(cluster::kill);
      cluster.restartAll();
      cluster.client().handle("a").signal("go", "on");
      assertThat(run.result()).isEqualTo("end");
    }
  }

  @Test
  void aWorkflowWithoutInputContinuesWithNull() {
    WorkflowType<Void, String> type =
        type(
            Void.class,
            String.class,
            (context, nothing) ->
                context
                            .sideEffect(
                                "count",
                                Integer.class,
                                call -> EXECUTION_COUNTS.merge(call.workflowId(), 1, Integer::sum))
                            .withTimeout(Duration.ofHours(1))
                            .call()
                        < 2
                    ? context.continueAsNew(null)
                    : "end");
    try (SimulatedCluster cluster = cluster(type)) {
      EXECUTION_COUNTS.clear();
      assertThat(cluster.client().start("w", "a", "null").result()).isEqualTo("\"end\"");
    }
  }

  @Test
  void aVariableCanBeQueriedBeforeItsFirstAssignment() {
    WorkflowType<String, String> type =
        type(
            String.class,
            String.class,
            (context, input) -> {
              var status = context.replicated("status", String.class, "NEW");
              context.receive("go", String.class);
              return status.get();
            });
    try (SimulatedCluster cluster = cluster(type)) {
      cluster.start(type, "a", "x");
      assertThat(cluster.client().handle("a").query("status", String.class)).isEqualTo("NEW");
    }
  }

  /** Clients of release 0.1.0 match enum constants by their toString() values. */
  @Test
  void aMessageWithoutADeclaredTypeMayBeALinkedMapOrSet() {
    WorkflowType<String, String> type =
        type(
            String.class,
            String.class,
            (context, _) ->
                context.receive("map", new TypeRef<Map<String, Integer>>() {}).get("z")
                    + " of "
                    + context.receive("set", new TypeRef<Set<String>>() {}).size());
    Map<String, Integer> map = new LinkedHashMap<>();
    map.put("z", 1);
    map.put("a", 2);
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", "x");
      cluster.client().handle("a").signal("map", map);
      cluster.client().handle("a").signal("set", new LinkedHashSet<>(map.keySet()));

      assertThat(run.result()).isEqualTo("1 of 2");
    }
  }

  @Test
  void aQueriedEnumIsItsNameAndNotItsString() {
    WorkflowType<String, String> type =
        type(
            String.class,
            String.class,
            (context, input) -> {
              context.replicated("size", Size.class, Size.SMALL).set(Size.LARGE);
              context.receive("go", String.class);
              return "end";
            });
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", "x");
      cluster.advance(Duration.ofSeconds(1));
      assertThat(cluster.client().query("a", "size", "null")).isEqualTo("\"LARGE\"");
      assertThat(cluster.client().handle("a").query("size", Size.class)).isEqualTo(Size.LARGE);

      cluster.client().handle("a").signal("go", "on");
      assertThat(run.result()).isEqualTo("end");
      assertThat(cluster.client().query("a", "size", "null"))
          .as("the query response after the run has ended")
          .isEqualTo("\"LARGE\"");
    }
  }

  @Test
  void aDescriptionWithLargeValuesFitsInOneResponse() {
    WorkflowType<String, String> type =
        type(
            String.class,
            String.class,
            (context, input) -> {
              for (int i = 0; i < 5; i++) {
                context.replicated("v" + i, String.class, "").set("x".repeat(1_000_000));
              }
              context.replicated("short", String.class, "").set("whole");
              return "end";
            });
    try (SimulatedCluster cluster = cluster(type)) {
      cluster.start(type, "a", "x").result();
      Map<String, String> variables = cluster.describe("a").variables();
      assertThat(variables.get("short")).isEqualTo("\"whole\"");
      assertThat(variables.get("v1"))
          .hasSizeLessThan(500_000)
          .endsWith("… (1000002 bytes in all, too long to be shown)");
    }
  }

  @Test
  void aQueryNeverSeesUninitializedStateAfterContinueAsNew() {
    WorkflowType<Integer, Integer> type =
        type(
                Integer.class,
                Integer.class,
                (context, round) -> {
                  var rounds = context.replicated("rounds", Integer.class, 0);
                  var _ = context.now();
                  rounds.set(round);
                  context.sleep(Duration.ofMillis(20));
                  return round == 5 ? round : context.continueAsNew(round + 1);
                })
            .withQuery(
                "round", Integer.class, (run, none) -> run.variable("rounds", Integer.class, 0));
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", 1);
      cluster.advance(Duration.ofMillis(10));
      int last = 1;
      for (int i = 0; i < 300; i++) {
        int queriedRound = cluster.client().handle("a").query("round", Integer.class);
        assertThat(queriedRound).isGreaterThanOrEqualTo(last);
        last = queriedRound;
        cluster.advance(Duration.ofMillis(1));
      }
      assertThat(run.result()).isEqualTo(5);
    }
  }

  record Place(int x, int y) {}

  @Test
  void anEffectWithAnUnreadableResultTypeIsNotRun() {
    WorkflowType<String, String> type =
        type(
            String.class,
            String.class,
            (context, input) -> {
              try {
                return context
                    .sideEffect(
                        "find",
                        new TypeRef<Map<Place, String>>() {},
                        call ->
                            Map.of(
                                new Place(1, 2),
                                "ran " + EXECUTION_COUNTS.merge("find", 1, Integer::sum)))
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(1)))
                    .call()
                    .toString();
              } catch (PayloadException refused) {
                return String.valueOf(refused.getMessage());
              }
            });
    EXECUTION_COUNTS.clear();
    try (SimulatedCluster cluster = cluster(type)) {
      assertThat(cluster.start(type, "a", "x").result())
          .contains("Place")
          .contains("was not run because its return type");
      assertThat(EXECUTION_COUNTS).isEmpty();
      assertThat(cluster.describe("a").journal()).as("attempts").hasSizeLessThan(4);
    }
  }

  /** Reporting progress must not throw, because a retry would repeat work that is already done. */
  @Test
  void anEffectContinuesWhenItsProgressCannotBeStored() {
    WorkflowType<String, String> type =
        type(
            String.class,
            String.class,
            (context, input) ->
                context
                    .<String>sideEffect(
                        "copy",
                        String.class,
                        call -> {
                          int run = EXECUTION_COUNTS.merge("copy", 1, Integer::sum);
                          call.progress().report("half");
                          call.progress().report("x".repeat(2_000_000));
                          call.progress().report(new BitSet());
                          return run + " " + call.progress().last(String.class).orElse("nothing");
                        })
                    .withTimeout(Duration.ofHours(1))
                    .withRetry(RetryPolicy.exponential(5, Duration.ofSeconds(1)))
                    .call());
    EXECUTION_COUNTS.clear();
    try (SimulatedCluster cluster = cluster(type)) {
      assertThat(cluster.start(type, "a", "x").result()).isEqualTo("1 half");
    }
  }

  @Test
  void anUpdateWhoseResultCannotBeStoredReportsThatItWasApplied() {
    WorkflowType<String, Integer> type =
        type(
            String.class,
            Integer.class,
            (context, input) -> {
              var updates = context.replicated("updates", Integer.class, 0);
              context.<String, String>onUpdate(
                  "add",
                  String.class,
                  String.class,
                  text -> {},
                  text -> {
                    updates.set(updates.get() + 1);
                    return text.repeat(2_000_000);
                  });
              context.await(() -> updates.get() > 0);
              context.sleep(Duration.ofSeconds(1));
              return updates.get();
            });
    try (SimulatedCluster cluster = cluster(type)) {
      var run = cluster.start(type, "a", "x");
      assertThatThrownBy(() -> cluster.client().handle("a").update("add", String.class, "y"))
          .isInstanceOf(UpdateFailedException.class)
          .hasMessageContaining("the update was carried out");
      assertThat(run.result()).isEqualTo(1);
    }
  }
}

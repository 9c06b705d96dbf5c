package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Workflows that are written twice: as a class with annotations, and against the plain API. {@link
 * ApiEquivalenceTest} compares their journals.
 */
final class StyledPrograms {
  private StyledPrograms() {}

  record Decision(String by, boolean approved) {}

  @DistributedWorkflow(name = "approval")
  static class Approval {
    @Replicated private @Nullable Decision decision;
    @Replicated private int limit;
    @Replicated private String state = "waiting";

    public String run(int amount) {
      limit = amount;
      if (!Workflow.await(() -> decision != null, Duration.ofHours(2))) {
        state = "escalated";
        Workflow.await(() -> decision != null);
      }
      Decision made = decision;
      state = made != null && made.approved() ? "approved" : "refused";
      return state + " " + limit;
    }

    @Signal
    void decide(Decision made) {
      decision = made;
    }

    @Update(name = "raise", validator = "checkRaise")
    int raiseTo(int amount) {
      limit = amount;
      return limit * 2;
    }

    void checkRaise(int amount) {
      if (amount < limit) {
        throw new IllegalArgumentException("not below " + limit);
      }
    }

    @Query
    String summary() {
      return state + ":" + limit;
    }
  }

  static final WorkflowType<Integer, String> APPROVAL =
      WorkflowType.of("approval", 1, Integer.class, String.class, StyledPrograms::approval)
          .withQuery(
              "summary",
              String.class,
              (run, none) ->
                  run.variable("state", String.class, "waiting")
                      + ":"
                      + run.variable("limit", Integer.class, 0));

  private static String approval(WorkflowContext context, int amount) {
    ReplicatedVar<@Nullable Decision> decision =
        context.replicated("decision", Decision.class, null);
    ReplicatedVar<Integer> limit = context.replicated("limit", Integer.class, 0);
    ReplicatedVar<String> state = context.replicated("state", String.class, "waiting");
    context.<Decision>onSignal("decide", Decision.class, decision::set);
    context.<Integer, Integer>onUpdate(
        "raise",
        Integer.class,
        Integer.class,
        to -> {
          if (to < limit.get()) {
            throw new IllegalArgumentException("not below " + limit.get());
          }
        },
        to -> {
          limit.set(to);
          return to * 2;
        });
    limit.set(amount);
    if (!context.await(() -> decision.get() != null, Duration.ofHours(2))) {
      state.set("escalated");
      context.await(() -> decision.get() != null);
    }
    Decision made = decision.get();
    state.set(made != null && made.approved() ? "approved" : "refused");
    return state.get() + " " + limit.get();
  }

  @DistributedWorkflow(name = "trip")
  static class Trip {
    private final ReplicatedList<String> booked = new ReplicatedList<>("booked");

    public String run(List<String> cities) {
      try {
        return Workflow.saga(saga -> {
          List<String> hotels = Workflow.all(cities, this::hotel);
          for (String hotel : hotels) {
            saga.compensateWith(() -> cancel(hotel));
            booked.add(hotel);
          }
          return flight(cities.getLast());
        });
      } catch (IllegalStateException full) {
        return "no flight: " + full.getMessage() + " " + booked;
      }
    }

    @SideEffect(timeout = "1h")
    private String hotel(String city) {
      return "hotel in " + city;
    }

    @SideEffect(timeout = "1h")
    void cancel(String booking) {}

    @SideEffect(timeout = "1h", notOn = IllegalStateException.class)
    private String flight(String city) {
      throw new IllegalStateException(city + " is full");
    }
  }

  static final WorkflowType<Cities, String> TRIP =
      WorkflowType.of(
          "trip", 1, Cities.class, String.class, (context, cities) -> trip(context, cities));

  /** A named list type, because the plain API takes classes instead of generic types. */
  static final class Cities extends ArrayList<String> {
    private static final long serialVersionUID = 1;
  }

  @SuppressWarnings("unchecked") // a list of strings
  private static String trip(WorkflowContext context, List<String> cities) {
    ReplicatedVar<List<String>> booked = context.replicated("booked", List.class, List.of());
    try {
      return context.saga(saga -> {
        List<String> hotels =
            context.all(
                cities.stream()
                    .<java.util.concurrent.Callable<String>>map(city ->
                        () ->
                            context
                                .<String>sideEffect(
                                    "hotel", String.class, call -> "hotel in " + city)
                                .withTimeout(Duration.ofHours(1))
                                .call())
                    .toList());
        for (String hotel : hotels) {
          saga.compensateWith(() ->
              context
                  .<@Nullable Void>sideEffect("cancel", Void.class, call -> null)
                  .withTimeout(Duration.ofHours(1))
                  .call());
          List<String> more = new ArrayList<>(booked.get());
          more.add(hotel);
          booked.set(more);
        }
        return context
            .<String>sideEffect(
                "flight",
                String.class,
                call -> {
                  throw new IllegalStateException(cities.getLast() + " is full");
                })
            .withTimeout(Duration.ofHours(1))
            .notOn(List.of(IllegalStateException.class))
            .call();
      });
    } catch (io.raftoral.workflow.SideEffectFailedException full) {
      return "no flight: " + full.failureMessage() + " " + booked.get();
    }
  }

  @DistributedWorkflow(name = "part")
  static class Part {
    public int run(int number) {
      Workflow.sleep(Duration.ofMinutes(number));
      return number * number;
    }
  }

  @DistributedWorkflow(name = "report")
  static class Report {
    private final ReplicatedMap<String, Integer> results = new ReplicatedMap<>("results");

    public int run(int parts) {
      List<ChildWorkflow<Integer>> running = new ArrayList<>();
      for (int i = 1; i <= parts; i++) {
        running.add(Workflow.startChild(Part::run, Workflow.id() + "-" + i, i));
      }
      for (ChildWorkflow<Integer> each : running) {
        results.put(each.id(), each.result());
      }
      int drawn = Workflow.compute("draw", Integer.class, () -> 4);
      return results.values().stream().mapToInt(Integer::intValue).sum() + drawn;
    }
  }

  static final WorkflowType<Integer, Integer> PART =
      WorkflowType.of(
          "part",
          1,
          Integer.class,
          Integer.class,
          (context, number) -> {
            context.sleep(Duration.ofMinutes(number));
            return number * number;
          });

  static final WorkflowType<Integer, Integer> REPORT =
      WorkflowType.of("report", 1, Integer.class, Integer.class, StyledPrograms::report);

  private static int report(WorkflowContext context, int parts) {
    ReplicatedVar<Map<String, Integer>> results =
        context.replicated("results", Map.class, Map.of());
    List<ChildWorkflow<Integer>> running = new ArrayList<>();
    for (int i = 1; i <= parts; i++) {
      running.add(context.startChild(PART, context.workflowId() + "-" + i, i));
    }
    int sum = 0;
    for (ChildWorkflow<Integer> each : running) {
      Map<String, Integer> more = new LinkedHashMap<>(results.get());
      int result = each.result();
      more.put(each.id(), result);
      results.set(more);
      sum += result;
    }
    return sum + context.<Integer>compute("draw", Integer.class, () -> 4);
  }
}

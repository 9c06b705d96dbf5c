package io.raftoral.benchmarks.count;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Completion;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.CompletionToken;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/**
 * The operations that take a collection or can have many waiters, each as workflow code. {@link
 * GrowthCounts} sends the requests that they wait for.
 */
enum GrowthCase {
  ALL,
  BOUNDED_ALL,
  ANY,
  RACE,
  TIMERS,
  PERMITS,
  TASKS,
  CHILDREN,
  CHILD_WAITS,
  QUEUED_RUNS,
  COMPENSATIONS,
  COMPLETIONS,
  /** Completions that are awaited sequentially, and answered in reverse order. */
  EARLY_REPLIES,
  /** Branches that receive the same signal. */
  RECEIVERS,
  /** Branches whose conditions become true one at a time. */
  CONDITIONS,
  /** Update handlers that take a step, and then wait for each other. */
  UPDATES,
  RESULTS,
  WATCHES,
  QUERIES,
  LIST,
  MAP;

  /** The name of every signal, update, variable, task and queue. */
  static final String NAME = "item";

  static final WorkflowType<Integer, Integer> CHILD =
      WorkflowType.of("child", 1, Integer.class, Integer.class, GrowthCase::sleep);

  private static final TaskType<Integer, Integer> TASK =
      TaskType.of(NAME, Integer.class, Integer.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  /** Runs the operation, and adds the signal names of its completions to {@code completions}. */
  void run(WorkflowContext context, List<Integer> items, Set<String> completions) {
    Effect<Integer> step =
        context.sideEffect(NAME, Integer.class, _ -> 1).withTimeout(Duration.ofMinutes(1));
    Callable<Integer> receive = () -> context.receive(NAME, Integer.class);
    int[] received = {0};
    switch (this) {
      case ALL -> context.all(items, _ -> step.call());
      case BOUNDED_ALL -> context.all(items, 8, _ -> step.call());
      case ANY -> context.any(Collections.<Callable<Integer>>nCopies(items.size(), step::call));
      case RACE -> context.race(Collections.nCopies(items.size(), receive));
      case TIMERS -> context.all(items, item -> sleep(context, item));
      case PERMITS -> context.all(items, _ -> step.withLimit(NAME).call());
      case TASKS -> context.all(items, item -> context.task(TASK, item).call());
      case CHILDREN ->
          items.stream().map(item -> child(context, item)).toList().forEach(ChildWorkflow::result);
      case CHILD_WAITS -> context.all(items, item -> child(context, item).result());
      case QUEUED_RUNS -> {}
      case COMPENSATIONS -> {
        try {
          context.saga(saga -> {
            items.forEach(_ -> saga.compensateWith(step::call));
            throw new IllegalStateException();
          });
        } catch (IllegalStateException _) {
          // The saga is compensated.
        }
      }
      case COMPLETIONS ->
          context.all(items, _ -> completion(context, completions).await(Duration.ofDays(1)));
      case EARLY_REPLIES ->
          items.stream()
              .map(_ -> completion(context, completions))
              .toList()
              .forEach(Completion::await);
      case RECEIVERS -> context.all(Collections.nCopies(items.size(), receive));
      case CONDITIONS -> {
        context.onSignal(NAME, Integer.class, _ -> received[0]++);
        context.all(items, item -> context.await(() -> received[0] > item, Duration.ofDays(1)));
      }
      case UPDATES -> {
        context.onUpdate(
            NAME,
            Integer.class,
            Boolean.class,
            _ -> {
              received[0] += step.call();
              return context.await(() -> received[0] == items.size(), Duration.ofDays(1));
            });
        context.await(() -> received[0] == items.size());
      }
      case RESULTS, WATCHES, QUERIES ->
          context.replicated(NAME, Integer.class, 0).set(context.receive(NAME, Integer.class));
      case LIST -> {
        List<Integer> list = new ReplicatedList<>(NAME);
        list.addAll(items);
        list.addAll(0, items);
        list.sort(Comparator.reverseOrder());
        list.replaceAll(item -> item + 1);
        list.removeIf(item -> item % 4 == 0);
        list.removeAll(items.subList(0, items.size() / 4));
        list.retainAll(items.subList(0, items.size() * 3 / 4));
        list.subList(1, list.size()).clear();
      }
      case MAP ->
          new ReplicatedMap<Integer, Integer>(NAME)
              .putAll(items.stream().collect(Collectors.toMap(item -> item, item -> item)));
    }
  }

  private static int sleep(WorkflowContext context, int item) {
    context.sleep(Duration.ofMillis(1 + item / 4));
    return item;
  }

  private static ChildWorkflow<Integer> child(WorkflowContext context, int item) {
    return context.startChild(CHILD, "child-" + item, item);
  }

  private static Completion<Integer> completion(WorkflowContext context, Set<String> signals) {
    Completion<Integer> completion = context.completion(NAME, Integer.class);
    signals.add(CompletionToken.parse(completion.token()).signal());
    return completion;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}

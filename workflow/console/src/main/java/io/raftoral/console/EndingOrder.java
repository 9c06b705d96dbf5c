package io.raftoral.console;

import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunSummary;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;

/**
 * The order in which a {@link Batch} cancels or terminates runs. Ending a run releases its queue
 * permits, so waiting runs could execute side effects before the batch reaches them. The batch
 * therefore has three stages: queued runs, runs whose side effect is queued, and all others. Each
 * queue is processed from the back, because its front may be dispatched at any time.
 *
 * @param stages the indexes in {@code workflows} at which later stages start
 */
record EndingOrder(List<String> workflows, List<Integer> stages) {
  /** The number of concurrent describe requests. */
  private static final int CONCURRENCY = 16;

  /**
   * Orders workflows.
   *
   * @param workflows oldest first, if that is known
   * @param knownSummaries summaries that do not have to be fetched
   */
  static EndingOrder of(
      RaftoralClient client, List<String> workflows, Map<String, RunSummary> knownSummaries) {
    Map<String, RunSummary> runs = new HashMap<>(knownSummaries);
    if (!runs.keySet().containsAll(workflows) && anyQueueHasWaiters(client)) {
      workflows.stream()
          .gather(Gatherers.mapConcurrent(CONCURRENCY, workflow -> summary(client, workflow)))
          .flatMap(Optional::stream)
          .forEach(run -> runs.put(run.workflowId(), run));
    }
    List<String> queuedRuns = new ArrayList<>();
    List<String> runsWithQueuedEffects = new ArrayList<>();
    List<String> rest = new ArrayList<>();
    Map<String, Boolean> holdsEffectsByQueue = new HashMap<>();
    for (String workflow : workflows) {
      RunSummary run = runs.get(workflow);
      RunActivity currentActivity = run == null ? null : run.activity();
      if (currentActivity == null || !currentActivity.kind().equals("queue")) {
        rest.add(workflow);
      } else {
        (holdsEffectsByQueue.computeIfAbsent(
                    currentActivity.name(), queue -> holdsEffects(client, queue))
                ? runsWithQueuedEffects
                : queuedRuns)
            .add(workflow);
      }
    }
    List<String> ordered = new ArrayList<>();
    List<Integer> stages = new ArrayList<>();
    for (List<String> stage :
        List.of(queuedRuns.reversed(), runsWithQueuedEffects.reversed(), rest)) {
      if (!ordered.isEmpty() && !stage.isEmpty()) {
        stages.add(ordered.size());
      }
      ordered.addAll(stage);
    }
    return new EndingOrder(ordered, stages);
  }

  private static boolean anyQueueHasWaiters(RaftoralClient client) {
    try {
      return client.queues().list().stream().anyMatch(queue -> queue.waiting() > 0);
    } catch (RefusedException unavailable) {
      // The batch reports refusals per run.
      return false;
    }
  }

  private static Optional<RunSummary> summary(RaftoralClient client, String workflow) {
    try {
      return Optional.of(client.describe(workflow).summary());
    } catch (RefusedException unknown) {
      // The batch reports the error when it reaches this run.
      return Optional.empty();
    }
  }

  /** Whether a queue holds side effects rather than runs. A run's activity does not show that. */
  private static boolean holdsEffects(RaftoralClient client, String name) {
    try {
      QueueDescription queue = client.queues().describe(name);
      return queue.waits().isEmpty()
          || queue.waits().stream().anyMatch(wait -> !wait.effect().isEmpty());
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      // Only side effects can wait for a queue that does not exist.
      return true;
    }
  }
}

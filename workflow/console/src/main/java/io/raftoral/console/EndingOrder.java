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
 * In which order a batch ends runs. One that ends gives its places in queues to those that wait, which would begin, and make an effect,
 * before the batch comes to them. So it goes in stages: runs that wait to begin; runs whose effect waits, which may have a place as runs;
 * and the rest. Those that wait go from the back of their line, since the front may begin at any time.
 *
 * @param stages the places in {@code workflows} at which a later stage begins
 */
record EndingOrder(List<String> workflows, List<Integer> stages) {
  /** Runs that are described at a time. */
  private static final int AT_A_TIME = 16;

  /**
   * Orders workflows.
   *
   * @param workflows the eldest first, if that is known
   * @param known the runs of those that need not be asked for
   */
  static EndingOrder of(RaftoralClient client, List<String> workflows, Map<String, RunSummary> known) {
    Map<String, RunSummary> runs = new HashMap<>(known);
    if (!runs.keySet().containsAll(workflows) && anybodyWaits(client)) {
      workflows.stream()
          .gather(Gatherers.mapConcurrent(AT_A_TIME, workflow -> summary(client, workflow)))
          .flatMap(Optional::stream)
          .forEach(run -> runs.put(run.workflowId(), run));
    }
    List<String> waitToBegin = new ArrayList<>();
    List<String> waitWithEffects = new ArrayList<>();
    List<String> rest = new ArrayList<>();
    Map<String, Boolean> ofEffects = new HashMap<>();
    for (String workflow : workflows) {
      RunSummary run = runs.get(workflow);
      RunActivity now = run == null ? null : run.activity();
      if (now == null || !now.kind().equals("queue")) {
        rest.add(workflow);
      } else {
        (ofEffects.computeIfAbsent(now.name(), queue -> effectsWait(client, queue)) ? waitWithEffects : waitToBegin).add(workflow);
      }
    }
    List<String> ordered = new ArrayList<>();
    List<Integer> stages = new ArrayList<>();
    for (List<String> stage : List.of(waitToBegin.reversed(), waitWithEffects.reversed(), rest)) {
      if (!ordered.isEmpty() && !stage.isEmpty()) {
        stages.add(ordered.size());
      }
      ordered.addAll(stage);
    }
    return new EndingOrder(ordered, stages);
  }

  private static boolean anybodyWaits(RaftoralClient client) {
    try {
      return client.queues().list().stream().anyMatch(queue -> queue.waiting() > 0);
    } catch (RefusedException ofAnOlderRelease) {
      // There are no queues while such a node is a member. If the cluster refuses everything, the batch says so for each run.
      return false;
    }
  }

  private static Optional<RunSummary> summary(RaftoralClient client, String workflow) {
    try {
      return Optional.of(client.describe(workflow).summary());
    } catch (RefusedException unknown) {
      // The batch says what is wrong with it.
      return Optional.empty();
    }
  }

  /** An activity does not say whether the run waits or its effect; the queue does. */
  private static boolean effectsWait(RaftoralClient client, String name) {
    try {
      QueueDescription queue = client.queues().describe(name);
      return queue.waits().isEmpty() || queue.waits().stream().anyMatch(wait -> !wait.effect().isEmpty());
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
        throw refused;
      }
      // Only effects wait for a queue that is not there.
      return true;
    }
  }
}

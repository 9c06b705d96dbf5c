package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Makes runs of {@link OperatedWorkflow} call a step that mostly fails, and completes its calls at
 * random, also just as their backoffs end. Once a completion is acknowledged, no later attempt of
 * the call may start, or have started.
 */
final class CompletionOperator {
  private final WorkflowCluster cluster;
  private final RunRules runs;
  private final Marks marks;
  private final SimRandom random;
  private final Consumer<Request.Command> sender;
  private final double completeChance;

  /** The latest failed attempt of each run. It may be outdated, like an operator's screen. */
  private final Map<Long, Failure> failures = new LinkedHashMap<>();

  /** By operation key, the highest attempt that has started. */
  private final Map<String, Integer> started = new HashMap<>();

  /** By operation key, the attempt after which a completion was acknowledged. */
  private final Map<String, Integer> completed = new HashMap<>();

  private long signals;

  private record Failure(String workflowId, long run, String at, String key, int attempt) {}

  CompletionOperator(
      WorkflowCluster cluster,
      ReferenceState reference,
      Marks marks,
      SimRandom random,
      Consumer<Request.Command> sender) {
    this.cluster = cluster;
    this.marks = marks;
    this.random = random;
    this.sender = sender;
    runs = reference.runs();
    completeChance = random.pick(0.1, 0.3, 0.8);
    reference.onStep(step -> step.events().forEach(this::onEvent));
  }

  private void onEvent(Applied event) {
    if (event instanceof Applied.Ended ended) {
      failures.remove(ended.info().run());
    } else if (event instanceof Applied.Advanced advanced) {
      for (Outcome.JournalEntry entry : advanced.entries()) {
        if (entry.outcome() instanceof Outcome.EffectDone attempt
            && attempt.name().equals(OperatedWorkflow.UNRELIABLE)
            && attempt.handling() != null) {
          failures.put(
              advanced.info().run(),
              new Failure(
                  advanced.info().workflowId(),
                  advanced.info().run(),
                  String.valueOf(entry.position()),
                  Objects.requireNonNull(attempt.handling().call()).getOperationKey(),
                  attempt.attempt()));
        }
      }
    }
  }

  /** May make a run call the step, and may send or repeat completions. */
  void poll() {
    List<RunRules.Run> open = List.copyOf(runs.open());
    if (!open.isEmpty() && random.chance(0.2)) {
      sender.accept(
          new Request.Signal(
              open.get(random.nextInt(open.size())).info.workflowId(),
              "unreliable" + ++signals,
              OperatedWorkflow.SIGNAL,
              json(OperatedWorkflow.UNRELIABLE),
              false));
    }
    for (Failure failure : List.copyOf(failures.values())) {
      if (!completed.containsKey(failure.key) && random.chance(completeChance)) {
        complete(failure);
      }
    }
  }

  /** Sends the request to all nodes, of which only the owner accepts it. */
  private void complete(Failure failure) {
    Request.CompleteStep request =
        new Request.CompleteStep(
            failure.workflowId,
            "complete" + failure.run + "." + failure.at,
            OperatedWorkflow.UNRELIABLE,
            failure.run,
            failure.at,
            json("by hand"),
            "operator");
    cluster.onEachNode((node, engine) -> {
      var _ = engine.requests().execute(request).thenRun(() -> onCompleted(node, failure));
    });
  }

  private void onCompleted(int node, Failure failure) {
    marks.hit(Mark.STEP_COMPLETED_BY_OPERATOR);
    completed.merge(failure.key, failure.attempt, Math::min);
    check(node, failure.key);
  }

  /** The body of the unreliable step. */
  void attempt(int node, EffectContext effect) throws IOException {
    started.merge(effect.operationKey(), effect.attempt(), Math::max);
    check(node, effect.operationKey());
    if (random.chance(0.8)) {
      throw new IOException("the service is down");
    }
  }

  /** A deposed owner may still repeat an attempt from before the completion. */
  private void check(int node, String key) {
    Integer last = completed.get(key);
    if (last != null && started.getOrDefault(key, 0) > last) {
      cluster.violated(
          Invariant.COMMANDS,
          node,
          "no body to start after the completion that follows attempt " + last + " of " + key,
          "attempt " + started.get(key) + " has started");
    }
  }

  private static byte[] json(String text) {
    return ("\"" + text + "\"").getBytes(StandardCharsets.UTF_8);
  }
}

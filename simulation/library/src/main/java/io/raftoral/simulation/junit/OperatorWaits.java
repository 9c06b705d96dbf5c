package io.raftoral.simulation.junit;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.internal.client.SealingRequester;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Finds the steps that have exhausted their retries and wait for an operator, whom a test that
 * awaits a result cannot play.
 *
 * <p>Any workflow could still retry the step or cancel its run. A wait is therefore hopeless only
 * if no open run has a timer, a deadline or work of its own, and no schedule can start another.
 */
final class OperatorWaits implements WorkflowInterceptor {
  /** Long enough, in Raft time, for a run to react to the last committed request. */
  private static final long QUIET_NANOS = 500_000_000L;

  /** The activities that only another run or a client can end, unless they have a deadline. */
  private static final Set<String> PASSIVE =
      Set.of("retry", "signal", "child", "condition", "branches");

  /** A step that waits for an operator. */
  record Wait(String message, Throwable cause) {}

  private final ClusterControl control;
  private final Envelopes envelopes;

  /** The latest run of each workflow ID, unless it is known to have ended. */
  private final Map<String, RunInfo> runs = new LinkedHashMap<>();

  /** The last exception of each step, by workflow ID and step name. */
  private final Map<List<String>, Throwable> exceptions = new HashMap<>();

  private long committed;
  private long quietSinceNanos;

  OperatorWaits(ClusterControl control, Envelopes envelopes) {
    this.control = control;
    this.envelopes = envelopes;
  }

  @Override
  public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt)
      throws Exception {
    try {
      return attempt.call();
    } catch (Exception | Error thrown) {
      exceptions.put(List.of(effect.workflowId(), effect.effect()), thrown);
      throw thrown;
    }
  }

  void recordWritten(StateKey key, byte[] value) {
    if (key.isRunInfo()) {
      RunInfo run = RecordCodec.decodeInfo(key.run(), value).withoutLargeInput();
      runs.merge(run.workflowId(), run, (old, next) -> next.run() >= old.run() ? next : old);
    }
  }

  /**
   * Returns the step that keeps a workflow from ever ending, or null. Cheap enough to be called
   * after every event.
   */
  @Nullable Wait hopeless(String workflowId) {
    if (control.committed() != committed) {
      committed = control.committed();
      quietSinceNanos = control.nowNanos();
    }
    if (control.nowNanos() - quietSinceNanos < QUIET_NANOS) {
      return null;
    }
    quietSinceNanos = control.nowNanos();
    return areAllRunsPassive() ? find(workflowId) : null;
  }

  /** Whether nothing happens unless a client acts. */
  boolean areAllRunsPassive() {
    WorkflowEngine leader = control.active() == 0 ? null : control.engine(control.active());
    return leader != null
        && control.isIdle()
        && leader.views().schedules().isEmpty()
        && List.copyOf(runs.values()).stream().allMatch(this::isPassive);
  }

  private boolean isPassive(RunInfo info) {
    RunDescription run = describe(info.workflowId());
    if (run == null) {
      return control.ownerOf(info.workflowId()) != 0;
    }
    if (run.summary().status().ended()) {
      runs.remove(info.workflowId());
      return true;
    }
    return info.origin().deadlineMs() == RunInfo.Origin.NO_DEADLINE
        && !run.activities().isEmpty()
        && run.activities().size() < RunDescription.MAX_ACTIVITIES
        && run.activities().stream()
            .allMatch(each -> each.until() == null && PASSIVE.contains(each.kind()));
  }

  /** Returns a waiting step of a workflow or of a descendant that it awaits, or null. */
  @Nullable Wait find(String workflowId) {
    return find(workflowId, new HashSet<>());
  }

  private @Nullable Wait find(String workflowId, Set<String> visited) {
    RunDescription run = visited.add(workflowId) ? describe(workflowId) : null;
    if (run == null) {
      return null;
    }
    for (RunActivity activity : run.activities()) {
      Wait wait = activity.kind().equals("child") ? find(activity.name(), visited) : null;
      if (wait != null) {
        return wait;
      }
      if (activity.kind().equals("retry") && activity.until() == null) {
        return explain(workflowId, activity);
      }
    }
    return null;
  }

  private Wait explain(String workflowId, RunActivity step) {
    Throwable thrown = exceptions.get(List.of(workflowId, step.name()));
    String[] recorded = step.error().split(": ", 2);
    return new Wait(
        "step "
            + step.name()
            + " of workflow "
            + workflowId
            + " has exhausted its retries, and waits for an operator. Attempt "
            + (step.attempt() - 1)
            + " failed with "
            + step.error()
            + ". If that is a business failure, list its exception in notOn, so that the workflow's"
            + " code receives it. If the test expects the wait, call advance and then retryStep",
        // A timeout is recorded in place of the exception that its interrupt caused.
        thrown != null && step.error().startsWith(thrown.getClass().getName())
            ? thrown
            : new SideEffectFailedException(
                step.name(), recorded[0], recorded.length > 1 ? recorded[1] : ""));
  }

  private @Nullable RunDescription describe(String workflowId) {
    int owner = control.ownerOf(workflowId);
    WorkflowEngine engine = owner == 0 ? null : control.engine(owner);
    RunDescription run = engine == null ? null : engine.views().describe(workflowId);
    return run == null ? null : SealingRequester.shown(envelopes, run);
  }
}

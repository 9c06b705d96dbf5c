package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.engine.cluster.Proposer;
import io.raftoral.workflow.internal.engine.limiter.EffectPermits;
import io.raftoral.workflow.internal.engine.limiter.LingerBuffer;
import io.raftoral.workflow.internal.engine.limiter.StepLimiter;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.quarantine.CrashGuard;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.RepeatedLines;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.DiscreetException;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.SealedResults;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The services that the replicas of all runs on a node share.
 *
 * @param incarnationCounter numbers the incarnations on this node. Numbers must be unique within an
 *     epoch, even for a run whose replica is dropped and created again
 * @param clusterId distinguishes this cluster from others with the same name; empty until it is
 *     assigned
 * @param changeListener is notified of the change IDs that workflow code reaches
 * @param crashGuard decides whether a run's code may execute
 */
public record RunServices(
    EngineConfig config,
    EngineRuntime runtime,
    Proposer proposer,
    Ownership ownership,
    EffectAdmission effectAdmission,
    AbandonedEffects abandonedEffects,
    EffectPermits permits,
    TaskBoard tasks,
    ShadowWakeups shadowWakeups,
    LingerBuffer lingerBuffer,
    LatencyRecorder.Composite latencies,
    StateReader reader,
    NodeListener listener,
    GroupClock clock,
    ClusterCapabilities capabilities,
    AtomicLong incarnationCounter,
    AtomicReference<String> clusterId,
    ChangeListener changeListener,
    CrashGuard crashGuard,
    ResultOffers resultOffers,
    RunMemory memory,
    StepLimiter stepLimiter,
    RepeatedLines repeatedLines) {
  private static final long FIRST_BACKOFF_MS = 10;
  private static final long MAX_BACKOFF_MS = 1_000;
  private static final int MAX_DOUBLINGS = 7;
  private static final String REDACTED = "a secret value";

  /**
   * Returns a copy for a {@linkplain RunHost#startProbe probe}, which notifies the given listener
   * and no other.
   */
  public RunServices withOnlyListener(ChangeListener changeListener) {
    return new RunServices(
        config,
        runtime,
        proposer,
        ownership,
        effectAdmission,
        abandonedEffects,
        permits,
        tasks,
        shadowWakeups,
        lingerBuffer,
        latencies,
        reader,
        NodeListener.NONE,
        clock,
        capabilities,
        incarnationCounter,
        clusterId,
        changeListener,
        crashGuard,
        resultOffers,
        memory,
        stepLimiter,
        repeatedLines);
  }

  /** Returns the barrier that blocks effects in slots that are being handed off. */
  public HandoffBarrier handoffBarrier() {
    return effectAdmission.handoffBarrier();
  }

  /**
   * Seals (encrypts) an outcome's values for the journal, if the cluster's format allows it: older
   * releases cannot read sealed values.
   */
  Outcome seal(Outcome outcome) {
    Envelopes envelopes = config.envelopes();
    return envelopes.areSecret() ? SealedOutcomes.seal(envelopes, outcome) : outcome;
  }

  /** Returns the size limit of a run's values. It must not change when the format is raised. */
  public int maxValueBytes(RunInfo run) {
    int inline = config.limits().maxPayloadBytes();
    return run.has(RecordedRule.LARGE_VALUES) ? config.envelopes().maxValueBytes(inline) : inline;
  }

  /** Seals a value that is stored outside the journal. */
  public byte[] seal(byte[] json) {
    return config.envelopes().seal(json);
  }

  /**
   * Encrypts or redacts a diagnostic string if payloads are encrypted, so that it can be shown to
   * users without the key. Users with the key can decrypt an encrypted one.
   */
  public String sealOrRedact(String text) {
    Envelopes envelopes = config.envelopes();
    try {
      return !envelopes.areSecret() ? text : envelopes.seal() ? envelopes.seal(text) : REDACTED;
    } catch (PayloadException withoutKey) {
      // The string is only a diagnostic. An exception would reach the workflow's code and fail the
      // run.
      return REDACTED;
    }
  }

  /** Logs the failure of a compensation; see {@link WorkflowLog#logFailure}. */
  void logFailure(String what, Result.Failure failure) {
    logFailure("compensations", what, failure);
  }

  /** Logs a failure, unless {@code source}, such as a step, has failed that way too often. */
  public void logFailure(String source, String what, Result.Failure failure) {
    Result.Failure redacted = redact(failure);
    if (repeatedLines.admit(WorkflowLog.FAILURES, source + " failing with " + redacted.type())) {
      WorkflowLog.logFailure(what, redacted);
    }
  }

  /** Redacts a failure for logging if payloads are encrypted. */
  public Result.Failure redact(Result.Failure failure) {
    return config.envelopes().areSecret() ? SealedResults.redacted(failure) : failure;
  }

  /** Logs the rejection of a client's request; see {@link WorkflowLog#logRejection}. */
  public void logRejection(String what, Result.Failure failure) {
    WorkflowLog.logRejection(what, redact(failure));
  }

  /** Redacts an application exception for logging if payloads are encrypted. */
  public Throwable redact(Throwable thrown) {
    return config.envelopes().areSecret() ? DiscreetException.of(thrown) : thrown;
  }

  /** Proposes a command for a workflow that this process owns, and ignores the result. */
  public void propose(Command command) {
    proposer.proposeAsOwner(CommandCodec.encode(command), ProposalListener.IGNORE);
  }

  /** The exponential backoff after {@code times} consecutive failures. */
  long backoffMs(int times) {
    return Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS << Math.min(times, MAX_DOUBLINGS));
  }

  /**
   * Returns the key that identifies a side effect, or one of its attempts, to external systems:
   * {@code CLUSTER-ID/WORKFLOW/RUN/POSITION}. It includes the cluster ID because a new cluster with
   * the same name reuses workflow IDs and run numbers, and its effects must not be mistaken for the
   * old cluster's. Runs of the first format omit the ID, since a member on release 0.1.0 may have
   * to run the effect again.
   */
  public String operationKey(RunInfo run, BranchPath branch, long position) {
    String id = clusterId.get();
    String cluster =
        !run.has(RecordedRule.CLUSTER_ID_IN_KEYS) || id.isEmpty()
            ? config.cluster()
            : config.cluster() + "-" + id;
    return cluster + "/" + run.workflowId() + "/" + run.run() + "/" + branch.label() + position;
  }
}

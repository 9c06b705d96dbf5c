package io.raftoral.workflow.engine.run;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.base.DiscreetException;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.BranchPath;
import io.raftoral.workflow.engine.state.Command;
import io.raftoral.workflow.engine.state.CommandCodec;
import io.raftoral.workflow.engine.state.Outcome;
import io.raftoral.workflow.engine.state.RunInfo;
import io.raftoral.workflow.engine.state.StateReader;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Result;
import io.raftoral.workflow.wire.SealedResults;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * What the replicas of all runs on a node share.
 *
 * @param incarnations how many threads of runs there were on this node: no two of one term may have the same number,
 *     also not of one run, which may be forgotten and come back
 * @param clusterId tells this cluster from others of the same name; empty if it has none yet
 * @param changes hears which changed places workflow code comes to
 * @param crashGuard decides whether a run's code may execute
 */
record RunServices(
    EngineConfig config,
    EngineRuntime runtime,
    Proposer proposer,
    Ownership ownership,
    EffectGuard lease,
    Places places,
    Laggards laggards,
    Lingering lingering,
    LatencyRecorder.All latencies,
    StateReader reader,
    NodeListener listener,
    GroupClock clock,
    ClusterCapabilities capabilities,
    AtomicLong incarnations,
    AtomicReference<String> clusterId,
    Rehearsals.ChangeListener changes,
    CrashGuard crashGuard) {
  private static final long FIRST_BACKOFF_MS = 10;
  private static final long MAX_BACKOFF_MS = 1_000;
  private static final int MAX_DOUBLINGS = 7;
  private static final String REDACTED = "a secret value";

  /** The same for a run whose code is listened to, and about which nobody else is to hear anything. */
  RunServices with(Rehearsals.ChangeListener only) {
    return new RunServices(
        config, runtime, proposer, ownership, lease, places, laggards, lingering, latencies, reader, NodeListener.NONE, clock, capabilities, incarnations, clusterId, only,
        crashGuard);
  }

  /** An outcome as the journal is to have it: an older release would not know what to do with a value that is sealed. */
  Outcome sealed(Outcome outcome) {
    Envelopes envelopes = config.envelopes();
    return envelopes.areSecret() && capabilities.format() >= Format.THIRD ? SealedOutcomes.seal(envelopes, outcome) : outcome;
  }

  /** Likewise a value beside the journal. */
  byte[] sealed(byte[] json) {
    return capabilities.format() >= Format.THIRD ? config.envelopes().seal(json) : json;
  }

  /** A text as people may read it who have no key, such as a report of what has gone wrong; those who have one can open it. */
  String secret(String text) {
    Envelopes envelopes = config.envelopes();
    try {
      return !envelopes.areSecret() ? text : envelopes.seal() ? envelopes.seal(text) : REDACTED;
    } catch (PayloadException withoutKey) {
      // The string is only a diagnostic. An exception would reach the workflow's code and fail the run.
      return REDACTED;
    }
  }

  /** Something has failed on this node; see {@link WorkflowLog#failed}. */
  void failed(String what, Result.Failure failure) {
    WorkflowLog.failed(what, discreet(failure));
  }

  /** A failure as it may be logged. */
  Result.Failure discreet(Result.Failure failure) {
    return config.envelopes().areSecret() ? SealedResults.discreet(failure) : failure;
  }

  /** A client was told no; see {@link WorkflowLog#refused}. */
  void refused(String what, Result.Failure failure) {
    WorkflowLog.refused(what, discreet(failure));
  }

  /** An exception of the application's code as it may be logged. */
  Throwable discreet(Throwable thrown) {
    return config.envelopes().areSecret() ? DiscreetException.of(thrown) : thrown;
  }

  /** Brings a command of a workflow for which this process acts into the log. */
  void propose(Command command) {
    proposer.proposeAsOwner(CommandCodec.encode(command), ProposalListener.IGNORE);
  }

  /** How long to wait before trying again what was refused {@code times} times before in a row. */
  long backoffMs(int times) {
    return Math.min(MAX_BACKOFF_MS, FIRST_BACKOFF_MS << Math.min(times, MAX_DOUBLINGS));
  }

  /**
   * What the side effect is called outside, or the attempt, that a run begins there: {@code CLUSTER-ID/WORKFLOW/RUN/POSITION}. Ids of
   * workflows and numbers of runs come again in a new cluster of the same name, and its effects must not be taken for those of the
   * former one: hence the id. A run of the first format goes without it, since a member of release 0.1.0 may have to run the
   * effect again.
   */
  String operationKey(RunInfo run, BranchPath branch, long position) {
    String id = clusterId.get();
    String cluster = run.format() == Format.FIRST || id.isEmpty() ? config.cluster() : config.cluster() + "-" + id;
    return cluster + "/" + run.workflowId() + "/" + run.run() + "/" + branch.label() + position;
  }
}

package io.raftoral.workflow.internal.engine.state.apply;

import com.google.protobuf.ByteString;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.model.RunInfo.Origin;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.util.List;

/**
 * Preserves a run's original timeout for restarts. The stored deadline is not enough, because a
 * restarted run gets the full timeout again. Older formats drop the timeout at a restart, and
 * replicas must keep doing so until every member has format 4.
 */
final class RunTimeouts {
  /**
   * How many earlier runs are read to recover a timeout that an older format did not store. Must be
   * the same on every node.
   */
  private static final int MAX_PREDECESSORS = 100;

  private final StateWriter writer;

  RunTimeouts(StateWriter writer) {
    this.writer = writer;
  }

  /** The timeout to store with a new run. */
  long timeoutToStore(long timeoutMs) {
    return !OldLogRule.STORED_TIMEOUTS.isIn(writer.meta.format()) ? Origin.NO_DEADLINE : timeoutMs;
  }

  /** The timeout to store with a run that continues or restarts {@code run}. */
  long inheritedTimeoutMs(RunInfo run) {
    Origin origin = run.origin();
    if (!OldLogRule.STORED_TIMEOUTS.isIn(writer.meta.format())
        || origin.timeoutMs() != Origin.NO_DEADLINE) {
      return origin.timeoutMs();
    }
    if (origin.queued() != null) {
      return origin.queued().timeoutMs();
    }
    return origin.deadlineMs() == Origin.NO_DEADLINE ? Origin.NO_DEADLINE : recoverTimeoutMs(run);
  }

  /**
   * Derives the timeout from the deadline and the start time of the oldest predecessor that is
   * still stored. The result may be shorter than the original timeout, but is never longer.
   */
  private long recoverTimeoutMs(RunInfo run) {
    RunInfo oldest = run;
    for (int i = 0; i < MAX_PREDECESSORS; i++) {
      RunInfo previous = writer.lineages().previous(oldest);
      if (previous == null) {
        break;
      }
      oldest = previous;
    }
    return Math.max(1, run.origin().deadlineMs() - oldest.startedMs() - oldest.origin().delayMs());
  }

  /**
   * The deadline of a restarted run that does not wait in a queue. The timeout starts when what is
   * left of a start delay has passed.
   */
  long restartDeadlineMs(Origin origin, Command.Restart restart) {
    List<ByteString> main =
        origin.delayMs() == 0 ? List.of() : restart.prefixes().getFirst().outcomes();
    long delayLeftMs = main.isEmpty() ? origin.delayMs() : 0;
    if (!main.isEmpty() && OutcomeCodec.decode(main.getFirst()) instanceof Outcome.TimerSet delay) {
      delayLeftMs = Math.max(0, delay.deadlineMs() - writer.clockMs());
    }
    return writer.deadlineMs(origin.timeoutMs(), delayLeftMs);
  }
}

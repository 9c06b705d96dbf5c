package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;

/**
 * Receives durations for metrics. It is called on busy engine threads, so it must be fast and must
 * not throw.
 */
public interface LatencyRecorder {

  /** How an attempt of a side effect ended. */
  enum EffectEnd {
    COMPLETED,
    FAILED,
    TIMED_OUT,
    /** The effect's branch was cancelled. */
    CANCELLED,
    /** An at-most-once effect may or may not have run. */
    UNKNOWN,
    /** This node lost its lease or is stopping; the next owner takes over. */
    INTERRUPTED
  }

  /** Records an attempt of a side effect that ran on this node. */
  void effectEnded(String workflowType, String effect, EffectEnd end, long nanos);

  /** Records a finished run. Called only on the node that owned the run when it ended. */
  void runEnded(String workflowType, RunStatus status, long millis);

  /**
   * Records a client request that this node has responded to.
   *
   * @param operation the kind of request; a low-cardinality value
   * @param outcome the kind of result; a low-cardinality value
   */
  void requestEnded(String operation, String outcome, long nanos);

  /**
   * Records the time from proposing a command to applying it on this node. Only a sample of
   * commands is timed.
   */
  void commandApplied(long nanos);

  /** Records a sync of the log to disk. */
  void logSynced(long nanos);

  /** Records a pause of the whole process. */
  void processPaused(long nanos);

  /** Records a warning of a run that this node owns. */
  default void runWarned(String workflowType, RunWarning warning) {}

  /** Reports that a queue with this name exists. Called repeatedly. */
  default void queueSeen(String name) {}

  /** Reports that a step is being retried, or waits for an operator. Called repeatedly. */
  default void failingStepSeen(String workflowType, String effect) {}

  /** Reports that this node has a task or a worker with this task name. */
  default void taskSeen(String name) {}

  /**
   * Forwards each measurement to all of a node's recorders. Their exceptions are logged and not
   * propagated.
   */
  final class Composite implements LatencyRecorder {
    private static final Logger LOG = QueuedLog.of(LatencyRecorder.class);

    private final Map<Object, LatencyRecorder> recorders = new ConcurrentHashMap<>();

    /** Registers a recorder, replacing any earlier one with the same {@code owner}. */
    public void register(Object owner, LatencyRecorder recorder) {
      recorders.put(owner, recorder);
    }

    private void forEachRecorder(Consumer<LatencyRecorder> action) {
      for (LatencyRecorder recorder : recorders.values()) {
        try {
          action.accept(recorder);
        } catch (RuntimeException e) {
          LOG.debug("A measurement was lost", e);
        }
      }
    }

    @Override
    public void effectEnded(String workflowType, String effect, EffectEnd end, long nanos) {
      forEachRecorder(recorder -> recorder.effectEnded(workflowType, effect, end, nanos));
    }

    @Override
    public void runEnded(String workflowType, RunStatus status, long millis) {
      forEachRecorder(recorder -> recorder.runEnded(workflowType, status, millis));
    }

    @Override
    public void requestEnded(String operation, String outcome, long nanos) {
      forEachRecorder(recorder -> recorder.requestEnded(operation, outcome, nanos));
    }

    @Override
    public void commandApplied(long nanos) {
      forEachRecorder(recorder -> recorder.commandApplied(nanos));
    }

    @Override
    public void logSynced(long nanos) {
      forEachRecorder(recorder -> recorder.logSynced(nanos));
    }

    @Override
    public void processPaused(long nanos) {
      forEachRecorder(recorder -> recorder.processPaused(nanos));
    }

    @Override
    public void runWarned(String workflowType, RunWarning warning) {
      forEachRecorder(recorder -> recorder.runWarned(workflowType, warning));
    }

    @Override
    public void failingStepSeen(String workflowType, String effect) {
      forEachRecorder(recorder -> recorder.failingStepSeen(workflowType, effect));
    }

    @Override
    public void queueSeen(String name) {
      forEachRecorder(recorder -> recorder.queueSeen(name));
    }

    @Override
    public void taskSeen(String name) {
      forEachRecorder(recorder -> recorder.taskSeen(name));
    }
  }
}

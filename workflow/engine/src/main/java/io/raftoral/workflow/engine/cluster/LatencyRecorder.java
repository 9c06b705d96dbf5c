package io.raftoral.workflow.engine.cluster;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RunStatus;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;

/** Is told how long things took, for metrics. On threads that have other things to do: it is quick and throws nothing. */
public interface LatencyRecorder {

  /** How an attempt of an effect has ended. */
  enum EffectEnd {
    COMPLETED,
    FAILED,
    TIMED_OUT,
    /** Its branch was to end. */
    CANCELLED,
    /** It runs at most once, and may have run or not. */
    UNKNOWN,
    /** This node has lost its lease, or stops; the next leader sees to it. */
    INTERRUPTED
  }

  /** An attempt of an effect that ran on this node has ended. */
  void effectEnded(String workflowType, String effect, EffectEnd end, long nanos);

  /** A run has ended. Of all nodes, the one is told that led then. */
  void runEnded(String workflowType, RunStatus status, long millis);

  /**
   * A client's request to this node has its answer.
   *
   * @param operation of few that there are
   * @param outcome likewise
   */
  void requestEnded(String operation, String outcome, long nanos);

  /** A command that was proposed here is committed and applied here; not every one is timed. */
  void commandApplied(long nanos);

  /** The log was synced to disk. */
  void logSynced(long nanos);

  /** No thread of this process was run for a while. */
  void processPaused(long nanos);

  /** There is a queue of this name; told again and again. */
  default void queueSeen(String name) {}

  /** All who want to know how long things take on a node. What they throw is theirs: the engine goes on. */
  final class Composite implements LatencyRecorder {
    private static final Logger LOG = QueuedLog.of(LatencyRecorder.class);

    private final Map<Object, LatencyRecorder> recorders = new ConcurrentHashMap<>();

    /** From now on {@code keeper} is told, in place of the one before of the same owner. */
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
    public void queueSeen(String name) {
      forEachRecorder(recorder -> recorder.queueSeen(name));
    }
  }
}

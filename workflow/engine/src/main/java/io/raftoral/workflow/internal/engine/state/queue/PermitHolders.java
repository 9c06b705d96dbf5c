package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the processes that hold or wait for side effect permits, and their last heartbeats. There
 * are few of them and they change with every permit, so all stay in memory and each is written once
 * per batch.
 */
final class PermitHolders {
  private final StateWriter writer;
  private final QueueState queues;
  private final Map<Holder, HolderState> statesByHolder = new HashMap<>();
  private final List<HolderState> changed = new ArrayList<>();

  /**
   * The state of one process. The stored fields are documented at {@code PlaceHolder} in {@code
   * workflow.proto}.
   */
  static final class HolderState {
    final Holder holder;
    final EffectPermitTable permits;
    private long requestCount;
    private long lastParkedNumber;
    private long lastHeartbeatMs;
    private long timeoutMs = LiveQueue.NEVER;
    private long unconfirmedSinceMs = LiveQueue.NEVER;

    /** Whether the current timestamps have been published to this node in an event. */
    private boolean isPublished;

    private boolean isChanged;

    private HolderState(Holder holder, EffectPermitTable permitTable) {
      this.holder = holder;
      this.permits = permitTable;
    }

    /** Whether the process has failed to confirm a granted permit with a heartbeat in time. */
    boolean isConfirmationOverdue(long nowMs) {
      return nowMs - Applied.HolderHeartbeat.UNCONFIRMED_TIMEOUT_MS >= unconfirmedSinceMs;
    }

    long lastHeartbeatMs() {
      return lastHeartbeatMs;
    }

    long timeoutMs() {
      return timeoutMs;
    }
  }

  PermitHolders(StateWriter writer, QueueState queues) {
    this.writer = writer;
    this.queues = queues;
  }

  /** Reloads all holders from the store. */
  void load() {
    statesByHolder.clear();
    writer.forEach(
        writer.keys.permitHolders(),
        (key, value) -> {
          WorkflowProto.PlaceHolder stored =
              RecordCodec.parse(WorkflowProto.PlaceHolder.parser(), value);
          HolderState state =
              add(
                  KeyLayout.holder(key),
                  stored.getNumbers() > 0 ? stored.getNumbers() : EffectPermitTable.UNKNOWN);
          state.lastParkedNumber = stored.getNumbers();
          state.requestCount = stored.getAsked();
          state.lastHeartbeatMs = stored.getSeenMs();
          state.timeoutMs = stored.getKeptMs();
          state.unconfirmedSinceMs =
              stored.hasDoubtedMs() ? stored.getDoubtedMs() : LiveQueue.NEVER;
        });
  }

  /** Returns the state of a process, or null if it neither holds nor waits for a permit. */
  @Nullable HolderState find(Holder holder) {
    return statesByHolder.get(holder);
  }

  /** Adds a process that is about to make its first {@linkplain #recordRequest request}. */
  HolderState add(Holder holder) {
    return add(holder, 0);
  }

  private HolderState add(Holder holder, long highestWritten) {
    HolderState state =
        new HolderState(holder, new EffectPermitTable(writer, queues, holder, highestWritten));
    statesByHolder.put(holder, state);
    return state;
  }

  /**
   * Counts a new permit request, which also serves as a heartbeat.
   *
   * @param newTimeoutMs the heartbeat timeout of the requested permit's queue
   */
  void recordRequest(HolderState state, long newTimeoutMs) {
    update(
        state,
        state.requestCount + 1,
        writer.clockMs(),
        Math.min(newTimeoutMs, state.timeoutMs),
        LiveQueue.NEVER);
  }

  /** Counts a new parked waiter and returns its number. */
  long allocateParkedNumber(HolderState placeholder) {
    update(
        placeholder,
        placeholder.requestCount + 1,
        placeholder.lastHeartbeatMs,
        placeholder.timeoutMs,
        placeholder.unconfirmedSinceMs);
    return ++placeholder.lastParkedNumber;
  }

  /**
   * Has the leader check the permits of a placeholder process (see {@link ExecutionPermits}) no
   * later than {@code dueMs}.
   */
  void scheduleCheck(HolderState state, long dueMs) {
    long sinceMs = dueMs - Applied.HolderHeartbeat.UNCONFIRMED_TIMEOUT_MS;
    update(
        state,
        state.requestCount,
        state.lastHeartbeatMs,
        state.timeoutMs,
        Math.min(state.unconfirmedSinceMs, sinceMs));
  }

  /** Records a check for unclaimed permits, and schedules another one if some remain. */
  void recordUnclaimedCheck(HolderState placeholder, boolean unclaimed) {
    update(
        placeholder,
        placeholder.requestCount,
        placeholder.lastHeartbeatMs,
        placeholder.timeoutMs,
        unclaimed ? writer.clockMs() : LiveQueue.NEVER);
  }

  /**
   * Records a heartbeat that releases {@code released} permits. Returns whether the process has
   * permits or requests left.
   */
  boolean recordHeartbeat(HolderState state, int released) {
    return update(
        state, state.requestCount - released, writer.clockMs(), state.timeoutMs, LiveQueue.NEVER);
  }

  /**
   * Records that a process was granted a permit that it must confirm with a heartbeat before use.
   */
  void markUnconfirmed(HolderState state) {
    update(
        state,
        state.requestCount,
        state.lastHeartbeatMs,
        state.timeoutMs,
        Math.min(state.unconfirmedSinceMs, writer.clockMs()));
  }

  /**
   * Records the number of requests, and the timeout, that remain for an unresponsive process after
   * a revocation.
   */
  void recordRemaining(HolderState state, long requestCount, long newTimeoutMs) {
    state.isPublished = false;
    update(
        state,
        requestCount,
        state.lastHeartbeatMs,
        newTimeoutMs,
        state.isConfirmationOverdue(writer.clockMs()) ? LiveQueue.NEVER : state.unconfirmedSinceMs);
  }

  /** Reduces a process's request count without recording a heartbeat. */
  void reduceRequestCount(HolderState state, int released) {
    state.isPublished = false;
    update(
        state,
        state.requestCount - released,
        state.lastHeartbeatMs,
        state.timeoutMs,
        state.unconfirmedSinceMs);
  }

  private boolean update(
      HolderState state,
      long requestCount,
      long heartbeatMs,
      long newTimeoutMs,
      long newUnconfirmedSinceMs) {
    if (!state.isChanged) {
      state.isChanged = true;
      changed.add(state);
    }
    state.requestCount = requestCount;
    if (requestCount == 0) {
      statesByHolder.remove(state.holder);
      writer.events.add(
          Applied.HolderHeartbeat.of(state.holder, heartbeatMs, LiveQueue.NEVER, LiveQueue.NEVER));
      return false;
    }
    if (!state.isPublished
        || state.lastHeartbeatMs != heartbeatMs
        || state.timeoutMs != newTimeoutMs
        || state.unconfirmedSinceMs != newUnconfirmedSinceMs) {
      writer.events.add(
          Applied.HolderHeartbeat.of(
              state.holder, heartbeatMs, newTimeoutMs, newUnconfirmedSinceMs));
    }
    state.isPublished = true;
    state.lastHeartbeatMs = heartbeatMs;
    state.timeoutMs = newTimeoutMs;
    state.unconfirmedSinceMs = newUnconfirmedSinceMs;
    return true;
  }

  /**
   * Writes the holders that the batch has changed. If a process was removed and added again, its
   * newer state is written last.
   */
  void write() {
    for (HolderState state : changed) {
      state.isChanged = false;
      byte[] key = writer.keys.permitHolder(state.holder);
      if (state.requestCount == 0) {
        writer.delete(key);
      } else {
        WorkflowProto.PlaceHolder.Builder out =
            WorkflowProto.PlaceHolder.newBuilder()
                .setAsked(state.requestCount)
                .setNumbers(state.lastParkedNumber)
                .setSeenMs(state.lastHeartbeatMs)
                .setKeptMs(state.timeoutMs);
        writer.put(
            key,
            (state.unconfirmedSinceMs == LiveQueue.NEVER
                    ? out
                    : out.setDoubtedMs(state.unconfirmedSinceMs))
                .build()
                .toByteArray());
      }
    }
    changed.clear();
    statesByHolder.values().forEach(state -> state.permits.trimCache());
  }
}

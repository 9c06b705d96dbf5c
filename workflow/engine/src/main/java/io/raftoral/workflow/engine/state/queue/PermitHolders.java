package io.raftoral.workflow.engine.state.queue;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.engine.state.codec.KeyLayout;
import io.raftoral.workflow.engine.state.codec.RecordCodec;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.store.StateWriter;
import io.raftoral.workflow.wire.Holder;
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
  private final Map<Holder, HolderState> all = new HashMap<>();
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

    private HolderState(Holder holder, EffectPermitTable places) {
      this.holder = holder;
      this.permits = places;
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
    all.clear();
    writer.forEach(
        writer.keys.permitHolders(),
        (key, value) -> {
          WorkflowProto.PlaceHolder stored =
              RecordCodec.parse(WorkflowProto.PlaceHolder.parser(), value);
          HolderState held =
              add(
                  KeyLayout.holder(key),
                  stored.getNumbers() > 0 ? stored.getNumbers() : EffectPermitTable.UNKNOWN);
          held.lastParkedNumber = stored.getNumbers();
          held.requestCount = stored.getAsked();
          held.lastHeartbeatMs = stored.getSeenMs();
          held.timeoutMs = stored.getKeptMs();
          held.unconfirmedSinceMs = stored.hasDoubtedMs() ? stored.getDoubtedMs() : LiveQueue.NEVER;
        });
  }

  /** Returns the state of a process, or null if it neither holds nor waits for a permit. */
  @Nullable HolderState find(Holder holder) {
    return all.get(holder);
  }

  /** Adds a process that is about to make its first {@linkplain #recordRequest request}. */
  HolderState add(Holder holder) {
    return add(holder, 0);
  }

  private HolderState add(Holder holder, long highestWritten) {
    HolderState held =
        new HolderState(holder, new EffectPermitTable(writer, queues, holder, highestWritten));
    all.put(holder, held);
    return held;
  }

  /**
   * Counts a new permit request, which also serves as a heartbeat.
   *
   * @param keptMs the heartbeat timeout of the requested permit's queue
   */
  void recordRequest(HolderState held, long keptMs) {
    update(
        held,
        held.requestCount + 1,
        writer.clockMs(),
        Math.min(keptMs, held.timeoutMs),
        LiveQueue.NEVER);
  }

  /** Counts a new parked waiter and returns its number. */
  long allocateParkedNumber(HolderState sleepers) {
    update(
        sleepers,
        sleepers.requestCount + 1,
        sleepers.lastHeartbeatMs,
        sleepers.timeoutMs,
        sleepers.unconfirmedSinceMs);
    return ++sleepers.lastParkedNumber;
  }

  /** Has the leader check a placeholder's permits no later than {@code dueMs}. */
  void scheduleCheck(HolderState held, long dueMs) {
    long sinceMs = dueMs - Applied.HolderHeartbeat.UNCONFIRMED_TIMEOUT_MS;
    update(
        held,
        held.requestCount,
        held.lastHeartbeatMs,
        held.timeoutMs,
        Math.min(held.unconfirmedSinceMs, sinceMs));
  }

  /** Records a check for unclaimed permits, and schedules another one if some remain. */
  void recordUnclaimedCheck(HolderState sleepers, boolean unclaimed) {
    update(
        sleepers,
        sleepers.requestCount,
        sleepers.lastHeartbeatMs,
        sleepers.timeoutMs,
        unclaimed ? writer.clockMs() : LiveQueue.NEVER);
  }

  /**
   * Records a heartbeat that releases {@code reduceRequestCount} permits. Returns whether the
   * process has permits or requests left.
   */
  boolean recordHeartbeat(HolderState held, int released) {
    return update(
        held, held.requestCount - released, writer.clockMs(), held.timeoutMs, LiveQueue.NEVER);
  }

  /**
   * Records that a process was granted a permit that it must confirm with a heartbeat before use.
   */
  void markUnconfirmed(HolderState held) {
    update(
        held,
        held.requestCount,
        held.lastHeartbeatMs,
        held.timeoutMs,
        Math.min(held.unconfirmedSinceMs, writer.clockMs()));
  }

  /**
   * Records the number of requests, and the timeout, that remain for an unresponsive process after
   * a revocation.
   */
  void recordRemaining(HolderState held, long requestCount, long keptMs) {
    held.isPublished = false;
    update(
        held,
        requestCount,
        held.lastHeartbeatMs,
        keptMs,
        held.isConfirmationOverdue(writer.clockMs()) ? LiveQueue.NEVER : held.unconfirmedSinceMs);
  }

  /** Reduces a process's request count without recording a heartbeat. */
  void reduceRequestCount(HolderState held, int released) {
    held.isPublished = false;
    update(
        held,
        held.requestCount - released,
        held.lastHeartbeatMs,
        held.timeoutMs,
        held.unconfirmedSinceMs);
  }

  private boolean update(
      HolderState held, long requestCount, long seenMs, long keptMs, long doubtedMs) {
    if (!held.isChanged) {
      held.isChanged = true;
      changed.add(held);
    }
    held.requestCount = requestCount;
    if (requestCount == 0) {
      all.remove(held.holder);
      writer.events.add(
          Applied.HolderHeartbeat.of(held.holder, seenMs, LiveQueue.NEVER, LiveQueue.NEVER));
      return false;
    }
    if (!held.isPublished
        || held.lastHeartbeatMs != seenMs
        || held.timeoutMs != keptMs
        || held.unconfirmedSinceMs != doubtedMs) {
      writer.events.add(Applied.HolderHeartbeat.of(held.holder, seenMs, keptMs, doubtedMs));
    }
    held.isPublished = true;
    held.lastHeartbeatMs = seenMs;
    held.timeoutMs = keptMs;
    held.unconfirmedSinceMs = doubtedMs;
    return true;
  }

  /**
   * Writes the holders that the batch has changed. If a process was removed and added again, its
   * newer state is written last.
   */
  void write() {
    for (HolderState held : changed) {
      held.isChanged = false;
      byte[] key = writer.keys.permitHolder(held.holder);
      if (held.requestCount == 0) {
        writer.delete(key);
      } else {
        WorkflowProto.PlaceHolder.Builder out =
            WorkflowProto.PlaceHolder.newBuilder()
                .setAsked(held.requestCount)
                .setNumbers(held.lastParkedNumber)
                .setSeenMs(held.lastHeartbeatMs)
                .setKeptMs(held.timeoutMs);
        writer.put(
            key,
            (held.unconfirmedSinceMs == LiveQueue.NEVER
                    ? out
                    : out.setDoubtedMs(held.unconfirmedSinceMs))
                .build()
                .toByteArray());
      }
    }
    changed.clear();
    all.values().forEach(held -> held.permits.trimCache());
  }
}

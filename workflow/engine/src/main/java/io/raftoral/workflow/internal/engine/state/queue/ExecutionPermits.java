package io.raftoral.workflow.internal.engine.state.queue;

import io.raftoral.workflow.internal.engine.state.codec.QueueKeys;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.state.queue.PermitHolders.HolderState;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Holder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Manages the queue permits of worker tasks that have an {@link ExecutionRecord}. These permits
 * belong to placeholder processes that send no heartbeats, so a permit outlives the process that
 * acquired it.
 */
public final class ExecutionPermits {
  /** Holds the permits that execution records name. */
  private static final Holder RECORDED = new Holder(0, 1);

  /** Holds the permits of deleted records, each until its {@link EffectPermit#minHeartbeatMs}. */
  static final Holder RETAINED = new Holder(0, 2);

  /**
   * The shortest interval between scans of the retained permits. Must be the same on every node.
   */
  private static final long SCAN_INTERVAL_MS = 250;

  private final StateWriter writer;
  private final PermitState permits;
  private final PermitHolders holders;

  ExecutionPermits(StateWriter writer, PermitState permits, PermitHolders holders) {
    this.writer = writer;
    this.permits = permits;
    this.holders = holders;
  }

  /**
   * Takes over the permit that a proposed record names. Returns its new number, or {@link
   * ExecutionRecord#NO_PERMIT} if the process does not hold it.
   */
  public long takeOver(Holder process, ExecutionRecord proposed) {
    EffectPermit moved = move(proposed, process, RECORDED);
    return moved == null ? ExecutionRecord.NO_PERMIT : moved.number;
  }

  /** Releases a record's permit, if it has one. */
  public void release(ExecutionRecord record) {
    permits.releaseOfPlaceholder(RECORDED, record.permit());
  }

  /**
   * Retains the permit of a deleted record while its worker or the called service may still be
   * busy.
   */
  public void retain(ExecutionRecord record) {
    EffectPermit moved = move(record, RECORDED, RETAINED);
    if (moved != null) {
      LiveQueue queue = moved.grantingQueue;
      long retentionMs = queue == null ? 0 : queue.limits().keptFor().toMillis();
      moved.minHeartbeatMs =
          Math.max(writer.clockMs() + record.leaseMs(), record.startedMs() + retentionMs);
      holders.scheduleCheck(findOrAdd(RETAINED), moved.minHeartbeatMs);
    }
  }

  private @Nullable EffectPermit move(ExecutionRecord record, Holder from, Holder to) {
    HolderState source = record.permit() == ExecutionRecord.NO_PERMIT ? null : holders.find(from);
    EffectPermit permit = source == null ? null : source.permits.find(record.permit());
    if (source == null || permit == null || !permit.granted) {
      return null;
    }
    HolderState target = findOrAdd(to);
    EffectPermit moved = permit.copyFor(to, holders.allocateParkedNumber(target), record.run());
    if (permit.grantingQueue != null && !permit.isFromDeletedQueue()) {
      moved.assign(permit.grantingQueue, record.run(), record.task(), record.startedMs());
    }
    source.permits.remove(permit);
    holders.reduceRequestCount(source, 1);
    target.permits.add(moved);
    return moved;
  }

  private HolderState findOrAdd(Holder holder) {
    HolderState existing = holders.find(holder);
    return existing != null ? existing : holders.add(holder);
  }

  /** Releases the retained permits that are due, and schedules the next check. */
  void releaseDue() {
    List<EffectPermit> retained = new ArrayList<>();
    writer.forEach(
        writer.keys.permitRequests(RETAINED),
        (key, value) ->
            retained.add(
                EffectPermit.decodeRequest(RETAINED, QueueKeys.trailingNumber(key), value)));
    retained.sort(
        Comparator.<EffectPermit>comparingLong(permit -> permit.minHeartbeatMs)
            .thenComparingLong(permit -> permit.number));
    int released = 0;
    for (EffectPermit permit : retained) {
      if (permit.minHeartbeatMs > writer.clockMs()
          || released++ == QueueState.MAX_WAITERS_PER_COMMAND) {
        HolderState holderState = findOrAdd(RETAINED);
        holders.recordUnclaimedCheck(holderState, false);
        holders.scheduleCheck(
            holderState, Math.max(permit.minHeartbeatMs, writer.clockMs() + SCAN_INTERVAL_MS));
        return;
      }
      permits.releaseOfPlaceholder(RETAINED, permit.number);
    }
  }
}

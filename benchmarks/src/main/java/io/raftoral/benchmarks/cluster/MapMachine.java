package io.raftoral.benchmarks.cluster;

import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a replicated map. A command is a 4-byte key, an 8-byte operation number and
 * the value. The operation with that number is complete when the leader has applied it.
 */
final class MapMachine implements StateMachine, AutoCloseable {
  private final int group;
  private final MapState map;
  private SnapshotMetadata applied = SnapshotMetadata.EMPTY;
  private long[] completed = new long[1024];
  private volatile boolean leads;
  private volatile @Nullable CompletionListener listener;

  /** Receives the operations that the leader has applied. */
  @FunctionalInterface
  interface CompletionListener {
    /** Reports the first {@code count} elements of an array that the caller reuses. */
    void completed(long[] numbers, int count);
  }

  MapMachine(int group, MapState map) {
    this.group = group;
    this.map = map;
  }

  void setListener(@Nullable CompletionListener newListener) {
    listener = newListener;
  }

  boolean isLeader() {
    return leads;
  }

  @Override
  public void founded(ConfState members) {
    applied = new SnapshotMetadata(0, 0, members);
  }

  @Override
  public void apply(List<Committed> entries) {
    int count = 0;
    long bytes = 0;
    for (Committed entry : entries) {
      ConfState members = applied.confState();
      switch (entry) {
        case Committed.Commands batch -> {
          for (byte[] command : batch.commands()) {
            bytes += command.length;
            ByteBuffer fields = ByteBuffer.wrap(command);
            map.assign(fields.getInt(), command);
            if (count == completed.length) {
              completed = Arrays.copyOf(completed, 2 * count);
            }
            completed[count++] = fields.getLong();
          }
        }
        case Committed.Configuration change -> members = change.confState();
      }
      applied = new SnapshotMetadata(entry.index(), entry.term(), members);
    }
    map.applied(applied.index(), bytes);
    CompletionListener current = listener;
    if (leads && current != null) {
      current.completed(completed, count);
    }
  }

  @Override
  public void roleChanged(RoleChange change) {
    leads = change.leads();
  }

  /** Nothing is recovered, because benchmark nodes start with an empty directory. */
  @Override
  public SnapshotMetadata applied() {
    return applied;
  }

  /** Snapshots are not needed, because the nodes never go down. */
  @Override
  public SnapshotView view() {
    throw needsSnapshot();
  }

  @Override
  public SnapshotStaging stage(SnapshotMetadata metadata) {
    throw needsSnapshot();
  }

  @Override
  public void restore(SnapshotStaging staging) {
    throw needsSnapshot();
  }

  private IllegalStateException needsSnapshot() {
    return new IllegalStateException(
        "a node of group " + group + " fell so far behind that it needs a snapshot");
  }

  @Override
  public long durableIndex() {
    return map.durableIndex();
  }

  @Override
  public void close() {
    map.close();
  }
}

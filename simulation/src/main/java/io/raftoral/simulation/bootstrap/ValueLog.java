package io.raftoral.simulation.bootstrap;

import io.raftoral.node.ReplicatedMembership;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the bootstrap simulation, which holds a list of numbers and the roster (the
 * member list). It is never durable, so a restart replays the whole log.
 */
final class ValueLog implements StateMachine, ReplicatedMembership {
  private static final byte VALUE = 1;
  private static final byte ROSTER = 2;

  final List<Long> values;
  private final long baseIndex;
  private final Runnable onApplied;
  private final LongConsumer transfer;
  private final NavigableMap<Long, CompletableFuture<@Nullable Void>> waiters = new TreeMap<>();
  private SnapshotMetadata applied;
  private Roster roster = Roster.NONE;
  private long leader = Message.NOBODY;

  /** The state before the first log entry: either empty or restored from a backup. */
  record BaseState(SnapshotMetadata applied, List<Long> values) {
    static final BaseState EMPTY = new BaseState(SnapshotMetadata.EMPTY, List.of());
  }

  ValueLog(BaseState base, Runnable onApplied, LongConsumer transfer) {
    values = new ArrayList<>(base.values());
    applied = base.applied();
    baseIndex = applied.index();
    this.onApplied = onApplied;
    this.transfer = transfer;
  }

  static byte[] command(long value) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(VALUE).putLong(value).array();
  }

  @Override
  public byte[] rosterCommand(Roster next) {
    byte[] encoded = next.encode().toByteArray();
    return ByteBuffer.allocate(1 + encoded.length).put(ROSTER).put(encoded).array();
  }

  @Override
  public void apply(List<Committed> batch) {
    ConfState configuration = configuration();
    for (Committed entry : batch) {
      switch (entry) {
        case Committed.Configuration change -> configuration = change.confState();
        case Committed.Commands commands ->
            commands.read((bytes, at, length) -> execute(ByteBuffer.wrap(bytes, at, length)));
      }
    }
    applied = new SnapshotMetadata(batch.getLast().index(), batch.getLast().term(), configuration);
    onApplied.run();
    while (!waiters.isEmpty() && waiters.firstKey() <= applied.index()) {
      waiters.pollFirstEntry().getValue().complete(null);
    }
  }

  private void execute(ByteBuffer command) {
    if (command.get() == VALUE) {
      values.add(command.getLong());
      return;
    }
    try {
      Roster next =
          Roster.decode(WorkflowProto.Roster.parseFrom(command), IllegalStateException::new);
      roster = next.revision() == roster.revision() + 1 ? next : roster;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public CompletableFuture<@Nullable Void> whenApplied(long index) {
    return index <= applied.index()
        ? CompletableFuture.completedFuture(null)
        : waiters.computeIfAbsent(index, _ -> new CompletableFuture<>());
  }

  @Override
  public SnapshotMetadata applied() {
    return applied;
  }

  @Override
  public void founded(ConfState members) {
    applied = new SnapshotMetadata(0, 0, members);
  }

  @Override
  public void roleChanged(RoleChange change) {
    leader = change.leader();
  }

  @Override
  public Roster roster() {
    return roster;
  }

  @Override
  public ConfState configuration() {
    return applied.confState();
  }

  @Override
  public long leader() {
    return leader;
  }

  @Override
  public void transferLeadership(long node) {
    transfer.accept(node);
  }

  @Override
  public long durableIndex() {
    return baseIndex;
  }

  @Override
  public SnapshotView view() {
    throw unexpectedSnapshot();
  }

  @Override
  public SnapshotStaging stage(SnapshotMetadata metadata) {
    throw unexpectedSnapshot();
  }

  @Override
  public void restore(SnapshotStaging staging) {
    throw unexpectedSnapshot();
  }

  private static IllegalStateException unexpectedSnapshot() {
    return new IllegalStateException("a snapshot was requested although no log is compacted");
  }
}

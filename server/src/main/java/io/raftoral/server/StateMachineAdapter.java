package io.raftoral.server;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.internal.SnapshotStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link RaftStateMachine} to the driver, and adds the replicated state that the server needs: deduplication tables,
 * the roster and the Raft configuration.
 *
 * <p>Commands, queries and restores run on the driver's apply thread. Periodic snapshots are written on its background thread.
 * {@code lock} keeps the two apart; a snapshot is synced to disk after the lock has been released.
 */
final class StateMachineAdapter implements StateMachine {
  private static final byte[] EMPTY = {};

  private final RaftStateMachine application;
  private final SnapshotStore snapshots;
  private final long node;
  private final long session;
  private final long snapshotThresholdBytes;
  private final ReentrantLock lock = new ReentrantLock(true);
  private final Object commitLock = new Object();

  /** Guarded by itself. */
  private final PriorityQueue<IndexWaiter> waiters = new PriorityQueue<>(Comparator.comparingLong(IndexWaiter::index));

  private Deduplication deduplication = new Deduplication();
  private long bytesSinceSnapshot;

  /** The application has thrown, so its state may be inconsistent. It must not be queried or written to a snapshot. */
  private boolean broken;

  private volatile SnapshotMetadata applied = SnapshotMetadata.EMPTY;
  private volatile Roster roster = Roster.NONE;
  private volatile RoleChange role = new RoleChange(0, Message.NOBODY, false);
  private volatile long snapshotIndex;
  private volatile long snapshotBytes;
  private volatile @Nullable Observer observer;

  private record IndexWaiter(long index, CompletableFuture<@Nullable Void> reached) {}

  /** The result of one of this process's commands; null if its request ID was used for a different command. */
  record AppliedCommand(long sequence, byte @Nullable [] result) {}

  /** Called on the apply thread, without the lock. */
  interface Observer {
    void applied(List<AppliedCommand> commands);

    /** A snapshot was installed that contains this process's commands up to {@code lastSequence}. */
    void restored(long lastSequence, Deduplication tables);

    void rosterApplied(Roster roster);

    void roleChanged(RoleChange role);
  }

  /** Restores the latest snapshot, if there is one. */
  StateMachineAdapter(RaftStateMachine application, SnapshotStore snapshots, long node, long session, long snapshotThresholdBytes)
      throws IOException {
    this.application = application;
    this.snapshots = snapshots;
    this.node = node;
    this.session = session;
    this.snapshotThresholdBytes = snapshotThresholdBytes;
    try (SnapshotStore.Blob latest = snapshots.openLatest()) {
      if (latest != null) {
        load(latest);
        snapshotIndex = applied.index();
        snapshotBytes = latest.size();
      }
    }
  }

  /** Must be called before the driver starts. */
  void observe(Observer newObserver) {
    observer = newObserver;
  }

  private Observer observer() {
    return Objects.requireNonNull(observer);
  }

  Roster roster() {
    return roster;
  }

  RoleChange role() {
    return role;
  }

  long snapshotBytes() {
    return snapshotBytes;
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
    role = change;
    observer().roleChanged(change);
  }

  // Commands and queries

  @Override
  public void apply(List<Committed> batch) {
    List<AppliedCommand> own = new ArrayList<>();
    lock.lock();
    try {
      requireIntact();
      broken = true;
      ConfState configuration = applied.confState();
      for (Committed entry : batch) {
        switch (entry) {
          case Committed.Configuration change -> configuration = change.confState();
          case Committed.Commands commands ->
              commands.read((bytes, offset, length) -> applyCommand(entry.index(), bytes, offset, length, own));
        }
      }
      applied = new SnapshotMetadata(batch.getLast().index(), batch.getLast().term(), configuration);
      broken = false;
    } finally {
      lock.unlock();
      if (!own.isEmpty()) {
        observer().applied(own);
      }
    }
    publish();
  }

  private void applyCommand(long index, byte[] bytes, int offset, int length, List<AppliedCommand> own) {
    bytesSinceSnapshot += length;
    if (LogCommand.isApplicationCommand(bytes, offset, length)) {
      LogCommand command = LogCommand.decode(bytes, offset);
      if (deduplication.advance(command)) {
        byte[] result = execute(index, command.requestId(), Arrays.copyOfRange(bytes, command.payloadOffset(), offset + length));
        if (command.session() == session) {
          // The application may return an array that is part of its state.
          own.add(new AppliedCommand(command.sequence(), result == null ? null : result.clone()));
        }
      }
    } else if (length > 0 && bytes[offset] == LogCommand.ROSTER) {
      applyRoster(ByteBuffer.wrap(bytes, offset + 1, length - 1));
    } else {
      throw LogCommand.unsupported("a command in log entry " + index);
    }
  }

  private byte @Nullable [] execute(long index, @Nullable String requestId, byte[] payload) {
    if (requestId == null) {
      return callApply(index, payload);
    }
    int crc = Deduplication.checksum(payload, 0, payload.length);
    Deduplication.StoredResult earlier = deduplication.result(requestId);
    if (earlier != null) {
      return earlier.commandCrc() == crc ? earlier.result() : null;
    }
    byte[] result = callApply(index, payload).clone();
    deduplication.store(requestId, new Deduplication.StoredResult(crc, result));
    return result;
  }

  private byte[] callApply(long index, byte[] payload) {
    try {
      return Objects.requireNonNullElse(application.apply(payload), EMPTY);
    } catch (RuntimeException e) {
      throw new RaftServerException(application.getClass().getName() + ".apply threw " + e + " for log entry " + index, e);
    }
  }

  private void applyRoster(ByteBuffer encoded) {
    try {
      Roster next = LogCommand.decodeRoster(WorkflowProto.Roster.parseFrom(encoded));
      if (next.revision() == roster.revision() + 1) {
        roster = next;
      }
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Queries the applied state.
   *
   * @throws NotAppliedException if the application throws, or has failed before
   */
  byte[] query(byte[] query) {
    lock.lock();
    try {
      requireIntact();
      try {
        return Objects.requireNonNullElse(application.query(query), EMPTY).clone();
      } catch (Exception | AssertionError | StackOverflowError e) {
        throw new NotAppliedException(Reason.QUERY_FAILED, application.getClass().getName() + ".query threw " + e, e);
      }
    } finally {
      lock.unlock();
    }
  }

  private void requireIntact() {
    if (broken) {
      throw new NotAppliedException(Reason.STOPPED, "the state machine has failed");
    }
  }

  /** Completes when {@code index} has been applied. A caller that stops waiting cancels the future. */
  CompletableFuture<@Nullable Void> whenApplied(long index) {
    CompletableFuture<@Nullable Void> reached = new CompletableFuture<>();
    synchronized (waiters) {
      if (applied.index() < index) {
        waiters.add(new IndexWaiter(index, reached));
        return reached;
      }
    }
    reached.complete(null);
    return reached;
  }

  void removeCancelledWaiters() {
    synchronized (waiters) {
      waiters.removeIf(waiter -> waiter.reached().isDone());
    }
  }

  private void publish() {
    observer().rosterApplied(roster);
    List<IndexWaiter> reached = new ArrayList<>();
    synchronized (waiters) {
      for (IndexWaiter next = waiters.peek(); next != null && next.index() <= applied.index(); next = waiters.peek()) {
        reached.add(waiters.remove());
      }
    }
    reached.forEach(waiter -> waiter.reached().complete(null));
  }

  // Snapshots

  @Override
  public long durableIndex() {
    return snapshotIndex;
  }

  @Override
  public long makeDurable() {
    WrittenSnapshot written;
    lock.lock();
    try {
      // A large state is rewritten only after the log has grown by as much, which bounds write amplification (thesis, 5.1.3).
      boolean tooEarly = snapshotBytes > snapshotThresholdBytes && bytesSinceSnapshot < snapshotBytes;
      if (broken || tooEarly || applied.index() <= snapshotIndex) {
        return snapshotIndex;
      }
      written = writeSnapshot();
      bytesSinceSnapshot = 0;
    } finally {
      lock.unlock();
    }
    try (written) {
      commit(written.blob(), written.metadata().index());
    }
    return snapshotIndex;
  }

  /** Writes a new snapshot: the stored one may predate the addition of the follower that needs it, which would reject it. */
  @Override
  public SnapshotView view() {
    lock.lock();
    try {
      requireIntact();
      return writeSnapshot();
    } finally {
      lock.unlock();
    }
  }

  private WrittenSnapshot writeSnapshot() {
    SnapshotStore.Blob blob = createBlob();
    try {
      SnapshotFormat.write(blob, new SnapshotFormat.Contents(applied, roster, deduplication), application);
      return new WrittenSnapshot(applied, blob);
    } catch (IOException | RuntimeException e) {
      blob.close();
      throw new RaftServerException("cannot write a snapshot of " + application.getClass().getName() + ": " + e, e);
    }
  }

  private SnapshotStore.Blob createBlob() {
    try {
      return snapshots.create();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a snapshot file", e);
    }
  }

  /** A periodic snapshot and one received from the leader may finish in either order; the newer one wins. */
  private void commit(SnapshotStore.Blob blob, long index) {
    synchronized (commitLock) {
      if (index > snapshotIndex) {
        try {
          blob.commit();
        } catch (IOException e) {
          throw new UncheckedIOException("cannot store snapshot " + blob, e);
        }
        snapshotBytes = blob.size();
        snapshotIndex = index;
      }
    }
  }

  @Override
  public SnapshotStaging stage(SnapshotMetadata metadata) {
    return new ReceivedSnapshot(createBlob());
  }

  /** Restores before it commits, so a snapshot that the application cannot read does not replace the stored one. */
  @Override
  public void restore(SnapshotStaging staging) {
    try (ReceivedSnapshot received = (ReceivedSnapshot) staging) {
      lock.lock();
      try {
        broken = true;
        load(received.blob());
        broken = false;
      } finally {
        lock.unlock();
      }
      commit(received.blob(), applied.index());
    }
    observer().restored(deduplication.lastSequence(node, session), deduplication);
    publish();
  }

  private void load(SnapshotStore.Blob blob) {
    try {
      SnapshotFormat.Contents contents = SnapshotFormat.read(blob, application);
      deduplication = contents.deduplication();
      roster = contents.roster();
      applied = contents.metadata();
      bytesSinceSnapshot = 0;
    } catch (RaftServerException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      throw new RaftServerException("cannot restore " + application.getClass().getName() + " from snapshot " + blob + ": " + e, e);
    }
  }

  /** A cursor is a position in the blob. */
  private record WrittenSnapshot(SnapshotMetadata metadata, SnapshotStore.Blob blob) implements SnapshotView {
    @Override
    public Part read(byte[] cursor, int maxBytes) {
      long position = cursor.length == 0 ? 0 : cursor.length == Long.BYTES ? ByteBuffer.wrap(cursor).getLong() : -1;
      if (position < 0 || position >= blob.size()) {
        throw new IllegalArgumentException("invalid snapshot cursor " + HexFormat.of().formatHex(cursor));
      }
      byte[] data = new byte[(int) Math.min(maxBytes, blob.size() - position)];
      try {
        blob.read(position, data, 0, data.length);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read snapshot " + blob, e);
      }
      long next = position + data.length;
      return new Part(data, next == blob.size() ? START : ByteBuffer.allocate(Long.BYTES).putLong(next).array());
    }

    @Override
    public void close() {
      blob.close();
    }
  }

  private record ReceivedSnapshot(SnapshotStore.Blob blob) implements SnapshotStaging {
    @Override
    public void add(byte[] data) {
      try {
        blob.append(data, 0, data.length);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write snapshot " + blob, e);
      }
    }

    @Override
    public void close() {
      blob.close();
    }
  }
}

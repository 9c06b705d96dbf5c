package io.raftoral.workflow.internal.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.BackupFile;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Serves backups of this node's state from a limited number of open snapshot views. A view is
 * released when it has been idle for {@link #IDLE_TIMEOUT_MS}, or when it has been read to the end
 * and a new backup needs the capacity. An open view retains the disk space of all data that is
 * overwritten meanwhile.
 */
final class BackupServer implements AutoCloseable {
  /** How many backups may be read concurrently. */
  static final int MAX_OPEN_VIEWS = 2;

  /** How long a view stays open after its last request. */
  static final long IDLE_TIMEOUT_MS = 30_000;

  /** The approximate size of a part. */
  private static final int PART_BYTES = 512 << 10;

  private static final byte[] EMPTY = {};

  private final Replica replica;
  private final Members members;
  private final RequestThreads threads;

  /** The open views by name. A name consists of this node's ID and a random number. */
  private final Map<String, OpenView> views = new ConcurrentHashMap<>();

  /** One permit is held for each view, from before it is opened until it is closed. */
  private final Semaphore capacity = new Semaphore(MAX_OPEN_VIEWS);

  private volatile boolean closed;

  BackupServer(Replica replica, Members members, RequestThreads threads) {
    this.replica = replica;
    this.members = members;
    this.threads = threads;
  }

  /** An open view and the time of its last read. */
  private static final class OpenView {
    private final SnapshotView view;
    private volatile long lastReadNanos = System.nanoTime();
    private volatile boolean fullyRead;
    private boolean closed;

    OpenView(SnapshotView view) {
      this.view = view;
    }

    /** Reads the part at {@code cursor}; returns null if the view is closed. */
    synchronized SnapshotView.@Nullable Part read(byte[] cursor) {
      lastReadNanos = System.nanoTime();
      if (closed) {
        return null;
      }
      SnapshotView.Part part = view.read(cursor, PART_BYTES);
      fullyRead |= part.last();
      return part;
    }

    synchronized void close() {
      closed = true;
      view.close();
    }
  }

  /** Opens a view and returns its first part. Reads the disk. */
  Answer openBackup() {
    reserveCapacity();
    long random = ThreadLocalRandom.current().nextLong();
    String id = HexFormat.of().toHexDigits(random);
    String name = members.self().id() + "/" + id;
    OpenView openView;
    try {
      openView = new OpenView(replica.openSnapshotView());
    } catch (RuntimeException | Error e) {
      capacity.release();
      throw e;
    }
    views.put(name, openView);
    SnapshotMetadata applied = openView.view.metadata();
    if (applied.index() == 0) {
      release(name);
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "node "
              + members.self().name()
              + " has no data, because it has not caught up with a cluster yet; take the backup from another node");
    }
    if (closed) {
      release(name);
    }
    scheduleExpiry(name, IDLE_TIMEOUT_MS);
    byte[] header =
        BackupFile.header(
            new Backup(
                id,
                members.cluster(),
                members.origin(),
                members.self().name(),
                Instant.now(),
                applied.index(),
                applied.term(),
                Math.max(applied.term(), replica.role().term()),
                0));
    return readPart(name, header, EMPTY);
  }

  private void reserveCapacity() {
    if (capacity.tryAcquire()) {
      return;
    }
    // A fully read view is kept only in case the client retries its last part, so it can be
    // released now.
    views.forEach((name, openView) -> {
      if (openView.fullyRead) {
        release(name);
      }
    });
    if (!capacity.tryAcquire()) {
      throw new RefusedException(
          RefusedException.Code.OVERLOADED,
          members.self().name()
              + " is serving "
              + MAX_OPEN_VIEWS
              + " backups already: try again when one has finished");
    }
  }

  /** Returns a part of an open view. Reads the disk. */
  Answer readNextPart(Request.TakeBackup request) {
    return readPart(request.view(), EMPTY, request.cursor());
  }

  private Answer readPart(String name, byte[] header, byte[] cursor) {
    OpenView openView = views.get(name);
    SnapshotView.Part part;
    try {
      part = openView == null ? null : openView.read(cursor);
    } catch (IllegalArgumentException e) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST,
          "no part of backup " + name + " starts at the requested cursor");
    }
    if (part == null) {
      return backupGone();
    }
    return new Answer.BackupPart(name, header, part.data(), part.next());
  }

  private static Answer backupGone() {
    return new Answer.BackupPart("", EMPTY, EMPTY, EMPTY);
  }

  /**
   * Returns the other member that holds {@code view}; null if this node holds it or no member
   * matches.
   */
  @Nullable ClusterMember remoteHolder(String view) {
    for (ClusterMember member : members.all()) {
      if (!members.isSelf(member) && view.startsWith(member.id() + "/")) {
        return member;
      }
    }
    return null;
  }

  /**
   * Forwards the request to the node that holds the view. If that fails, the backup is reported as
   * gone.
   */
  CompletableFuture<Answer> forward(
      ClusterMember holder, Request.TakeBackup request, Deadline deadline) {
    return members
        .request(holder.id(), request, deadline.leftMs() * 3 / 4)
        .exceptionally(failure -> backupGone());
  }

  private void scheduleExpiry(String name, long delayMs) {
    threads.schedule(
        delayMs,
        () -> {
          OpenView openView = views.get(name);
          if (openView != null) {
            long idleMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - openView.lastReadNanos);
            if (idleMs >= IDLE_TIMEOUT_MS) {
              release(name);
            } else {
              scheduleExpiry(name, IDLE_TIMEOUT_MS - idleMs);
            }
          }
        });
  }

  private void release(String name) {
    OpenView openView = views.remove(name);
    if (openView != null) {
      try {
        openView.close();
      } finally {
        capacity.release();
      }
    }
  }

  /** Releases all views when the node stops. */
  @Override
  public void close() {
    closed = true;
    views.keySet().forEach(this::release);
  }
}

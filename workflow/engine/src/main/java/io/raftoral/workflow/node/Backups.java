package io.raftoral.workflow.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.client.BackupFile;
import io.raftoral.workflow.client.Deadline;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The backups that are read from this node: views of its state, few at a time, each released when its last part was read,
 * or when none was asked for in a while. A view costs the disk what changes while it is open.
 */
final class Backups implements AutoCloseable {
  /** How many may be read at once. */
  static final int MAX_VIEWS = 2;

  /** How long a backup is kept without a request for it. */
  static final long IDLE_MS = 30_000;

  /** About how large a part is. */
  private static final int PART_BYTES = 512 << 10;

  private static final byte[] NOTHING = {};

  private final Replica replica;
  private final Members members;
  private final RequestThreads threads;

  /** What is open, by name: the id of this node and a random number. */
  private final Map<String, Held> views = new ConcurrentHashMap<>();

  private volatile boolean closed;

  Backups(Replica replica, Members members, RequestThreads threads) {
    this.replica = replica;
    this.members = members;
    this.threads = threads;
  }

  /** A view, and when a part of it was last asked for. */
  private static final class Held {
    private final SnapshotView view;
    private volatile long usedNs = System.nanoTime();
    private volatile boolean finished;
    private boolean closed;

    Held(SnapshotView view) {
      this.view = view;
    }

    /** The part at {@code cursor}, null if the view was let go. */
    synchronized SnapshotView.@Nullable Part read(byte[] cursor) {
      usedNs = System.nanoTime();
      if (closed) {
        return null;
      }
      SnapshotView.Part part = view.read(cursor, PART_BYTES);
      finished |= part.last();
      return part;
    }

    synchronized void close() {
      closed = true;
      view.close();
    }
  }

  /** Opens a view and gives its first part. Reads the disk. */
  Answer begin() {
    if (views.size() >= MAX_VIEWS) {
      // Only in case that its last part has to be asked for again is a backup kept that was read to the end.
      views.forEach((name, held) -> release(held.finished ? name : ""));
    }
    if (views.size() >= MAX_VIEWS) {
      throw new RefusedException(
          RefusedException.Code.OVERLOADED,
          members.self().name() + " is giving " + MAX_VIEWS + " backups already: try again when one is done");
    }
    long random = ThreadLocalRandom.current().nextLong();
    String id = HexFormat.of().toHexDigits(random);
    String name = members.self().id() + "/" + id;
    Held held = new Held(replica.view());
    views.put(name, held);
    if (closed) {
      release(name);
    }
    expire(name, IDLE_MS);
    SnapshotMetadata applied = held.view.metadata();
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
    return part(name, header, NOTHING);
  }

  /** Gives a part of a view that is open. Reads the disk. */
  Answer read(Request.TakeBackup wanted) {
    return part(wanted.view(), NOTHING, wanted.cursor());
  }

  private Answer part(String name, byte[] header, byte[] cursor) {
    Held held = views.get(name);
    SnapshotView.Part part;
    try {
      part = held == null ? null : held.read(cursor);
    } catch (IllegalArgumentException e) {
      throw new RefusedException(RefusedException.Code.BAD_REQUEST, "no part of backup " + name + " begins there");
    }
    if (part == null) {
      return gone();
    }
    return new Answer.BackupPart(name, header, part.data(), part.next());
  }

  private static Answer gone() {
    return new Answer.BackupPart("", NOTHING, NOTHING, NOTHING);
  }

  /** Which node to ask for a part of {@code view}; null if that is this node, or none. */
  @Nullable ClusterMember elsewhere(String view) {
    for (ClusterMember member : members.all()) {
      if (!members.isSelf(member) && view.startsWith(member.id() + "/")) {
        return member;
      }
    }
    return null;
  }

  /** Asks the node that holds the view. If it does not answer, the backup is gone. */
  CompletableFuture<Answer> ask(ClusterMember holder, Request.TakeBackup asked, Deadline deadline) {
    return members.ask(holder.id(), asked, deadline.leftMs() * 3 / 4).exceptionally(failure -> gone());
  }

  private void expire(String name, long delayMs) {
    threads.later(
        delayMs,
        () -> {
          Held held = views.get(name);
          if (held != null) {
            long idleMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - held.usedNs);
            if (idleMs >= IDLE_MS) {
              release(name);
            } else {
              expire(name, IDLE_MS - idleMs);
            }
          }
        });
  }

  private void release(String name) {
    Held held = views.remove(name);
    if (held != null) {
      held.close();
    }
  }

  /** Lets go of everything: the node stops. */
  @Override
  public void close() {
    closed = true;
    views.keySet().forEach(this::release);
  }
}

package io.raftoral.raft.driver;

import io.raftoral.raft.RaftInvariantViolation;
import io.raftoral.raft.Ready;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.log.LogStorage;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One group's log between its core and the disk: what the core reads of it, and the Readys on their
 * way there, in order. All that wait are merged into one write.
 *
 * <p>Three kinds of Readys ask for special care:
 *
 * <ul>
 *   <li>One that installs a snapshot has to wait until the state machine holds the snapshot
 *       durably; everything after it waits too. The other order could lose the log and have no
 *       state yet.
 *   <li>One whose only news is the commit index costs no write of its own. It rides on the next
 *       write, or is written unsynced at a later tick.
 *   <li>One that writes nothing but has messages to send after what came before joins the last
 *       write under way.
 * </ul>
 *
 * <p><b>The commit index may come late, but never after an entry that rests on it.</b> A leader
 * appends a change of members only when the one before it is committed, and a node that restarts
 * takes the newest configuration that it knows to be committed. Were the second change durable and
 * the commit of the first forgotten, the node would count by the members before both, and two
 * majorities without a common member could elect and commit:
 *
 * <pre>
 *   entry 7   enter the joint configuration {1 2 3} and {1 2 3 4 5}    committed
 *   entry 8   leave it, for {1 2 3 4 5}                                durable here
 *   commit 6  what the disk knows: 2 and 3 elect a leader; 1, 4 and 5 have another
 * </pre>
 *
 * So every write has the newest commit index with it, as far as the log reaches that it leaves on
 * the disk.
 *
 * <p><b>Where log and state meet.</b> The state is written on its own, so after a crash the two can
 * disagree:
 *
 * <ul>
 *   <li>The state is behind the log, the usual case: the log is applied again from there.
 *   <li>The state is ahead of the commit index on disk, which may be written later: what was
 *       applied was committed, so the index is raised.
 *   <li>The log ends before the state, or holds another entry at its index: a crash fell between
 *       the durable installation of a snapshot and the log write after it. The log is restarted
 *       from the state, by a write that goes before all others; until it is done this class shows
 *       the core the log as it is going to be. Whatever the core promises meanwhile waits for
 *       writes that come later, so it never promises more than is on disk.
 *   <li>The log begins after the state: entries are gone that only the log had. Nothing can be made
 *       of that.
 * </ul>
 */
final class Persistence implements LogStorage {
  private final long node;
  private final long group;
  private final long maxWriteBytes;
  private final GroupLog log;
  private final Supplier<@Nullable Snapshot> snapshots;

  /** What the core starts from. */
  private final HardState hardState;

  private final ConfState confState;

  /** From where the log is to be restarted, until that is durable; null if it needs not be. */
  private @Nullable SnapshotMetadata restart;

  /** That write, until it is under way. */
  private @Nullable LogWrite restartWrite;

  private final Deque<Ready> waiting = new ArrayDeque<>();
  private final Deque<Part> inFlight = new ArrayDeque<>();

  /** What the disk has once everything in flight is written. */
  private HardState written;

  /** After all Readys that do not wait: {@link #written}, or a higher commit index. */
  private HardState newest;

  /** Up to which index the state machine holds a snapshot that was received. */
  private long restoredIndex;

  /**
   * For a group that is being opened.
   *
   * @param applied what the state machine holds
   * @param founders the members before the first entry
   * @param mayHaveLostData see {@link GroupConfig}
   * @param nowMs the wall clock
   * @param snapshots the newest snapshot for followers, null if one has to be made
   */
  Persistence(
      DriverConfig config,
      long group,
      GroupLog log,
      SnapshotMetadata applied,
      ConfState founders,
      boolean mayHaveLostData,
      long nowMs,
      Supplier<@Nullable Snapshot> snapshots) {
    this.node = config.node();
    this.group = group;
    this.maxWriteBytes = config.limits().maxWriteBytes();
    this.log = log;
    this.snapshots = snapshots;
    if (log.firstIndex() > applied.index() + 1) {
      throw new DriverException(
          "group "
              + group
              + ": the log begins at index "
              + log.firstIndex()
              + ", but the state ends at index "
              + applied.index()
              + "; entries in between are lost. The state directory is older than the log, or was"
              + " removed. Restore both from one backup, or empty both while the other nodes are healthy, so that this node catches up from them");
    }
    boolean fits =
        log.lastIndex() >= applied.index() && log.term(applied.index()) == applied.term();
    // An empty disk may be a new one in the place of one that has voted.
    boolean amnesic = mayHaveLostData && log.hardState().equals(HardState.EMPTY);
    HardState stored = amnesic ? HardState.EMPTY.withAmnesia() : log.hardState();
    // A snapshot can be of a later term than the one that reached the disk. No vote was given in a
    // term that is not
    // there.
    HardState known =
        new HardState(
            Math.max(stored.term(), applied.term()),
            applied.term() > stored.term() ? Message.NOBODY : stored.vote(),
            Math.max(stored.commit(), applied.index()),
            mayHaveLostData && stored.founding() == 0
                ? HardState.foundedBy(nowMs)
                : stored.founding());
    this.hardState = stored.amnesic() ? known.withAmnesia() : known;
    this.confState = applied.index() == 0 ? founders : applied.confState();
    this.restart = fits ? null : applied;
    this.restartWrite = fits ? null : new LogWrite(group, hardState, applied, List.of(), true);
    // An empty log may yet be founded later.
    long founding = log.lastIndex() == 0 ? hardState.founding() : stored.founding();
    this.written = hardState.withCommit(log.hardState().commit()).withFounding(founding);
    this.newest = hardState;
  }

  // What the core reads.

  @Override
  public HardState hardState() {
    return hardState;
  }

  @Override
  public ConfState confState() {
    return confState;
  }

  @Override
  public long firstIndex() {
    return restart == null ? log.firstIndex() : restart.index() + 1;
  }

  @Override
  public long lastIndex() {
    return restart == null ? log.lastIndex() : restart.index();
  }

  @Override
  public long term(long index) {
    if (restart == null) {
      return log.term(index);
    }
    if (index < restart.index()) {
      throw new CompactedException(index, restart.index() + 1);
    }
    if (index > restart.index()) {
      throw new IndexOutOfBoundsException(
          "index " + index + " is beyond the last entry, " + restart.index());
    }
    return restart.term();
  }

  @Override
  public List<Entry> entries(long from, long to, long maxBytes) {
    if (restart == null) {
      return log.entries(from, to, maxBytes);
    }
    if (from <= restart.index()) {
      throw new CompactedException(from, restart.index() + 1);
    }
    throw new IndexOutOfBoundsException(
        "index " + from + " is beyond the last entry, " + restart.index());
  }

  @Override
  public Snapshot snapshot() {
    Snapshot snapshot = snapshots.get();
    if (snapshot == null) {
      throw new SnapshotUnavailableException("the state machine was asked for a snapshot");
    }
    return snapshot;
  }

  // What the core wants written.

  /**
   * Takes a Ready; true if there is nothing to wait for, so that its messages can go and the core
   * can be told.
   */
  boolean add(Ready ready) {
    if (writesMoreThanCommit(ready) || !waiting.isEmpty() || restartWrite != null) {
      waiting.add(ready);
      return false;
    }
    if (ready.hardState() != null) {
      newest = ready.hardState();
    }
    Part last = inFlight.peekLast();
    if (last == null) {
      return true;
    }
    last.number = ready.number();
    last.messages.addAll(ready.messagesAfterPersist());
    return false;
  }

  private static boolean writesMoreThanCommit(Ready ready) {
    // A new term or vote has to be synced, a commit index has not.
    return ready.mustSync() || !ready.entries().isEmpty() || ready.snapshot() != null;
  }

  /** The state machine holds the snapshot at {@code index} durably. */
  void restored(long index) {
    restoredIndex = index;
  }

  /** Whether {@link #next()} has something. */
  boolean hasNext() {
    if (restartWrite != null) {
      return true;
    }
    Ready first = waiting.peekFirst();
    return first != null && !isHeldBack(first);
  }

  /** Whether nothing waits and nothing is being written. */
  boolean isIdle() {
    return waiting.isEmpty() && inFlight.isEmpty() && restartWrite == null;
  }

  /**
   * Takes what to write next, which is then in flight until {@link #written()}. Only if {@link
   * #hasNext()}.
   */
  Part next() {
    Part part;
    if (restartWrite == null) {
      part = merge();
    } else {
      part = new Part(restartWrite, 0, new ArrayList<>());
      restartWrite = null;
      written = newest;
    }
    inFlight.add(part);
    return part;
  }

  /**
   * The commit index alone, if it was not written and nothing else will carry it; null if there is
   * none.
   */
  @Nullable Part nextCommit() {
    if (!isIdle()) {
      return null;
    }
    HardState commit = takeHardState();
    if (commit == null) {
      return null;
    }
    Part part = new Part(new LogWrite(group, commit, null, List.of(), false), 0, new ArrayList<>());
    inFlight.add(part);
    return part;
  }

  /** The oldest write in flight is durable: from now on the core reads what it wrote. */
  Part written() {
    Part part = inFlight.remove();
    log.persisted(part.write);
    restart = null;
    return part;
  }

  private boolean isHeldBack(Ready ready) {
    return ready.snapshot() != null && ready.snapshot().metadata().index() > restoredIndex;
  }

  private Part merge() {
    SnapshotMetadata snapshot = null;
    EntryRun entries = new EntryRun();
    boolean sync = false;
    long number = 0;
    List<Message> messages = new ArrayList<>();
    Ready ready = waiting.peekFirst();
    while (ready != null) {
      boolean tooMuch =
          !ready.entries().isEmpty() && entries.bytes + bytes(ready.entries()) > maxWriteBytes;
      if (number > 0 && (ready.snapshot() != null || tooMuch)) {
        break;
      }
      waiting.removeFirst();
      if (ready.hardState() != null) {
        newest = ready.hardState();
      }
      if (ready.snapshot() != null) {
        snapshot = ready.snapshot().metadata();
      }
      entries.add(ready.entries());
      sync |= ready.mustSync() || ready.snapshot() != null;
      number = ready.number();
      messages.addAll(ready.messagesAfterPersist());
      ready = waiting.peekFirst();
    }
    newest = newest.withCommit(committedNow());
    return new Part(
        new LogWrite(group, takeHardState(), snapshot, entries.list, sync), number, messages);
  }

  /** Null if the disk has it, or is about to. */
  private @Nullable HardState takeHardState() {
    if (newest.equals(written)) {
      return null;
    }
    written = newest;
    return newest;
  }

  /**
   * How far the log is known to be committed that the disk has without the Readys that wait. They
   * may tell more than those that were taken, but only of entries which none of them adds or
   * replaces.
   */
  private long committedNow() {
    long commit = newest.commit();
    long unchanged = Long.MAX_VALUE;
    for (Ready ready : waiting) {
      if (!ready.entries().isEmpty()) {
        unchanged = Math.min(unchanged, ready.entries().getFirst().index() - 1);
      }
      if (ready.snapshot() != null || unchanged <= commit) {
        break;
      }
      if (ready.hardState() != null) {
        commit = Math.max(commit, Math.min(unchanged, ready.hardState().commit()));
      }
    }
    return commit;
  }

  private static long bytes(List<Entry> entries) {
    long bytes = 0;
    for (Entry entry : entries) {
      bytes += entry.sizeBytes();
    }
    return bytes;
  }

  /** What one group has in a write, and what is to be done when it is durable. */
  static final class Part {
    final LogWrite write;
    final List<Message> messages;

    /** The newest Ready in it, 0 if none. */
    long number;

    Part(LogWrite write, long number, List<Message> messages) {
      this.write = write;
      this.number = number;
      this.messages = messages;
    }
  }

  /** Consecutive entries; later ones replace earlier ones. */
  private final class EntryRun {
    private List<Entry> list = List.of();
    private boolean owned;
    private long bytes;

    void add(List<Entry> more) {
      if (more.isEmpty()) {
        return;
      }
      bytes += bytes(more);
      if (list.isEmpty() || more.getFirst().index() <= list.getFirst().index()) {
        list = more;
        owned = false;
        return;
      }
      long position = more.getFirst().index() - list.getFirst().index();
      if (position > list.size()) {
        throw new RaftInvariantViolation(
            node,
            more.getFirst().term(),
            more.getFirst().index(),
            "entries of group "
                + group
                + " that are to be written leave a gap after "
                + list.getLast());
      }
      if (!owned) {
        list = new ArrayList<>(list);
        owned = true;
      }
      list.subList((int) position, list.size()).clear();
      list.addAll(more);
    }
  }
}

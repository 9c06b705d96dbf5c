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
 * Connects one group's core to its log on disk. It serves the core's reads and queues Readys for
 * writing, in order. Queued Readys are merged into one write.
 *
 * <p>Three kinds of Ready need special handling:
 *
 * <ul>
 *   <li>A Ready with a snapshot, and all after it, wait until the state machine has durably
 *       installed the snapshot. Otherwise a crash could leave neither the log nor the state. A
 *       first snapshot's bootstrap ID is {@linkplain #beforeInstall written} even earlier.
 *   <li>A Ready that changes only the commit index needs no write of its own. The index is included
 *       in the next write, or written without a sync at a later tick.
 *   <li>A Ready that writes nothing, but whose messages must follow earlier writes, is attached to
 *       the last write in flight.
 * </ul>
 *
 * <p><b>The commit index may be written late, but never after an entry that depends on it.</b> A
 * leader appends a membership change only after the previous one is committed, and a restarting
 * node uses the newest configuration that it knows to be committed. If the second change were
 * durable but the commit of the first were lost, the node would use the configuration from before
 * both, and two disjoint majorities could elect leaders and commit. For example, committed entry 7
 * enters the joint configuration of {1 2 3} and {1 2 3 4 5}, and durable entry 8 leaves it. With a
 * stored commit index of 6, nodes 2 and 3 could elect one leader while 1, 4 and 5 have another.
 * Every write therefore includes the newest commit index, capped at the end of the log that the
 * write leaves on disk.
 *
 * <p><b>Recovery.</b> The state is written independently of the log, so they can disagree after a
 * crash:
 *
 * <ul>
 *   <li>Usually the state is behind the log, and the missing entries are applied again.
 *   <li>If the state is ahead of the stored commit index, the index is raised, because applied
 *       entries were committed.
 *   <li>If the log ends before the state or has a different entry at its index, the node crashed
 *       between installing a snapshot and the following log write, or after {@linkplain
 *       StateMachine#allowsEarlyApply applying early}. The first write then resets the log to the
 *       state's index. Until it completes, this class shows the core the log as if it had been
 *       reset. The core's votes and acknowledgements wait for later writes, so they never promise
 *       more than is on disk.
 *   <li>If the log begins after the state, entries are lost and recovery is impossible.
 * </ul>
 */
final class Persistence implements LogStorage {
  /** An exact bootstrap ID that is earlier than every real one. */
  private static final long UNKNOWN_RIVAL = 1;

  /**
   * Marks a stored ID that applies to a snapshot, but not to the log's entries. A record of
   * bootstrap votes has a higher bit set, and is never read as marked. 0.7.0 does not know the
   * mark, and stops as it would with the rival's ID.
   */
  private static final long SNAPSHOT_ONLY = 1L << 61;

  private static final long RANDOM_BITS_MASK = (1L << HardState.FOUNDING_BITS) - 1;

  private final long node;
  private final long group;
  private final long maxWriteBytes;
  private final GroupLog log;
  private final Supplier<@Nullable Snapshot> snapshots;

  /** The core's initial state. */
  private final HardState hardState;

  private final ConfState confState;

  /**
   * The position to which the log is being reset. Null if no reset is needed, or once it is
   * durable.
   */
  private @Nullable SnapshotMetadata restart;

  /** The write that resets the log, until it is submitted. */
  private @Nullable LogWrite restartWrite;

  /** The snapshot whose bootstrap ID must be written first, until that write is submitted. */
  private @Nullable PendingInstall pendingInstall;

  private final Deque<Ready> waiting = new ArrayDeque<>();
  private final Deque<Part> inFlight = new ArrayDeque<>();

  /** The hard state on disk once all in-flight writes complete. */
  private HardState written;

  /**
   * The hard state of the last Ready that is not queued: {@link #written}, possibly with a higher
   * commit index.
   */
  private HardState newest;

  /** The index of the last received snapshot that the state machine has installed. */
  private long restoredIndex;

  /**
   * Reconciles the log and state of a group that is being opened.
   *
   * @param applied the state machine's position
   * @param previouslyApplied see {@link StateMachine#previouslyAppliedIndex}
   * @param initialMembers the initial members
   * @param mayHaveLostData see {@link GroupConfig}
   * @param nowMs the wall-clock time
   * @param snapshots supplies the newest snapshot for followers, or null if one must be created
   *     first
   */
  Persistence(
      DriverConfig config,
      long group,
      GroupLog log,
      SnapshotMetadata applied,
      long previouslyApplied,
      ConfState initialMembers,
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
    boolean logMatchesState =
        log.lastIndex() >= applied.index() && log.term(applied.index()) == applied.term();
    // An empty disk may have replaced one that held a vote.
    boolean amnesic = mayHaveLostData && log.hardState().equals(HardState.EMPTY);
    HardState stored = amnesic ? HardState.EMPTY.withAmnesia() : log.hardState();
    // A snapshot's term can be later than the stored term. This node cannot have voted in a term
    // that it never stored.
    HardState recoveredState =
        new HardState(
            Math.max(stored.term(), applied.term()),
            applied.term() > stored.term() ? Message.NOBODY : stored.vote(),
            Math.max(
                Math.max(stored.commit(), applied.index()),
                logMatchesState ? indexIfInLog(log, previouslyApplied) : 0),
            mayHaveLostData && stored.founding() == 0
                ? HardState.foundedBy(nowMs)
                : recoverBootstrapId(log, logMatchesState));
    this.hardState = stored.amnesic() ? recoveredState.withAmnesia() : recoveredState;
    this.confState = applied.index() == 0 ? initialMembers : applied.confState();
    this.restart = logMatchesState ? null : applied;
    this.restartWrite =
        logMatchesState ? null : new LogWrite(group, hardState, applied, List.of(), true);
    // A group with an empty log may still be bootstrapped later.
    long bootstrapId = log.lastIndex() == 0 ? hardState.founding() : stored.founding();
    this.written = hardState.withCommit(log.hardState().commit()).withFounding(bootstrapId);
    this.newest = hardState;
  }

  /** Returns the bootstrap ID to start with; see {@link #beforeInstall}. */
  private static long recoverBootstrapId(GroupLog log, boolean logMatchesState) {
    long stored = log.hardState().founding();
    if (Long.highestOneBit(stored) != SNAPSHOT_ONLY || log.hardState().commit() > 0) {
      return stored;
    }
    return logMatchesState && log.lastIndex() > 0 ? UNKNOWN_RIVAL : stored & ~SNAPSHOT_ONLY;
  }

  /** An index beyond the log is from another log, or its entry was applied early and then lost. */
  private static long indexIfInLog(GroupLog log, long index) {
    return index <= log.lastIndex() ? index : 0;
  }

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

  /**
   * Adds a Ready. Returns true if it depends on no write, so that the caller can send its messages
   * and acknowledge it immediately.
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
    // A new term or vote needs a sync, but a commit index does not.
    return ready.mustSync() || !ready.entries().isEmpty() || ready.snapshot() != null;
  }

  /**
   * Runs {@code install} once a crash can no longer leave a snapshot's state with another bootstrap
   * ID. A node that knows of no commit may have the ID of a rival election. It first stores the
   * snapshot's ID, {@linkplain #SNAPSHOT_ONLY marked} if the log has entries from that rival.
   */
  void beforeInstall(long bootstrapId, Runnable install) {
    HardState durable = log.hardState();
    boolean isStored = durable.commit() > 0 || durable.founding() == bootstrapId && isIdle();
    if (isStored || !isExact(bootstrapId)) {
      install.run();
    } else {
      pendingInstall = new PendingInstall(bootstrapId, install);
    }
  }

  /** The state machine holds the snapshot at {@code index} durably. */
  void restored(long index) {
    restoredIndex = index;
  }

  /** Returns whether {@link #next()} has a write to return. */
  boolean hasNext() {
    if (restartWrite != null) {
      return true;
    }
    Ready first = waiting.peekFirst();
    return first != null && (!isHeldBack(first) || pendingInstall != null);
  }

  /** Returns the log's bootstrap ID, or 0 if only an upper bound on its time is known. */
  long exactBootstrapId() {
    return isExact(newest.founding()) ? newest.founding() : 0;
  }

  private static boolean isExact(long bootstrapId) {
    return (bootstrapId & RANDOM_BITS_MASK) != 0;
  }

  /** Returns whether no write is queued or in flight. */
  boolean isIdle() {
    return waiting.isEmpty() && inFlight.isEmpty() && restartWrite == null;
  }

  /**
   * Returns the next write, which is then in flight until {@link #written()}. Requires {@link
   * #hasNext()}.
   */
  Part next() {
    Part part;
    if (restartWrite != null) {
      part = new Part(restartWrite, 0, new ArrayList<>());
      restartWrite = null;
      written = newest;
    } else if (pendingInstall != null && waiting.getFirst().snapshot() != null) {
      long id = pendingInstall.bootstrapId;
      long stored = hasEntriesOfRival(id) ? id | SNAPSHOT_ONLY : id;
      written = newest.commit() > 0 ? newest : newest.withFounding(stored);
      part = new Part(new LogWrite(group, written, null, List.of(), true), 0, new ArrayList<>());
      part.install = pendingInstall.install;
      pendingInstall = null;
    } else {
      part = merge();
    }
    inFlight.add(part);
    return part;
  }

  /**
   * Returns whether the log or the writes in flight have entries of another bootstrap. Elections of
   * one series, whose IDs have the same random bits, do not count: 0.7.0 gives them one ID, and
   * must be able to continue after a rollback.
   */
  private boolean hasEntriesOfRival(long exactId) {
    long own = newest.founding();
    boolean isRival =
        isExact(own)
            ? (own & RANDOM_BITS_MASK) != (exactId & RANDOM_BITS_MASK)
            : own != 0 && own >> HardState.FOUNDING_BITS < exactId >> HardState.FOUNDING_BITS;
    return isRival
        && (log.lastIndex() > 0
            || inFlight.stream().anyMatch(part -> !part.write.entries().isEmpty()));
  }

  /**
   * Returns a write of only the commit index, or null if it is unchanged or other writes are
   * pending.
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

  /** Completes the oldest in-flight write, and makes it visible to the core. */
  Part written() {
    Part part = inFlight.remove();
    log.persisted(part.write);
    restart = null;
    if (part.install != null) {
      part.install.run();
    }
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
      boolean exceedsWriteLimit =
          !ready.entries().isEmpty() && entries.bytes + bytes(ready.entries()) > maxWriteBytes;
      if (number > 0 && (ready.snapshot() != null || exceedsWriteLimit)) {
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

  /** Returns the hard state to write, or null if it is already on disk or in flight. */
  private @Nullable HardState takeHardState() {
    if (newest.equals(written)) {
      return null;
    }
    written = newest;
    return newest;
  }

  /**
   * Returns the highest commit index that is valid for the log without the queued Readys. Their
   * commit indexes count too, but only for entries that they do not add or replace.
   */
  private long committedNow() {
    long commit = newest.commit();
    long lastUnchangedIndex = Long.MAX_VALUE;
    for (Ready ready : waiting) {
      if (!ready.entries().isEmpty()) {
        lastUnchangedIndex = Math.min(lastUnchangedIndex, ready.entries().getFirst().index() - 1);
      }
      if (ready.snapshot() != null || lastUnchangedIndex <= commit) {
        break;
      }
      if (ready.hardState() != null) {
        commit = Math.max(commit, Math.min(lastUnchangedIndex, ready.hardState().commit()));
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

  private record PendingInstall(long bootstrapId, Runnable install) {}

  /** One group's part of a write, with the messages to send once it is durable. */
  static final class Part {
    final LogWrite write;
    final List<Message> messages;

    /** The number of the newest Ready in this write, or 0 if there is none. */
    long number;

    /** Starts the installation of a snapshot that waits for this write. */
    private @Nullable Runnable install;

    Part(LogWrite write, long number, List<Message> messages) {
      this.write = write;
      this.number = number;
      this.messages = messages;
    }
  }

  /** Consecutive entries; later ones replace earlier ones. */
  private final class EntryRun {
    private List<Entry> list = List.of();
    private boolean isMutableCopy;
    private long bytes;

    void add(List<Entry> more) {
      if (more.isEmpty()) {
        return;
      }
      bytes += bytes(more);
      if (list.isEmpty() || more.getFirst().index() <= list.getFirst().index()) {
        list = more;
        isMutableCopy = false;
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
      if (!isMutableCopy) {
        list = new ArrayList<>(list);
        isMutableCopy = true;
      }
      list.subList((int) position, list.size()).clear();
      list.addAll(more);
    }
  }
}

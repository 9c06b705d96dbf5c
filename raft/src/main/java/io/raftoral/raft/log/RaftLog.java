package io.raftoral.raft.log;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The complete Raft log of one node: the durable entries in {@link LogStorage}, the {@link
 * UnstableTail} that follows them, and the commit and apply indexes.
 *
 * <pre>
 *   compacted │ first ··· applied ··· applying ··· committed ··· last
 *             └──────── storage ────────┘└───── unstable ─────┘
 * </pre>
 *
 * <p>Invariant: {@code applied <= applying <= committed <= last}. Entries are handed out to be
 * applied only when they are committed <em>and</em> durable on this node. With synchronous storage,
 * it is enough that the same Ready makes them durable first. {@link #enableEarlyApply} relaxes
 * this.
 */
public final class RaftLog {
  private static final String LOST_ENTRIES_ADVICE =
      ". Its storage has lost acknowledged entries, or was replaced by an older copy: move its directory aside, and start this node with an empty directory while the other nodes are healthy, so that it catches up from them";

  /** The term reported for an entry that has been compacted or does not exist yet. */
  public static final long UNKNOWN_TERM = -1;

  /** The result of {@link #maybeAppend} when the entry preceding the new ones does not match. */
  public static final long MISMATCH = -1;

  /**
   * Creates the exceptions that the log throws when a Raft invariant is violated. The core supplies
   * it, because only the core knows the node ID and term.
   */
  @FunctionalInterface
  public interface Violations {
    /** Returns an exception for a violation of {@code rule} at the given log index. */
    RuntimeException of(long index, String rule);
  }

  private final Violations violations;
  private final LogStorage storage;
  private final UnstableTail unstable;
  private final boolean appliesOnlyDurable;
  private long committed;
  private long applied;
  // The entries being applied. They are bounded, so that a slow state machine delays further
  // batches but not the log.
  private final InFlights applying = new InFlights();
  private final long maxApplyingBytes;
  private long lastApplying;
  private boolean pausesApplying;

  // The committed entries that may be applied although they are not durable here.
  private final InFlights early = new InFlights();
  private long lastEarly;
  private int maxEarlyEntries;
  private long maxEarlyBytes;
  private LongSupplier currentTerm = () -> 0;

  /**
   * Creates a log that continues from the contents of {@code storage}.
   *
   * @param violations creates the exception to throw, also from this constructor, if applied or
   *     committed entries are missing
   * @param appliedIndex the last index that the state machine has applied, or 0 if it starts where
   *     the log starts
   * @param maxApplyingBytes the maximum size of the entries that are handed out but not yet
   *     reported as applied
   * @param appliesOnlyDurable whether entries must be durable on this node before they are handed
   *     out; see {@link io.raftoral.raft.RaftConfig#asyncStorage()}
   */
  public RaftLog(
      Violations violations,
      LogStorage storage,
      long appliedIndex,
      long maxApplyingBytes,
      boolean appliesOnlyDurable) {
    this.violations = violations;
    this.storage = storage;
    this.appliesOnlyDurable = appliesOnlyDurable;
    long first = storage.firstIndex();
    long last = storage.lastIndex();
    this.unstable = new UnstableTail(last + 1);
    // A commit index need not be durable, but whatever was applied was committed.
    this.applied = appliedIndex == 0 ? first - 1 : appliedIndex;
    this.committed = Math.max(storage.hardState().commit(), applied);
    this.lastApplying = applied;
    this.maxApplyingBytes = maxApplyingBytes;
    if (first > last + 1) {
      throw violations.of(first, "the log's first index is past its last index " + last);
    }
    if (applied < first - 1) {
      throw violations.of(
          applied, "the log was compacted past the applied index; its first index is " + first);
    }
    if (committed > last) {
      throw violations.of(
          committed,
          "entries that were committed or applied are missing; the log ends at "
              + last
              + LOST_ENTRIES_ADVICE);
    }
  }

  /** Returns the index of the first readable entry. */
  public long firstIndex() {
    Snapshot pending = unstable.snapshot();
    return pending != null ? pending.metadata().index() + 1 : storage.firstIndex();
  }

  /** Returns the index of the last entry, whether or not it is durable. */
  public long lastIndex() {
    return unstable.lastIndex();
  }

  /** Returns the term of the last entry. */
  public long lastTerm() {
    return term(lastIndex());
  }

  public long committed() {
    return committed;
  }

  public long applied() {
    return applied;
  }

  /** Returns the term of the entry at an index, or {@link #UNKNOWN_TERM}. */
  public long term(long index) {
    if (index > lastIndex()) {
      return UNKNOWN_TERM;
    }
    if (index >= unstable.offset()) {
      return unstable.get(index).term();
    }
    Snapshot pending = unstable.snapshot();
    if (pending != null) {
      return pending.metadata().index() == index ? pending.metadata().term() : UNKNOWN_TERM;
    }
    return index < storage.firstIndex() - 1 ? UNKNOWN_TERM : storage.term(index);
  }

  /**
   * Returns whether the log has an entry with the given index and term. An empty log matches index
   * 0 and term 0.
   */
  public boolean matches(long index, long term) {
    return term(index) == term;
  }

  /**
   * Returns whether a log with the given last index and term is at least as up to date as this one
   * (Raft paper, section 5.4.1).
   */
  public boolean isUpToDate(long theirLastIndex, long theirLastTerm) {
    long localTerm = lastTerm();
    return theirLastTerm > localTerm
        || (theirLastTerm == localTerm && theirLastIndex >= lastIndex());
  }

  /**
   * Returns the entries in {@code [from, to)} that fit in {@code maxBytes}, but at least one.
   *
   * @throws LogStorage.CompactedException if {@code from} has been compacted
   */
  @SuppressWarnings("MixedMutabilityReturnType")
  public List<Entry> entries(long from, long to, long maxBytes) {
    if (from >= to) {
      return List.of();
    }
    if (from < firstIndex()) {
      throw new LogStorage.CompactedException(from, firstIndex());
    }
    if (from >= unstable.offset()) {
      return unstable.copy(from, endWithin(from, to, maxBytes));
    }
    long storedTo = Math.min(to, unstable.offset());
    List<Entry> stored = storage.entries(from, storedTo, maxBytes);
    if (stored.isEmpty()) {
      throw violations.of(
          from, "the storage returned no entries although its log reaches past that index");
    }
    if (storedTo == to || stored.size() < storedTo - from) {
      return stored;
    }
    long bytes = sizeOf(stored);
    if (bytes + unstable.get(storedTo).sizeBytes() > maxBytes) {
      return stored;
    }
    List<Entry> all = new ArrayList<>(stored);
    all.addAll(unstable.copy(storedTo, endWithin(storedTo, to, maxBytes - bytes)));
    return all;
  }

  private long endWithin(long from, long to, long maxBytes) {
    long end = from + 1;
    long bytes = unstable.get(from).sizeBytes();
    while (end < to) {
      bytes += unstable.get(end).sizeBytes();
      if (bytes > maxBytes) {
        break;
      }
      end++;
    }
    return end;
  }

  /** Returns the total size of the entries in bytes, as counted against size limits. */
  public static long sizeOf(List<? extends Entry> entries) {
    long bytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).sizeBytes();
    }
    return bytes;
  }

  /** Appends entries that this node created as leader. */
  public void append(List<? extends Entry> entries) {
    long first = entries.getFirst().index();
    if (first <= committed) {
      throw violations.of(
          first, "a committed entry would be overwritten; committed up to " + committed);
    }
    if (!unstable.replaceFrom(first, entries)) {
      throw violations.of(first, "appending would leave a gap after " + lastIndex());
    }
  }

  /**
   * Appends entries from the leader if the preceding entry matches (Raft paper, figure 2,
   * AppendEntries, steps 2 to 5). The log is overwritten only from the first conflicting entry,
   * because a delayed append must not remove entries that a later one added.
   *
   * @return the index of the last entry known to match the leader's log, or {@link #MISMATCH}
   */
  public long maybeAppend(long prevIndex, long prevTerm, long leaderCommit, List<Entry> entries) {
    if (!matches(prevIndex, prevTerm)) {
      return MISMATCH;
    }
    long lastNew = prevIndex + entries.size();
    int matchingEntries = 0;
    while (matchingEntries < entries.size()
        && matches(entries.get(matchingEntries).index(), entries.get(matchingEntries).term())) {
      matchingEntries++;
    }
    if (matchingEntries < entries.size()) {
      append(entries.subList(matchingEntries, entries.size()));
    }
    // Commit only the entries that were just verified: later entries in this log may differ from
    // the leader's.
    commitTo(Math.min(leaderCommit, lastNew));
    return lastNew;
  }

  /**
   * Returns the highest index, up to {@code index}, whose term is at most {@code term}. This is the
   * last position at which this log may match another one that has that term at that index; {@code
   * Replication} uses it to backtrack. The result is 0 if there is no such index, and the first
   * compacted index that the search reaches if its term is unknown.
   */
  public long lastIndexNotAbove(long index, long term) {
    long candidate = index;
    while (candidate > 0) {
      long localTerm = term(candidate);
      if (localTerm == UNKNOWN_TERM || localTerm <= term) {
        return candidate;
      }
      candidate--;
    }
    return 0;
  }

  /** Advances the commit index to {@code index}. The commit index never decreases. */
  public void commitTo(long index) {
    if (index > committed) {
      if (index > lastIndex()) {
        throw violations.of(
            index,
            "the leader reports that this node acknowledged the committed entry, but its log ends at "
                + lastIndex()
                + LOST_ENTRIES_ADVICE);
      }
      committed = index;
    }
  }

  /**
   * Advances the commit index to {@code index} if that entry has the given term, and returns
   * whether it advanced.
   */
  public boolean maybeCommit(long index, long term) {
    if (index > committed && matches(index, term)) {
      commitTo(index);
      return true;
    }
    return false;
  }

  /** Replaces the entire log with a snapshot. */
  public void restore(Snapshot snapshot) {
    unstable.restore(snapshot);
    committed = snapshot.metadata().index();
  }

  /**
   * Returns whether a snapshot is waiting to be installed. No entries can be applied until it is.
   */
  public boolean hasPendingSnapshot() {
    return unstable.snapshot() != null;
  }

  /** Returns the new snapshot that must be persisted, or null if there is none. */
  public @Nullable Snapshot newSnapshot() {
    return unstable.hasNewSnapshot() ? unstable.snapshot() : null;
  }

  /**
   * Returns the latest snapshot that can be sent to a follower; see {@link LogStorage#snapshot()}.
   */
  public Snapshot snapshotToSend() {
    Snapshot pending = unstable.snapshot();
    return pending != null ? pending : storage.snapshot();
  }

  public boolean hasNewEntries() {
    return unstable.hasNewEntries();
  }

  /** Returns the new entries that must be persisted. */
  public List<Entry> newEntries() {
    return unstable.newEntries();
  }

  /**
   * Marks the new entries and snapshot as handed out for persisting, in the Ready with the given
   * number.
   */
  public void handOut(long number) {
    unstable.handOut(number);
  }

  /**
   * Marks everything handed out up to the given Ready number as durable. Returns the metadata of a
   * snapshot that this installs, or null if there is none.
   */
  public @Nullable SnapshotMetadata persisted(long number) {
    Snapshot installed = unstable.persisted(number);
    return installed == null ? null : installed.metadata();
  }

  /** Returns whether there are committed entries to apply. */
  public boolean hasCommittedEntries() {
    return !hasPendingSnapshot() && !pausesApplying && lastApplying < appliable();
  }

  /** Takes the next committed entries to apply, up to the size limit on entries being applied. */
  public List<Entry> takeCommittedEntries() {
    if (!hasCommittedEntries()) {
      return List.of();
    }
    List<Entry> next =
        entries(lastApplying + 1, appliable() + 1, maxApplyingBytes - applying.bytes());
    lastApplying = next.getLast().index();
    applying.add(lastApplying, sizeOf(next));
    // If the batch was truncated, wait for an acknowledgement instead of filling the remaining
    // capacity one entry at a time.
    pausesApplying = applying.bytes() >= maxApplyingBytes || lastApplying < appliable();
    return next;
  }

  /**
   * Hands out committed entries before they are durable on this node, up to the given number and
   * size; see {@link io.raftoral.raft.RawNode#enableEarlyApply()}.
   *
   * @param term supplies the node's current term
   */
  public void enableEarlyApply(LongSupplier term, int maxEntries, long maxBytes) {
    currentTerm = term;
    maxEarlyEntries = maxEntries;
    maxEarlyBytes = maxBytes;
  }

  private long appliable() {
    long durable = unstable.offset() - 1;
    if (!appliesOnlyDurable || committed <= durable) {
      return committed;
    }
    if (maxEarlyEntries == 0 || !isOfCurrentTerm(durable)) {
      return durable;
    }
    early.freeUpTo(durable);
    lastEarly = Math.max(lastEarly, durable);
    while (lastEarly < committed) {
      Entry next = unstable.get(lastEarly + 1);
      if (changesMembership(next) || exceedsEarlyLimits(next)) {
        break;
      }
      early.add(++lastEarly, next.sizeBytes());
    }
    return lastEarly;
  }

  /**
   * If the last durable entry is of the current term, the stored log is a prefix of the leader's.
   * Otherwise it may have a stale entry at an index that is about to be applied, which a restart
   * could take for committed.
   */
  private boolean isOfCurrentTerm(long index) {
    return term(index) == currentTerm.getAsLong();
  }

  private static boolean changesMembership(Entry entry) {
    return entry instanceof Entry.Membership;
  }

  private boolean exceedsEarlyLimits(Entry next) {
    return early.count() >= maxEarlyEntries || early.bytes() + next.sizeBytes() > maxEarlyBytes;
  }

  /**
   * Records that the state machine has applied all entries up to {@code index}. A lower index than
   * before is ignored.
   */
  public void appliedTo(long index) {
    if (index > committed) {
      throw violations.of(
          index, "an entry was applied before it was committed; committed up to " + committed);
    }
    if (index > applied) {
      applied = index;
      lastApplying = Math.max(lastApplying, index);
      applying.freeUpTo(index);
      pausesApplying = applying.bytes() >= maxApplyingBytes;
    }
  }
}

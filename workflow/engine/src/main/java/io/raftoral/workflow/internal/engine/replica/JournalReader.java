package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A position in one stored journal, and the entries that follow it. Recently applied entries are
 * passed in memory. A reader that is further behind reads the store.
 */
final class JournalReader {
  /** Replaces the timestamp of an outcome that this incarnation has just produced itself. */
  static final long JUST_NOW = -1;

  /**
   * The maximum number of applied entries buffered for a lagging thread. Beyond it, the thread
   * reads the store.
   */
  static final int MAX_TAIL = 1024;

  /**
   * The maximum size of the buffered entries. A single entry can be as large as the largest
   * payload.
   */
  static final int MAX_TAIL_BYTES = 256 << 10;

  /** The number of entries per read from the store. */
  static final int READ_AHEAD = 256;

  private final RunHost host;
  private final StateReader store;
  private final BranchPath path;

  // Applied state. Guarded by the run's lock.

  @GuardedByRun private BranchHead head;

  /**
   * The most recently applied entries, up to {@code head.next() - 1}, that the thread has not taken
   * yet.
   */
  @GuardedByRun private List<JournalEntry> tail = List.of();

  @GuardedByRun private long tailBytes;

  // Written only by the branch's thread, or by the holder of the turn.

  /** Entries from the tail or the store that have not been replayed yet. */
  private final ArrayDeque<JournalEntry> readAhead = new ArrayDeque<>(1);

  /** The first position without an outcome when the thread last checked. */
  private long appliedEnd;

  private volatile long position;
  private long lastOutcomeMs;

  /** The position that is noted as {@code messages_first}, until the main branch has obeyed it. */
  private long messagesFirstAt = -1;

  JournalReader(RunHost host, StateReader store, BranchPath path, BranchHead head, long startedMs) {
    this.host = host;
    this.store = store;
    this.path = path;
    this.head = head;
    lastOutcomeMs = startedMs;
  }

  /** The branch under which the journal is stored. */
  BranchPath path() {
    return path;
  }

  /** The last position that was replayed or produced. */
  long position() {
    return position;
  }

  /** The timestamp of the last outcome, on the group's clock, or {@link #JUST_NOW}. */
  long lastOutcomeMs() {
    return lastOutcomeMs;
  }

  /** The next entry if it has been loaded, otherwise null. */
  @Nullable JournalEntry peek() {
    return readAhead.peekFirst();
  }

  /** The next entry, which must have been loaded. */
  JournalEntry next() {
    return readAhead.getFirst();
  }

  /** Moves past the next entry. */
  void onReplayed() {
    JournalEntry entry = readAhead.removeFirst();
    // Entries that a restart carried over are older than the run.
    lastOutcomeMs = Math.max(lastOutcomeMs, entry.timeMs());
    position = entry.position();
    if (entry.tag().notes().getMessagesFirst()) {
      messagesFirstAt = position;
    }
  }

  boolean areMessagesFirst() {
    return messagesFirstAt == position;
  }

  void clearMessagesFirst() {
    messagesFirstAt = -1;
  }

  /** Moves past an outcome that this incarnation has produced. */
  void onProduced(long produced) {
    lastOutcomeMs = JUST_NOW;
    position = produced;
  }

  /** Reads from the store the entries that {@link #takeTail} did not find in the tail. */
  void readFromStore() {
    if (readAhead.isEmpty()
        && appliedEnd > position + 1
        && !readAhead.addAll(
            store.journal(host.info(), path, position + 1, appliedEnd, READ_AHEAD))) {
      // The run finished so long ago that its journal was deleted before it was replayed here.
      host.closeAndDiscard();
      throw new Incarnation.ThreadDiscarded("the run was removed");
    }
  }

  /** Whether the head has an intent for the next position. */
  boolean hasIntent() {
    return head.intent() != null && head.next() == position + 1;
  }

  BranchHead head() {
    return head;
  }

  /**
   * Advances the head, but never moves it back: a head that was read from the store may be ahead of
   * the apply thread's notifications.
   */
  void advanceHead(BranchHead changed) {
    if (changed.next() >= head.next()) {
      head = changed;
    }
  }

  /** Resets the head after the state was replaced by a snapshot. */
  void resetHead(BranchHead other) {
    head = other;
    clearTail();
  }

  /**
   * Buffers applied entries for the thread, or clears the buffer if they would exceed its limits.
   */
  void publish(List<JournalEntry> entries) {
    long bytes = tailBytes;
    for (JournalEntry entry : entries) {
      bytes += entry.sizeBytes();
    }
    if (tail.size() + entries.size() > MAX_TAIL || bytes > MAX_TAIL_BYTES) {
      clearTail();
    } else {
      if (tail.isEmpty()) {
        tail = new ArrayList<>();
      }
      tail.addAll(entries);
      tailBytes = bytes;
    }
  }

  private void clearTail() {
    tail = List.of();
    tailBytes = 0;
  }

  /**
   * Moves the buffered entries to the thread. Returns whether the journal has new entries; {@link
   * #readFromStore} loads those that were not buffered.
   */
  boolean takeTail() {
    appliedEnd = head.next();
    if (isAtEnd()) {
      return false;
    }
    if (!tail.isEmpty() && tail.getFirst().position() <= position + 1) {
      tail.removeIf(entry -> entry.position() <= position);
      readAhead.addAll(tail);
    }
    clearTail();
    return true;
  }

  /** Whether the thread has reached the end of the applied journal. */
  boolean isAtEnd() {
    return head.next() <= position + 1;
  }
}

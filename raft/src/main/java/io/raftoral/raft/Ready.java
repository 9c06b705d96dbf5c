package io.raftoral.raft;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of work that the Raft core hands to the application: messages to send, state to persist
 * and entries to apply. Process it in this order:
 *
 * <ol>
 *   <li>Send {@code messages} immediately. They depend only on state that is already durable.
 *   <li>Persist {@code snapshot}, {@code entries} and {@code hardState} in one atomic write, and
 *       sync it if {@code mustSync} is true.
 *   <li>Send {@code messagesAfterPersist}, which depend on that write, and call {@link
 *       RawNode#persisted(long)}.
 *   <li>Apply {@code committedEntries} in order, and call {@link RawNode#applied(long)}.
 * </ol>
 *
 * <p>With {@link RaftConfig#asyncStorage()}, steps 2 and 4 may run on other threads while the core
 * hands out further Readys. Writes must become durable in the order of {@code number}, and
 * acknowledging a number acknowledges all smaller ones.
 *
 * <p>A Ready without writes must be acknowledged too. Do so, and send its {@code
 * messagesAfterPersist}, only when all earlier Readys are durable, because the messages may depend
 * on those. The response to an append that repeats known entries is an example. An application that
 * performs all steps sequentially may call {@link RawNode#advance(Ready)} instead of the two
 * acknowledgements.
 *
 * @param number the sequence number of this Ready within its core, starting at 1
 * @param softState the role and leader if either has changed, and otherwise null
 * @param hardState the hard state to persist if it has changed, and otherwise null
 * @param entries the entries to persist; they replace any stored entries from their first index
 *     onward
 * @param snapshot a snapshot that replaces the log and state before the entries are appended, or
 *     null
 * @param mustSync whether step 2 must be synced to disk; false if only the commit index changed or
 *     there is nothing to write
 * @param committedEntries the entries to apply, in order; they are durable on this node by step 4,
 *     unless {@link RawNode#enableEarlyApply()} was called
 * @param readStates the reads that may be served once their index is applied
 */
public record Ready(
    long number,
    @Nullable SoftState softState,
    @Nullable HardState hardState,
    List<Entry> entries,
    @Nullable Snapshot snapshot,
    boolean mustSync,
    List<Entry> committedEntries,
    List<Message> messages,
    List<Message> messagesAfterPersist,
    List<ReadState> readStates) {

  /** Returns whether this Ready contains a snapshot, entries or a hard state to persist. */
  public boolean hasWrites() {
    return hardState != null || snapshot != null || !entries.isEmpty();
  }
}

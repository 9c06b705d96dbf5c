package io.raftoral.raft.driver;

import io.raftoral.raft.log.LogStorage;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The driver's interface to the disk: one store for the Raft logs of all groups on a node.
 *
 * <p>Writes are asynchronous, so that the driver loop continues during disk I/O and one fsync
 * covers all waiting groups.
 */
public interface LogStore {

  /**
   * Opens the log of one group, creating an empty log if there is none. It is called once per
   * group, before the loop starts.
   *
   * @param group the group's ID; must be positive
   */
  GroupLog open(long group);

  /**
   * Persists a batch of writes asynchronously. After a crash, only a prefix of them may have been
   * persisted. Calls complete in the order in which they were made. This method never blocks; the
   * store's memory use is bounded because the driver limits its outstanding writes.
   *
   * @param done called once, on any thread, when all of {@code writes} are on disk or have failed.
   *     After a failure the store accepts no more writes, and the node must stop
   */
  void write(List<LogWrite> writes, Completion done);

  /**
   * Discards the entries of {@code group} up to and including {@code index}. The store may do this
   * later, in the background.
   *
   * @param index an index that is applied, covered by durable state, and not needed by a follower
   */
  void compact(long group, long index);

  /**
   * Returns how much log a group may currently keep for followers that catch up from a snapshot.
   * Beyond that, the leader abandons the transfer and starts a new one. The driver polls this
   * method during transfers, outside its loop, so it may block. The default is 1 GiB.
   */
  default long maxHeldBytes() {
    return 1L << 30;
  }

  /** Receives the result of an asynchronous write. */
  interface Completion {
    /** Called when all writes of the batch are on disk. */
    void written();

    /** Called when the batch has failed. The log is then unreliable, and the node must stop. */
    void failed(Throwable cause);
  }

  /**
   * The readable log of one group, which reflects only the writes that the disk has acknowledged.
   * It is confined to the loop thread.
   */
  interface GroupLog extends LogStorage {

    /**
     * Makes a write visible to the core once the loop has learned that it is durable. It is called
     * in the order of the writes.
     */
    void persisted(LogWrite write);
  }

  /**
   * The changes to one group's log that must be written atomically.
   *
   * @param hardState the new hard state, or null if it is unchanged
   * @param snapshot if not null, the log is reset to this snapshot's index and continues with
   *     {@code entries}
   * @param entries the entries to store; they replace any stored entries from their first index
   *     onward
   * @param sync whether the write must survive a power failure by the time {@link
   *     LogStore.Completion#written()} is called
   */
  record LogWrite(
      long group,
      @Nullable HardState hardState,
      @Nullable SnapshotMetadata snapshot,
      List<Entry> entries,
      boolean sync) {}
}

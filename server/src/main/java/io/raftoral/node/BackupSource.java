package io.raftoral.node;

import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.disk.DiskLogStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Derives the identity and the Raft log of a node that is restored from a backup. A cluster's
 * <em>origin</em> is the ID of the backup that it was restored from, or empty if it was never
 * restored.
 *
 * @param id the backup's ID
 * @param origin the origin of the cluster that was backed up
 * @param index the log index of the restored state
 */
public record BackupSource(String id, String origin, long term, long index) {
  /**
   * How many terms a restored cluster skips. Terms serve as fencing tokens, and the old cluster may
   * have continued after the backup.
   */
  private static final long TERM_GAP = 1_000_000;

  /**
   * Returns a node's identity in a new cluster, whose origin keeps out the nodes of the old one.
   */
  public Identity newClusterIdentity(Identity node) {
    return node.withOrigin(id);
  }

  /** Returns the initial hard state in a new cluster. */
  public HardState newClusterState() {
    return new HardState(term + TERM_GAP, Message.NOBODY, index);
  }

  /** Returns the identity of a node that rejoins the cluster that was backed up. */
  public Identity rejoiningIdentity(Identity node) {
    return node.withOrigin(origin);
  }

  /** Returns the hard state of a rejoining node, which has forgotten its votes. */
  public HardState rejoiningState() {
    return new HardState(term, Message.NOBODY, index).withAmnesia();
  }

  /** Durably creates an empty log that continues after {@code applied}. */
  public static void createLog(
      DataDirectory data,
      @Nullable LogLayout layout,
      HardState hardState,
      SnapshotMetadata applied) {
    DiskLogStore store = DiskLogStore.open(data.logPath(), layout);
    try {
      writeLog(store, hardState, applied).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StorageException storageFailure ? storageFailure : e;
    } finally {
      store.close();
    }
  }

  /** Starts the write of {@link #createLog} in an open, empty store. */
  public static CompletableFuture<?> writeLog(
      LogStore store, HardState hardState, SnapshotMetadata applied) {
    store.open(NodeAssembly.GROUP);
    CompletableFuture<Boolean> written = new CompletableFuture<>();
    store.write(
        List.of(new LogStore.LogWrite(NodeAssembly.GROUP, hardState, applied, List.of(), true)),
        new LogStore.Completion() {
          @Override
          public void written() {
            written.complete(true);
          }

          @Override
          public void failed(Throwable cause) {
            written.completeExceptionally(cause);
          }
        });
    return written;
  }
}

package io.raftoral.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.server.internal.SnapshotStore;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/** A snapshot whose contents are fixed, but may not have been written yet. Thread-safe. */
final class PendingSnapshot {
  private final SnapshotStore store;
  private final SnapshotFormat.Contents contents;
  private volatile boolean cancelled;

  @GuardedBy("this")
  private RaftStateMachine.@Nullable SnapshotWriter writer;

  @GuardedBy("this")
  private @Nullable WrittenSnapshot written;

  PendingSnapshot(
      SnapshotStore store,
      SnapshotFormat.Contents contents,
      RaftStateMachine.SnapshotWriter writer) {
    this.store = store;
    this.contents = contents;
    this.writer = writer;
  }

  /**
   * Writes the snapshot to a temporary blob, unless that has been done. The caller closes the
   * result.
   */
  synchronized WrittenSnapshot write(Runnable onProgress) throws IOException {
    if (written != null) {
      return written;
    }
    checkNotCancelled();
    SnapshotStore.Blob blob = null;
    try (RaftStateMachine.SnapshotWriter source = Objects.requireNonNull(writer)) {
      writer = null;
      blob = store.create();
      SnapshotFormat.write(
          blob,
          contents,
          source,
          () -> {
            checkNotCancelled();
            onProgress.run();
          });
    } catch (Exception | Error e) {
      if (blob != null) {
        blob.close();
      }
      throw e;
    }
    written = new WrittenSnapshot(contents.metadata(), blob);
    return written;
  }

  private void checkNotCancelled() {
    if (cancelled) {
      throw new CancellationException("the server is closing or installing a newer snapshot");
    }
  }

  /** Makes further writes to the stream fail. */
  void cancel() {
    cancelled = true;
  }

  /** Cancels the snapshot, and waits until the application's writer is closed. */
  void release() {
    cancel();
    synchronized (this) {
      RaftStateMachine.SnapshotWriter unused = writer;
      writer = null;
      if (unused != null) {
        unused.close();
      }
    }
  }
}

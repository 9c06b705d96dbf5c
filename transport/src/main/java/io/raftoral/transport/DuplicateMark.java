package io.raftoral.transport;

import io.raftoral.proto.files.OwnerOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records that a peer, the <em>witness</em>, saw this node run concurrently with the member that it
 * claims to be. The node says so in every Hello until the witness admits it, so the refusal
 * survives restarts on both sides; see {@link DuplicateProcesses}.
 *
 * <p>The event loop writes the file, once per conflict and without a sync. If the write is lost,
 * the next overlap repeats it.
 */
final class DuplicateMark {
  private static final long NONE = 0;

  private final @Nullable Path file;
  private volatile long witness;

  /** Reads the mark from {@code file}. Without a file, it lasts only as long as the process. */
  DuplicateMark(@Nullable Path file) {
    this.file = file;
    try {
      if (file != null && Files.exists(file)) {
        witness = Long.parseLong(Files.readString(file).strip());
      }
    } catch (IOException | NumberFormatException e) {
      Connection.LOG.warn("{} is unreadable, and is ignored", file, e);
    }
  }

  /** Whether the mark applies. A witness that was removed could never clear it. */
  boolean isSet(Set<Long> members) {
    return members.contains(witness);
  }

  void refusedBy(long peer) {
    store(peer);
  }

  void admittedBy(long peer) {
    if (peer == witness) {
      store(NONE);
    }
  }

  private void store(long newWitness) {
    witness = newWitness;
    try {
      if (file != null && newWitness == NONE) {
        Files.deleteIfExists(file);
      } else if (file != null) {
        Files.writeString(OwnerOnly.file(file), newWitness + "\n");
      }
    } catch (IOException e) {
      Connection.LOG.warn("{} cannot be updated", file, e);
    }
  }
}

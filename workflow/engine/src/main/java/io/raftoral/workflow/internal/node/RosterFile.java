package io.raftoral.workflow.internal.node;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.Directories;
import io.raftoral.proto.Roster;
import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.storage.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.slf4j.Logger;

/**
 * Stores the newest roster (the members' names, IDs and addresses) that a node has seen. It needs a
 * separate file because the state store is flushed rarely, and because a node that has lost its
 * data learns the roster before it has any state.
 */
record RosterFile(DataDirectory directory) {
  private static final Logger log = QueuedLog.of(RosterFile.class);
  private static final String NAME = "roster";

  private Path path() {
    return directory.path().resolve(NAME);
  }

  /** Returns the roster in a data directory, without locking it; {@link Roster#NONE} if none. */
  static Roster read(Path dataDir) throws IOException {
    Path file = dataDir.resolve(NAME);
    if (!DataDirectory.isOwned(dataDir) || !Files.exists(file)) {
      return Roster.NONE;
    }
    try {
      return Roster.decode(
          WorkflowProto.Roster.parseFrom(Files.readAllBytes(file)), IllegalArgumentException::new);
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new IOException(
          file + " is unreadable; delete it, and the node fetches the members again", e);
    }
  }

  /**
   * Replaces the file atomically. A failure is only logged, because the log also contains the
   * roster.
   */
  synchronized void write(Roster roster) {
    Path temporary = directory.path().resolve("roster.new");
    try {
      Files.write(
          OwnerOnly.file(temporary),
          roster.encode().toByteArray(),
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.SYNC);
      Files.move(temporary, path(), StandardCopyOption.ATOMIC_MOVE);
      Directories.sync(directory.path());
    } catch (IOException e) {
      log.warn("Cannot store the members in {}", path(), e);
    }
  }
}

package io.raftoral.workflow.internal.node.kubernetes;

import io.raftoral.proto.Directories;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.RetiredData;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.node.NodeStarter;
import io.raftoral.workflow.internal.spi.NodeProvider;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.BackupFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A request that each node restores a backup once. It is a directory next to the backup, so it
 * survives the loss of a data volume: a node that restored again would forget its votes and
 * acknowledged entries, and two such nodes would roll the cluster back.
 *
 * <pre>
 * DIR/request       the backup's file name, the origin, the members and "hold", one line each
 * DIR/NODE.pending  exists until that node has restored the backup
 * </pre>
 *
 * @param origin identifies the restored cluster. It differs between restores of the same backup,
 *     because the cluster that is being replaced may still be running
 * @param hold false only in a request of an older release
 */
record RestoreRequest(
    Path directory, Path backup, String origin, SortedSet<String> members, boolean hold) {
  private static final Logger log = QueuedLog.of(RestoreRequest.class);
  private static final String REQUEST = "request";

  /**
   * Verifies the backup and creates the request. It may be repeated until a node has restored.
   *
   * @throws ConfigurationException if the backup is unusable, or has been restored before
   */
  static Backup create(Path directory, String fileName, Set<String> members) throws IOException {
    Path file = directory.resolveSibling(fileName);
    Path volume = directory.resolveSibling("");
    if (!Files.isRegularFile(file)) {
      throw new ConfigurationException(
          "there is no backup "
              + file
              + "; the volume has "
              + BackupJob.list(volume, ".*\\.backup"));
    }
    Backup backup = BackupFile.read(file, _ -> {});
    RestoreRequest earlier = read(directory);
    if (earlier != null) {
      if (earlier.members.equals(members)
          && earlier.hold
          && members.stream().allMatch(node -> Files.exists(pending(directory, node)))) {
        return backup;
      }
      throw new ConfigurationException(
          "a restore of "
              + fileName
              + " was requested before, and repeating it would discard all later writes."
              + " Clear restore.from, or delete "
              + directory
              + " to restore it again");
    }
    String unique = UUID.randomUUID().toString().substring(0, 8);
    Path staged =
        Files.createDirectory(directory.resolveSibling(directory.getFileName() + "." + unique));
    Files.writeString(
        staged.resolve(REQUEST),
        String.join(
            "\n", fileName, backup.id() + "-" + unique, String.join(",", members), "hold\n"),
        StandardOpenOption.CREATE_NEW,
        StandardOpenOption.SYNC);
    for (String node : members) {
      Files.createFile(pending(staged, node));
    }
    Directories.sync(staged);
    Files.move(staged, directory, StandardCopyOption.ATOMIC_MOVE);
    Directories.sync(volume);
    return backup;
  }

  /** Returns the request in {@code directory}; null if it was deleted or never created. */
  static @Nullable RestoreRequest read(Path directory) throws IOException {
    if (Files.notExists(directory)) {
      return null;
    }
    List<String> lines = Files.readAllLines(directory.resolve(REQUEST));
    boolean hold = lines.size() == 4 && lines.get(3).equals("hold");
    if (lines.size() != 3 && !hold) {
      throw new ConfigurationException(
          "the restore request "
              + directory
              + " is damaged; clear restore.from, or the backup would be restored again, and then delete the request");
    }
    return new RestoreRequest(
        directory,
        directory.resolveSibling(lines.get(0)),
        lines.get(1),
        new TreeSet<>(List.of(lines.get(2).split(","))),
        hold);
  }

  /**
   * Restores the backup unless this node has done so before. It keeps the data that it replaces.
   */
  void executeOnce(String cluster, String node, Path dataDir) throws IOException {
    if (Files.notExists(pending(directory, node))) {
      return;
    }
    if (!hold) {
      // Other nodes may have restored without the hold, and would have a different state.
      throw new ConfigurationException(
          "an older release has requested this restore without the hold. Complete it with that release, or delete "
              + directory
              + " and request it again");
    }
    boolean hasData = DataDirectory.isOwned(dataDir) && !DataDirectory.isPartlyFilled(dataDir);
    if (!hasData || !DataDirectory.readIdentity(dataDir).origin().equals(origin)) {
      if (hasData) {
        Path retired = RetiredData.retire(dataDir);
        log.warn("Node {} keeps its data from before the restore in {}", node, retired);
      }
      NodeStarter.restore(
          new NodeProvider.Restored(dataDir, cluster, node, NodeSettings.ids(members)),
          backup,
          _ -> origin,
          false);
      log.info("Node {} has restored {}", node, backup);
    }
    Files.delete(pending(directory, node));
    Directories.sync(directory);
  }

  private static Path pending(Path directory, String node) {
    return directory.resolve(node + ".pending");
  }
}

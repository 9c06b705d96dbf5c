package io.raftoral.workflow.internal.node.kubernetes;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.internal.wire.BackupFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The Helm chart's backup job. It writes {@code CLUSTER-TIME-HISTORY.backup}, and deletes the
 * oldest backups with the same {@code HISTORY}. That part is a hash which changes whenever the
 * cluster is bootstrapped or restored, so the backups of a cluster that is empty by mistake never
 * displace those that contain the data.
 */
final class BackupJob {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private BackupJob() {}

  /** Returns the new file. Older backups are deleted only after it has been verified. */
  static Path run(ManagedCluster cluster, Path volume, int keep, Instant now) throws IOException {
    try (RaftoralClient client = cluster.connect()) {
      String origin = cluster.confirmedMembers(cluster.pods().keySet()).origin();
      String history =
          HexFormat.of()
              .toHexDigits((client.clusterStatus(false).clusterId() + "/" + origin).hashCode());
      String sameHistory =
          Pattern.quote(cluster.name()) + "-\\d{8}T\\d{6}Z-" + history + "\\.backup";
      for (String abandoned : list(volume, sameHistory + BackupFile.PARTIAL_SUFFIX)) {
        Files.deleteIfExists(volume.resolve(abandoned));
      }
      List<String> older = list(volume, sameHistory);
      Path file =
          volume.resolve(cluster.name() + "-" + TIME.format(now) + "-" + history + ".backup");
      client.backup(file, false);
      BackupFile.read(file, _ -> {});
      for (String expired : older.subList(0, Math.max(0, older.size() + 1 - keep))) {
        Files.deleteIfExists(volume.resolve(expired));
      }
      return file;
    }
  }

  /** Returns the file names that match {@code pattern}, sorted. */
  static List<String> list(Path volume, String pattern) throws IOException {
    try (Stream<Path> files = Files.list(volume)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(Pattern.compile(pattern).asMatchPredicate())
          .sorted()
          .toList();
    }
  }
}

package io.raftoral.compatibility;

import io.raftoral.benchmarks.load.FreePorts;
import io.raftoral.server.RaftServerBuilder.LogStorageType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records a release's fixtures: data that the release's own jars write, and its results for that
 * data.
 */
final class Fixtures {
  private final Release release;
  private final Path directory;

  /** Creates a recorder that uses an empty scratch directory. */
  Fixtures(Release release, Path directory) {
    this.release = release;
    this.directory = directory;
  }

  /** Archives the directory of a crashed Raft server, for each log store. */
  void recordServers(Path program) throws IOException, InterruptedException {
    for (LogStorageType store : LogStorageType.values()) {
      Path data = directory.resolve("server-" + store);
      run(program, "ledger.Ledger", data.toString(), store.name());
      Zip.pack(data, release.serverDirectory(store));
    }
  }

  /** Archives one node's data with open runs, and records the release's outcomes for them. */
  void recordOpenRuns(Path program) throws IOException, InterruptedException {
    Path output = Files.createDirectory(directory.resolve("open-runs"));
    run(program, "shop.Fixture", "leave", output.toString());
    try (Stream<Path> found = Files.list(output)) {
      for (Path data : found.filter(Files::isDirectory).toList()) {
        Zip.pack(data, release.fixture(data.getFileName() + ".zip"));
      }
    }
    run(program, "shop.Fixture", "end", output.toString());
    keep(output, List.of("picture.txt", "state.backup", "ends.txt"));
  }

  /**
   * Archives the directories of three killed nodes, and records the release's outcomes for their
   * runs.
   */
  void recordKilledNodes() throws IOException, InterruptedException {
    Path output = Files.createDirectory(directory.resolve("killed"));
    run(
        Jvm.testClasses(),
        KilledNodesRecorder.class.getName(),
        output.toString(),
        freePeers(),
        release.editions().stream().map(String::valueOf).collect(Collectors.joining(",")));
    keep(output, List.of("killed-picture.txt", "killed-ends.txt", "killed.zip"));
  }

  /** Returns the three nodes' names with free loopback ports. */
  static String freePeers() {
    return String.join(
        ",",
        KilledNodesRecorder.NAMES.stream()
            .map(name -> name + "=127.0.0.1:" + FreePorts.next())
            .toList());
  }

  private void run(Path program, String main, String... arguments)
      throws IOException, InterruptedException {
    Jvm.run(directory, Jvm.command(Jvm.classPath(release), program, main, arguments));
  }

  private void keep(Path output, List<String> files) throws IOException {
    for (String file : files) {
      Files.copy(output.resolve(file), release.fixture(file), StandardCopyOption.REPLACE_EXISTING);
    }
  }
}

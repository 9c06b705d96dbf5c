package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.disk.DiskLogStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What a process that is killed leaves in the temporary directory. */
class RocksLibraryTest {
  @TempDir private Path directory;

  /** A subprocess that opens both stores, prints a line, and waits to be killed. */
  static final class Node {
    private Node() {}

    public static void main(String[] args) throws IOException {
      DataDirectory data = DataDirectory.open(Path.of(args[0]), CrashWriter.IDENTITY);
      try (DiskLogStore log =
              DiskLogStore.open(
                  data.logPath(), LogLayout.valueOf(args[1]), LogStoreOptions.DEFAULTS);
          RocksStateStore state = RocksStateStore.open(data.statePath())) {
        state.flush();
        System.out.println("open " + log.open(1).lastIndex());
        assertThat(System.in.read()).isEqualTo(-1);
      }
    }
  }

  private ProcessBuilder node(LogLayout type, Path temporary) {
    return new ProcessBuilder(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "--enable-native-access=ALL-UNNAMED",
        "-Djava.io.tmpdir=" + temporary,
        "-cp",
        System.getProperty("java.class.path"),
        Node.class.getName(),
        directory.resolve("data-" + type).toString(),
        type.toString());
  }

  /** As in a container whose root file system is read-only. */
  @Test
  void anExtractionFailureExplainsTheRemedy() throws IOException, InterruptedException {
    Path missing = directory.resolve("missing");
    Process process = node(LogLayout.SEGMENTS, missing).redirectErrorStream(true).start();
    try (BufferedReader lines = Life.lines(process)) {
      assertThat(lines.lines().filter(line -> line.startsWith("Exception in thread")))
          .singleElement(STRING)
          .contains(
              "StorageException: RocksDB's native library cannot be loaded",
              missing.toString(),
              "-Djava.io.tmpdir=DIR");
    } finally {
      Life.kill(process);
    }
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void theNativeLibraryIsNotLeftBehind() throws IOException, InterruptedException {
    for (LogLayout type : LogLayout.values()) {
      Path temporary = Files.createDirectories(directory.resolve("tmp-" + type));
      Process process =
          node(type, temporary).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      try (BufferedReader lines = Life.lines(process)) {
        assertThat(lines.readLine()).isEqualTo("open 0");
        assertThat(temporary).isEmptyDirectory();
      } finally {
        Life.kill(process);
      }
    }
  }
}

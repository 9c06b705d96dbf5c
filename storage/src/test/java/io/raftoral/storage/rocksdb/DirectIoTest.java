package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class DirectIoTest {
  @TempDir private Path directory;

  @Test
  void theProbeLeavesNoFiles() {
    // The result depends on the file system. Other tests check that a store opens either way.
    boolean first = RocksTuning.directIoIsPossible(directory);

    assertThat(RocksTuning.directIoIsPossible(directory)).isEqualTo(first);
    assertThat(directory).isEmptyDirectory();
  }

  /** A subprocess that prints whether direct I/O is supported. */
  static final class ProbeMain {
    private ProbeMain() {}

    public static void main(String[] args) {
      RocksLibrary.load();
      System.out.println(RocksTuning.directIoIsPossible(Path.of(args[0])));
    }
  }

  /** With a file size limit of zero, a process can open files but not write to them. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void isUnsupportedWhenOpenSucceedsButWritesFail() throws IOException, InterruptedException {
    CrashProcesses processes = new CrashProcesses(directory.resolve("victims"));
    List<String> command = new ArrayList<>(List.of("sh", "-c", "ulimit -f 0; exec \"$@\"", "sh"));
    command.addAll(processes.command(ProbeMain.class, directory));
    command.add(5, "-XX:-UsePerfData");
    Process limited =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (BufferedReader output = CrashSequence.lines(limited)) {
      assertThat(output.readLine()).isEqualTo("false");
    } finally {
      CrashSequence.kill(limited);
    }
  }

  @Test
  void isUnsupportedInAMissingDirectory() {
    assertThat(RocksTuning.directIoIsPossible(directory.resolve("missing"))).isFalse();
  }
}

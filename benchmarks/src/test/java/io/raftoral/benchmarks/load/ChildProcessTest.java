package io.raftoral.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class ChildProcessTest {
  @TempDir private Path directory;

  @Test
  void anExitDuringStartupIsReportedWithTheLog() throws IOException {
    ProcessBuilder command = new ProcessBuilder("sh", "-c", "echo port in use >&2; exit 3");
    try (ChildProcess child = ChildProcess.start("n1", directory, command)) {
      assertThatThrownBy(child::awaitReady)
          .hasMessageContainingAll("n1 exited with code 3", "port in use");
    }
  }

  @Test
  void closingKillsDescendants() throws IOException {
    List<String> command = List.of("sh", "-c", "sleep 600 & echo $!; wait");
    ProcessHandle descendant;
    try (ChildProcess child = ChildProcess.startPiped("parent", directory, command)) {
      descendant = ProcessHandle.of(Long.parseLong(child.stdout().readLine())).orElseThrow();
    }
    // Unlike isAlive, this also holds for a zombie.
    assertThat(descendant.info().command()).isEmpty();
  }
}

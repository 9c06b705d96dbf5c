package io.raftoral.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A masked fault looks like no fault, so the benchmark cannot show that its delays work. */
@EnabledOnOs(OS.LINUX)
class InjectedDelayIT {
  @TempDir private Path directory;

  @Test
  void delaysBothKindsOfSyncInChildProcesses() throws IOException, InterruptedException {
    InjectedDelay delay = new InjectedDelay(directory);
    delay.set(700);

    assertThat(
            time(
                delay.wrapSyncs(
                    List.of("sh", "-c", "sync \"$0\" && sync -d \"$0\"", "" + directory))))
        .isGreaterThan(Duration.ofMillis(1_390));
  }

  @Test
  void aHungSyncEndsWhenTheDelayIsRemoved() throws IOException, InterruptedException {
    InjectedDelay delay = new InjectedDelay(directory);
    delay.set(Integer.MAX_VALUE);
    List<String> command =
        delay.wrapSyncs(
            List.of(
                "sh",
                "-c",
                "sync \"$0\" & sleep 1; kill -0 $! && echo hangs; wait $!",
                "" + directory));
    try (ChildProcess child = ChildProcess.start("sync", directory, new ProcessBuilder(command))) {
      child.awaitOutput("hangs");
      delay.set(0);

      assertThat(child.awaitExit()).isZero();
    }
  }

  @Test
  void delaysPacketsInBothDirections() throws IOException, InterruptedException {
    assumeTrue(System.getProperty("user.name").equals("root"), "network namespaces need root");
    try (PrivateNetwork network = PrivateNetwork.of(2)) {
      // A refused connection takes one round trip.
      List<String> connect =
          network.wrap(
              1,
              List.of("bash", "-c", "(: < /dev/tcp/$0/9) 2>&1 | grep refused", network.address(2)));
      network.delayLinks(2, 1_000, directory);
      assertThat(time(connect)).isGreaterThan(Duration.ofMillis(1_990));

      network.delayLinks(2, 0, directory);
      assertThat(time(connect)).isLessThan(Duration.ofMillis(1_990));
    }
  }

  private Duration time(List<String> command) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    ChildProcess.run(directory, Duration.ofSeconds(30), command);
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}

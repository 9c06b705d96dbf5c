package io.raftoral.workflow.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ConfigurationException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A backup that reports success has written a valid file, and has replaced no other. */
@Timeout(60)
class OverlappingBackupsTest {
  @TempDir private Path directory;

  private Path file() {
    return directory.resolve("daily");
  }

  /** A backup that pauses after its first part. */
  private final class Job {
    private final CompletableFuture<Boolean> paused = new CompletableFuture<>();
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final CompletableFuture<Backup> result;

    Job(int bytes) {
      byte[] header =
          BackupFile.header(new Backup("b" + bytes, "c", "", "n1", Instant.EPOCH, 1, 1, 1, 0));
      result =
          CompletableFuture.supplyAsync(
              () ->
                  BackupFile.fetch(
                      file(),
                      false,
                      request -> {
                        boolean isLast = !request.view().isEmpty();
                        if (isLast) {
                          paused.complete(true);
                          resumed.join();
                        }
                        return new Answer.BackupPart(
                            "v", header, new byte[bytes], new byte[isLast ? 0 : 1]);
                      }),
              Thread::startVirtualThread);
      CompletableFuture.anyOf(paused, result).join();
    }

    Backup finish() {
      resumed.complete(true);
      return result.join();
    }
  }

  @Test
  void aLaterBackupToTheSameFileSupersedesAnUnfinishedOne() {
    Job earlier = new Job(1_000);
    Job later = new Job(10);

    assertThatThrownBy(earlier::finish)
        .hasCauseInstanceOf(ConfigurationException.class)
        .hasMessageContaining("another backup");
    assertThat(later.finish()).isEqualTo(BackupFile.read(file(), part -> {}));
    assertThat(directory.toFile().list()).containsExactly("daily");
  }

  @Test
  void aFileThatAppearsMeanwhileIsKept() throws IOException {
    Job job = new Job(10);
    Files.writeString(file(), "precious");

    assertThatThrownBy(job::finish).hasMessageContaining("already exists");
    assertThat(file()).hasContent("precious");
    assertThat(directory.toFile().list()).containsExactly("daily");
  }

  @Test
  void onlyTheLeftoversOfTheSameFileAreDeleted() throws IOException {
    Files.createFile(directory.resolve("daily.partial"));
    Files.createFile(directory.resolve("daily~0123abcd.partial"));
    Files.createFile(directory.resolve("daily.20270101.partial"));

    new Job(10).finish();

    assertThat(directory.toFile().list()).containsOnly("daily", "daily.20270101.partial");
  }
}

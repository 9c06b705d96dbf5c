package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests errors of RocksDB's own flushes, which no caller waits for. */
@EnabledOnOs(OS.LINUX)
class BackgroundErrorTest {
  @TempDir private Path directory;

  @Test
  void flushOnAFullDiskFailsTheStoreEvenIfRocksDbResumes() throws IOException {
    Files.createSymbolicLink(directory.resolve(RocksTuning.DIRECT_IO_PROBE), Path.of("/dev/null"));
    RocksStateStore store = RocksStateStore.open(directory, 64 << 10);
    try {
      List<Path> links = FailingFilesOnLinuxTest.FailingDevice.FULL.inject(directory);
      for (Path link : links) {
        if (link.toString().endsWith(".log")) {
          Files.delete(link);
        }
      }
      RocksTable table = store.table();
      RawBatch batch = new RawBatch();
      batch.put(Family.STATE, new byte[] {1}, new byte[100_000]);
      // The second write finds the memtable full, and starts a flush.
      table.append(batch);
      var ignored = catchThrowable(() -> table.append(batch));
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> table.property(Family.STATE, "rocksdb.background-errors") > 0);
      for (Path link : links) {
        Files.deleteIfExists(link);
      }

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThatThrownBy(() -> table.append(batch))
                  .hasMessageContaining("background flush"));
      assertThatThrownBy(store::flush)
          .isInstanceOf(StorageException.class)
          .hasMessageContaining(directory.toString());
    } finally {
      store.abandon();
    }
  }
}

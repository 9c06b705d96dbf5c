package io.raftoral.storage.rocksdb;

import static io.raftoral.storage.LogWrites.GROUP;
import static io.raftoral.storage.LogWrites.append;
import static io.raftoral.storage.LogWrites.entries;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.WriteCompletion;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.log.LogFormat;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.table.RawBatch.Family;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the migration of a directory between the two log layouts. */
class LogBackendsTest {
  private static final LogStoreOptions OPTIONS = LogStoreOptions.DEFAULTS.withTailCacheBytes(0);

  @TempDir private Path temporary;
  private Path directory = Path.of("");

  @BeforeEach
  void nameDirectory() {
    directory = temporary.resolve("log");
  }

  /** Writes and commits entries {@code from} to {@code to}, then kills the store. */
  private void write(@Nullable LogLayout type, long term, long from, long to) {
    DiskLogStore store = DiskLogStore.open(directory, type, OPTIONS);
    store.open(GROUP);
    for (LogWrite write :
        List.of(
            append(GROUP, term, from, to),
            new LogWrite(GROUP, new HardState(term, 2, to), null, List.of(), true))) {
      WriteCompletion completion = new WriteCompletion();
      store.write(List.of(write), completion);
      completion.await();
    }
    store.abandon();
  }

  private void assertHolds(@Nullable LogLayout type, long term, long last) {
    DiskLogStore store = DiskLogStore.open(directory, type, OPTIONS);
    GroupLog log = store.open(GROUP);
    assertThat(log.hardState()).isEqualTo(new HardState(term, 2, last));
    assertThat(log.lastIndex()).isEqualTo(last);
    assertThat(log.entries(last - 9, last + 1, Long.MAX_VALUE))
        .isEqualTo(entries(term, last - 9, last));
    store.abandon();
  }

  private byte formatVersion() {
    try (RocksTable files =
        RocksTable.open(
            directory, "log", RocksTuning.forLog(OPTIONS).quiet(), RocksTable.Mode.READ_ONLY)) {
      return LogFormat.version(new TableBackend(files), "log");
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> files = Files.list(to)) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  @Test
  void migratesBetweenLayoutsWithoutLosingData() {
    for (long term = 1; term <= 6; term++) {
      LogLayout type = term % 2 == 0 ? LogLayout.SEGMENTS : LogLayout.ROCKSDB;
      write(type, term, 100 * term - 99, 100 * term);
      assertHolds(term % 3 == 0 ? LogLayout.SEGMENTS : LogLayout.ROCKSDB, term, 100 * term);
    }
  }

  /** Release 0.1.0 supports only the segment layout, and would misread the others. */
  @Test
  void recordsTheLayoutBeforeTheFirstWrite() throws IOException {
    DiskLogStore.open(directory, LogLayout.ROCKSDB, OPTIONS).abandon();
    assertThat(formatVersion()).isEqualTo(LogFormat.PLAIN);
    DiskLogStore.open(directory, LogLayout.SEGMENTS, OPTIONS).abandon();
    assertThat(formatVersion()).isEqualTo(LogFormat.SEGMENTS);
    write(LogLayout.SEGMENTS, 1, 1, 100);
    DiskLogStore.open(directory, LogLayout.ROCKSDB, OPTIONS).abandon();
    assertThat(formatVersion()).isEqualTo(LogFormat.PLAIN);
    try (Stream<Path> remainingFiles = Files.list(temporary.resolve("log.wal"))) {
      assertThat(remainingFiles)
          .as("the file that release 0.1.0 requires before it checks the format version")
          .containsExactly(temporary.resolve("log.wal/segments"));
    }
  }

  @Test
  void flushedEntriesAreCompressed() {
    write(LogLayout.ROCKSDB, 1, 1, 5_000);
    long payloadBytes = entries(1, 1, 5_000).stream().mapToLong(Entry::sizeBytes).sum();
    try (RocksTable flushed =
        RocksTable.open(directory, "log", RocksTuning.forLog(OPTIONS), RocksTable.Mode.EXISTING)) {
      assertThat(flushed.sizeBytes(Family.LOG)).isBetween(1L, payloadBytes / 2);
    }
    assertHolds(LogLayout.ROCKSDB, 1, 5_000);
  }

  /**
   * After a failed sync, the next process may read cached data that is not on disk, and Linux
   * reports no further error.
   */
  @Test
  void rocksDbFlushesRecoveredWalRecordsOnOpen() {
    write(LogLayout.ROCKSDB, 1, 1, 100);
    RocksTuning tuning =
        RocksTuning.forLog(OPTIONS)
            .writingAhead(new NewestWal(directory, "log"), OPTIONS.maxWalBytes());
    try (RocksTable found = RocksTable.open(directory, "log", tuning, RocksTable.Mode.EXISTING)) {
      for (Family family : List.of(Family.LOG, Family.META)) {
        assertThat(found.property(family, "rocksdb.estimate-num-keys")).isPositive();
        assertThat(found.property(family, "rocksdb.num-entries-active-mem-table")).isZero();
        assertThat(found.property(family, "rocksdb.num-entries-imm-mem-tables")).isZero();
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void ignoresSegmentsLeftOverFromAMigration(LogLayout next) throws IOException {
    write(LogLayout.SEGMENTS, 1, 1, 100);
    copy(temporary.resolve("log.wal"), temporary.resolve("kept"));
    write(LogLayout.ROCKSDB, 2, 51, 70);
    copy(temporary.resolve("kept"), temporary.resolve("log.wal"));
    assertHolds(next, 2, 70);
  }

  @ParameterizedTest
  @EnumSource
  void recoversFromAnInterruptedMigration(LogLayout next) {
    write(LogLayout.SEGMENTS, 3, 1, 100);
    RocksTable rocks =
        RocksTable.open(directory, "log", RocksTuning.forLog(OPTIONS), RocksTable.Mode.EXISTING);
    new LogBackends(directory, "log", OPTIONS, true, true)
        .takeOverSegments(new TableBackend(rocks));
    rocks.close();
    assertThat(formatVersion()).isEqualTo(LogFormat.SEGMENTS);
    assertHolds(next, 3, 100);
  }

  @Test
  void aNewLogUsesRocksDbByDefault() {
    write(null, 1, 1, 100);
    assertThat(formatVersion()).isEqualTo(LogFormat.PLAIN);
  }

  @ParameterizedTest
  @EnumSource
  void anExistingLogKeepsItsLayoutByDefault(LogLayout existing) {
    write(existing, 1, 1, 100);
    write(null, 2, 101, 200);
    assertHolds(null, 2, 200);
    assertThat(formatVersion() == LogFormat.PLAIN).isEqualTo(existing == LogLayout.ROCKSDB);
  }
}

package io.raftoral.storage.rocksdb;

import static io.raftoral.storage.LogWrites.GROUP;
import static io.raftoral.storage.LogWrites.append;
import static io.raftoral.storage.LogWrites.entries;
import static io.raftoral.storage.LogWrites.hardState;
import static io.raftoral.storage.LogWrites.snapshot;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.WriteCompletion;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.log.GroupCommitLog;
import io.raftoral.storage.log.LogFormat;
import io.raftoral.storage.log.LogReport;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.table.RawBatch.Family;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/**
 * Tests how the RocksDB log reclaims space. {@code -Draftoral.storage.scale=1} uses production
 * sizes.
 */
@Timeout(120)
class PlainBackendTest {
  private static final long MEMTABLE_BYTES =
      LogStoreOptions.DEFAULTS.writeBufferBytes()
          / Integer.getInteger("raftoral.storage.scale", 64);
  private static final LogStoreOptions OPTIONS =
      LogStoreOptions.DEFAULTS.withWriteBufferBytes(MEMTABLE_BYTES).withTailCacheBytes(0);

  private Path directory;
  private Statistics statistics;
  private RocksTable rocks;
  private PlainBackend backend;
  private GroupCommitLog store;
  private GroupLog log;

  @BeforeEach
  void open(@TempDir Path temporary) {
    directory = temporary.resolve("log");
    NewestWal newest = new NewestWal(directory, "log");
    RocksTuning tuning = RocksTuning.forLog(OPTIONS).writingAhead(newest, OPTIONS.maxWalBytes());
    statistics = new Statistics();
    tuning.options().setStatistics(statistics);
    rocks = RocksTable.open(directory, "log", tuning, RocksTable.Mode.CREATE);
    LogFormat.stamp(new TableBackend(rocks), LogFormat.PLAIN);
    new RocksFiles(directory, "log").markCreated();
    backend = new PlainBackend(rocks, newest, true);
    store = new GroupCommitLog(backend, "log", false, OPTIONS.maxBatchBytes(), 0, () -> {});
    log = store.open(GROUP);
  }

  @AfterEach
  void close() {
    rocks.close();
    statistics.close();
  }

  private void write(LogWrite write) {
    WriteCompletion completion = new WriteCompletion();
    store.write(List.of(write), completion);
    while (store.appendWaiting()) {
      store.syncAndAnswer();
    }
    completion.await();
    log.persisted(write);
  }

  private void writeFile(long term, long from, long to) {
    write(append(GROUP, term, from, to));
    rocks.sync();
    awaitBackgroundWork();
  }

  private void awaitBackgroundWork() {
    while (rocks.property(Family.LOG, "rocksdb.num-immutable-mem-table") > 0
        || rocks.property(Family.LOG, "rocksdb.compaction-pending") > 0
        || rocks.property(Family.LOG, "rocksdb.num-running-compactions") > 0) {
      assertThat(Thread.interrupted()).as("timed out").isFalse();
      LockSupport.parkNanos(100_000);
    }
  }

  private List<Long> storedIndexes() {
    List<Long> indexes = new ArrayList<>();
    backend.entries(GROUP, 0, Long.MAX_VALUE, (index, value) -> indexes.add(index));
    return indexes;
  }

  /**
   * Compacts the log as the Raft driver does: after each four memtables' worth of entries, keeping
   * that many entries.
   */
  @Test
  void truncationFreesSpaceWithoutRewritingEntries() {
    Random random = new Random(1);
    for (long index = 1; index <= 320; index++) {
      byte[] data = new byte[(int) (MEMTABLE_BYTES / 8)];
      random.nextBytes(data);
      write(
          new LogWrite(
              GROUP,
              new HardState(1, 0, 0),
              null,
              List.of(new Entry.Normal(1, index, data)),
              true));
      if (index % 32 == 0) {
        awaitBackgroundWork();
        store.compact(GROUP, index - 32);
      }
    }
    write(hardState(GROUP, 1, 0, 0));
    assertThat(statistics.getTickerCount(TickerType.COMPACT_WRITE_BYTES))
        .isLessThan(statistics.getTickerCount(TickerType.WAL_FILE_BYTES) / 20);
    // The total size would include deleted files while a running flush refers to them.
    assertThat(rocks.property(Family.LOG, "rocksdb.live-sst-files-size"))
        .isLessThan(7 * MEMTABLE_BYTES);
    assertThat(log.entries(289, 321, Long.MAX_VALUE)).hasSize(32);
  }

  @Test
  void deletesOnlyFilesBeforeADurableStart() {
    writeFile(1, 1, 10);
    writeFile(1, 11, 20);
    store.compact(GROUP, 19);
    write(new LogWrite(GROUP, new HardState(1, 0, 20), null, List.of(), false));
    assertThat(storedIndexes()).hasSize(20);

    write(hardState(GROUP, 1, 0, 20));
    assertThat(storedIndexes()).startsWith(11L).endsWith(20L);
  }

  @Test
  void deletedFilesLeaveTheDisk() throws IOException {
    writeFile(1, 1, 10);
    writeFile(1, 11, 20);
    long before = countFiles(".sst");
    store.compact(GROUP, 19);
    write(hardState(GROUP, 1, 0, 20));

    awaitNoTrash();
    assertThat(countFiles(".sst")).isLessThan(before);
  }

  @ParameterizedTest
  @EnumSource
  void aDeletionThatACrashInterruptedIsFinishedBeforeTheLogOpens(LogLayout layout)
      throws IOException {
    writeFile(1, 1, 10);
    rocks.close();
    Path trash = directory.resolve("000003.sst.trash");
    // RocksDB would need seconds for this sparse file.
    try (RandomAccessFile file = new RandomAccessFile(trash.toFile(), "rw")) {
      file.setLength(1 << 30);
    }

    try (DiskLogStore reopened = DiskLogStore.open(directory, layout, OPTIONS)) {
      assertThat(trash).doesNotExist();
      assertThat(reopened.open(GROUP).entries(1, 11, Long.MAX_VALUE)).isEqualTo(entries(1, 1, 10));
    }
  }

  private void awaitNoTrash() throws IOException {
    while (countFiles(".trash") > 0) {
      assertThat(Thread.interrupted()).as("timed out").isFalse();
      LockSupport.parkNanos(100_000);
    }
  }

  private long countFiles(String suffix) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(suffix)).count();
    }
  }

  @Test
  void logsWithEqualOptionsHaveMemtablesOfDifferentSizes() {
    Set<Long> sizes = new HashSet<>();
    for (int i = 0; i < 20; i++) {
      try (RocksTuning tuning =
          RocksTuning.forLog(LogStoreOptions.DEFAULTS)
              .writingAhead(new NewestWal(directory, "log"), OPTIONS.maxWalBytes())) {
        sizes.add(tuning.families().get(Family.LOG.number()).getOptions().writeBufferSize());
      }
    }
    assertThat(sizes).hasSizeGreaterThan(1).allMatch(size -> size >= 14 << 20 && size <= 18 << 20);
  }

  @Test
  void groupsThatShareFilesDeleteTheirEntries() {
    store.open(GROUP + 1);
    writeFile(1, 1, 10);
    store.compact(GROUP, 9);
    write(hardState(GROUP, 1, 0, 10));
    assertThat(storedIndexes()).containsExactly(10L);
  }

  @ParameterizedTest
  @EnumSource
  void truncatedAndOverwrittenEntriesDoNotReappear(LogLayout next) {
    writeFile(1, 1, 10);
    writeFile(1, 11, 900);
    writeFile(2, 15, 20);
    store.compact(GROUP, 17);
    write(hardState(GROUP, 2, 0, 20));
    assertReopensWith(next, 18, 20);
  }

  @ParameterizedTest
  @EnumSource
  void leftoverEntriesBeforeASnapshotAreIgnored(LogLayout next) {
    writeFile(1, 1, 10);
    store.compact(GROUP, 5);
    write(snapshot(GROUP, 100, 2, List.of()));
    assertReopensWith(next, 101, 100);
  }

  /**
   * Appends an entry after reopening, and checks the log after reopening in the same layout and in
   * RocksDB.
   */
  private void assertReopensWith(LogLayout layout, long first, long last) {
    rocks.close();
    try (DiskLogStore reopened = DiskLogStore.open(directory, layout, OPTIONS)) {
      assertThat(reopened.open(GROUP).lastIndex()).isEqualTo(last);
      WriteCompletion completion = new WriteCompletion();
      reopened.write(List.of(append(GROUP, 2, last + 1, last + 1)), completion);
      completion.await();
    }
    for (LogLayout each : List.of(layout, LogLayout.ROCKSDB)) {
      try (DiskLogStore reopened = DiskLogStore.open(directory, each, OPTIONS)) {
        GroupLog found = reopened.open(GROUP);
        assertThat(found.entries(found.firstIndex(), found.lastIndex() + 1, Long.MAX_VALUE))
            .isEqualTo(entries(2, first, last + 1));
      }
    }
  }

  /** A backup from a crashed node's directory ends at the commit index in its files. */
  @Test
  void anUnsyncedCommitIndexReachesTheOperatingSystem() {
    write(append(GROUP, 1, 1, 3));
    write(new LogWrite(GROUP, new HardState(1, 0, 3), null, List.of(), false));
    try (RocksTable files =
        RocksTable.open(
            directory, "log", RocksTuning.forLog(OPTIONS).quiet(), RocksTable.Mode.READ_ONLY)) {
      assertThat(
              LogReport.read(new TableBackend(files), "log", GROUP, index -> {})
                  .hardState()
                  .commit())
          .isEqualTo(3);
    }
  }
}

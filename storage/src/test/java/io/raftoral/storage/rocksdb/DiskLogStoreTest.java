package io.raftoral.storage.rocksdb;

import static io.raftoral.storage.LogWrites.GROUP;
import static io.raftoral.storage.LogWrites.append;
import static io.raftoral.storage.LogWrites.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.LogModel;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.WriteCompletion;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.log.LogReport;
import io.raftoral.storage.log.StoredLogs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Guarantees of the disk log store beyond the contract: real syncs, group commit, and no
 * acknowledgement after a failure.
 */
class DiskLogStoreTest {
  @TempDir private Path temporary;
  private @Nullable DiskLogStore store;
  private @Nullable FaultyBackend disk;

  @AfterEach
  void closeStore() {
    if (store != null) {
      store.abandon();
    }
  }

  private DiskLogStore open() {
    DiskLogStore opened =
        DiskLogStore.open(
            temporary.resolve("log"),
            LogLayout.SEGMENTS,
            LogStoreOptions.DEFAULTS,
            files -> {
              FaultyBackend faulty = new FaultyBackend(files);
              disk = faulty;
              return faulty;
            });
    store = opened;
    return opened;
  }

  private FaultyBackend disk() {
    FaultyBackend present = disk;
    assertThat(present).isNotNull();
    return Objects.requireNonNull(present);
  }

  private static WriteCompletion write(LogStore store, LogWrite write) {
    WriteCompletion completion = new WriteCompletion();
    store.write(List.of(write), completion);
    return completion;
  }

  @Test
  void syncsOnlyWritesThatRequestIt() {
    DiskLogStore opened = open();
    opened.open(GROUP);
    for (int i = 1; i <= 10; i++) {
      write(opened, append(GROUP, 1, i, i)).await();
    }
    assertThat(opened.stats().syncs()).isEqualTo(10);
    write(opened, new LogWrite(GROUP, new HardState(1, 0, 5), null, List.of(), false)).await();
    assertThat(opened.stats().syncs()).isEqualTo(10);
  }

  @Test
  void oneSyncServesAllCallsAndGroupsThatWait() throws InterruptedException {
    DiskLogStore opened = open();
    opened.open(1);
    opened.open(2);
    CountDownLatch release = new CountDownLatch(1);
    disk().hang = release;
    List<WriteCompletion> completions = new ArrayList<>();
    completions.add(write(opened, append(1, 1, 1, 1)));
    disk().hanging.await();
    for (int i = 1; i <= 100; i++) {
      completions.add(write(opened, append(1, 1, i + 1, i + 1)));
      completions.add(write(opened, append(2, 1, i, i)));
    }
    disk().hang = null;
    release.countDown();
    completions.forEach(WriteCompletion::await);
    assertThat(opened.stats().syncs()).isEqualTo(2);
    assertThat(opened.stats().calls()).isEqualTo(201);
    assertThat(opened.stats().entries()).isEqualTo(201);
    assertThat(opened.stats().batchCalls().quantile(1)).isEqualTo(255);
  }

  @Test
  void aBatchIsBounded() throws InterruptedException {
    DiskLogStore opened =
        DiskLogStore.open(
            temporary.resolve("log"),
            LogLayout.SEGMENTS,
            LogStoreOptions.DEFAULTS.withMaxBatchBytes(10_000),
            files -> {
              FaultyBackend faulty = new FaultyBackend(files);
              disk = faulty;
              return faulty;
            });
    store = opened;
    opened.open(GROUP);
    CountDownLatch release = new CountDownLatch(1);
    disk().hang = release;
    List<WriteCompletion> completions = new ArrayList<>();
    completions.add(write(opened, append(GROUP, 1, 1, 1)));
    disk().hanging.await();
    for (int i = 2; i <= 11; i++) {
      Entry large = new Entry.Normal(1, i, new byte[4_000]);
      completions.add(write(opened, new LogWrite(GROUP, null, null, List.of(large), true)));
    }
    disk().hang = null;
    release.countDown();
    completions.forEach(WriteCompletion::await);
    assertThat(opened.stats().syncs()).isEqualTo(1 + 5);
  }

  @Test
  void afterAFailedSyncNothingIsEverAcknowledged() {
    DiskLogStore opened = open();
    opened.open(GROUP);
    write(opened, append(GROUP, 1, 1, 1)).await();
    disk().failingSyncs.set(1);
    assertThat(write(opened, append(GROUP, 1, 2, 2)).awaitFailure())
        .hasMessageContaining("Input/output error");
    assertThat(write(opened, append(GROUP, 1, 3, 3)).awaitFailure())
        .hasMessageContaining("Input/output error");
    assertThat(opened.stats().syncs()).as("the failed sync is not retried").isEqualTo(1);
    opened.abandon();
    // Entry 2 may have reached the disk. Entry 3 must not have been written.
    assertThat(open().open(GROUP).lastIndex()).isBetween(1L, 2L);
  }

  @Test
  void afterAFailedAppendNothingIsEverAcknowledged() {
    DiskLogStore opened = open();
    opened.open(GROUP);
    disk().failingAppends.set(1);
    assertThat(write(opened, append(GROUP, 1, 1, 1)).awaitFailure())
        .isInstanceOf(StorageException.class);
    assertThat(write(opened, append(GROUP, 1, 2, 2)).awaitFailure())
        .isInstanceOf(StorageException.class);
    assertThat(opened.stats().syncs()).isZero();
  }

  @Test
  void queuedWritesFailAfterASyncFailure() throws InterruptedException {
    DiskLogStore opened = open();
    opened.open(GROUP);
    CountDownLatch release = new CountDownLatch(1);
    disk().hang = release;
    disk().failingSyncs.set(1);
    List<WriteCompletion> completions = new ArrayList<>();
    completions.add(write(opened, append(GROUP, 1, 1, 1)));
    disk().hanging.await();
    for (int i = 2; i <= 20; i++) {
      completions.add(write(opened, append(GROUP, 1, i, i)));
    }
    disk().hang = null;
    release.countDown();
    for (WriteCompletion completion : completions) {
      assertThat(completion.awaitFailure()).hasMessageContaining("Input/output error");
    }
  }

  @Test
  void aThrowingCompletionCallbackFailsTheStore() {
    DiskLogStore opened = open();
    opened.open(GROUP);
    opened.write(
        List.of(append(GROUP, 1, 1, 1)),
        new LogStore.Completion() {
          @Override
          public void written() {
            throw new IllegalStateException("receiver is broken");
          }

          @Override
          public void failed(Throwable cause) {
            throw new AssertionError(cause);
          }
        });
    assertThat(write(opened, append(GROUP, 1, 2, 2)).awaitFailure())
        .hasMessageContaining("receiver is broken");
  }

  @Test
  void canBeAbandonedFromACompletionCallback() {
    DiskLogStore opened = open();
    opened.open(GROUP);
    WriteCompletion first = new WriteCompletion();
    opened.write(
        List.of(append(GROUP, 1, 1, 1)),
        new LogStore.Completion() {
          @Override
          public void written() {
            opened.abandon();
            first.written();
          }

          @Override
          public void failed(Throwable cause) {
            first.failed(cause);
          }
        });
    first.await();
    opened.abandon();
    assertThat(open().open(GROUP).lastIndex()).isEqualTo(1);
  }

  @Test
  void readersOfAKilledStoreGetAnExceptionAndTheDirectoryOpensAtOnce() throws Exception {
    try (ExecutorService readers = Executors.newFixedThreadPool(2)) {
      for (int round = 0; round < 5; round++) {
        DiskLogStore opened =
            DiskLogStore.open(
                temporary.resolve("log"),
                LogLayout.SEGMENTS,
                LogStoreOptions.DEFAULTS.withTailCacheBytes(0));
        store = opened;
        GroupLog log = opened.open(GROUP);
        if (log.lastIndex() == 0) {
          LogWrite write = append(GROUP, 1, 1, 500);
          write(opened, write).await();
          log.persisted(write);
        }
        CountDownLatch reading = new CountDownLatch(1);
        Future<?> reader =
            readers.submit(() -> {
              while (true) {
                assertThat(log.entries(1, 501, Long.MAX_VALUE)).hasSize(500);
                reading.countDown();
              }
            });
        reading.await();
        opened.abandon();
        assertThatThrownBy(reader::get)
            .isInstanceOf(ExecutionException.class)
            .cause()
            .isInstanceOfSatisfying(
                StorageException.class,
                e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.CLOSED));
      }
    }
    assertThat(open().open(GROUP).entries(1, 501, Long.MAX_VALUE)).isEqualTo(entries(1, 1, 500));
  }

  @Test
  void aSecondStoreOnTheSameDirectoryIsRefused() {
    open();
    assertThatThrownBy(() ->
            DiskLogStore.open(
                temporary.resolve("log"), LogLayout.SEGMENTS, LogStoreOptions.DEFAULTS))
        .isInstanceOfSatisfying(
            StorageException.class,
            e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.LOCKED));
  }

  /**
   * Writes {@code writes} batches of 500 entries, and compacts all but the newest {@code kept}
   * after each. An entry has 256 random bytes, so that compression does not hide what reaches the
   * SST files.
   */
  private DiskLogStore write(Path directory, long maxWalBytes, int writes, long kept) {
    DiskLogStore opened =
        DiskLogStore.open(
            directory, LogLayout.SEGMENTS, LogStoreOptions.DEFAULTS.withMaxWalBytes(maxWalBytes));
    store = opened;
    GroupLog log = opened.open(GROUP);
    Random random = new Random(1);
    long last = 0;
    for (int round = 0; round < writes; round++) {
      List<Entry> entries = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        byte[] data = new byte[256];
        random.nextBytes(data);
        entries.add(new Entry.Normal(1, ++last, data));
      }
      LogWrite write = new LogWrite(GROUP, new HardState(1, 0, 0), null, entries, true);
      write(opened, write).await();
      log.persisted(write);
      if (last > kept) {
        opened.compact(GROUP, last - kept);
      }
    }
    return opened;
  }

  private static long tableBytes(Path directory) throws IOException {
    long bytes = 0;
    try (var files = Files.newDirectoryStream(directory, "*.sst")) {
      for (Path file : files) {
        bytes += Files.size(file);
      }
    }
    return bytes;
  }

  @Test
  void entriesCompactedBeforeSegmentReuseAreWrittenOnce() throws IOException {
    Path directory = temporary.resolve("log");
    DiskLogStore opened = write(directory, 4 << 20, 300, 4_000);
    // About 40 MiB of entries were written in total.
    assertThat(opened.sizeBytes()).isBetween(1L << 20, 5L << 20);
    opened.close();
    assertThat(tableBytes(directory)).isLessThan(100_000);
    assertThat(open().open(GROUP).firstIndex()).isEqualTo(146_001);
  }

  @Test
  void appendsInvalidateTheReadAheadBuffer() {
    DiskLogStore opened =
        DiskLogStore.open(
            temporary.resolve("log"),
            LogLayout.SEGMENTS,
            LogStoreOptions.DEFAULTS.withTailCacheBytes(0));
    store = opened;
    GroupLog log = opened.open(GROUP);
    for (long index = 1; index <= 10; index += 2) {
      // The newest entry is always cached, so write two and read the first from disk.
      LogWrite write = append(GROUP, 1, index, index + 1);
      write(opened, write).await();
      log.persisted(write);
      assertThat(log.entries(index, index + 1, Long.MAX_VALUE)).isEqualTo(entries(1, index, index));
    }
  }

  @Test
  void readsALogThatSpansTablesAndSegments() throws IOException {
    Path directory = temporary.resolve("log");
    DiskLogStore written = write(directory, 1 << 20, 20, 10_000);
    written.compact(GROUP, 2_000);
    written.close();
    assertThat(tableBytes(directory)).isGreaterThan(1 << 20);
    GroupLog log = open().open(GROUP);
    assertThat(log.firstIndex()).isEqualTo(2_001);
    assertThat(log.lastIndex()).isEqualTo(10_000);
    for (long from = 2_001; from < 10_000; from += 333) {
      List<Entry> entries = log.entries(from, Math.min(from + 500, 10_001), Long.MAX_VALUE);
      assertThat(entries.getFirst().index()).isEqualTo(from);
      assertThat(entries).hasSize((int) Math.min(500, 10_001 - from));
    }
  }

  /** Reads the logs through the read-only inspection path. */
  private List<LogReport> inspect(List<LogModel> models) {
    Path directory = temporary.resolve("log");
    RocksTuning tuning = RocksTuning.forLog(LogStoreOptions.DEFAULTS).quiet();
    try (RocksTable files = RocksTable.open(directory, "log", tuning, RocksTable.Mode.READ_ONLY)) {
      StoredLogs stored = LogBackends.inspect(directory, "log", files);
      return models.stream()
          .map(model -> LogReport.read(stored, "log", model.group(), index -> {}))
          .toList();
    }
  }

  private static void assertSame(LogReport seen, GroupLog log) {
    assertThat(seen.hardState()).isEqualTo(log.hardState());
    assertThat(seen.firstIndex()).isEqualTo(log.firstIndex());
    assertThat(seen.lastIndex()).isEqualTo(log.lastIndex());
    assertThat(seen.lastTerm()).isEqualTo(log.term(log.lastIndex()));
  }

  /**
   * The cache is disabled, and the write-ahead log is so small that most entries move to the
   * tables. The store is sometimes migrated to the other layout.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("long")
  void entriesSurviveMovingFromSegmentsToRocksDbAndLayoutMigrations(long seed) {
    LogStoreOptions small =
        LogStoreOptions.DEFAULTS.withMaxWalBytes(48 << 10).withTailCacheBytes(0);
    List<LogModel> models =
        List.of(new LogModel(1, seed), new LogModel(2, -seed), new LogModel(3, 7 * seed));
    Random random = new Random(seed);
    for (int generation = 0; generation < 8; generation++) {
      LogLayout type = random.nextInt(3) == 0 ? LogLayout.ROCKSDB : LogLayout.SEGMENTS;
      List<LogReport> seen = generation == 0 ? List.of() : inspect(models);
      DiskLogStore opened = DiskLogStore.open(temporary.resolve("log"), type, small);
      store = opened;
      List<GroupLog> logs = models.stream().map(model -> opened.open(model.group())).toList();
      for (int i = 0; i < seen.size(); i++) {
        assertSame(seen.get(i), logs.get(i));
      }
      for (int step = random.nextInt(200); step >= 0; step--) {
        // The last group is rarely written, so its entries must always be moved before a segment is
        // reused.
        int chosen = random.nextInt(100) < 2 ? 2 : random.nextInt(2);
        LogModel model = models.get(chosen);
        GroupLog log = logs.get(chosen);
        switch (model.next()) {
          case LogModel.Operation.Compact compact -> opened.compact(model.group(), compact.index());
          case LogModel.Operation.Write operation -> {
            write(opened, operation.write()).await();
            log.persisted(operation.write());
          }
        }
        if (step % 20 == 0) {
          assertThat(model.matches(log))
              .as("seed %s, generation %s, group %s", seed, generation, model)
              .isTrue();
        }
      }
      if (random.nextBoolean()) {
        opened.close();
      } else {
        opened.abandon();
      }
    }
    DiskLogStore opened = DiskLogStore.open(temporary.resolve("log"), LogLayout.SEGMENTS, small);
    store = opened;
    assertThat(models).allMatch(model -> model.matches(opened.open(model.group())));
  }
}

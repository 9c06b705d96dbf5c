package io.raftoral.storage.rocksdb;

import static io.raftoral.storage.LogWrites.GROUP;
import static io.raftoral.storage.LogWrites.append;
import static io.raftoral.storage.LogWrites.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.WriteCompletion;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.log.GroupCommitLog;
import io.raftoral.storage.log.LogFormat;
import io.raftoral.storage.log.TableBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.RocksDB;

/**
 * RocksDB renames an obsolete write-ahead log, and then truncates it. A power failure may keep only
 * the truncation, which must not be confused with damage to a log that is still needed.
 */
@Timeout(120)
class OlderWalTest {
  private static final LogStoreOptions OPTIONS =
      LogStoreOptions.DEFAULTS.withWriteBufferBytes(256 << 10);

  @TempDir private Path temporary;

  /** A crashed log whose older write-ahead log has not been flushed. */
  private Path needed;

  /** The same log after the flush. */
  private Path flushed;

  private Path olderWal;
  private byte[] intact;
  private long lastIndex;

  @BeforeEach
  void writeTwoWals() throws IOException {
    flushed = Files.createDirectories(temporary.resolve("flushed/log"));
    AtomicBoolean blocks = new AtomicBoolean();
    Semaphore flushBegan = new Semaphore(0);
    Semaphore mayFlush = new Semaphore(0);
    NewestWal newest = new NewestWal(flushed, "log");
    RocksTuning tuning = RocksTuning.forLog(OPTIONS).writingAhead(newest, OPTIONS.maxWalBytes());
    try (AbstractEventListener gate =
        new AbstractEventListener(AbstractEventListener.EnabledEventCallback.ON_FLUSH_BEGIN) {
          @Override
          public void onFlushBegin(RocksDB db, FlushJobInfo info) {
            if (blocks.getAndSet(false)) {
              flushBegan.release();
              mayFlush.acquireUninterruptibly();
            }
          }
        }) {
      tuning.options().setListeners(List.of(newest, gate));
      RocksTable rocks = RocksTable.open(flushed, "log", tuning, RocksTable.Mode.CREATE);
      try {
        LogFormat.stamp(new TableBackend(rocks), LogFormat.PLAIN);
        new RocksFiles(flushed, "log").markCreated();
        GroupCommitLog store =
            new GroupCommitLog(
                new PlainBackend(rocks, newest, true),
                "log",
                false,
                OPTIONS.maxBatchBytes(),
                0,
                () -> {});
        GroupLog log = store.open(GROUP);
        blocks.set(true);
        appendDurably(store, log);
        Path first = newestWal();
        while (newestWal().equals(first)) {
          appendDurably(store, log);
        }
        flushBegan.acquireUninterruptibly();
        olderWal = first.getFileName();
        intact = Files.readAllBytes(first);
        needed = copy("needed");
        mayFlush.release();
        rocks.sync();
      } finally {
        mayFlush.release();
        rocks.close();
      }
    }
  }

  private void appendDurably(GroupCommitLog store, GroupLog log) {
    LogWrite write = append(GROUP, 1, lastIndex + 1, lastIndex + 100);
    lastIndex += 100;
    WriteCompletion completion = new WriteCompletion();
    store.write(List.of(write), completion);
    while (store.appendWaiting()) {
      store.syncAndAnswer();
    }
    completion.await();
    log.persisted(write);
  }

  private Path newestWal() throws IOException {
    try (Stream<Path> files = Files.list(flushed)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList().getLast();
    }
  }

  private Path copy(String name) throws IOException {
    Path source = temporary.resolve("flushed");
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.filter(each -> !each.toString().endsWith(".trash")).toList()) {
        Files.copy(file, temporary.resolve(name).resolve(source.relativize(file)));
      }
    }
    return temporary.resolve(name).resolve("log");
  }

  private void assertWhole(Path directory) {
    try (DiskLogStore store = DiskLogStore.open(directory, LogLayout.ROCKSDB, OPTIONS)) {
      GroupLog log = store.open(GROUP);
      assertThat(log.entries(1, log.lastIndex() + 1, Long.MAX_VALUE))
          .isEqualTo(entries(1, 1, lastIndex));
    }
  }

  private void assertRejectedEachTime(Path directory) {
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> DiskLogStore.open(directory, LogLayout.ROCKSDB, OPTIONS).close())
          .isInstanceOfSatisfying(
              StorageException.class,
              e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.DAMAGED));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 20, 32 << 10})
  void aTruncationMattersOnlyIfTheLogIsNeeded(int lostBytes) throws IOException {
    byte[] truncated = Arrays.copyOf(intact, intact.length - lostBytes);
    Files.write(flushed.resolve(olderWal), truncated);
    Files.write(needed.resolve(olderWal), truncated);

    assertWhole(flushed);
    if (lostBytes == 0) {
      assertWhole(needed);
    } else {
      assertRejectedEachTime(needed);
    }
  }

  /** RocksDB alone would take this for the end of the file. */
  @ParameterizedTest
  @ValueSource(ints = {1, 64})
  void aLastRecordWhoseLengthHasGrownIsRejected(int growth) throws IOException {
    int header = intact.length / (32 << 10) * (32 << 10);
    while (header + 7 + length(header) < intact.length) {
      header += 7 + length(header);
    }
    int grown = length(header) + growth;
    intact[header + 4] = (byte) grown;
    intact[header + 5] = (byte) (grown >> 8);
    Files.write(needed.resolve(olderWal), intact);

    assertRejectedEachTime(needed);
  }

  private int length(int header) {
    return Byte.toUnsignedInt(intact[header + 4]) | Byte.toUnsignedInt(intact[header + 5]) << 8;
  }
}

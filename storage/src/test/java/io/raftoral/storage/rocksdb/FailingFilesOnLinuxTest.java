package io.raftoral.storage.rocksdb;

import static io.raftoral.storage.LogWrites.GROUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StateStore.Batch;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.StorageException.Kind;
import io.raftoral.storage.WriteCompletion;
import io.raftoral.storage.disk.DiskLogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the real stores against kernel write errors. The database's next files are symlinked to
 * Linux devices that fail, which needs neither privileges nor a full disk. After the links are
 * removed, all acknowledged data must be present.
 */
@EnabledOnOs(OS.LINUX)
class FailingFilesOnLinuxTest {
  private static final int FILES = 60;
  private static final int ENTRIES = 400;

  /** The kinds of I/O failure. */
  enum FailingDevice {
    /** Every write fails with "no space left on device". */
    FULL("/dev/full", Kind.FULL),
    /** Every write fails with an I/O error, because a process's lowest addresses are unmapped. */
    ERROR_ON_WRITE("/proc/self/mem", Kind.IO),
    /** Writes succeed, and every sync fails. */
    ERROR_ON_SYNC("/dev/null", Kind.IO);

    private final Path device;
    private final Kind kind;

    FailingDevice(String device, Kind kind) {
      this.device = Path.of(device);
      this.kind = kind;
    }

    /** Links the next files that the database will create in {@code directory} to this device. */
    List<Path> inject(Path directory) throws IOException {
      long newest;
      try (Stream<Path> files = Files.list(directory)) {
        newest =
            files
                .map(file -> file.getFileName().toString())
                .filter(name -> name.matches("[0-9]{6}\\..*"))
                .mapToLong(name -> Long.parseLong(name.substring(0, 6)))
                .max()
                .orElseThrow();
      }
      List<Path> symlinks = new ArrayList<>();
      for (long number = newest + 1; number <= newest + FILES; number++) {
        for (String type : new String[] {"log", "sst"}) {
          Path file = directory.resolve(String.format("%06d.%s", number, type));
          symlinks.add(Files.createSymbolicLink(file, device));
        }
      }
      return symlinks;
    }

    /** Links the next write-ahead log segment to this device. */
    Path injectIntoWal(Path directory) throws IOException {
      Path wal = directory.resolveSibling(directory.getFileName() + ".wal");
      int next = 0;
      while (Files.exists(wal.resolve("segment-" + next))) {
        next++;
      }
      return Files.createSymbolicLink(wal.resolve("segment-" + next), device);
    }
  }

  /** Removes the fault, leaving empty files in place of the linked logs. */
  private static void removeFault(List<Path> symlinks) throws IOException {
    for (Path file : symlinks) {
      Files.deleteIfExists(file);
      if (!file.toString().endsWith(".sst")) {
        Files.createFile(file);
      }
    }
  }

  /** Makes the direct I/O probe fail, because these devices support only buffered writes. */
  private static Path withoutDirectIo(Path directory) throws IOException {
    Files.createDirectories(directory);
    Files.createSymbolicLink(directory.resolve(RocksTuning.DIRECT_IO_PROBE), Path.of("/dev/null"));
    return directory;
  }

  @TempDir private Path temporary;

  private static LogWrite write(long index) {
    byte[] data = new byte[10_000];
    new Random(index).nextBytes(data);
    return new LogWrite(
        GROUP, new HardState(1, 0, 0), null, List.of(new Entry.Normal(1, index, data)), true);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aTableWriteErrorFailsTheLogWithoutDataLoss(FailingDevice failingDevice) throws IOException {
    assertFailsWithoutDataLoss(failingDevice, LogLayout.SEGMENTS, failingDevice::inject);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aWriteErrorFailsTheRocksDbLogWithoutDataLoss(FailingDevice failingDevice)
      throws IOException {
    assertFailsWithoutDataLoss(failingDevice, LogLayout.ROCKSDB, failingDevice::inject);
  }

  @ParameterizedTest
  @EnumSource
  void aWalWriteErrorFailsTheLogWithoutDataLoss(FailingDevice failingDevice) throws IOException {
    assertFailsWithoutDataLoss(
        failingDevice,
        LogLayout.SEGMENTS,
        directory -> List.of(failingDevice.injectIntoWal(directory)));
  }

  /** Links a store's next files to a failing device. */
  private interface FaultInjector {
    List<Path> inject(Path directory) throws IOException;
  }

  private void assertFailsWithoutDataLoss(
      FailingDevice failingDevice, LogLayout type, FaultInjector injector) throws IOException {
    LogStoreOptions options =
        LogStoreOptions.DEFAULTS.withWriteBufferBytes(256 << 10).withMaxWalBytes(1 << 20);
    Path directory = withoutDirectIo(temporary.resolve("log"));
    DiskLogStore store = DiskLogStore.open(directory, type, options);
    store.open(GROUP);
    long acknowledged = 0;
    List<Path> symlinks = List.of();
    StorageException failure = null;
    for (long index = 1; failure == null && index <= ENTRIES; index++) {
      if (index == 10) {
        symlinks = injector.inject(directory);
      }
      WriteCompletion completion = new WriteCompletion();
      store.write(List.of(write(index)), completion);
      try {
        completion.await();
        acknowledged = index;
      } catch (AssertionError e) {
        assertThat(e.getCause()).isInstanceOf(StorageException.class);
        failure = (StorageException) e.getCause();
      }
    }
    StorageException reported = Objects.requireNonNull(failure, "nothing failed");
    assertThat(reported).hasMessageContaining(directory.toString());
    assertThat(reported.kind()).as(reported.getMessage()).isEqualTo(failingDevice.kind);
    WriteCompletion later = new WriteCompletion();
    store.write(List.of(write(acknowledged + 1)), later);
    assertThat(later.awaitFailure()).isInstanceOf(StorageException.class);
    store.abandon();

    removeFault(symlinks);
    DiskLogStore reopened = DiskLogStore.open(directory, type, options);
    GroupLog log = reopened.open(GROUP);
    assertThat(acknowledged).isGreaterThanOrEqualTo(9);
    assertThat(log.lastIndex()).isGreaterThanOrEqualTo(acknowledged);
    assertThat(log.entries(1, acknowledged + 1, Long.MAX_VALUE)).hasSize((int) acknowledged);
    WriteCompletion next = new WriteCompletion();
    reopened.write(List.of(write(log.lastIndex() + 1)), next);
    next.await();
    reopened.abandon();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void stateStoreRejectsWritesAndKeepsFlushedDataAfterAnIoError(FailingDevice failingDevice)
      throws IOException {
    Path directory = withoutDirectIo(temporary.resolve("state"));
    RocksStateStore store = RocksStateStore.open(directory);
    put(store, "flushed");
    store.flush();
    List<Path> symlinks = failingDevice.inject(directory);
    put(store, "lost");
    StorageException failure = catchThrowableOfType(StorageException.class, store::flush);
    assertThat(failure).hasMessageContaining(directory.toString());
    assertThat(failure.kind()).as(failure.getMessage()).isEqualTo(failingDevice.kind);
    assertThat(catchThrowableOfType(StorageException.class, () -> put(store, "more"))).isNotNull();
    store.abandon();

    removeFault(symlinks);
    RocksStateStore reopened = RocksStateStore.open(directory);
    assertThat(reopened.get("flushed".getBytes(UTF_8))).isEqualTo("flushed".getBytes(UTF_8));
    put(reopened, "more");
    reopened.flush();
    reopened.close();
  }

  private static void put(RocksStateStore store, String text) {
    Batch batch = store.newBatch();
    batch.put(text.getBytes(UTF_8), text.getBytes(UTF_8));
    store.write(batch);
  }

  @Test
  void rejectsAReadOnlySystemDirectory() {
    Identity identity = new Identity("c", "n1", 1, new TreeMap<>(Map.of("n1", 1L)));
    // Not even root creates files there.
    Path directory = Path.of("/sys/kernel");
    StorageException refused =
        catchThrowableOfType(StorageException.class, () -> DataDirectory.open(directory, identity));
    assertThat(refused).hasMessageContaining("/sys/kernel");
    assertThat(refused.kind()).isEqualTo(Kind.READ_ONLY);
  }
}

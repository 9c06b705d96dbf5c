package io.raftoral.storage.rocksdb;

import static io.raftoral.storage.LogWrites.append;
import static io.raftoral.storage.LogWrites.snapshot;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StateStore.Batch;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.WriteCompletion;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.log.LogReport;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.TableStateStore;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class InspectorTest {
  private static final Identity N1 = new Identity("shop", "n1", 1, new TreeMap<>(Map.of("n1", 1L)));

  @TempDir private Path temporary;
  private Path directory;

  @BeforeEach
  void chooseDirectory() {
    directory = temporary.resolve("data");
  }

  private static void write(DiskLogStore store, GroupLog log, LogWrite write) {
    WriteCompletion completion = new WriteCompletion();
    store.write(List.of(write), completion);
    completion.await();
    log.persisted(write);
  }

  private static Map<String, Long> files(Path directory) throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        sizes.put(directory.relativize(file).toString(), Files.size(file));
      }
    }
    return sizes;
  }

  @ParameterizedTest
  @EnumSource
  void inspectsARunningNodeWithoutModifyingFiles(LogLayout type) throws IOException {
    try (DataDirectory data = DataDirectory.open(directory, N1);
        DiskLogStore store = DiskLogStore.open(data.logPath(), type, LogStoreOptions.DEFAULTS);
        RocksStateStore state = RocksStateStore.open(data.statePath())) {
      GroupLog group1 = store.open(1);
      GroupLog group7 = store.open(7);
      write(store, group1, append(1, 2, 1, 10));
      store.compact(1, 4);
      write(store, group1, new LogWrite(1, new HardState(3, 2, 9), null, List.of(), true));
      write(store, group7, snapshot(7, 50, 6, List.of()));
      Batch batch = state.newBatch();
      batch.put("applied".getBytes(UTF_8), "9".getBytes(UTF_8));
      state.write(batch);
      state.flush();
      Map<String, Long> before = files(directory);
      try (Inspector inspector = Inspector.open(directory)) {
        assertThat(inspector.identity()).isEqualTo(N1);
        assertThat(inspector.groups()).containsExactly(1L, 7L);
        LogReport report = inspector.group(1);
        assertThat(report.hardState()).isEqualTo(new HardState(3, 2, 9));
        assertThat(List.of(report.firstIndex(), report.lastIndex(), report.lastTerm()))
            .containsExactly(5L, 10L, 2L);
        assertThat(report.bytes()).isPositive();
        assertThat(inspector.group(7).snapshot().index()).isEqualTo(50);
        assertThat(inspector.group(7).lastTerm()).isEqualTo(6);
        assertThat(inspector.state().get("applied".getBytes(UTF_8))).isEqualTo("9".getBytes(UTF_8));
        List<String> keys = new ArrayList<>();
        inspector
            .state()
            .scan(new byte[0], new byte[] {'z'}, (key, value) -> keys.add(new String(key, UTF_8)));
        assertThat(keys).containsExactly("applied");
      }
      assertThat(files(directory)).isEqualTo(before);
    }
  }

  @Test
  void verifiesEveryRecordAndReportsProgress() {
    try (DataDirectory data = DataDirectory.open(directory, N1);
        DiskLogStore store =
            DiskLogStore.open(data.logPath(), LogLayout.SEGMENTS, LogStoreOptions.DEFAULTS);
        RocksStateStore state = RocksStateStore.open(data.statePath())) {
      write(store, store.open(1), append(1, 1, 1, 25_000));
      state.flush();
    }
    List<String> progress = new ArrayList<>();
    try (Inspector inspector = Inspector.open(directory)) {
      inspector.verify((what, done) -> progress.add(what + " " + done));
    }
    assertThat(progress)
        .containsExactly(
            "log of group 1: entries 10000",
            "log of group 1: entries 20000",
            "log of group 1: entries 25000",
            "log: table files 1",
            "state: table files 1",
            "state: records 0");
  }

  @Test
  void reportsAVerifiedLogAfterTheNodeHasTruncatedItsFiles() throws IOException {
    try (DataDirectory data = DataDirectory.open(directory, N1);
        DiskLogStore store =
            DiskLogStore.open(data.logPath(), LogLayout.ROCKSDB, LogStoreOptions.DEFAULTS);
        RocksStateStore state = RocksStateStore.open(data.statePath())) {
      GroupLog group = store.open(1);
      // More than the block cache holds.
      for (long index = 1; index <= 20; index++) {
        List<Entry> entry = List.of(new Entry.Normal(1, index, new byte[1 << 20]));
        write(store, group, new LogWrite(1, new HardState(1, 0, 0), null, entry, true));
      }
      state.flush();
    }
    // Reopening moves the entries from the write-ahead log to a table file.
    Path log = directory.resolve("log");
    DiskLogStore.open(log, LogLayout.ROCKSDB, LogStoreOptions.DEFAULTS).close();
    try (Inspector inspector = Inspector.open(directory)) {
      inspector.verify((what, done) -> {});
      for (String name : files(log).keySet()) {
        if (name.endsWith(".sst")) {
          Files.write(log.resolve(name), new byte[0]);
        }
      }
      assertThat(inspector.group(1).lastIndex()).isEqualTo(20);
    }
  }

  @Test
  void findsAFlippedBitInATableFileOfTheState() throws IOException {
    DataDirectory.open(directory, N1).close();
    DiskLogStore.open(directory.resolve("log"), LogLayout.SEGMENTS, LogStoreOptions.DEFAULTS)
        .close();
    RocksTable table =
        RocksTable.open(
            Files.createDirectories(directory.resolve("state")),
            "state",
            RocksTuning.forState(RocksStateStore.WRITE_BUFFER_BYTES),
            RocksTable.Mode.CREATE);
    RawBatch batch = new RawBatch();
    for (int i = 0; i < 1_000; i++) {
      batch.put(Family.STATE, ("key " + i).getBytes(UTF_8), new byte[100]);
    }
    table.append(batch);
    table.flushTables(Family.STATE);
    TableStateStore.stamp(table);
    table.close();
    Path sst;
    try (Stream<Path> files = Files.list(directory.resolve("state"))) {
      sst =
          files
              .filter(file -> file.toString().endsWith(".sst"))
              .max(Comparator.comparingLong(file -> file.toFile().length()))
              .orElseThrow();
    }
    try (RandomAccessFile file = new RandomAccessFile(sst.toFile(), "rw")) {
      file.seek(5_000);
      int originalByte = file.read();
      file.seek(5_000);
      file.write(originalByte ^ 0x10);
    }
    try (Inspector inspector = Inspector.open(directory)) {
      assertThatThrownBy(() -> inspector.verify((what, done) -> {}))
          .isInstanceOfSatisfying(
              StorageException.class,
              e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.DAMAGED))
          .hasMessageContaining("state store");
    }
  }

  @Test
  void retriesWhenTheNodeDeletesAFileConcurrently() throws IOException {
    DataDirectory.open(directory, N1).close();
    DiskLogStore.open(directory.resolve("log"), LogLayout.SEGMENTS, LogStoreOptions.DEFAULTS)
        .close();
    int[] attempts = new int[1];
    try (RocksStateStore state = RocksStateStore.open(directory.resolve("state"))) {
      Batch batch = state.newBatch();
      batch.put("old".getBytes(UTF_8), new byte[10_000]);
      state.write(batch);
      state.flush();
      List<String> found =
          Inspector.inspect(
              directory,
              inspector -> {
                if (attempts[0]++ == 0) {
                  try (StateStore.Replacement replacement =
                      state.replace(new byte[0], new byte[] {'z'})) {
                    replacement.put("new".getBytes(UTF_8), new byte[10_000]);
                    replacement.install();
                  }
                }
                List<String> keys = new ArrayList<>();
                inspector
                    .state()
                    .scan(
                        new byte[0],
                        new byte[] {'z'},
                        (key, value) -> keys.add(new String(key, UTF_8)));
                return keys;
              });
      assertThat(found).containsExactly("new");
      assertThat(attempts[0]).isEqualTo(2);
    }
  }

  @Test
  void reportsCorruptionThatRecursOnRetry() throws IOException {
    DataDirectory.open(directory, N1).close();
    DiskLogStore.open(directory.resolve("log"), LogLayout.SEGMENTS, LogStoreOptions.DEFAULTS)
        .close();
    RocksStateStore.open(directory.resolve("state")).close();
    int[] attempts = new int[1];
    assertThatThrownBy(() ->
            Inspector.inspect(
                directory,
                inspector -> {
                  attempts[0]++;
                  throw new StorageException(StorageException.Kind.DAMAGED, "damaged");
                }))
        .hasMessage("damaged");
    assertThat(attempts[0]).isEqualTo(2);
  }

  @Test
  void refusesAStateWhoseSnapshotIsOnlyPartlyInstalled() throws IOException {
    try (DataDirectory data = DataDirectory.open(directory, N1);
        DiskLogStore _ =
            DiskLogStore.open(data.logPath(), LogLayout.SEGMENTS, LogStoreOptions.DEFAULTS);
        RocksStateStore _ = RocksStateStore.open(data.statePath())) {
      IncomingRange range = IncomingRange.create(data.statePath(), new byte[] {1}, new byte[] {2});
      Inspector.open(directory).close();

      range.commit();
      assertThatThrownBy(() -> Inspector.open(directory))
          .hasMessageContaining("is installing a snapshot");
    }
  }

  @Test
  void rejectsADirectoryWithoutNodeData() throws IOException {
    Files.createDirectories(directory);
    assertThatThrownBy(() -> Inspector.open(directory)).isInstanceOf(StorageException.class);
    assertThatThrownBy(() -> Inspector.open(directory.resolve("nowhere")))
        .isInstanceOf(StorageException.class);
    DataDirectory.open(directory, N1).close();
    assertThatThrownBy(() -> Inspector.open(directory))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("log");
  }
}

package io.raftoral.storage.rocksdb;

import static io.raftoral.storage.LogWrites.GROUP;
import static io.raftoral.storage.LogWrites.append;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StateStore.Batch;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.StorageException.Kind;
import io.raftoral.storage.WriteCompletion;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.log.LogRecords;
import io.raftoral.storage.table.RawBatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Flips bits in, truncates and deletes real RocksDB files. Either the corruption is detected, or
 * all acknowledged data is read back intact.
 *
 * <p>{@code -Draftoral.storage.flips=N} sets how many bits are flipped per file.
 */
class DamagedFilesTest {
  private static final int FLIPS_PER_FILE = Integer.getInteger("raftoral.storage.flips", 4);

  /** Small tables, so that there are table files as well as a write-ahead log. */
  private static final LogStoreOptions LOG_OPTIONS =
      LogStoreOptions.DEFAULTS.withWriteBufferBytes(64 << 10).withMaxWalBytes(64 << 10);

  private static final long STATE_BUFFER_BYTES = 64 << 10;

  /** The head of a file of the write-ahead log, which is durable before any record is written. */
  private static final int WAL_HEADER_BYTES = 4096;

  @TempDir private Path temporary;

  /** The acknowledged content of a log. */
  private record Image(HardState hardState, List<Entry> entries) {}

  private Path writeLog(LogLayout type) {
    Path directory = temporary.resolve("whole/log");
    DiskLogStore store = DiskLogStore.open(directory, type, LOG_OPTIONS);
    GroupLog log = store.open(GROUP);
    for (int i = 0; i < 30; i++) {
      LogWrite write = append(GROUP, 1 + i / 10, 1 + 50L * i, 50 + 50L * i);
      WriteCompletion completion = new WriteCompletion();
      store.write(List.of(write), completion);
      completion.await();
      log.persisted(write);
    }
    store.compact(GROUP, 300);
    LogWrite vote = new LogWrite(GROUP, new HardState(4, 2, 1_400), null, List.of(), true);
    WriteCompletion completion = new WriteCompletion();
    store.write(List.of(vote), completion);
    completion.await();
    store.abandon();
    return directory;
  }

  private Image readLog(Path directory, LogLayout type) {
    DiskLogStore store = DiskLogStore.open(directory, type, LOG_OPTIONS.withTailCacheBytes(0));
    try {
      GroupLog log = store.open(GROUP);
      return new Image(
          log.hardState(), log.entries(log.firstIndex(), log.lastIndex() + 1, Long.MAX_VALUE));
    } finally {
      store.abandon();
    }
  }

  private static List<Path> files(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> !file.getFileName().toString().startsWith("LOG"))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path copy(Path directory) throws IOException {
    Path parent = Files.createTempDirectory(temporary, "copy");
    Path copy = Files.createDirectory(parent.resolve(directory.getFileName()));
    for (Path file : files(directory)) {
      Files.copy(file, copy.resolve(file.getFileName()));
    }
    for (String suffix : List.of(".created", ".newest")) {
      String markerName = directory.getFileName() + suffix;
      if (Files.exists(directory.resolveSibling(markerName))) {
        Files.copy(directory.resolveSibling(markerName), parent.resolve(markerName));
      }
    }
    if (Files.exists(wal(directory))) {
      Files.createDirectory(wal(copy));
      for (Path file : files(wal(directory))) {
        Files.copy(file, wal(copy).resolve(file.getFileName()));
      }
    }
    return copy;
  }

  /** The write-ahead log of the log store. */
  private static Path wal(Path directory) {
    return directory.resolveSibling(directory.getFileName() + ".wal");
  }

  private static List<Path> withWal(Path directory) {
    List<Path> all = new ArrayList<>(files(directory));
    all.addAll(files(wal(directory)));
    return all;
  }

  /** Maps {@code file} of the store in {@code original} to its path in the copy. */
  private static Path pathInCopy(Path copy, Path original, Path file) {
    return file.startsWith(original)
        ? copy.resolve(original.relativize(file))
        : wal(copy).resolve(wal(original).relativize(file));
  }

  private static void flip(Path file, Random random) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    if (bytes.length > 0) {
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, bytes);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aFlippedBitInTheLogIsNoticedOrHarmless(LogLayout type) throws IOException {
    Path original = writeLog(type);
    Image expected = readLog(copy(original), type);
    assertThat(expected.entries()).hasSize(1_200);
    assertThat(expected.hardState()).isEqualTo(new HardState(4, 2, 1_400));
    Random random = new Random(7);
    Map<String, Integer> outcomes = new TreeMap<>();
    for (Path file : withWal(original)) {
      for (int i = 0; i < FLIPS_PER_FILE; i++) {
        Path damaged = copy(original);
        flip(pathInCopy(damaged, original, file), random);
        String outcome;
        try {
          assertThat(readLog(damaged, type))
              .as("after a flip in " + file.getFileName())
              .isEqualTo(expected);
          outcome = "harmless";
        } catch (StorageException e) {
          assertThat(e).hasMessageContaining(damaged.toString());
          outcome = e.kind().toString();
        }
        outcomes.merge(kindOf(file) + " " + outcome, 1, Integer::sum);
      }
    }
    System.out.println("flips in the log of " + type + ": " + outcomes);
    assertThat(outcomes).containsKeys(writeAheadFile(type) + " DAMAGED", "sst DAMAGED");
  }

  /** Returns the {@link #kindOf kind} of the layout's write-ahead log files. */
  private static String writeAheadFile(LogLayout type) {
    return switch (type) {
      case SEGMENTS -> "segment";
      case ROCKSDB -> "log";
    };
  }

  private static String kindOf(Path file) {
    String name = file.getFileName().toString();
    int dot = name.indexOf('.');
    return dot >= 0 ? name.substring(dot + 1) : name.replaceAll("-.*", "");
  }

  @ParameterizedTest
  @EnumSource
  void recoveryDropsATornUnacknowledgedRecord(LogLayout type) throws IOException {
    Path original = writeLog(type);
    Image expected = readLog(copy(original), type);
    Path torn = copy(original);
    DiskLogStore store = DiskLogStore.open(torn, type, LOG_OPTIONS);
    GroupLog log = store.open(GROUP);
    Map<Path, byte[]> before = new TreeMap<>();
    Path synced = torn.resolve("SYNCED");
    byte[] syncedBefore = Files.exists(synced) ? Files.readAllBytes(synced) : new byte[0];
    for (Path file : writeAheadFiles(torn, type)) {
      before.put(file, Files.readAllBytes(file));
    }
    WriteCompletion completion = new WriteCompletion();
    store.write(List.of(append(GROUP, 4, log.lastIndex() + 1, log.lastIndex() + 20)), completion);
    completion.await();
    store.abandon();
    // Simulate a power loss during the sync: only a prefix of the changed bytes reached the disk.
    Files.write(synced, syncedBefore);
    int tornCopies = 0;
    for (Path file : writeAheadFiles(torn, type)) {
      byte[] after = Files.readAllBytes(file);
      byte[] old = before.getOrDefault(file, new byte[0]);
      int first = Arrays.mismatch(old, after);
      for (int end = first; first >= 0 && end < first + 1_000; end += 173) {
        Path tornCopy = copy(torn);
        // A growing file's new size may reach the disk before or after its content.
        byte[] content =
            type == LogLayout.SEGMENTS
                ? tornOverwrite(old, after, end)
                : Arrays.copyOf(
                    Arrays.copyOf(after, end), tornCopies % 2 == 0 ? end : after.length);
        Files.write(pathInCopy(tornCopy, torn, file), content);
        assertThat(readLog(tornCopy, type)).isEqualTo(expected);
        tornCopies++;
      }
    }
    assertThat(tornCopies).isPositive();
  }

  private static List<Path> writeAheadFiles(Path store, LogLayout type) {
    return withWal(store).stream()
        .filter(file -> kindOf(file).equals(writeAheadFile(type)))
        .toList();
  }

  /**
   * Simulates a torn overwrite: the header and the bytes before {@code end} are new, and the rest
   * is old.
   */
  private static byte[] tornOverwrite(byte[] old, byte[] after, int end) {
    byte[] tornBytes = after.clone();
    for (int at = Math.max(end, WAL_HEADER_BYTES); at < after.length; at++) {
      tornBytes[at] = at < old.length ? old[at] : 0;
    }
    return tornBytes;
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void everyMissingFileOfTheLogIsNoticedOrHarmless(LogLayout type) throws IOException {
    Path original = writeLog(type);
    Image expected = readLog(copy(original), type);
    Map<String, Integer> outcomes = new TreeMap<>();
    for (Path file : withWal(original)) {
      Path damaged = copy(original);
      Files.delete(pathInCopy(damaged, original, file));
      String outcome;
      try {
        assertThat(readLog(damaged, type)).as("without " + file.getFileName()).isEqualTo(expected);
        outcome = "harmless";
      } catch (StorageException e) {
        assertThat(e.kind()).isEqualTo(Kind.DAMAGED);
        outcome = "DAMAGED";
      }
      outcomes.merge(kindOf(file) + " " + outcome, 1, Integer::sum);
    }
    System.out.println("missing files of the log of " + type + ": " + outcomes);
    assertThat(outcomes)
        .containsKeys(
            "CURRENT DAMAGED",
            "MANIFEST DAMAGED",
            "sst DAMAGED",
            writeAheadFile(type) + " DAMAGED");
  }

  @ParameterizedTest
  @EnumSource
  void aDeletedLogStoreIsNotTreatedAsNew(LogLayout type) throws IOException {
    Path copy = copy(writeLog(type));
    for (Path file : files(copy)) {
      Files.delete(file);
    }
    assertThatThrownBy(() -> DiskLogStore.open(copy, type, LOG_OPTIONS))
        .isInstanceOfSatisfying(
            StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.DAMAGED))
        .hasMessageContaining("CURRENT");
    Files.delete(copy);
    assertThatThrownBy(() -> DiskLogStore.open(copy, type, LOG_OPTIONS))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("directory " + copy);
  }

  private Path writeState(List<byte[]> values) {
    Path original = temporary.resolve("whole/state");
    RocksStateStore store = RocksStateStore.open(original, STATE_BUFFER_BYTES);
    Random content = new Random(11);
    for (int i = 0; i < 400; i++) {
      byte[] value = new byte[1_000];
      content.nextBytes(value);
      values.add(value);
      Batch batch = store.newBatch();
      batch.put(key(i), value);
      batch.put("applied".getBytes(UTF_8), key(i));
      store.write(batch);
    }
    store.flush();
    store.abandon();
    return original;
  }

  @Test
  void everyMissingFileOfTheStateIsNoticedOrHarmless() throws IOException {
    List<byte[]> values = new ArrayList<>();
    Path original = writeState(values);
    for (Path file : files(original)) {
      Path damaged = copy(original);
      Files.delete(damaged.resolve(file.getFileName()));
      try {
        assertThat(checkPrefix(damaged, values))
            .as("without " + file.getFileName())
            .isEqualTo(values.size());
        assertThat(kindOf(file)).isNotIn("CURRENT", "MANIFEST", "sst");
      } catch (StorageException e) {
        assertThat(e.kind()).isEqualTo(Kind.DAMAGED);
      }
    }
  }

  @Test
  void rejectsAStateStoreWithAMissingBlobFile() throws IOException {
    Path original = writeState(new ArrayList<>());
    // An interrupted compaction may have left unreferenced blob files.
    List<String> needed = new ArrayList<>();
    RocksStateStore store = RocksStateStore.open(copy(original), STATE_BUFFER_BYTES);
    store.table().visitFiles(needed::addAll);
    store.abandon();
    List<Path> valueFiles =
        files(original).stream()
            .filter(file ->
                kindOf(file).equals("blob") && needed.contains(file.getFileName().toString()))
            .toList();
    assertThat(valueFiles).isNotEmpty();
    for (Path file : valueFiles) {
      Path damaged = copy(original);
      Files.delete(damaged.resolve(file.getFileName()));
      assertThatThrownBy(() -> RocksStateStore.open(damaged, STATE_BUFFER_BYTES).abandon())
          .isInstanceOfSatisfying(
              StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.DAMAGED))
          .hasMessageContaining(file.getFileName().toString());
    }
  }

  @Test
  @Tag("long")
  void aFlippedBitInTheStateIsNoticedOrHarmless() throws IOException {
    List<byte[]> values = new ArrayList<>();
    Path original = writeState(values);
    Random random = new Random(13);
    Map<String, Integer> outcomes = new TreeMap<>();
    for (Path file : files(original)) {
      for (int i = 0; i < FLIPS_PER_FILE; i++) {
        Path damaged = copy(original);
        flip(damaged.resolve(file.getFileName()), random);
        String outcome;
        try {
          assertThat(checkPrefix(damaged, values))
              .as("after a flip in " + file)
              .isEqualTo(values.size());
          outcome = "harmless";
        } catch (StorageException e) {
          assertThat(e).hasMessageContaining(damaged.toString());
          outcome = e.kind().toString();
        }
        outcomes.merge(kindOf(file) + " " + outcome, 1, Integer::sum);
      }
    }
    System.out.println("flips in the state: " + outcomes);
    assertThat(outcomes).containsKeys("sst DAMAGED", "MANIFEST DAMAGED");
  }

  @Test
  void rejectsAManifestThatWouldHangRocksDb() throws IOException {
    List<byte[]> values = new ArrayList<>();
    Path state = writeState(values);
    Path manifest =
        files(state).stream()
            .filter(file -> kindOf(file).equals("MANIFEST"))
            .findFirst()
            .orElseThrow();
    byte[] bytes = Files.readAllBytes(manifest);
    // Change the first record's type from "full" to "recyclable full".
    bytes[6] ^= 4;
    Files.write(manifest, bytes);

    assertThatThrownBy(() -> RocksStateStore.open(state, STATE_BUFFER_BYTES))
        .isInstanceOfSatisfying(
            StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.DAMAGED))
        .hasMessageContaining("RocksDB manifest")
        .hasMessageContaining(state.toString());
  }

  @Test
  void stateRecoversToTheLastFlush() throws IOException {
    Path original = temporary.resolve("whole/state");
    List<byte[]> values = new ArrayList<>();
    for (int flushed = 0; flushed < 60; flushed += 20) {
      RocksStateStore store = RocksStateStore.open(original, STATE_BUFFER_BYTES);
      values.subList(flushed, values.size()).clear();
      for (int i = flushed; i < flushed + 40; i++) {
        byte[] value = ("value " + i).repeat(20).getBytes(UTF_8);
        values.add(value);
        Batch batch = store.newBatch();
        batch.put(key(i), value);
        batch.put("applied".getBytes(UTF_8), key(i));
        store.write(batch);
        if (i == flushed + 19) {
          store.flush();
        }
      }
      store.abandon();
      assertThat(checkPrefix(original, values)).isEqualTo(flushed + 20);
    }
  }

  private static byte[] key(int i) {
    return String.format("key %06d", i).getBytes(UTF_8);
  }

  /** Checks that the state contains exactly the batches up to its applied index. */
  private static int checkPrefix(Path directory, List<byte[]> values) {
    RocksStateStore store = RocksStateStore.open(directory, STATE_BUFFER_BYTES);
    try {
      byte @Nullable [] applied = store.get("applied".getBytes(UTF_8));
      int count =
          applied == null ? 0 : Integer.parseInt(new String(applied, UTF_8).substring(4)) + 1;
      List<byte[]> seen = new ArrayList<>();
      store.scan(
          key(0),
          key(999_999),
          (key, value) -> {
            assertThat(key).isEqualTo(key(seen.size()));
            return seen.add(value);
          });
      assertThat(seen).hasSize(count);
      for (int i = 0; i < count; i++) {
        assertThat(seen.get(i)).isEqualTo(values.get(i));
        assertThat(store.get(key(i))).isEqualTo(values.get(i));
      }
      return count;
    } finally {
      store.abandon();
    }
  }

  @ParameterizedTest
  @EnumSource
  void detectsAMissingEntryAtAnyPosition(LogLayout type) throws IOException {
    Path original = writeLog(type);
    for (long index : new long[] {301, 777, 1_400}) {
      Path damaged = copy(original);
      RawBatch batch = new RawBatch();
      LogRecords.cut(batch, GROUP, index, index + 1);
      DiskLogStore.open(
              damaged,
              type,
              LOG_OPTIONS,
              files -> {
                files.append(batch);
                files.sync();
                return files;
              })
          .abandon();
      assertThatThrownBy(() -> readLog(damaged, type))
          .isInstanceOfSatisfying(
              StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.DAMAGED))
          .hasMessageContaining("entries " + index + " to " + index + " of group 1 are missing");
    }
  }

  private static void appendDurably(DiskLogStore store, GroupLog log, int entries) {
    LogWrite write = append(GROUP, 1, log.lastIndex() + 1, log.lastIndex() + entries);
    WriteCompletion completion = new WriteCompletion();
    store.write(List.of(write), completion);
    completion.await();
    log.persisted(write);
  }

  /** Returns the directory of a killed process whose entries are only in its write-ahead log. */
  private Path crashAfter(int writes, LogLayout type) {
    Path directory = temporary.resolve("crashed/log");
    DiskLogStore store = DiskLogStore.open(directory, type, LOG_OPTIONS);
    GroupLog log = store.open(GROUP);
    for (int i = 0; i < writes; i++) {
      appendDurably(store, log, 1);
    }
    store.abandon();
    return directory;
  }

  private void assertNoticedOrHarmless(Path directory, LogLayout type, int entries, String damage) {
    try {
      assertThat(readLog(directory, type).entries()).as(damage).hasSize(entries);
    } catch (StorageException e) {
      assertThat(e.kind()).as(damage).isEqualTo(Kind.DAMAGED);
    }
  }

  /** Sweeps the record headers, which random flips rarely hit. */
  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void damageToTheNewestRecordsIsNoticedOrHarmless(LogLayout type) throws IOException {
    Path original = crashAfter(3, type);
    Path file = writeAheadFiles(original, type).getLast();
    byte[] intact = Files.readAllBytes(file);
    boolean segments = type == LogLayout.SEGMENTS;
    int start = segments ? WAL_HEADER_BYTES : 0;
    // Damaged segments take much longer to open.
    int end = segments ? start + 4 * FLIPS_PER_FILE : intact.length;
    for (int at = start; at < Math.min(end, intact.length); at++) {
      byte[] flipped = intact.clone();
      flipped[at] ^= 4;
      Path damaged = copy(original);
      Files.write(pathInCopy(damaged, original, file), flipped);
      assertNoticedOrHarmless(damaged, type, 3, "a flip at " + at);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aWriteAheadFileThatIsEmptiedAfterACrashIsNoticed(LogLayout type) throws IOException {
    Path directory = crashAfter(3, type);
    Files.write(writeAheadFiles(directory, type).getLast(), new byte[0]);
    assertThatThrownBy(() -> readLog(directory, type))
        .isInstanceOfSatisfying(
            StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.DAMAGED));
  }

  /** Older releases do not record the synced length, and a power failure can lose it. */
  @ParameterizedTest
  @ValueSource(ints = {0, 4, 5, 6, 7})
  void laterRecordsRevealDamageWithoutTheSyncedLength(int at) throws IOException {
    Path directory = crashAfter(3, LogLayout.ROCKSDB);
    Files.deleteIfExists(directory.resolve("SYNCED"));
    Path file = writeAheadFiles(directory, LogLayout.ROCKSDB).getLast();
    byte[] bytes = Files.readAllBytes(file);
    bytes[at] ^= 4;
    Files.write(file, bytes);
    assertThatThrownBy(() -> readLog(directory, LogLayout.ROCKSDB))
        .hasMessageContaining(file.toString());
  }

  /** Until a sync returns, sectors may reach the disk in any order. */
  @Test
  void recoveryDropsUnsyncedRecordsWhoseFirstSectorWasNotWritten() throws IOException {
    Path directory = temporary.resolve("log");
    DiskLogStore store = DiskLogStore.open(directory, LogLayout.ROCKSDB);
    GroupLog log = store.open(GROUP);
    appendDurably(store, log, 1);
    Path file = writeAheadFiles(directory, LogLayout.ROCKSDB).getLast();
    int syncedBytes = (int) Files.size(file);
    byte[] synced = Files.readAllBytes(directory.resolve("SYNCED"));
    appendDurably(store, log, 20);
    appendDurably(store, log, 1);
    store.abandon();
    byte[] bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, syncedBytes, 512, (byte) 0);
    Files.write(file, bytes);

    // The same gap in synced records is corruption.
    assertThatThrownBy(() -> readLog(directory, LogLayout.ROCKSDB))
        .hasMessageContaining(file.toString());
    Files.write(directory.resolve("SYNCED"), synced);
    assertThat(readLog(directory, LogLayout.ROCKSDB).entries()).hasSize(1);
  }

  @Test
  void aLogThatWasEmptiedUnderAnOlderReleaseIsNotTakenForATornWrite() throws IOException {
    Path directory = crashAfter(20, LogLayout.ROCKSDB);
    Files.delete(directory.resolve("SYNCED"));
    Path file = writeAheadFiles(directory, LogLayout.ROCKSDB).getLast();
    byte[] bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, 0, 600, (byte) 0);
    Files.write(file, bytes);
    assertThatThrownBy(() -> readLog(directory, LogLayout.ROCKSDB))
        .hasMessageContaining(file.toString());
  }

  /** Log rotation puts a new file in place of an empty one, and an editor puts a copy there. */
  @Test
  void replacingTheWriteAheadLogWithAFileOfTheSameSizeLosesNothing() throws IOException {
    Path directory = temporary.resolve("log");
    DiskLogStore store = DiskLogStore.open(directory, LogLayout.ROCKSDB);
    GroupLog log = store.open(GROUP);
    appendDurably(store, log, 1);
    for (int i = 0; i < 2; i++) {
      Path file = writeAheadFiles(directory, LogLayout.ROCKSDB).getLast();
      Files.move(Files.copy(file, temporary.resolve("new")), file, StandardCopyOption.ATOMIC_MOVE);
      appendDurably(store, log, 1);
    }
    store.abandon();
    assertThat(readLog(directory, LogLayout.ROCKSDB).entries()).hasSize(3);
  }

  private static void cleanUpLogFiles(Path directory, boolean delete) throws IOException {
    for (Path file : writeAheadFiles(directory, LogLayout.ROCKSDB)) {
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        if (delete) {
          Files.delete(file);
        } else {
          channel.truncate(0);
        }
      } catch (NoSuchFileException obsolete) {
        // RocksDB has just removed it.
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"ROCKSDB,true", "ROCKSDB,false", "SEGMENTS,true"})
  void aCleanupJobLosesNothingWhileTheStoreIsOpenOrCleanlyClosed(LogLayout type, boolean delete)
      throws IOException {
    Path directory = temporary.resolve("log");
    DiskLogStore store = DiskLogStore.open(directory, type);
    GroupLog log = store.open(GROUP);
    for (int entries : new int[] {1, 1_000, 1}) {
      appendDurably(store, log, 1);
      cleanUpLogFiles(directory, delete);
      appendDurably(store, log, entries);
    }
    store.abandon();

    try (DiskLogStore reopened = DiskLogStore.open(directory, type)) {
      appendDurably(reopened, reopened.open(GROUP), 1);
    }
    cleanUpLogFiles(directory, delete);
    assertThat(readLog(directory, type).entries()).hasSize(1_006);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  void anIdleStoreReplacesADeletedWriteAheadLog(int entries) throws IOException {
    Path directory = crashAfter(1, LogLayout.ROCKSDB);
    DiskLogStore store = DiskLogStore.open(directory, LogLayout.ROCKSDB);
    if (entries > 0) {
      appendDurably(store, store.open(GROUP), entries);
    }
    cleanUpLogFiles(directory, true);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !writeAheadFiles(directory, LogLayout.ROCKSDB).isEmpty());
    store.abandon();
    assertThat(readLog(directory, LogLayout.ROCKSDB).entries()).hasSize(1 + entries);
  }

  /** The node must stay up, because only a backup can still save its data. */
  @Test
  void aStoreWhoseDirectoryWasMovedAwayKeepsWorking() throws IOException {
    Path directory = temporary.resolve("log");
    try (DiskLogStore store = DiskLogStore.open(directory, LogLayout.ROCKSDB)) {
      GroupLog log = store.open(GROUP);
      appendDurably(store, log, 1);
      Files.move(directory, temporary.resolve("elsewhere"));
      appendDurably(store, log, 1);
      assertThat(store.failure()).isNull();
    }
  }
}

package io.raftoral.storage.wal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.storage.StorageException;
import io.raftoral.storage.StorageException.Kind;
import io.raftoral.storage.memory.MemoryFiles;
import io.raftoral.storage.wal.WriteAheadLog.Limits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class WriteAheadLogTest {
  private static final Limits LIMITS = new Limits(16 << 10, 4);

  @TempDir private Path temporary;

  private static void append(WriteAheadLog log, String record) throws IOException {
    byte[] bytes = record.getBytes(UTF_8);
    log.append(bytes, bytes.length);
  }

  private static List<String> read(Path directory, long after) throws IOException {
    List<String> records = new ArrayList<>();
    WriteAheadLog.read(
        WalDirectory.of(directory, true),
        "store",
        after,
        (sequence, place, payload) -> records.add(new String(payload, UTF_8)));
    return records;
  }

  private Path createLogWith(String... records) throws IOException {
    Path directory = temporary.resolve("wal");
    try (WriteAheadLog log =
        WriteAheadLog.create(WalDirectory.of(directory, true), "store", LIMITS, () -> {})) {
      for (String record : records) {
        append(log, record);
        log.sync();
      }
      log.seal();
    }
    return directory;
  }

  @Test
  void replaysRecordsInOrderAfterTheGivenSequence() throws IOException {
    Path directory = createLogWith("a", "b".repeat(20_000), "c", "d");
    assertThat(read(directory, 0)).containsExactly("a", "b".repeat(20_000), "c", "d");
    assertThat(read(directory, 2)).containsExactly("c", "d");
    assertThat(read(directory, 4)).isEmpty();
  }

  @Test
  void reusesReleasedSegments() throws IOException {
    Path directory = temporary.resolve("wal");
    List<Long> ended = new ArrayList<>();
    WriteAheadLog[] self = new WriteAheadLog[1];
    try (WriteAheadLog log =
        WriteAheadLog.create(
            WalDirectory.of(directory, true), "store", LIMITS, () -> ended.add(self[0].last()))) {
      self[0] = log;
      for (int i = 1; i <= 1_000; i++) {
        append(log, "record %04d ".formatted(i).repeat(40));
        if (i % 20 == 0) {
          log.sync();
        }
        if (!ended.isEmpty()) {
          log.release(ended.removeLast());
        }
      }
    }
    try (var files = Files.list(directory)) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .containsExactlyInAnyOrder("segments", "segment-0", "segment-1");
    }
    assertThat(read(directory, 995)).hasSize(5).last().asString().startsWith("record 1000");
  }

  @Test
  void appendWaitsForAFreeSegmentOrAFailure() throws Exception {
    CountDownLatch ended = new CountDownLatch(3);
    Path directory = temporary.resolve("wal");
    try (WriteAheadLog log =
        WriteAheadLog.create(WalDirectory.of(directory, true), "store", LIMITS, ended::countDown)) {
      for (int i = 0; i < 4; i++) {
        append(log, "x".repeat(16 << 10));
      }
      Thread release = Thread.ofPlatform().start(() -> log.release(1));
      append(log, "released");
      release.join();
      append(log, "y".repeat(16 << 10));
      Thread failing =
          Thread.ofPlatform().start(() -> log.fail(new IllegalStateException("no space")));
      assertThatThrownBy(() -> append(log, "z")).hasMessage("no space");
      failing.join();
      assertThat(ended.getCount()).isZero();
    }
  }

  @Test
  void detectsBitFlipsOutsidePadding() throws IOException {
    Path directory = createLogWith("first", "second", "third");
    Path file = directory.resolve("segment-0");
    byte[] intact = Files.readAllBytes(file);
    int end = Segment.HEADER_BYTES + 3 * Segment.paddedBytes(6);
    for (int at = 0; at < end; at++) {
      if (at >= 28 && at < Segment.HEADER_BYTES) {
        continue;
      }
      byte[] damaged = intact.clone();
      damaged[at] ^= 0x10;
      Files.write(file, damaged);
      try {
        // Padding is not covered by the checksum.
        assertThat(read(directory, 0)).as("byte " + at).containsExactly("first", "second", "third");
        assertThat(intact[at]).isZero();
      } catch (StorageException e) {
        assertThat(e.kind()).isEqualTo(Kind.DAMAGED);
        assertThat(e).hasMessageContaining(file.toString());
      }
    }
  }

  @Test
  void detectsAnyMissingFile() throws IOException {
    Path directory = createLogWith("a".repeat(16 << 10), "b".repeat(16 << 10), "c");
    for (String name : List.of("segment-0", "segment-1", "segment-2", "segments")) {
      Path file = directory.resolve(name);
      Path aside = temporary.resolve(name);
      Files.move(file, aside);
      assertThatThrownBy(() -> read(directory, 0))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining(file + " is missing");
      Files.move(aside, file);
    }
    assertThat(read(directory, 0)).hasSize(3);
  }

  /**
   * Repeatedly reopens a log after a random power loss, process crash or disk failure, with
   * whatever the page cache still holds. Every record that was synced or previously recovered must
   * survive. Any further records must be a prefix of those written afterwards.
   */
  @Test
  @Tag("long")
  void syncedAndRecoveredRecordsSurviveCrashesAndDiskFaults() throws IOException {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      MemoryFiles disk = new MemoryFiles(random);
      CrashScenario scenario = new CrashScenario(disk, random);
      for (int number = 0; number < 15; number++) {
        try {
          scenario.open("seed " + seed + ", generation " + number);
          scenario.write(random.nextInt(60));
        } catch (IOException failed) {
          scenario.assertStaysFailed(failed);
        }
        if (random.nextInt(3) == 0) {
          disk.cutPower();
        } else {
          disk.endProcess();
        }
      }
    }
  }

  /** The cache may drop the failed record, which leaves a sealed file that ends in bad blocks. */
  @Test
  void aFileIsSafeToReuseAfterTheSyncThatExtendedItFailed() throws IOException {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      MemoryFiles disk = new MemoryFiles(random);
      WriteAheadLog failing = WriteAheadLog.create(disk, "store", LIMITS, () -> {});
      append(failing, "a".repeat(8_000 + random.nextInt(4_000)));
      failing.sync();
      failing.seal();
      append(failing, "b".repeat(5_000 + random.nextInt(4_000)));
      disk.failNextSync();
      assertThatThrownBy(failing::sync).isInstanceOf(IOException.class);
      disk.endProcess();

      assertReuseSurvivesPowerLoss(disk, seed);
    }
  }

  @Test
  void aFileIsSafeToReuseAfterTheSyncOfItsRenamingFailed() throws IOException {
    for (int seed = 0; seed < 20; seed++) {
      MemoryFiles disk = new MemoryFiles(new Random(seed));
      append(WriteAheadLog.create(disk, "store", LIMITS, () -> {}), "in doubt");
      disk.endProcess();
      disk.failAfterRename();
      assertThatThrownBy(() -> reopen(disk)).isInstanceOf(IOException.class);
      disk.endProcess();

      assertReuseSurvivesPowerLoss(disk, seed);
    }
  }

  private static WriteAheadLog reopen(MemoryFiles disk) throws IOException {
    return WriteAheadLog.open(disk, "store", LIMITS, () -> {}, 0, (_, _, _) -> {});
  }

  private static void assertReuseSurvivesPowerLoss(MemoryFiles disk, int seed) throws IOException {
    WriteAheadLog log = reopen(disk);
    long released = log.last();
    log.release(released);
    String record = "c".repeat(20_000);
    append(log, record);
    log.sync();
    disk.cutPower();

    List<String> found = new ArrayList<>();
    WriteAheadLog.read(
        disk, "store", released, (_, _, payload) -> found.add(new String(payload, UTF_8)));
    assertThat(found).as("seed " + seed).hasSize(1).containsExactly(record);
  }

  /** Reopens a log repeatedly on one disk, and tracks the records that must survive. */
  private static final class CrashScenario {
    private final MemoryFiles disk;
    private final Random random;
    private final List<String> appended = new ArrayList<>();
    private String name = "";

    /** The number of acknowledged records. */
    private int acknowledgedCount;

    /** The number of released records. */
    private int releasedCount;

    private @Nullable WriteAheadLog log;

    CrashScenario(MemoryFiles disk, Random random) {
      this.disk = disk;
      this.random = random;
    }

    void open(String name) throws IOException {
      this.name = name;
      log = null;
      if (!WriteAheadLog.exists(disk)) {
        log = WriteAheadLog.create(disk, "store", LIMITS, () -> {});
        return;
      }
      switch (random.nextInt(8)) {
        case 0 -> disk.failNextSync();
        case 1 -> disk.failAfterRename();
        default -> {}
      }
      List<String> found = new ArrayList<>(appended.subList(0, releasedCount));
      try {
        log =
            WriteAheadLog.open(
                disk,
                "store",
                LIMITS,
                () -> {},
                releasedCount,
                (sequence, place, payload) -> {
                  assertThat(sequence).as(name).isEqualTo(found.size() + 1);
                  found.add(new String(payload, UTF_8));
                });
      } finally {
        // A recovered record may have been acted on, so it must survive from now on.
        assertThat(found).as(name).isEqualTo(appended.subList(0, found.size()));
        acknowledgedCount = Math.max(acknowledgedCount, found.size());
      }
      assertThat(found).as(name).hasSizeGreaterThanOrEqualTo(acknowledgedCount);
      appended.subList(found.size(), appended.size()).clear();
    }

    void write(int records) throws IOException {
      WriteAheadLog openLog = Objects.requireNonNull(log);
      for (int i = 0; i < records; i++) {
        if (openLog.spareFiles() == 0) {
          sync(openLog);
          releasedCount = acknowledgedCount;
          openLog.release(releasedCount);
        }
        switch (random.nextInt(60)) {
          case 0 -> disk.failNextWrite();
          case 1 -> disk.failNextSync();
          default -> {}
        }
        String record =
            name + ", record " + i + " " + "x".repeat(random.nextInt(i % 4 == 0 ? 20_000 : 700));
        appended.add(record);
        append(openLog, record);
        if (random.nextInt(3) > 0) {
          sync(openLog);
          if (random.nextBoolean()) {
            openLog.seal();
          }
        }
      }
    }

    private void sync(WriteAheadLog openLog) throws IOException {
      openLog.sync();
      acknowledgedCount = appended.size();
    }

    /** Checks that a failed log acknowledges nothing more, even if the disk recovers. */
    void assertStaysFailed(IOException failure) {
      WriteAheadLog openLog = log;
      if (openLog != null) {
        assertThatThrownBy(openLog::sync)
            .as(name + ", after " + failure)
            .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> append(openLog, "more")).as(name).isInstanceOf(IOException.class);
      }
    }
  }
}

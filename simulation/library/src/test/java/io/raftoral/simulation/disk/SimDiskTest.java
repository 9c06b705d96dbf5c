package io.raftoral.simulation.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.simulation.plan.Fault.DiskPoint;
import io.raftoral.simulation.world.World;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(LogLayout.class)
class SimDiskTest {
  private final World world = new World(1);
  private final LogLayout type;
  private final SimDisk disk;

  SimDiskTest(LogLayout type) {
    this.type = type;
    this.disk = newDisk(world);
  }

  private SimDisk newDisk(World world) {
    return new SimDisk(world, 1, type, 10, 100, new QuietObserver());
  }

  private static final class QuietObserver implements DiskObserver {
    @Override
    public void issued(
        int node, long group, LogWrite write, LogImage issued, boolean overwritten) {}

    @Override
    public void durable(int node, long group, LogImage media) {}

    @Override
    public void compacted(int node, long group, long index) {}

    @Override
    public void outstanding(int node, int writes) {}

    @Override
    public void wronglyStored(int node, String expected, String actual) {
      throw new AssertionError("expected " + expected + ", but " + actual);
    }

    @Override
    public long committedHash(long group, long index) {
      return index + 1;
    }
  }

  private static final class RecordingCallback implements LogStore.Completion {
    boolean written;
    boolean failed;

    @Override
    public void written() {
      written = true;
    }

    @Override
    public void failed(Throwable cause) {
      failed = true;
    }
  }

  private static LogWrite write(long index, long term, boolean sync) {
    return new LogWrite(
        1, new HardState(term, 1, index - 1), null, List.of(Entry.Normal.blank(term, index)), sync);
  }

  private static SimDisk.Session openSession(SimDisk disk) {
    SimDisk.Session session = disk.open();
    session.open(1);
    return session;
  }

  private static void runAll(World world) {
    long until = world.nowNanos() + 1_000_000_000L;
    while (world.step(until)) {
      assertThat(world.executed()).isLessThan(10_000);
    }
  }

  @Test
  void writeIsDurableBeforeItIsAcknowledged() {
    RecordingCallback callback = new RecordingCallback();
    openSession(disk).write(List.of(write(1, 1, true)), callback);
    while (disk.media(1).lastIndex() == 0) {
      assertThat(callback.written).isFalse();
      assertThat(world.step(Long.MAX_VALUE - 1)).isTrue();
    }
    runAll(world);
    assertThat(callback.written).isTrue();
    assertThat(disk.media(1).hardState()).isEqualTo(new HardState(1, 1, 0));
  }

  @Test
  void powerCutLeavesAnyPrefixOfTheBatchesThatWereNotSynced() {
    TreeSet<Long> lastIndexes = new TreeSet<>();
    for (long seed = 0; seed < 100; seed++) {
      World seededWorld = new World(seed);
      SimDisk crashedDisk = newDisk(seededWorld);
      SimDisk.Session session = openSession(crashedDisk);
      for (long index = 1; index <= 3; index++) {
        session.write(List.of(write(index, 1, false)), new RecordingCallback());
        runAll(seededWorld);
      }
      crashedDisk.crash(true);
      lastIndexes.add(crashedDisk.media(1).lastIndex());
    }
    assertThat(lastIndexes).containsExactly(0L, 1L, 2L, 3L);
  }

  @Test
  void aBatchSurvivesACrashEntirelyOrNotAtAll() {
    TreeSet<Long> lastIndexes = new TreeSet<>();
    for (long seed = 0; seed < 100; seed++) {
      World seededWorld = new World(seed);
      SimDisk crashedDisk = newDisk(seededWorld);
      RecordingCallback callback = new RecordingCallback();
      crashedDisk.onCrash(() -> crashedDisk.crash(true));
      crashedDisk.crashAt(DiskPoint.AFTER_WRITE, 1);
      openSession(crashedDisk)
          .write(List.of(write(1, 1, true), write(2, 1, true), write(3, 1, true)), callback);
      runAll(seededWorld);
      assertThat(callback.written).isFalse();
      lastIndexes.add(crashedDisk.media(1).lastIndex());
    }
    assertThat(lastIndexes).containsExactly(0L, 3L);
  }

  @Test
  void aProcessCrashKeepsThePageCache() {
    assumeThat(type)
        .as("the RocksDB model treats every crash as a power cut")
        .isEqualTo(LogLayout.SEGMENTS);
    disk.onCrash(() -> disk.crash(false));
    disk.crashAt(DiskPoint.AFTER_WRITE, 1);
    openSession(disk).write(List.of(write(1, 1, true), write(2, 1, true)), new RecordingCallback());
    runAll(world);
    assertThat(disk.media(1).lastIndex()).isEqualTo(2);
  }

  @Test
  void aCrashBeforeAWritePreventsItsAcknowledgement() {
    RecordingCallback callback = new RecordingCallback();
    disk.onCrash(() -> disk.crash(true));
    disk.crashAt(DiskPoint.BEFORE_WRITE, 1);
    openSession(disk).write(List.of(write(1, 1, true)), callback);
    runAll(world);
    assertThat(callback.written).isFalse();
  }

  @Test
  void aCrashAfterTheSyncKeepsTheDataWithoutAcknowledgingIt() {
    RecordingCallback callback = new RecordingCallback();
    disk.onCrash(() -> disk.crash(true));
    disk.crashAt(DiskPoint.AFTER_SYNC, 1);
    openSession(disk).write(List.of(write(1, 1, true)), callback);
    runAll(world);
    assertThat(callback.written).isFalse();
    assertThat(disk.media(1).lastIndex()).isEqualTo(1);
  }

  @Test
  void afterAFailedSyncNothingIsEverAcknowledged() {
    SimDisk.Session session = openSession(disk);
    RecordingCallback first = new RecordingCallback();
    RecordingCallback second = new RecordingCallback();
    disk.failNext(true);
    session.write(List.of(write(1, 1, true)), first);
    runAll(world);
    session.write(List.of(write(2, 1, true)), second);
    runAll(world);
    assertThat(first.failed).isTrue();
    assertThat(second.failed).isTrue();
    assertThat(second.written).isFalse();
    assertThat(session.broken()).isTrue();
  }

  @Test
  void anyFlippedBitIsNoticedWhenTheLogIsOpened() {
    for (long seed = 0; seed < 200; seed++) {
      World seededWorld = new World(seed);
      SimDisk corruptedDisk = newDisk(seededWorld);
      openSession(corruptedDisk)
          .write(List.of(write(1, 1, true), write(2, 1, true)), new RecordingCallback());
      runAll(seededWorld);
      corruptedDisk.crash(false);
      corruptedDisk.damage();
      assertThatThrownBy(() -> openSession(corruptedDisk)).isInstanceOf(StorageException.class);
    }
  }

  @Test
  void retryingAFailedSyncDoesNotMakeTheDataDurable() {
    SimDisk.Session session = openSession(disk);
    session.write(List.of(write(1, 1, true)), new RecordingCallback());
    disk.failNext(true);
    runAll(world);
    disk.heal();
    session.write(List.of(write(2, 1, true)), new RecordingCallback());
    runAll(world);
    assertThat(disk.media(1).lastIndex()).isZero();
  }

  @Test
  void pendingWritesShareOneSync() {
    SimDisk.Session session = openSession(disk);
    List<RecordingCallback> callback = new ArrayList<>();
    for (int i = 1; i <= 10; i++) {
      callback.add(new RecordingCallback());
      session.write(List.of(write(i, 1, true)), callback.getLast());
    }
    runAll(world);
    assertThat(callback).allMatch(t -> t.written);
    // One batch: a write and a sync.
    assertThat(disk.operations()).isEqualTo(2);
  }

  @Test
  void readersSeeOnlyEntriesReportedAsPersisted() {
    SimDisk.Session session = disk.open();
    GroupLog log = session.open(1);
    LogWrite write = write(1, 1, true);
    session.write(List.of(write), new RecordingCallback());
    runAll(world);
    assertThat(log.lastIndex()).isZero();
    log.persisted(write);
    assertThat(log.lastIndex()).isEqualTo(1);
    assertThat(log.entries(1, 2, Long.MAX_VALUE)).hasSize(1);
  }

  @Test
  void logsAgreeIfAndOnlyIfTheirHashesDo() {
    LogImage one = new LogImage();
    LogImage two = new LogImage();
    one.write(
        new LogWrite(
            1, null, null, List.of(Entry.Normal.blank(1, 1), Entry.Normal.blank(1, 2)), true),
        i -> i);
    two.write(
        new LogWrite(
            1, null, null, List.of(Entry.Normal.blank(1, 1), Entry.Normal.blank(2, 2)), true),
        i -> i);
    assertThat(one.hashAt(1)).isEqualTo(two.hashAt(1));
    assertThat(one.hashAt(2)).isNotEqualTo(two.hashAt(2));
    boolean overwritten =
        two.write(new LogWrite(1, null, null, List.of(Entry.Normal.blank(1, 2)), true), i -> i);
    assertThat(overwritten).isTrue();
    assertThat(one.hashAt(2)).isEqualTo(two.hashAt(2));
    one.compact(1);
    assertThat(one.hashAt(2)).isEqualTo(two.hashAt(2));
    assertThat(one.hashAt(0)).isEqualTo(LogImage.NO_HASH);
  }
}

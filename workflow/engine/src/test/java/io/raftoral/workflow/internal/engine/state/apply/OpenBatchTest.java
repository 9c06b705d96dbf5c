package io.raftoral.workflow.internal.engine.state.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Schedule;
import io.raftoral.workflow.internal.wire.ScheduleSkips;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests deferred state writes: readers must still see every applied entry. */
class OpenBatchTest {
  private final KeyLayout keys = new KeyLayout(1);
  private final MemoryDisk disk = new MemoryDisk();
  private final MemoryStateStore store = new MemoryStateStore(disk);
  private final Applier applier = new Applier(keys, store);
  private final List<StorageException> writeFailures = new ArrayList<>();
  private final OpenBatch openBatch = new OpenBatch(applier, store, writeFailures::add);
  private final StateReader reader = applier.reader(openBatch.store());
  private final long initialWrites = disk.writes();
  private int index;

  private static byte[] start(String id, int inputBytes) {
    return CommandCodec.encode(
        new Command.Start(
            1, id, "t", 1, new byte[inputBytes], RunInfo.Origin.NO_DEADLINE, Map.of()));
  }

  private void apply(byte[]... commands) {
    Committed.Commands entry = new Committed.Commands(++index, 1, List.of(commands));
    openBatch.apply(List.of(entry), entry.sizeBytes(), false);
    openBatch.writeIfLarge();
  }

  private void startNext() {
    apply(start("w" + (index + 1), 1));
  }

  private long writes() {
    return disk.writes() - initialWrites;
  }

  @Test
  void writesAreDeferredWhileThereAreNoReaders() {
    for (int i = 0; i < 100; i++) {
      startNext();
    }

    assertThat(writes()).isZero();
    assertThat(reader.awakeRuns()).hasSize(100);
    assertThat(writes()).isOne();
  }

  @Test
  void everyReadPathSeesAllAppliedEntries() {
    KeyLayout.Range all = keys.group();
    List<Consumer<StateStore>> readPaths =
        List.of(
            current -> current.get(keys.meta()),
            current -> current.scan(all.from(), all.to(), (key, value) -> false),
            current -> current.scanBackwards(all.from(), all.to(), (key, value) -> false),
            current -> current.skipScan(all.from(), all.to(), (key, value) -> null),
            current -> current.view().close(),
            StateStore::flush);
    for (Consumer<StateStore> readPath : readPaths) {
      for (int i = 0; i <= OpenBatch.EAGER_BATCHES_AFTER_READ; i++) {
        startNext();
      }
      assertThat(new Applier(keys, store).applied().index()).isLessThan(index);

      readPath.accept(openBatch.store());

      assertThat(new Applier(keys, store).applied().index()).isEqualTo(index);
    }
  }

  @Test
  void whileThereAreReadersEachBatchIsWrittenAtOnce() {
    var _ = reader.roster();
    for (int i = 0; i < 2 * OpenBatch.EAGER_BATCHES_AFTER_READ; i++) {
      startNext();
    }

    assertThat(writes()).isEqualTo(OpenBatch.EAGER_BATCHES_AFTER_READ);
  }

  @Test
  void aBatchEndsWhenItHasManyBytes() {
    apply(start("a", (int) OpenBatch.MAX_BYTES / 2));
    assertThat(writes()).isZero();

    apply(start("b", (int) OpenBatch.MAX_BYTES / 2));

    assertThat(writes()).isOne();
  }

  @Test
  void aBatchEndsWhenItHasManyKeys() {
    for (int i = 0; i < 1_000; i++) {
      startNext();
    }

    assertThat(writes()).isBetween(1L, 5L);
  }

  @Test
  void aBatchEndsWhenSmallCommandsHaveWrittenLargeValues() {
    ScheduleTiming timing = ScheduleTiming.every(Duration.ofMinutes(1));
    Schedule.Progress due =
        new Schedule.Progress(
            false, 1, 1, 0, "", 0, 0, List.of(), 0, List.of(), ScheduleSkips.NONE);
    Schedule schedule =
        new Schedule(
            "s",
            "t",
            new byte[300_000],
            timing,
            OverlapPolicy.ALLOW,
            RunInfo.Origin.NO_DEADLINE,
            Map.of(),
            0,
            due);
    apply(CommandCodec.encode(new Command.CreateSchedule(1, schedule, "r")));

    for (long dueMs = 1; dueMs <= 10; dueMs++) {
      apply(
          CommandCodec.encode(
              new Command.ScheduleDue(dueMs, "s", dueMs, dueMs + 1, 1, dueMs, 0, false)));
    }

    assertThat(applier.meta().openRuns()).isEqualTo(10);
    assertThat(writes()).isGreaterThan(2);
  }

  @Test
  void anEntryThatWasAppliedInPartIsNeverWritten() {
    startNext();
    assertThatThrownBy(() -> apply(start("half", 1), new byte[] {8, 99}))
        .isInstanceOf(UnknownCommandException.class);

    assertThatThrownBy(() -> reader.info("w1")).isInstanceOf(StorageException.class);
    assertThatThrownBy(() -> openBatch.store().flush()).isInstanceOf(StorageException.class);
    assertThat(writes()).isZero();
  }

  @Test
  void aReaderThatCannotWriteTheBatchIsNotShownAnOlderState() {
    List<StorageException> readFailures = new ArrayList<>();
    StateReader watched = applier.reader(openBatch.store(readFailures::add));
    startNext();
    disk.failWrites(StorageException.Kind.FULL);

    assertThatThrownBy(() -> watched.info("w1")).isInstanceOf(StorageException.class);
    disk.repair();
    assertThatThrownBy(watched::awakeRuns).isInstanceOf(StorageException.class);
    assertThat(readFailures).hasSize(2);
    assertThat(writeFailures)
        .as("the write failures reported to the node")
        .singleElement()
        .extracting(StorageException::kind)
        .isEqualTo(StorageException.Kind.FULL);
  }

  @Test
  void anotherThreadCanReadEveryEntryItWasNotifiedOf() throws Exception {
    int runs = 3_000;
    AtomicInteger notifiedIndex = new AtomicInteger();
    FutureTask<Integer> reading =
        new FutureTask<>(() -> {
          int missing = 0;
          for (int seenIndex = notifiedIndex.get();
              seenIndex < runs;
              seenIndex = notifiedIndex.get()) {
            missing += seenIndex > 0 && reader.info("w" + seenIndex) == null ? 1 : 0;
            // Long enough for the batch to stay open again.
            while (notifiedIndex.get()
                < Math.min(runs, seenIndex + 2 * OpenBatch.EAGER_BATCHES_AFTER_READ)) {
              Thread.onSpinWait();
            }
          }
          return missing;
        });
    Thread.ofPlatform().daemon().start(reading);
    while (index < runs) {
      startNext();
      notifiedIndex.set(index);
    }

    assertThat(reading.get()).isZero();
    assertThat(reader.awakeRuns()).hasSize(runs);
  }
}

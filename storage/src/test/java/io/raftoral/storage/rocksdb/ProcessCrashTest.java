package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.disk.DiskLogStore;
import java.io.BufferedReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills real processes with SIGKILL while they write, and compares what is left with what they had
 * acknowledged.
 *
 * <p>{@code -Draftoral.storage.kills=N} sets the number of kills (60 with {@code -Dall}); {@code
 * -Draftoral.storage.seed=N} sets what they write and when they die. A kill loses nothing that the
 * process gave to the operating system; power loss is covered by {@link
 * PowerCutWhereLoopMountsAreAllowedTest}, and by {@link DamagedFilesTest}, which truncates unsynced
 * data.
 */
@Order(1)
class ProcessCrashTest {
  private static final int KILLS = Integer.getInteger("raftoral.storage.kills", 15);
  private static final long SEED = Long.getLong("raftoral.storage.seed", 1);

  /**
   * The layouts for successive directories. If there are several, each process picks one at random.
   */
  private static final List<List<LogLayout>> LAYOUTS =
      List.of(List.of(LogLayout.SEGMENTS), List.of(LogLayout.ROCKSDB), List.of(LogLayout.values()));

  /**
   * Limits the kills per directory, because the expected content is recomputed from the start after
   * each.
   */
  private static final int KILLS_PER_DIRECTORY = Math.clamp(KILLS / LAYOUTS.size(), 1, 20);

  /** The number of concurrent crash sequences, each with its own directory. */
  private static final int WRITERS = 2;

  @TempDir private Path temporary;

  @Test
  void acknowledgedWritesSurviveEveryKill() throws Exception {
    CrashProcesses processes = new CrashProcesses(temporary);
    AtomicInteger nextDirectory = new AtomicInteger();
    AtomicInteger killed = new AtomicInteger();
    LongAdder survived = new LongAdder();
    LongAdder unacknowledged = new LongAdder();
    int directories = (KILLS + KILLS_PER_DIRECTORY - 1) / KILLS_PER_DIRECTORY;
    try (ExecutorService writers = Executors.newFixedThreadPool(WRITERS)) {
      List<Callable<Void>> work = new ArrayList<>();
      for (int writer = 0; writer < WRITERS; writer++) {
        work.add(() -> {
          for (int i = nextDirectory.getAndIncrement();
              i < directories;
              i = nextDirectory.getAndIncrement()) {
            List<LogLayout> layouts = LAYOUTS.get(i % LAYOUTS.size());
            CrashSequence sequence =
                new CrashSequence(
                    processes,
                    temporary.resolve("data" + i),
                    SEED + i,
                    layouts,
                    CrashSequence.CrashMethod.KILL);
            for (int kill = 1;
                kill <= Math.min(KILLS_PER_DIRECTORY, KILLS - i * KILLS_PER_DIRECTORY);
                kill++) {
              sequence.crashAndVerify(kill);
              if (killed.incrementAndGet() % 500 == 0) {
                System.out.println(killed.get() + " of " + KILLS + " kills");
              }
            }
            survived.add(sequence.survived());
            unacknowledged.add(sequence.recoveredUnacknowledged());
            sequence.remove();
          }
          return null;
        });
      }
      for (Future<Void> writer : writers.invokeAll(work)) {
        writer.get();
      }
    }
    System.out.println(
        killed.get()
            + " kills: "
            + survived.sum()
            + " log operations survived; "
            + unacknowledged.sum()
            + " of them were on disk but not yet acknowledged when the process died");
    assertThat(killed).hasValue(KILLS);
    assertThat(survived.sum()).isGreaterThan(KILLS);
  }

  @Test
  void aSecondProcessIsRefusedWhileTheFirstRuns() throws Exception {
    Path directory = temporary.resolve("data");
    Process first =
        new CrashProcesses(temporary)
            .start(CrashWriter.class, directory, SEED, 0, 0, LogLayout.SEGMENTS);
    try (BufferedReader lines = CrashSequence.lines(first)) {
      assertThat(lines.readLine()).startsWith("A ");
      assertThatThrownBy(() -> DataDirectory.open(directory, CrashWriter.IDENTITY))
          .isInstanceOfSatisfying(
              StorageException.class,
              e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.LOCKED))
          .hasMessageContaining("another process");
      assertThatThrownBy(() ->
              DiskLogStore.open(
                  directory.resolve("log"), LogLayout.SEGMENTS, CrashWriter.LOG_OPTIONS))
          .isInstanceOfSatisfying(
              StorageException.class,
              e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.LOCKED));
    } finally {
      CrashSequence.kill(first);
    }
    DataDirectory.open(directory, CrashWriter.IDENTITY).close();
  }
}

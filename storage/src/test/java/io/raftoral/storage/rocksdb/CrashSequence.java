package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.LogModel;
import io.raftoral.storage.disk.DiskLogStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs and crashes a sequence of {@link CrashWriter} processes on one directory, verifying it after
 * each.
 */
final class CrashSequence {
  /** The maximum lifetime of a process that is killed at a random time. */
  private static final int MAX_LIFETIME_MS = 300;

  /** The other processes are killed after at most this many acknowledgements. */
  private static final int MAX_ACKNOWLEDGEMENTS = 200;

  private final CrashProcesses processes;
  private final Path directory;
  private final long seed;
  private final List<LogLayout> layouts;
  private final CrashMethod crashMethod;
  private final Random random;
  private LogModel recoveredLog;
  private long batches;
  private long acknowledged;
  private long flushed;
  private long unacknowledgedCount;

  /** How a process ends. */
  @FunctionalInterface
  interface CrashMethod {
    /** Kills the process with SIGKILL. */
    CrashMethod KILL = CrashSequence::kill;

    /** Crashes the process. The next process recovers from the same directory. */
    void end(Process process) throws IOException, InterruptedException;
  }

  /**
   * Starts with an empty directory.
   *
   * @param layouts the layouts from which each process and each check picks one at random
   */
  CrashSequence(
      CrashProcesses processes,
      Path directory,
      long seed,
      List<LogLayout> layouts,
      CrashMethod crashMethod) {
    this.processes = processes;
    this.directory = directory;
    this.seed = seed;
    this.layouts = layouts;
    this.crashMethod = crashMethod;
    random = new Random(seed);
    recoveredLog = new LogModel(1, seed);
  }

  /** Starts a process, ends it, and checks what is left. */
  void crashAndVerify(int number) throws IOException, InterruptedException {
    acknowledged = recoveredLog.operations();
    flushed = batches;
    runAndCrashWriter(recoveredLog.operations());
    String description =
        "seed "
            + seed
            + ", end "
            + number
            + ", found "
            + recoveredLog.operations()
            + ", then acknowledged "
            + acknowledged;
    try (DataDirectory data = DataDirectory.open(directory, CrashWriter.IDENTITY)) {
      recoveredLog = checkLog(data, description);
      batches = checkState(data, description);
    }
    unacknowledgedCount += recoveredLog.operations() - acknowledged;
  }

  /** Returns the number of log operations that survived all crashes so far. */
  long survived() {
    return recoveredLog.operations();
  }

  /** Returns how many surviving operations were not acknowledged when their process ended. */
  long recoveredUnacknowledged() {
    return unacknowledgedCount;
  }

  void remove() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private void runAndCrashWriter(long operations) throws IOException, InterruptedException {
    Process process =
        processes.start(CrashWriter.class, directory, seed, operations, batches, randomLayout());
    try (BufferedReader lines = lines(process)) {
      // One process in four is killed at a random time, possibly during recovery.
      boolean killAtRandomTime =
          random.nextInt(4) == 0
              && !process.waitFor(random.nextInt(MAX_LIFETIME_MS), TimeUnit.MILLISECONDS);
      int acknowledgements = killAtRandomTime ? 0 : 1 + random.nextInt(MAX_ACKNOWLEDGEMENTS);
      for (int remaining = acknowledgements; remaining > 0; remaining--) {
        String line = lines.readLine();
        assertThat(line).as("the process died by itself").isNotNull();
        recordOutputLine(line);
      }
      crashMethod.end(process);
      // Drain the output left in the pipe. The last line may be truncated.
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        recordOutputLine(line);
      }
    } finally {
      kill(process);
    }
  }

  private LogLayout randomLayout() {
    return layouts.get(random.nextInt(layouts.size()));
  }

  private void recordOutputLine(@Nullable String line) {
    if (line == null || line.length() < 3 || line.charAt(1) != ' ') {
      return;
    }
    long number = Long.parseLong(line.substring(2));
    // Numbers grow, so a number whose last digits were cut off is smaller and changes nothing.
    if (line.startsWith("A")) {
      acknowledged = Math.max(acknowledged, number);
    } else {
      flushed = Math.max(flushed, number);
    }
  }

  private LogModel checkLog(DataDirectory data, String description) {
    DiskLogStore store = DiskLogStore.open(data.logPath(), randomLayout(), CrashWriter.LOG_OPTIONS);
    try {
      GroupLog log = store.open(1);
      LogModel model = new LogModel(1, seed);
      while (model.operations() < acknowledged) {
        model.next();
      }
      // Operations without a sync of their own may lie between two acknowledged ones.
      long limit = acknowledged + 4L * CrashWriter.MAX_OUTSTANDING;
      while (!model.matches(log) && model.operations() < limit) {
        model.next();
      }
      assertThat(model.matches(log))
          .as("%s: log ends at %d with %s", description, log.lastIndex(), log.hardState())
          .isTrue();
      return model;
    } finally {
      store.abandon();
    }
  }

  private long checkState(DataDirectory data, String description) {
    RocksStateStore state = RocksStateStore.open(data.statePath(), CrashWriter.STATE_BUFFER_BYTES);
    try {
      byte[] stored = state.get(CrashWriter.APPLIED);
      long applied = stored == null ? 0 : ByteBuffer.wrap(stored).getLong();
      assertThat(applied).as(description).isGreaterThanOrEqualTo(flushed);
      long[] expected = {Math.max(1, applied - 499)};
      state.scan(
          CrashWriter.key(0),
          CrashWriter.key(Long.MAX_VALUE),
          (key, value) -> {
            assertThat(key).as(description).isEqualTo(CrashWriter.key(expected[0]));
            assertThat(value).as(description).isEqualTo(CrashWriter.value(expected[0]));
            expected[0]++;
            return true;
          });
      assertThat(expected[0]).as(description).isEqualTo(applied + 1);
      return applied;
    } finally {
      state.abandon();
    }
  }

  static BufferedReader lines(Process process) {
    return new BufferedReader(
        new InputStreamReader(process.getInputStream(), StandardCharsets.US_ASCII));
  }

  static void kill(Process process) throws InterruptedException {
    // Killing through the handle leaves the pipe open, so that buffered output can still be read.
    process.toHandle().destroyForcibly();
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
  }
}

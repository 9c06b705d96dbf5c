package io.raftoral.benchmarks.storage;

import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.disk.DiskLogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Threads;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the log store in isolation: appends 256-byte entries and waits for the sync. The log is
 * compacted as on a running node. The score is the time per call of {@code batch} entries.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 2)
@Fork(value = 1, jvmArgsAppend = "--enable-native-access=ALL-UNNAMED")
@Threads(1)
public class LogAppendBenchmark {
  private static final int ENTRY_BYTES = 256;
  private static final long ENTRIES_KEPT = 20_000;
  private static final long GROUP = 1;
  private static final HardState HARD_STATE = new HardState(1, 1, 0);

  /** Entries in a call. */
  @Param({"1", "16", "64", "256", "1024"})
  public int batch;

  private final SampleOrders values = new SampleOrders(ENTRY_BYTES);
  private Path directory = Path.of("");
  private @Nullable OpenLog open;
  private long lastIndex;
  private long compactedIndex;

  private record OpenLog(DiskLogStore store, GroupLog log, WriteCompletion completion) {}

  private static final class WriteCompletion implements LogStore.Completion {
    private final Semaphore completedWrites = new Semaphore(0);

    @Override
    public void written() {
      completedWrites.release();
    }

    @Override
    public void failed(Throwable cause) {
      throw new IllegalStateException(cause);
    }
  }

  /** Opens an empty log. */
  @Setup(Level.Trial)
  public void open() throws IOException {
    directory = ScratchDirectories.create();
    DiskLogStore store = DiskLogStore.open(directory.resolve("log"), LogLayout.ROCKSDB);
    open = new OpenLog(store, store.open(GROUP), new WriteCompletion());
    lastIndex = 0;
    compactedIndex = 0;
  }

  /** Closes the store and deletes its directory. */
  @TearDown(Level.Trial)
  public void close() throws IOException {
    OpenLog openLog = requireOpenLog();
    System.out.println(
        openLog.store().stats()
            + ", sync p50 < "
            + openLog.store().stats().syncMicros().quantile(0.5)
            + " us");
    openLog.store().close();
    ScratchDirectories.delete(directory);
  }

  /** Submits one write and waits for its completion. */
  @Benchmark
  public long append() throws InterruptedException {
    OpenLog openLog = requireOpenLog();
    List<Entry> entries = new ArrayList<>(batch);
    for (int i = 0; i < batch; i++) {
      entries.add(new Entry.Normal(1, ++lastIndex, values.nextJson()));
    }
    LogWrite write = new LogWrite(GROUP, HARD_STATE, null, entries, true);
    openLog.store().write(List.of(write), openLog.completion());
    openLog.completion().completedWrites.acquire();
    openLog.log().persisted(write);
    if (lastIndex - compactedIndex > 2 * ENTRIES_KEPT) {
      compactedIndex = lastIndex - ENTRIES_KEPT;
      openLog.store().compact(GROUP, compactedIndex);
    }
    return lastIndex;
  }

  private OpenLog requireOpenLog() {
    OpenLog openLog = open;
    if (openLog == null) {
      throw new IllegalStateException("not set up");
    }
    return openLog;
  }
}

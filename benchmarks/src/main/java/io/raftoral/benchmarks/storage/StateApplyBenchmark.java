package io.raftoral.benchmarks.storage;

import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.storage.StateStore.Batch;
import io.raftoral.storage.rocksdb.RocksStateStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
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
 * Writes unsynced batches of journal-like records with the applied index, as the applier does. The
 * score is the time per batch. Keys are spread across workflows, and old ones are deleted to keep
 * the store's size constant.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 2)
@Fork(value = 1, jvmArgsAppend = "--enable-native-access=ALL-UNNAMED")
@Threads(1)
public class StateApplyBenchmark {
  private static final int VALUE_BYTES = 256;
  private static final int WORKFLOWS = 1_000;
  private static final long RECORDS_KEPT = 200_000;
  private static final byte[] APPLIED = {0};

  /** Records in a batch. */
  @Param({"1", "16", "64", "256", "1024"})
  public int batch;

  private final SampleOrders values = new SampleOrders(VALUE_BYTES);
  private Path directory = Path.of("");
  private @Nullable RocksStateStore store;
  private long record;

  /** Opens an empty store. */
  @Setup(Level.Trial)
  public void open() throws IOException {
    directory = ScratchDirectories.create();
    store = RocksStateStore.open(directory.resolve("state"));
    record = 0;
  }

  /** Closes the store and deletes its directory. */
  @TearDown(Level.Trial)
  public void close() throws IOException {
    store().close();
    ScratchDirectories.delete(directory);
  }

  /** Writes one batch of {@link #batch} records. */
  @Benchmark
  public long apply() {
    RocksStateStore openStore = store();
    Batch changes = openStore.newBatch();
    for (int i = 0; i < batch; i++) {
      record++;
      changes.put(key(record), values.nextJson());
      if (record > RECORDS_KEPT) {
        changes.delete(key(record - RECORDS_KEPT));
      }
    }
    changes.put(APPLIED, ByteBuffer.allocate(Long.BYTES).putLong(record).array());
    openStore.write(changes);
    return record;
  }

  private static byte[] key(long record) {
    return ByteBuffer.allocate(24).putLong(1).putLong(record % WORKFLOWS).putLong(record).array();
  }

  private RocksStateStore store() {
    RocksStateStore openStore = store;
    if (openStore == null) {
      throw new IllegalStateException("not set up");
    }
    return openStore;
  }
}

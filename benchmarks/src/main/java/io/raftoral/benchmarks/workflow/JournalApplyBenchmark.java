package io.raftoral.benchmarks.workflow;

import com.google.protobuf.ByteString;
import io.raftoral.benchmarks.load.SampleOrders;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.workflow.internal.engine.state.apply.Applier;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Applies committed checkpoints of 256-byte assignments to the journals of 64 runs, as a node does.
 * Includes decoding, protocol validation and one state store batch per entry. The score is the time
 * per command, which holds {@code outcomes} checkpoints.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 5, time = 1)
@Measurement(iterations = 5, time = 2)
@Fork(value = 1, jvmArgsAppend = "--enable-native-access=ALL-UNNAMED")
public class JournalApplyBenchmark {
  private static final int RUNS = 64;
  private static final int VALUE_BYTES = 256;
  private static final long TERM = 1;
  private static final Author AUTHOR = new Author(Epoch.ofTerm(TERM), 1);

  /** Outcomes per command. A run that executes ahead of its commits sends several at once. */
  @Param({"1", "16"})
  public int outcomes;

  private final List<ByteString> batch = new ArrayList<>();
  private final List<RunInfo> runs = new ArrayList<>();
  private Path directory = Path.of("");
  private @Nullable RocksStateStore store;
  private @Nullable Applier applier;
  private long position;
  private long index;

  /** Opens an empty store and starts the runs. */
  @Setup(Level.Trial)
  public void open() throws IOException {
    directory = ScratchDirectories.create();
    store = RocksStateStore.open(directory.resolve("state"));
    applier = new Applier(new KeyLayout(1), store);
    SampleOrders values = new SampleOrders(VALUE_BYTES);
    for (int i = 0; i < RUNS * outcomes; i++) {
      batch.add(
          ByteString.copyFrom(
              OutcomeCodec.encode(
                  new Outcome.Assigned("variable", new Result.Value(values.nextJson())))));
    }
    for (int i = 0; i < RUNS; i++) {
      Command start = new Command.Start(1, "run-" + i, "type", 1, new byte[] {'1'});
      runs.add(((Applied.Started) apply(List.of(CommandCodec.encode(start))).getFirst()).info());
    }
  }

  /** Closes the store and deletes its directory. */
  @TearDown(Level.Trial)
  public void close() throws IOException {
    if (store != null) {
      store.close();
    }
    ScratchDirectories.delete(directory);
  }

  /** One entry with a command for each run. */
  @Benchmark
  @OperationsPerInvocation(RUNS)
  public List<Applied> apply() {
    List<byte[]> commands = new ArrayList<>(RUNS);
    for (RunInfo run : runs) {
      int first = commands.size() * outcomes;
      commands.add(
          CommandCodec.encode(
              new Command.Checkpoint(
                  1,
                  run.run(),
                  run.slot(),
                  BranchPath.MAIN,
                  AUTHOR,
                  position,
                  position + 1,
                  batch.subList(first, first + outcomes))));
    }
    position += outcomes;
    return apply(commands);
  }

  private List<Applied> apply(List<byte[]> commands) {
    if (applier == null) {
      throw new IllegalStateException("not set up");
    }
    return applier.apply(List.of(new Committed.Commands(++index, TERM, commands)));
  }
}

package io.raftoral.benchmarks.workflow;

import com.google.protobuf.ByteString;
import io.raftoral.benchmarks.load.ScratchDirectories;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSearch.Order;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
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
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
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
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures how long one node takes to return the first page (100 runs) of a search in a large
 * store. One run in 10,000 has failed, and one in 100 is open. The index is built during setup, and
 * the build time is logged.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 2)
@Fork(value = 1, jvmArgsAppend = "--enable-native-access=ALL-UNNAMED")
public class RunSearchBenchmark {
  private static final long TERM = 1;
  private static final int BATCH = 1_000;
  private static final int TYPES = 10;

  /** The searches to measure. */
  public enum Question {
    /** The newest runs. */
    ALL,
    /** Failed runs of one type: ten matches. */
    FAILED,
    /** Runs with a given ID prefix: 100 matches. */
    PREFIX,
    /** Runs started within one tenth of the time range. */
    TIME,
    /** The runs that ended last. */
    BY_END,
    /** The first runs in ID order. */
    BY_ID,
    /**
     * Runs with a variable value that one in 10,000 has. Scans runs individually for up to a
     * second.
     */
    VARIABLE
  }

  /** How many runs there are. */
  @Param("1000000")
  public int runs;

  /** The search to run. */
  @Param public Question question = Question.ALL;

  private Path directory = Path.of("");
  private @Nullable RocksStateStore store;
  private @Nullable VirtualThreadRuntime runtime;
  private @Nullable WorkflowEngine engine;

  /** Fills the store and waits for the index to be built. */
  @Setup(Level.Trial)
  public void open() throws IOException {
    directory = ScratchDirectories.create();
    store = RocksStateStore.open(directory.resolve("state"));
    fill(new Applier(new KeyLayout(1), store));
    runtime = new VirtualThreadRuntime("bench", System::currentTimeMillis);
    engine =
        new WorkflowEngine(
            EngineConfig.of("bench", "n1", 1), List.of(), store, runtime, NodeListener.NONE);
    while (!search().index().complete()) {
      // The first search starts the index build, and each search waits briefly for it.
    }
  }

  private void fill(Applier applier) {
    long index = 0;
    for (int first = 0; first < runs; first += BATCH) {
      List<byte[]> starts = new ArrayList<>(BATCH);
      for (int i = first; i < Math.min(runs, first + BATCH); i++) {
        starts.add(
            CommandCodec.encode(
                new Command.Start(i + 1, "order-" + i, "type-" + i % TYPES, 1, new byte[] {'1'})));
      }
      List<Applied> started = applier.apply(List.of(new Committed.Commands(++index, TERM, starts)));
      List<byte[]> steps = new ArrayList<>(BATCH);
      for (Applied event : started) {
        if (event instanceof Applied.Started start) {
          steps.add(CommandCodec.encode(step(start.info())));
        }
      }
      var _ = applier.apply(List.of(new Committed.Commands(++index, TERM, steps)));
    }
  }

  private static Command step(RunInfo run) {
    List<ByteString> outcomes = new ArrayList<>();
    outcomes.add(outcome(new Outcome.Assigned("cents", value(String.valueOf(run.run() % 10_000)))));
    if (run.run() % 100 != 0) {
      RunStatus status = run.run() % 10_000 == 1 ? RunStatus.FAILED : RunStatus.COMPLETED;
      outcomes.add(outcome(new Outcome.Ended(status, value("1"))));
    }
    return new Command.Checkpoint(
        run.startedMs(),
        run.run(),
        run.slot(),
        BranchPath.MAIN,
        new Author(Epoch.ofTerm(TERM), 1),
        0,
        1,
        outcomes);
  }

  private static ByteString outcome(Outcome outcome) {
    return ByteString.copyFrom(OutcomeCodec.encode(outcome));
  }

  private static Result value(String json) {
    return new Result.Value(json.getBytes(StandardCharsets.UTF_8));
  }

  /** Closes the engine and the store, and deletes the directory. */
  @TearDown(Level.Trial)
  public void close() throws IOException {
    if (engine != null) {
      engine.close();
    }
    if (runtime != null) {
      runtime.close();
    }
    if (store != null) {
      store.close();
    }
    ScratchDirectories.delete(directory);
  }

  /** Fetches one page. */
  @Benchmark
  public RunMatches search() {
    if (engine == null) {
      throw new IllegalStateException("not set up");
    }
    RunFilter filter = RunFilter.ALL;
    RunSearch search =
        switch (question) {
          case ALL -> RunSearch.ALL;
          case FAILED ->
              RunSearch.ALL
                  .withFilter(RunFilter.ALL.withType("type-0").withPageSize(filter.pageSize()))
                  .withStatuses(Set.of(RunStatus.FAILED));
          case PREFIX -> RunSearch.ALL.withIdPrefix("order-5000");
          case TIME ->
              RunSearch.ALL.withFilter(
                  filter.withStarted(
                      Instant.ofEpochMilli(runs / 2), Instant.ofEpochMilli(runs / 2 + runs / 10)));
          case BY_END -> RunSearch.ALL.withOrder(Order.ENDED_LAST);
          case BY_ID -> RunSearch.ALL.withOrder(Order.ID);
          case VARIABLE ->
              RunSearch.ALL.withFilter(filter.where("cents", Comparison.EQUAL, "4711"));
        };
    return engine.views().answer(new Request.Search(search)) instanceof Answer.Matches found
        ? found.page()
        : new RunMatches(
            List.of(),
            "",
            0,
            0,
            new RunMatches.IndexState(false, 0, 0, null),
            List.of(),
            List.of());
  }
}

package io.raftoral.workflow.internal.engine.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches.IndexState;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.VariableCondition.Comparison;
import io.raftoral.workflow.internal.engine.state.apply.Applier;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that neither a high start rate nor a small memory budget makes the search index rebuild
 * itself forever.
 */
class IndexRebuildTest {
  /** A memory budget with which the index can buffer 128 events. */
  private static final long BUDGET_BYTES = 256 << 10;

  private static final int STORED_RUNS = 400;

  /**
   * No more runs than this are started, so that an index that cannot keep up fails the test instead
   * of hanging.
   */
  private static final int MAX_RUNS = 3 * STORED_RUNS;

  private final KeyLayout keys = new KeyLayout(1);
  private final MemoryStateStore store = new MemoryStateStore(new MemoryDisk());
  private final Applier applier = new Applier(keys, store);
  private final StateReader reader = new StateReader(keys, storeUnderLoad());
  private final RunIndex index =
      new RunIndex(
          "n1",
          reader,
          new SearchableFields(reader, _ -> List.of(), List.of(), Envelopes.NONE),
          BUDGET_BYTES,
          0,
          true);
  private final AtomicInteger started = new AtomicInteger();

  /** Confined to the index thread. */
  private int keysRead;

  @AfterEach
  void closeIndex() {
    index.close();
  }

  @Test
  void aRebuildFinishesEvenIfConcurrentStartsExceedTheEventBuffer() {
    while (started.get() < STORED_RUNS) {
      start();
    }

    var _ = index.search(RunSearch.ALL, (_, _) -> null, false, () -> false);

    await()
        .until(() ->
            index.state().equals(new IndexState(true, started.get(), 0, null))
                || started.get() >= MAX_RUNS);
    assertThat(started.get()).isBetween(STORED_RUNS * 3 / 2, 2 * STORED_RUNS);
  }

  @Test
  void omittingLargeRowsDoesNotMakeAllRunsSeemToFit() {
    IndexBudget budget = new IndexBudget(BUDGET_BYTES);
    RunTable table = new RunTable();
    int runs = 200;
    for (int run = 1; run <= runs; run++) {
      String id = run <= runs / 4 ? run + "x".repeat(2_000) : "small-" + run;
      table.append(
          new RunTable.Row(
              run, 0, id, "order", run, 0, RunStatus.COMPLETED, run, "", Map.of(), 1, ""));
    }
    assertThat(budget.isExceededBy(table)).isTrue();

    RunTable trimmed = budget.trim(table);

    assertThat(trimmed.liveRows()).isLessThan(runs);
    assertThat(budget.hasRecovered(trimmed, runs)).isFalse();
  }

  @Test
  void eventsFromBeforeAnOverflowDoNotOverwriteTheRebuiltIndex() {
    Queue<Runnable> whileIndexing = new ArrayDeque<>();
    StateReader idle = new StateReader(keys, store);
    List<String> names = List.of("status");
    Function<String, List<String>> namesOfType =
        _ -> {
          Optional.ofNullable(whileIndexing.poll()).ifPresent(Runnable::run);
          return names;
        };
    var fields = new SearchableFields(idle, namesOfType, names, Envelopes.NONE);
    RunIndex inline = new RunIndex("n1", idle, fields, BUDGET_BYTES, 0, false);
    var _ = inline.statistics(1, 0);
    start(inline, Map.of("status", "paid"));
    RunInfo run = Objects.requireNonNull(idle.info("w1"));
    var author = new Outcome.Author(Epoch.NONE, 1);
    var outdated = new Outcome.Assigned("status", new Result.Value(new byte[] {'0'}));
    var entry = new Outcome.JournalEntry(1, author, 1, outdated, 1, Outcome.EntryTag.NONE);
    var event =
        new Applied.Advanced(run, BranchPath.MAIN, author, List.of(entry), idle.head(run).main());
    Runnable overflow = () -> Collections.nCopies(200, event).forEach(inline::onApplied);
    overflow.run();
    whileIndexing.add(overflow);

    RunSearch paid =
        RunSearch.ALL.withFilter(RunFilter.ALL.where("status", Comparison.EQUAL, "\"paid\""));
    for (int i = 0; i < 2; i++) {
      assertThat(inline.search(paid, (_, _) -> null, false, () -> false).total()).isOne();
    }
  }

  /** Each reading scans the run's failing steps, of which a large fork has thousands. */
  @Test
  void manyChangesOfOneRunsFailingStepsReadItOnce() {
    AtomicInteger reads = new AtomicInteger();
    StateStore counting =
        (StateStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {StateStore.class},
                (_, method, arguments) -> {
                  reads.incrementAndGet();
                  return method.invoke(store, arguments);
                });
    StateReader counted = new StateReader(keys, counting);
    var fields = new SearchableFields(counted, _ -> List.of(), List.of(), Envelopes.NONE);
    RunIndex inline = new RunIndex("n1", counted, fields, BUDGET_BYTES, 0, false);
    start(inline, Map.of());
    var _ = inline.statistics(1, 0);
    RunInfo run = Objects.requireNonNull(counted.info("w1"));
    ToIntFunction<List<Applied>> readsFor =
        events -> {
          reads.set(0);
          events.forEach(inline::onApplied);
          var _ = inline.statistics(1, 0);
          return reads.get();
        };
    Applied changed = new Applied.FailingStepChanged(run, null, true, false);
    int idle = readsFor.applyAsInt(List.of());
    int once = readsFor.applyAsInt(List.of(changed));

    assertThat(once).isGreaterThan(idle);
    assertThat(readsFor.applyAsInt(Collections.nCopies(100, changed))).isEqualTo(once);
  }

  private void start() {
    start(index, Map.of());
  }

  private void start(RunIndex target, Map<String, String> headers) {
    int number = started.incrementAndGet();
    byte[] command =
        CommandCodec.encode(
            new Command.Start(
                1,
                "w" + number,
                "order",
                1,
                new byte[] {'1'},
                RunInfo.Origin.NO_DEADLINE,
                headers));
    applier
        .apply(List.of(new Committed.Commands(number, 1, List.of(command))))
        .forEach(target::onApplied);
  }

  /**
   * Returns a store that starts one new run for every two runs that the index reads from it. The
   * index reads two keys per run.
   */
  private StateStore storeUnderLoad() {
    return (StateStore)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StateStore.class},
            (_, method, arguments) -> {
              if (!method.getName().equals("skipScan")) {
                return method.invoke(store, arguments);
              }
              store.skipScan(
                  (byte[]) arguments[0],
                  (byte[]) arguments[1],
                  (key, value) -> {
                    keysRead++;
                    return ((StateStore.SeekingVisitor) arguments[2]).visit(key, value);
                  });
              for (; keysRead >= 4 && started.get() < MAX_RUNS; keysRead -= 4) {
                start();
              }
              return null;
            });
  }
}

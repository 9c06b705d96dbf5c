package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.queue.ConcurrencyKeyState;
import io.raftoral.workflow.internal.engine.state.queue.ConcurrencyKeyTable;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.wire.Request.ChangeRecovery;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulated clusters with bursts that exceed the production sizes of the replicated state's pages,
 * scans, caches and budgets. Work in steps is interrupted by a failover, a snapshot and a power
 * cut.
 */
class BurstsIT {
  private static final long SEED = Long.getLong("bursts.seed", 1);
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final QueueEntry QUEUE = QueueEntry.in("q");

  /** In simulated time, in which snapshots travel at about 128 KB/s. */
  private static final int TIMEOUT_MS = 1_200_000;

  /** Exceeds a command's budget by several steps. */
  private static final int BURST_BYTES = 14 * DeferredWork.STEP_BYTES;

  private static final WorkflowType<String, String> IDLE =
      type("idle", (context, _) -> context.receive("never", String.class));

  private static final WorkflowType<String, String> PARENT =
      type(
          "parent",
          (context, count) -> {
            for (int i = 0; i < Integer.parseInt(count); i++) {
              context.startChild(IDLE, "c" + i, "", QUEUE.withKey("k" + i));
            }
            return context.receive("never", String.class);
          });

  /** Returns the items that are pending when it continues as new. */
  private static final WorkflowType<String, String> READER =
      type(
          "reader",
          (context, count) -> {
            if (count.isEmpty()) {
              return context.continueAsNew(context.receive("continue", String.class));
            }
            List<String> items = new ArrayList<>();
            for (int i = 0; i < Integer.parseInt(count); i++) {
              items.add(context.poll("item", String.class).orElse("none").strip());
            }
            return items.toString();
          });

  private final Set<String> calls = new HashSet<>();

  private final WorkflowType<String, String> caller =
      type(
          "caller",
          (context, key) -> {
            String id = context.workflowId();
            context
                .sideEffect("call", Boolean.class, _ -> calls.add(id))
                .withTimeout(Duration.ofHours(1))
                .withLimit(QUEUE.withKey(key))
                .call();
            return key;
          });

  private RestorableCluster cluster =
      new RestorableCluster(SEED, false, IDLE, PARENT, READER, caller).start();

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  @AfterEach
  void compareAndStopNodes() {
    assertReplicasAgree();
    NODES.forEach(cluster.control::kill);
  }

  /** Exceeds the inline tickets, numbered keys, cached positions, and the ID filter of a slot. */
  @Test
  void everyCallInALongKeyedQueueIsMade() {
    int sharingKeys = 8 * ConcurrencyKeyState.MAX_INLINE_TICKETS;
    List<String> ids =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> "w" + i)
            .filter(id -> KeyLayout.slot(id) == 0)
            .limit(sharingKeys + ConcurrencyKeyTable.MAX_NUMBERED + 100L)
            .toList();
    createPausedQueue();
    for (int i = 0; i < ids.size(); i++) {
      cluster.client.start(caller, ids.get(i), "k" + (i < sharingKeys ? i % 2 : i));
    }
    cluster.await("all calls wait", () -> queue().waiting() == ids.size());
    cluster.run(15_000);

    interrupt(
        () -> cluster.client.queues().resume("q"),
        node -> {
          QueueDescription queue = cluster.engine(node).views().queues().getFirst();
          return queue.waiting() > 0 ? queue.begun() : 0;
        });

    awaitOpenRuns(0);
    assertThat(calls).isEqualTo(Set.copyOf(ids));
  }

  /** Exceeds the budget in runs, the scans of a sweep, and the caches of runs, pages and values. */
  @Test
  void aLargeFamilyOutlivesItsQueueAndEndsWithItsParent() {
    int count = 10 * DeferredWork.STEP_BYTES / DeferredWork.RUN_BYTES + 100;
    createPausedQueue();
    cluster.client.start(
        PARENT,
        "parent",
        Integer.toString(count),
        StartOptions.DEFAULT.withHeader("inherited", "x".repeat(3_000)));
    awaitOpenRuns(count + 1);
    cluster.client.queues().resume("q");
    cluster.await("all children run", () -> queue().running() == count);
    cluster.client.queues().pause("q");
    cluster.client.start(caller, "limited", "k9999");
    cluster.run(15_000);

    interruptSteps(() -> cluster.client.queues().put("q", QueueLimits.NONE.withRunningPerKey(1)));
    cluster.client.queues().resume("q");
    cluster.run(1_000);
    assertThat(queue().begun()).isEqualTo(count);
    cluster.client.terminate("c9999", "frees its key");
    awaitOpenRuns(count);
    assertThat(calls).containsExactly("limited");

    interruptSteps(() -> cluster.client.queues().delete("q"));
    createPausedQueue();

    interruptSteps(() -> cluster.client.terminate("parent", "stop"));
    assertThat(openRuns()).isZero();
    assertThat(queue().running()).isZero();
    RunSearch search =
        RunSearch.ALL.withParent("parent").withStatuses(Set.of(RunStatus.TERMINATED));
    cluster.await("the index", () -> cluster.client.search(search).index().complete());
    RunMatches page = cluster.client.search(search);
    List<RunMatches.Match> found = new ArrayList<>(page.matches());
    while (!page.nextPageToken().isEmpty()) {
      page = cluster.client.search(search.after(page));
      found.addAll(page.matches());
    }
    assertThat(found).hasSize(count).doesNotHaveDuplicates();
  }

  /** Exceeds the budget in bytes, the carried request IDs, journal reads and point deletes. */
  @Test
  void aLargeInboxReachesTheNextRunInOrder() {
    List<String> items = startReader(1_100, BURST_BYTES);

    interruptSteps(() -> continueReader(items));

    assertHasRead(items);
    assertThat(cluster.client.delete("reader")).isTrue();
  }

  @Test
  void aLargeHeldInboxIsReordered() {
    List<String> items = new ArrayList<>(startReader(200, BURST_BYTES));
    cluster = cluster.restore(SEED, cluster.backup(cluster.leader()), true);
    Collections.shuffle(items, new Random(SEED));
    List<String> ids = new ArrayList<>(items);
    ids.addFirst("reader");

    interruptSteps(
        () -> cluster.send(new ChangeRecovery(ChangeRecovery.Kind.REQUEUE_MESSAGES, ids, "edit")));

    cluster.client.recovery().resumeExcept(List.of());
    continueReader(items);
    assertHasRead(items);
  }

  /** Also exceeds the batches of a purge and of retention. */
  @Test
  void aLargeBackfillStartsEachRunOnce() {
    cluster.settings = (_, config) -> config.withRetentionMs(60_000);
    createPausedQueue();
    cluster
        .client
        .schedules()
        .create(
            "s",
            ScheduleTiming.every(Duration.ofHours(1)),
            IDLE,
            "x".repeat(BURST_BYTES / 1_000),
            ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.ALLOW).withQueue(QUEUE));
    Instant end = Instant.ofEpochMilli(cluster.control.nowMs(1)).minusSeconds(600);
    Instant start = end.minus(Duration.ofHours(1_000));

    interruptSteps(() -> cluster.client.schedules().backfill("s", start, end));

    assertThat(queue().waiting()).isEqualTo(1_000);
    cluster.client.queues().purge("q");
    awaitOpenRuns(0);
    assertThat(queue().begun()).isZero();
    cluster.client.schedules().delete("s");
    cluster.skip(Duration.ofHours(1));
    cluster.await("retention", () -> endedRuns() == 0);
  }

  /** Each run starts the next as its child. The last two wait in the queue and for a signal. */
  private WorkflowType<String, String> link() {
    return type(
        "link",
        (context, input) -> {
          int left = Integer.parseInt(input);
          if (left > 0) {
            context.startChild(link(), "l" + left, Integer.toString(left - 1));
          } else {
            context.startChild(IDLE, "queued", "", QUEUE);
            context.receive("call", String.class);
            context
                .sideEffect("call", Boolean.class, _ -> calls.add("last"))
                .withTimeout(Duration.ofHours(1))
                .call();
          }
          return context.receive("never", String.class);
        });
  }

  /** The smaller budget keeps the cascade from coming within reach of the last runs at once. */
  @Test
  void aDescendantBeyondTheLimitOfAncestorsGetsNoPermitAndStartsNoSideEffect() {
    replaceCluster(IDLE, link());
    cluster.stepBytes = 20L * DeferredWork.RUN_BYTES;
    cluster.start();
    createPausedQueue();
    int depth = DeferredWork.MAX_ANCESTORS + 1_000;
    cluster.client.start(link(), "root", Integer.toString(depth));
    runUntil("the chain is complete", () -> openRuns() == depth + 2);

    cluster.client.terminate("root", "stop");
    cluster.client.queues().resume("q");
    cluster.client.handle("l1").signal("call", "");

    assertThat(openRuns()).isGreaterThan(DeferredWork.MAX_ANCESTORS);
    awaitOpenRuns(0);
    assertThat(List.of(queue().begun(), calls)).containsExactly(0L, Set.of());
  }

  /** Exceeds the predecessors of a recovered timeout, and the export batches. */
  @Test
  void aLongLoopOfStoredFormat3RunsIsExportedAndDeleted() {
    int count = 2_200;
    WorkflowType<Integer, String> loop =
        WorkflowType.of(
            "loop",
            1,
            Integer.class,
            String.class,
            (context, left) ->
                left > 0
                    ? context.continueAsNew(left - 1)
                    : context.receive("never", String.class));
    replaceCluster(loop.withOldRules(OldRules.THREADS.inFormat(3)));
    cluster
        .start()
        .client
        .start(loop, "loop", count, StartOptions.DEFAULT.withTimeout(Duration.ofHours(2)));
    cluster.await("the loop", () -> endedRuns() == count);

    Set<Long> exported = new HashSet<>();
    cluster.types = _ -> List.of(loop);
    cluster.exporters = Map.of("all", runs -> runs.forEach(run -> exported.add(run.run())));
    cluster.settings = (_, config) -> config.withRetentionMs(Duration.ofHours(6).toMillis());
    for (int node : NODES) {
      cluster.control.kill(node);
      cluster.control.restart(node);
      cluster.announce(node);
    }
    cluster.await("the export", () -> exported.size() == count);
    cluster.skip(Duration.ofHours(1));
    cluster.client.restart("loop", 0);
    cluster.skip(Duration.ofMinutes(110));
    assertThat(openRuns()).isOne();
    cluster.skip(Duration.ofMinutes(10));
    awaitOpenRuns(0);
    assertReplicasAgree();

    cluster.skip(Duration.ofDays(1));
    cluster.await("retention", () -> endedRuns() == 0);
    assertThat(exported).hasSize(count + 2);
  }

  /**
   * Exceeds the pages of a history and a restart, the parts of an export, and the unindexed request
   * IDs.
   */
  @Test
  void aLongJournalIsRestartedReadAndExported() {
    Map<Long, Integer> exportedBytes = new HashMap<>();
    replaceCluster(READER);
    cluster.exporters =
        Map.of(
            "all",
            runs -> {
              for (FinishedRun run : runs) {
                try (InputStream history = run.openHistory()) {
                  exportedBytes.put(run.run(), history.readAllBytes().length);
                }
              }
            });
    cluster.start().client.start(READER, "reader", "");
    for (int i = 0; i < 10_000; i++) {
      cluster.client.start(
          READER,
          "reader",
          "",
          StartOptions.DEFAULT.withRequestId("s" + i).withIdReuse(IdReuse.IF_ENDED));
    }
    List<String> items = startReader(2_200, 1 << 20);
    continueReader(items);
    assertHasRead(items);

    cluster.client.restart("reader", 1_100);

    assertHasRead(items);
    assertThat(cluster.client.history("reader").count()).isEqualTo(items.size() + 1L);
    cluster.await("the export", () -> exportedBytes.size() == 3);
    assertThat(exportedBytes.values()).allMatch(bytes -> bytes > 1 << 20);
  }

  /** Exceeds the listing pages and state scans of the payload collector. */
  @Test
  void onlyUnusedPayloadsAreCollected(@TempDir Path directory) throws IOException {
    PayloadStore store =
        PayloadStore.of(ObjectStore.directory(directory))
            .withThresholdBytes(1_024)
            .withBackupWindow(Duration.ofHours(1));
    replaceCluster(READER);
    cluster.settings = (_, config) -> config.withEnvelopes(Envelopes.of(null).withStore(store));
    cluster.start();
    startReader(1_000, 2 << 20);
    cluster.client.terminate("reader", "unused");
    cluster.client.delete("reader");
    List<String> items = startReader(2_000, 3 << 20);

    for (int pass = 0; pass < 2; pass++) {
      cluster.skip(Duration.ofDays(1));
      // Skipped time does not count towards the collector's next check.
      cluster.run(Duration.ofMinutes(11).toMillis());
    }

    try (Stream<Path> files = Files.walk(directory)) {
      assertThat(
              files
                  .filter(file -> file.getFileName().toString().matches(LargeValues.FILE_NAME))
                  .count())
          .isEqualTo(2_000);
    }
    continueReader(items);
    // This client has no payload store from which to read the result.
    RunSearch completed = RunSearch.ALL.withStatuses(Set.of(RunStatus.COMPLETED));
    cluster.await(
        "all items are read", () -> !cluster.client.search(completed).matches().isEmpty());
  }

  private void replaceCluster(WorkflowType<?, ?>... types) {
    NODES.forEach(cluster.control::kill);
    cluster = new RestorableCluster(SEED, false, types);
  }

  private long endedRuns() {
    return cluster.engine(cluster.leader()).status().endedRuns();
  }

  private List<String> startReader(int count, int bytes) {
    cluster.client.start(READER, "reader", "");
    List<String> items = IntStream.range(0, count).mapToObj(i -> "i" + i).toList();
    String padding = " ".repeat(bytes / count);
    items.forEach(
        item -> cluster.client.signal("reader", "item", item, '"' + item + padding + '"'));
    return items;
  }

  private void continueReader(List<String> items) {
    cluster.client.signal("reader", "continue", "continue", "\"" + items.size() + '"');
  }

  private void assertHasRead(List<String> items) {
    awaitOpenRuns(0);
    assertThat(cluster.client.handle("reader", String.class).result()).isEqualTo(items.toString());
  }

  private void createPausedQueue() {
    cluster.client.queues().put("q", QueueLimits.NONE);
    cluster.client.queues().pause("q");
  }

  private QueueDescription queue() {
    return cluster.client.queues().describe("q");
  }

  private long openRuns() {
    return cluster.engine(cluster.leader()).status().openRuns();
  }

  private void awaitOpenRuns(int count) {
    cluster.await(count + " open runs", () -> openRuns() == count);
  }

  private void interruptSteps(Runnable request) {
    interrupt(request, cluster::nextStep);
  }

  /**
   * Kills the leader during the work that a request causes. The next quorum needs a node that
   * receives the unfinished work in a snapshot. After more progress, all nodes lose power.
   *
   * @param progress a node's progress; 0 before and after the work
   */
  private void interrupt(Runnable request, IntToLongFunction progress) {
    assertReplicasAgree();
    int leader = cluster.leader();
    int lagging = leader % 3 + 1;
    int successor = lagging % 3 + 1;
    cluster.control.kill(lagging);
    cluster.run(5_000);
    // The others compact their logs.
    for (int i = 1; i <= 100; i++) {
      cluster.client.queues().put("unused", QueueLimits.atMost(i));
      cluster.run(10);
    }

    NODES.forEach(node -> cluster.control.slowDisk(node, 5));
    request.run();
    runUntil("the work has begun", () -> progress.applyAsLong(leader) > 0);
    // Stops commits, or a stalled follower could apply all the work at once.
    cluster.control.cut(successor, leader, true);
    runUntil("the follower has begun it", () -> progress.applyAsLong(successor) > 0);
    cluster.control.kill(leader);
    cluster.control.restoreLinks();
    cluster.control.restart(lagging);
    runUntil("a snapshot is installed", () -> cluster.engine(lagging).snapshotsInstalled() > 0);
    long installed = progress.applyAsLong(lagging);
    assertThat(installed).as("the progress in the snapshot").isPositive();
    runUntil("the work continues", () -> progress.applyAsLong(lagging) != installed);
    cluster.control.kill(lagging);
    cluster.control.kill(successor);
    NODES.forEach(cluster.control::restart);
    runUntil("a node leads", () -> cluster.control.active() != 0);
    cluster.await("the work is done", () -> progress.applyAsLong(cluster.leader()) == 0);
    assertReplicasAgree();
  }

  private void assertReplicasAgree() {
    runUntil(
        "all nodes have caught up",
        () ->
            NODES.stream()
                .allMatch(node -> cluster.control.applied(node) == cluster.control.committed()));
    assertThat(NODES.stream().map(node -> cluster.engine(node).stateDigest().toString()).distinct())
        .hasSize(1);
  }

  /** Checks the condition often enough to see each step. */
  private void runUntil(String what, BooleanSupplier condition) {
    for (int ms = 0; ms < TIMEOUT_MS && !condition.getAsBoolean(); ms++) {
      cluster.run(1);
    }
    assertThat(condition.getAsBoolean()).as(what).isTrue();
  }
}

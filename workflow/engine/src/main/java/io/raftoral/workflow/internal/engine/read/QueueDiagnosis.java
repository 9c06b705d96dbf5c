package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.engine.state.model.Command.RunRef;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.PermitReader;
import io.raftoral.workflow.internal.engine.state.store.PermitReader.RunPermit;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.support.RestartWarnings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds waits for a queue permit that cannot end without an operator: the queue does not exist, or
 * its permits are deadlocked.
 *
 * <p>Deadlock detection works on a wait-for graph. A run is deadlocked if every one of its branches
 * waits for a deadlocked child, or for a limit whose permits are all held by deadlocked runs. The
 * search assumes that all reachable runs are deadlocked, then removes those that can make progress
 * until nothing changes. Whatever it cannot see counts as making progress.
 *
 * <p>This only reads the state, so it has no effect on the log or on replay (decision 0040). An
 * instance caches its findings, and serves a single request on a single thread.
 */
final class QueueDiagnosis {
  /** The most runs that one search visits, and the most permits that it reads of one queue. */
  static final int MAX_RUNS = 10_000;

  private final StateReader reader;
  private final PermitReader permits;
  private final BiFunction<RunInfo, RunHead, List<RunActivity>> activities;

  private final Map<String, QueueLimitsInUse> queues = new HashMap<>();

  /** The waits of each visited run. Empty for a run that is known to make progress. */
  private final Map<RunRef, List<Wait>> graph = new HashMap<>();

  /**
   * Blocks a wait if at least {@code needed} of {@code runs} are deadlocked.
   *
   * @param limit describes the queue limit; empty if the wait is for a child, which is then the
   *     only run
   */
  private record Obstacle(List<RunRef> runs, int needed, String limit) {}

  /** What one branch waits for. Any one obstacle is enough to block it. */
  private record Wait(List<Obstacle> obstacles) {}

  /** The limits of a queue whose permits are all held by runs. */
  private record QueueLimitsInUse(@Nullable Obstacle total, Map<String, Obstacle> byKey) {}

  /** {@code activities} gives the undiagnosed activities of an open run. */
  QueueDiagnosis(StateReader reader, BiFunction<RunInfo, RunHead, List<RunActivity>> activities) {
    this.reader = reader;
    this.activities = activities;
    permits = new PermitReader(reader);
  }

  /**
   * Whether {@link #annotate} could find anything. Runs that are merely queued are excluded: there
   * may be millions, and they hold nothing.
   *
   * @param head null if the run is known to be awake
   */
  static boolean applies(@Nullable RunHead head, List<RunActivity> waits) {
    boolean effectsMayWait = head == null || !head.isAsleep() || !head.parkedWaiters().isEmpty();
    return waits.stream().anyMatch(wait -> isChild(wait) || effectsMayWait && isQueue(wait));
  }

  /** The activities of a run, with an error on each wait that cannot end. */
  List<RunActivity> annotate(RunInfo run, RunHead head, List<RunActivity> waits) {
    if (!applies(head, waits)) {
      return waits;
    }
    // Every deadlock includes a run that holds a permit, so other runs need not be searched.
    String deadlock =
        run.origin().queued() == null ? null : deadlock(new RunRef(run.run(), run.slot()));
    return waits.stream().map(wait -> annotate(wait, deadlock)).toList();
  }

  private RunActivity annotate(RunActivity wait, @Nullable String deadlock) {
    if (isQueue(wait) && !reader.hasQueue(wait.name())) {
      return withError(
          wait,
          "there is no queue \""
              + wait.name()
              + "\"; create it with raftoral queue put, or correct the side effect's limit");
    }
    return deadlock != null && (isChild(wait) || isQueue(wait)) ? withError(wait, deadlock) : wait;
  }

  private static RunActivity withError(RunActivity wait, String error) {
    return new RunActivity(
        wait.branch(),
        wait.kind(),
        wait.name(),
        wait.attempt(),
        wait.since(),
        wait.until(),
        wait.node(),
        null,
        Texts.cut(error, RunActivity.MAX_ERROR),
        wait.reportedAt(),
        null);
  }

  private static boolean isChild(RunActivity wait) {
    return wait.kind().equals("child");
  }

  private static boolean isQueue(RunActivity wait) {
    return wait.kind().equals("queue");
  }

  /** Explains why a run is deadlocked, or returns null if it is not. */
  private @Nullable String deadlock(RunRef root) {
    if (!graph.containsKey(root)) {
      removeProgressing(visit(root));
    }
    // Follows the chain of children to the limit at which it ends.
    Set<RunRef> seen = new HashSet<>();
    for (RunRef run = root; isDeadlocked(run) && seen.add(run); ) {
      Obstacle obstacle =
          waits(run).getFirst().obstacles().stream().filter(this::blocks).findFirst().orElseThrow();
      if (!obstacle.limit().isEmpty()) {
        return "deadlock: every permit of "
            + obstacle.limit()
            + " is held by a run that is itself waiting for a permit, through a child or a"
            + " side effect; raise the limit, or use a separate queue or key for them";
      }
      run = obstacle.runs().getFirst();
    }
    return null;
  }

  /** Adds the runs that are reachable from {@code root} to the graph, and returns them. */
  private List<RunRef> visit(RunRef root) {
    List<RunRef> added = new ArrayList<>();
    IdentityHashMap<Obstacle, Boolean> expanded = new IdentityHashMap<>();
    Deque<RunRef> pending = new ArrayDeque<>(List.of(root));
    while (!pending.isEmpty() && added.size() < MAX_RUNS) {
      RunRef run = pending.removeFirst();
      if (!graph.containsKey(run)) {
        graph.put(run, readWaits(run));
        added.add(run);
        for (Wait wait : waits(run)) {
          wait.obstacles().stream()
              .filter(each -> expanded.put(each, true) == null)
              .forEach(each -> pending.addAll(each.runs()));
        }
      }
    }
    return added;
  }

  private void removeProgressing(List<RunRef> runs) {
    for (boolean removed = true; removed; ) {
      removed = false;
      // Many runs share an obstacle. A verdict that is outdated within a pass is corrected by the
      // next pass.
      IdentityHashMap<Obstacle, Boolean> blocking = new IdentityHashMap<>();
      for (RunRef run : runs.reversed()) {
        if (waits(run).stream()
            .anyMatch(wait ->
                wait.obstacles().stream()
                    .noneMatch(each -> blocking.computeIfAbsent(each, this::blocks)))) {
          graph.put(run, List.of());
          removed = true;
        }
      }
    }
  }

  private boolean blocks(Obstacle obstacle) {
    return obstacle.runs().stream().filter(this::isDeadlocked).count() >= obstacle.needed();
  }

  private boolean isDeadlocked(RunRef run) {
    return !waits(run).isEmpty();
  }

  private List<Wait> waits(RunRef run) {
    return graph.getOrDefault(run, List.of());
  }

  /**
   * One wait for each branch of a run; none if any branch can make progress regardless of permits.
   */
  @SuppressWarnings("MixedMutabilityReturnType")
  private List<Wait> readWaits(RunRef ref) {
    RunInfo run = reader.info(ref.slot(), ref.run());
    RunHead head = reader.headOrNull(ref.slot(), ref.run());
    if (run == null
        || head == null
        || head.status().ended()
        || releasesPermitWhenSuspended(run, head)) {
      return List.of();
    }
    QueueEntry queued = permits.queuedEntry(run);
    if (queued != null) {
      return List.of(permitWait(queued));
    }
    List<Wait> waits = new ArrayList<>();
    for (RunActivity activity : activities.apply(run, head)) {
      RunInfo child = isChild(activity) ? reader.info(activity.name()) : null;
      if (child != null) {
        waits.add(
            new Wait(List.of(new Obstacle(List.of(new RunRef(child.run(), child.slot())), 1, ""))));
      } else if (!activity.kind().equals("branches")
          && !activity.kind().equals(RestartWarnings.UNRECORDED)
          && !(isQueue(activity) && head.isAsleep())) {
        // The keys of waiting side effects are only in the replicated state once their run is
        // suspended.
        return List.of();
      }
    }
    permits.effectEntries(head).forEach(entry -> waits.add(permitWait(entry)));
    return waits;
  }

  private boolean releasesPermitWhenSuspended(RunInfo run, RunHead head) {
    RunInfo.Queued queued = run.origin().queued();
    QueueLimits limits =
        queued == null || head.isAsleep() ? null : permits.limits(queued.entry().queue());
    return limits != null && !limits.longSleep().isZero();
  }

  private Wait permitWait(QueueEntry entry) {
    QueueLimitsInUse inUse = queues.computeIfAbsent(entry.queue(), this::readLimitsInUse);
    List<Obstacle> obstacles = new ArrayList<>();
    Obstacle keyLimit = inUse.byKey().get(entry.key());
    if (keyLimit != null) {
      obstacles.add(keyLimit);
    }
    if (inUse.total() != null) {
      obstacles.add(inUse.total());
    }
    return new Wait(obstacles);
  }

  private QueueLimitsInUse readLimitsInUse(String queue) {
    QueueLimits limits = permits.limits(queue);
    if (limits == null || limits.running() == 0 && limits.runningPerKey() == 0) {
      return new QueueLimitsInUse(null, Map.of());
    }
    List<RunPermit> heldPermits = permits.runPermits(queue, MAX_RUNS);
    String name = "queue \"" + queue + "\"";
    Map<String, Obstacle> byKey = new HashMap<>();
    heldPermits.stream()
        .filter(permit -> limits.runningPerKey() > 0 && !permit.key().isEmpty())
        .collect(
            Collectors.groupingBy(
                RunPermit::key,
                LinkedHashMap::new,
                Collectors.mapping(RunPermit::run, Collectors.toList())))
        .forEach((key, runs) -> {
          if (runs.size() >= limits.runningPerKey()) {
            byKey.put(
                key, new Obstacle(runs, limits.runningPerKey(), "key \"" + key + "\" in " + name));
          }
        });
    boolean full = limits.running() > 0 && heldPermits.size() >= limits.running();
    return new QueueLimitsInUse(
        full
            ? new Obstacle(
                heldPermits.stream().map(RunPermit::run).toList(), limits.running(), name)
            : null,
        byKey);
  }
}

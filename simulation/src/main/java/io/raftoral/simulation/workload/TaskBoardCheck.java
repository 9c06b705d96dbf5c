package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Checks one process's {@link TaskBoard}, which hands tasks to workers, against the requests that
 * it has served. Leases must expire neither early nor late, and waiting workers must be woken when
 * there are tasks.
 */
final class TaskBoardCheck {
  /** How late a lease may expire. */
  private static final long EXPIRY_TOLERANCE_MS = 200;

  /** A board that was stalled recovers within its probe interval of two seconds. */
  private static final long RECOVERY_MS = 2_500;

  private static final long WAKE_UP_NANOS = 60_000_000;
  private static final int MAX_MISSED_WAKE_UPS = 4;

  private final World world;
  private final WorkflowCluster cluster;
  private final int node;
  private final TaskBoard board;
  private final long leaseMs;

  /** When each execution without a final report was last renewed, on the node's clock. */
  private final Map<String, Long> renewedMs = new TreeMap<>();

  /** The executions that have gone without a renewal for a whole lease. */
  private final Set<String> lapsed = new HashSet<>();

  TaskBoardCheck(World world, WorkflowCluster cluster, int node, TaskBoard board, long leaseMs) {
    this.world = world;
    this.cluster = cluster;
    this.node = node;
    this.board = board;
    this.leaseMs = leaseMs;
  }

  private long nowMs() {
    return cluster.nanoTime(node) / 1_000_000;
  }

  CompletableFuture<Answer> serve(Request.OfWorker request, boolean knowsAllLeases) {
    if (knowsAllLeases) {
      checkExpiries();
    }
    Set<String> ended = new HashSet<>();
    if (request instanceof Request.ExchangeTasks exchange) {
      for (TaskReport report : exchange.reports()) {
        if (renewedMs.remove(report.execution()) == null) {
          ended.add(report.execution());
        } else if (!report.isFinal()) {
          renewedMs.put(report.execution(), nowMs());
        }
      }
    }
    CompletableFuture<Answer> response = board.serve(request);
    if (request instanceof Request.ExchangeTasks) {
      Futures.whenDone(
          response,
          answer -> {
            if (answer instanceof Answer.TaskBatch batch) {
              checkBatch(ended, batch);
            }
          },
          _ -> {});
    } else if (request instanceof Request.AwaitTasks poll) {
      watch(poll, response, 0);
    }
    return response;
  }

  private void checkExpiries() {
    int validLeases = 0;
    for (Map.Entry<String, Long> lease : renewedMs.entrySet()) {
      long ageMs = nowMs() - lease.getValue();
      if (ageMs >= leaseMs) {
        lapsed.add(lease.getKey());
      }
      validLeases += ageMs < leaseMs + EXPIRY_TOLERANCE_MS ? 1 : 0;
    }
    long expired = board.expiredLeases().values().stream().mapToLong(Long::longValue).sum();
    require(
        expired <= lapsed.size(),
        "a node never to expire a lease before its worker does",
        expired + " leases have expired, but only " + lapsed.size() + " have lapsed");
    if (validLeases < renewedMs.size()
        && !cluster.pausedSince(node, world.nowNanos() - EXPIRY_TOLERANCE_MS * 1_000_000)) {
      int running = board.status().tasks().stream().mapToInt(TaskStatus.Demand::running).sum();
      require(
          running <= validLeases,
          "a lease without renewals to expire on time",
          running + " tasks run under " + validLeases + " valid leases");
    }
  }

  private void checkBatch(Set<String> ended, Answer.TaskBatch batch) {
    require(
        batch.rejections().keySet().containsAll(ended),
        "reports for executions that have ended to be rejected",
        "accepted one of " + ended);
    batch
        .rejections()
        .forEach((id, receipt) ->
            require(
                lapsed.contains(id) || !receipt.toString().contains("sent no heartbeat"),
                "a node never to expire a lease before its worker does",
                receipt.toString()));
    batch.executions().forEach(execution -> renewedMs.put(execution.id(), nowMs()));
  }

  /** Checks that a long poll does not keep waiting while a new one would return at once. */
  private void watch(
      Request.AwaitTasks poll, CompletableFuture<Answer> response, int missedWakeUps) {
    require(
        missedWakeUps < MAX_MISSED_WAKE_UPS,
        "a waiting worker to be woken when there are tasks",
        poll.worker() + " is not");
    world.later(
        (missedWakeUps == 0 ? 5 : 1) * WAKE_UP_NANOS,
        () ->
            cluster.onNode(
                node,
                engine -> {
                  if (!response.isDone() && engine.requests().tasks().equals(board)) {
                    boolean hasTasks =
                        cluster.responsiveMs() > RECOVERY_MS && !board.serve(poll).cancel(false);
                    watch(poll, response, hasTasks ? missedWakeUps + 1 : 0);
                  }
                }));
  }

  private void require(boolean holds, String expected, String actual) {
    if (!holds) {
      cluster.violated(Invariant.TASKS, node, expected, actual);
    }
  }
}

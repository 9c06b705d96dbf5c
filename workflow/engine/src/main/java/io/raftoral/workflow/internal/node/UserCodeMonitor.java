package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.NodeProblem.Severity;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.internal.engine.HealthChecks;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.runtime.Starvation;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reports application code that holds this node's threads, and moves work away while the node is
 * starved or in safe mode. A node is <i>starved</i> when all carrier threads are occupied, so that
 * its virtual threads cannot run. In <i>safe mode</i> it executes no workflow code.
 *
 * <p>Work moves only where that helps. Workflow code that starves this node would starve the next
 * one, and every move would leak more threads. A leadership transfer interrupts side effects, so
 * CPU-bound effects would restart on one leader after the other and never finish. A handoff between
 * owners leaves running effects where they are.
 */
final class UserCodeMonitor implements AutoCloseable {
  private static final Logger LOG = QueuedLog.of(UserCodeMonitor.class);
  private static final long CHECK_MS = 250;
  private static final long RESPONSE_MS = 1_000;
  private static final int THREADS_SHOWN = 3;

  /**
   * The prefix of the warning of a starved node. Other nodes look for it when they choose a
   * successor, so it must not change.
   */
  private static final String STARVED = "virtual threads are starved";

  /** The prefix of the warning of a node in safe mode; it must not change either. */
  static final String SAFE_MODE = "safe mode is on";

  /**
   * A leader waits this long before it transfers leadership, so that a successor with the same
   * problem has reported it.
   */
  private static final long TRANSFER_AFTER_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final VirtualThreadRuntime runtime;
  private final WorkflowEngine engine;
  private final Group group;
  private final Members members;
  private final Thread thread;

  // Confined to the watch thread.
  private boolean starved;
  private long starvedSinceNanos;
  private long transferredTerm;

  UserCodeMonitor(
      VirtualThreadRuntime runtime,
      WorkflowEngine engine,
      Group group,
      Members members,
      RequestThreads requests) {
    this.runtime = runtime;
    this.engine = engine;
    this.group = group;
    this.members = members;
    thread =
        Thread.ofPlatform()
            .daemon()
            .name(members.self().name() + "-user-code")
            .unstarted(this::run);
    HealthChecks checks = engine.healthChecks();
    checks.register("carriers-starved", Severity.UNAVAILABLE, () -> describe(runtime.starvation()));
    checks.register("safe-mode", Severity.UNAVAILABLE, this::safeMode);
    checks.register("stuck-runs", Severity.DEGRADED, this::stuckRuns);
    checks.register("leaked-threads", Severity.DEGRADED, this::leakedThreads);
    checks.register("stuck-queries", Severity.DEGRADED, requests.queries()::problem);
    StuckWorkers workers = requests.stuckWorkers();
    checks.register(
        "stuck-requests",
        Severity.DEGRADED,
        () -> workers.isExhausted() ? null : workers.problem());
    checks.register(
        "request-threads-exhausted",
        Severity.UNAVAILABLE,
        () -> workers.isExhausted() ? workers.problem() : null);
  }

  void start() {
    thread.start();
  }

  private static @Nullable String describe(@Nullable Starvation starvation) {
    if (starvation == null) {
      return null;
    }
    List<String> names =
        starvation.threads().stream().filter(name -> !name.isEmpty()).limit(THREADS_SHOWN).toList();
    String examples = names.isEmpty() ? "" : " (" + String.join(", ", names) + ")";
    return STARVED
        + ", so workflows do not run. The carrier threads are held by "
        + switch (starvation.cause()) {
          case WORKFLOW_CODE ->
              "workflow code" + examples + ": terminate the runs that loop, then restart the node";
          case SIDE_EFFECTS ->
              "side effects"
                  + examples
                  + ": run CPU-bound effects on platform threads, or limit them with a queue";
          case HOST_THREADS ->
              "the application's own virtual threads"
                  + examples
                  + ": run CPU-bound work on platform threads";
        };
  }

  private @Nullable String safeMode() {
    boolean votes = engine.configuration().voters().contains(members.self().id());
    return engine.isSafeMode() && (votes || !engine.isStandby())
        ? SAFE_MODE
            + ", so this node executes no workflow code: restart it without safe mode to resume"
        : null;
  }

  private @Nullable String stuckRuns() {
    long runs = engine.status().stuckRuns();
    return runs == 0
        ? null
        : runs
            + " runs loop or block in workflow code: the node's log names them, and raftoral workflow describe shows the line";
  }

  private @Nullable String leakedThreads() {
    String example = runtime.leakedThreads().example();
    return example == null
        ? null
        : runtime.leakedThreads().count()
            + " leaked threads still run application code whose result is no longer needed, such as "
            + example
            + ": restart the node if they do not end";
  }

  private void run() {
    try {
      while (true) {
        try {
          Thread.sleep(CHECK_MS);
          check();
        } catch (OutOfMemoryError e) {
          // The next check starts afresh.
        }
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void check() throws InterruptedException {
    Starvation starvation = runtime.starvation();
    if (starvation != null && !starved) {
      starvedSinceNanos = System.nanoTime();
      LOG.warn("Node {}: {}", members.self().name(), describe(starvation));
    } else if (starvation == null && starved) {
      LOG.info("Node {}: virtual threads run again", members.self().name());
    }
    starved = starvation != null;
    engine
        .ownership()
        .lease()
        .setDrainReason(
            "carriers", starvation != null && starvation.cause() != Starvation.Cause.WORKFLOW_CODE);
    boolean starvedByHost =
        starvation != null
            && starvation.cause() == Starvation.Cause.HOST_THREADS
            && System.nanoTime() - starvedSinceNanos >= TRANSFER_AFTER_NANOS;
    if ((starvedByHost || engine.isSafeMode())
        && !engine.ownership().isShared()
        && engine.status().active()) {
      transferLeadership();
    }
  }

  private void transferLeadership() throws InterruptedException {
    try {
      CompletableFuture<Status> statusRequest = new CompletableFuture<>();
      group.status(statusRequest::complete);
      Status raft = statusRequest.get(RESPONSE_MS, TimeUnit.MILLISECONDS);
      for (Status.Peer successor : raft.successors()) {
        if (transferredTerm != raft.term() && canRunWorkflows(successor.node())) {
          transferredTerm = raft.term();
          LOG.warn(
              "Node {} cannot execute workflows and transfers leadership to {}",
              members.self().name(),
              members.nameOf(successor.node()));
          engine.transferLeadership(successor.node());
        }
      }
    } catch (ExecutionException | TimeoutException | RaftoralException e) {
      LOG.debug("Node {} could not transfer leadership", members.self().name(), e);
    }
  }

  private boolean canRunWorkflows(long node) throws InterruptedException {
    try {
      return members
                  .request(node, new Request.AskNode(true), RESPONSE_MS)
                  .get(RESPONSE_MS, TimeUnit.MILLISECONDS)
              instanceof Answer.Node peer
          && peer.status().warnings().stream()
              .noneMatch(warning -> warning.startsWith(STARVED) || warning.startsWith(SAFE_MODE));
    } catch (ExecutionException | TimeoutException unresponsive) {
      return false;
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}

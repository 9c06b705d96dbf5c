package io.raftoral.workflow.engine.lifecycle;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.base.ApplicationFrames;
import io.raftoral.workflow.engine.replica.Branch;
import io.raftoral.workflow.engine.replica.Incarnation;
import io.raftoral.workflow.engine.replica.RunHost;
import io.raftoral.workflow.engine.replica.RunServices;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.runtime.ThreadStacks;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Request;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Knows which runs do not go on here. Some replicas are blocked: they lack their code, or it does something else than was
 * recorded. Others are stuck, and the watchdog finds them: threads that have been in the workflow's code for too long without
 * asking the engine for anything, in an endless loop or a call that blocks and is no side effect. Such a thread is reported with
 * its stack, in the log, to the listener and in descriptions. It is left alone, since Java has no way to stop it.
 *
 * <p>The thread's stack decides: one that was woken and waits for a processor is in the engine, not in the workflow's
 * code. The watchdog looks only while some thread runs.
 */
public final class Watchdog {
  private static final Logger LOG = QueuedLog.of(Watchdog.class);
  private static final long NANOS_PER_MS = 1_000_000;

  /** How many reports of divergences are kept until they can be sent to the leader: runs begin before requests are served. */
  private static final int MAX_EARLY_REPORTS = 1_000;

  /** How much of a stack is reported. */
  private static final int MAX_FRAMES = 32;

  private final RunServices services;
  private final Collection<RunHost> hosts;
  private final long stuckAfterMs;
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private volatile boolean stopped;

  /** How many runs have a thread here that does not come out of the workflow's code. */
  private final AtomicLong stuckCount = new AtomicLong();

  /** Since when replicas are blocked here, the first one first. Guarded by itself, also with a run's lock. */
  private final Map<Blockage, Long> blockedSinceNanos = new LinkedHashMap<>();

  private final AtomicLong diverged = new AtomicLong();

  // Guarded by the first of them.
  private final List<Request.Diverged> earlyReports = new ArrayList<>();
  private @Nullable Consumer<Request.Diverged> divergenceReporter;

  public Watchdog(RunServices services, Collection<RunHost> hosts) {
    this.services = services;
    this.hosts = hosts;
    stuckAfterMs = services.config().stuckAfterMs();
  }

  /** What keeps one run's replica from going on here, if anything does. Guarded by the run's lock. */
  public final class Blockage {
    private final RunInfo info;

    /** Only an operator, another release or the end of the run changes this. */
    private @Nullable RunProblem blocked;

    /** Why branches wait in place for the value codec, null if none does. They resume without an operator. */
    private @Nullable RunProblem keyWait;

    private int branchesInKeyWait;

    /** Since when it is, on the group's clock. */
    private long sinceMs;

    /** What the watchdog has found, null if the thread moves. */
    private @Nullable RunProblem stuckAt;

    /** Whether this replica was reported that goes on. */
    private boolean divergenceReported;

    /** Whether the run is, or this replica: then nothing is noted any more, since it would never be counted out again. */
    private boolean ended;

    public Blockage(RunInfo info) {
      this.info = info;
    }

    /** What there is to report, or null. */
    public @Nullable RunProblem problem() {
      return blocked != null ? blocked : keyWait != null ? keyWait : stuckAt;
    }

    /** Whether operators see the replica as blocked. Unlike {@link #isBlocked}, it may still have its threads. */
    boolean isReportedAsBlocked() {
      return blocked != null || keyWait != null;
    }

    /** A branch begins to wait for the value codec. Must be followed by {@link #endKeyWait}. */
    public void beginKeyWait(PayloadException cause) {
      if (branchesInKeyWait++ == 0 && !ended) {
        keyWait = RunProblem.of(RunProblem.Kind.ENGINE_FAILURE, cause.getMessage() + "; the run resumes when the key is available");
        String node = services.config().node();
        LOG.warn("{} is blocked on node {}: {}", info, node, keyWait.message());
        countAsBlocked();
        services.listener().runBlocked(node, info.workflowId(), keyWait);
      }
    }

    public void endKeyWait() {
      if (--branchesInKeyWait == 0) {
        keyWait = null;
        uncountIfResumed();
      }
    }

    private void countAsBlocked() {
      sinceMs = services.clock().nowMs();
      synchronized (blockedSinceNanos) {
        blockedSinceNanos.putIfAbsent(this, services.runtime().nanoTime());
      }
    }

    private void uncountIfResumed() {
      if (!isReportedAsBlocked()) {
        synchronized (blockedSinceNanos) {
          blockedSinceNanos.remove(this);
        }
      }
    }

    public boolean isBlocked() {
      return blocked != null;
    }

    /** Since when the replica is blocked, if it is, on the group's clock. */
    long sinceMs() {
      return sinceMs;
    }

    /** The replica cannot go on. If its run is over, it holds nothing up. */
    public void block(RunProblem what) {
      if (what.kind() == RunProblem.Kind.DIVERGED) {
        reportDivergence(info, what);
      }
      updateStuck(null);
      String node = services.config().node();
      LOG.warn("{} is blocked on node {}: {}", info, node, what.message());
      if (!ended) {
        blocked = what;
        countAsBlocked();
      }
      services.listener().runBlocked(node, info.workflowId(), what);
    }

    /** The replica goes on, though it would have done something else. Said once: its code may well do so again and again. */
    public void reportNonBlockingDivergence(RunProblem what) {
      if (!divergenceReported) {
        divergenceReported = true;
        LOG.warn("{} on node {}: {}", info, services.config().node(), what.message());
        reportDivergence(info, what);
      }
    }

    /** It can, or need not. */
    public void clear() {
      updateStuck(null);
      if (blocked != null) {
        blocked = null;
        uncountIfResumed();
      }
    }

    /** This replica is needed no more. What the watchdog saw just before is too late. */
    public void end() {
      clear();
      if (keyWait != null) {
        keyWait = null;
        uncountIfResumed();
      }
      ended = true;
    }

    /**
     * Notes what the watchdog has found, null if the thread moves.
     *
     * @return whether that is new
     */
    public boolean updateStuck(@Nullable RunProblem found) {
      boolean before = stuckAt != null;
      boolean now = found != null && !ended;
      stuckAt = now ? found : null;
      if (before != now) {
        stuckCount.addAndGet(now ? 1 : -1);
      }
      return now && !before;
    }
  }

  /** How many runs have a thread here that does not come out of the workflow's code. */
  public long stuckCount() {
    return stuckCount.get();
  }

  /** How many replicas are blocked here. */
  public int blockedCount() {
    synchronized (blockedSinceNanos) {
      return blockedSinceNanos.size();
    }
  }

  /** For how long the first of them has been, in milliseconds; 0 if none is. */
  public long longestBlockedMs() {
    synchronized (blockedSinceNanos) {
      return blockedSinceNanos.isEmpty()
          ? 0
          : (services.runtime().nanoTime() - blockedSinceNanos.values().iterator().next()) / NANOS_PER_MS;
    }
  }

  /** How many have done something else than was recorded, since the node began. */
  long divergenceCount() {
    return diverged.get();
  }

  /** From now on, {@code told} brings reports of divergences to the leader. */
  void setDivergenceReporter(Consumer<Request.Diverged> reporter) {
    synchronized (earlyReports) {
      divergenceReporter = reporter;
      earlyReports.forEach(reporter);
      earlyReports.clear();
    }
  }

  /** The cluster keeps divergences with the run: one that ends on other nodes would otherwise leave no trace of them. */
  private void reportDivergence(RunInfo info, RunProblem problem) {
    diverged.incrementAndGet();
    // Release 0.1.0 knows no such command.
    if (services.capabilities().format() != Format.FIRST) {
      Instant now = Instant.ofEpochMilli(services.clock().nowMs());
      RunDivergence divergence = new RunDivergence(services.config().node(), now, problem);
      UUID requestId = new UUID(services.runtime().randomLong(), services.runtime().randomLong());
      Request.Diverged report = new Request.Diverged(info.workflowId(), info.run(), divergence, requestId.toString());
      synchronized (earlyReports) {
        if (divergenceReporter != null) {
          divergenceReporter.accept(report);
        } else if (earlyReports.size() < MAX_EARLY_REPORTS) {
          earlyReports.add(report);
        }
      }
    }
  }

  /** A thread begins to run. Any thread, with a run's lock held. */
  public void scheduleCheck() {
    if (!scheduled.get() && !stopped && scheduled.compareAndSet(false, true)) {
      services.runtime().schedule(Math.max(1, stuckAfterMs / 2), this::checkForStuckThreads);
    }
  }

  void stop() {
    stopped = true;
  }

  private void checkForStuckThreads() {
    scheduled.set(false);
    if (stopped) {
      return;
    }
    long sinceNanos = services.runtime().nanoTime() - stuckAfterMs * NANOS_PER_MS;
    boolean again = false;
    for (RunHost host : hosts) {
      again |= checkForStuckThreads(host, sinceNanos);
    }
    if (again) {
      scheduleCheck();
    }
  }

  /** Returns whether a thread of the run runs, or is about to. */
  private boolean checkForStuckThreads(RunHost host, long sinceNanos) {
    boolean busy;
    StackTraceElement @Nullable [] stack;
    try (ShortLock _ = host.hold()) {
      Incarnation incarnation = host.incarnation();
      Collection<Branch> branches = incarnation == null ? List.of() : incarnation.branches();
      busy = branches.stream().anyMatch(Branch::isRunning);
      stack = firstStuckStack(branches, sinceNanos);
    }
    RunProblem problem = stack != null ? stuckProblem(host, stack) : null;
    boolean found;
    try (ShortLock _ = host.hold()) {
      found = host.blockage().updateStuck(problem);
    }
    if (problem != null && found) {
      String node = services.config().node();
      LOG.warn("{} on node {}: {}\n\tat {}", host.info(), node, problem.message(), String.join("\n\tat ", problem.stack()));
      services.listener().runStuck(node, host.info().workflowId(), problem);
    }
    return busy;
  }

  /** Where the first thread is that has been in the workflow's code for too long; null if none is. */
  private static StackTraceElement @Nullable [] firstStuckStack(Collection<Branch> branches, long sinceNanos) {
    StackTraceElement @Nullable [] first = null;
    // Every branch is inspected, so that each stuck thread gets its carrier replaced.
    for (Branch branch : branches) {
      StackTraceElement @Nullable [] stack = branch.checkStuckSince(sinceNanos);
      first = first == null ? stack : first;
    }
    return first;
  }

  private RunProblem stuckProblem(RunHost host, StackTraceElement[] stack) {
    String line = ThreadStacks.location(stack);
    StackTraceElement[] shown = ThreadStacks.isInApplicationCode(stack) ? stack : ThreadStacks.fromApplicationFrame(stack);
    return new RunProblem(
        RunProblem.Kind.STUCK,
        "the thread of " + host.info().workflowId() + " has not come out of the workflow's code for more than "
            + stuckAfterMs + " ms, at " + line
            + "; it loops, or blocks on something that has to be a side effect or one of the context's operations",
        0,
        "",
        "",
        line,
        frames(shown, MAX_FRAMES));
  }

  /** The innermost lines of a stack, at most {@code max}, without those of the engine that has called them. */
  static List<String> frames(StackTraceElement[] stack, int max) {
    List<String> frames = new ArrayList<>();
    for (StackTraceElement frame : stack) {
      if (ThreadStacks.isEngine(frame) || frames.size() == max) {
        break;
      }
      frames.add(ApplicationFrames.shown(frame));
    }
    return frames;
  }
}

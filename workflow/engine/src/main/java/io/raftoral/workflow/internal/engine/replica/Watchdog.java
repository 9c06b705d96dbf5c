package io.raftoral.workflow.internal.engine.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunDivergence;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.runtime.ThreadStacks;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.helpers.NOPLogger;

/**
 * Tracks the runs that are blocked or stuck on this node.
 *
 * <p>A replica is <em>blocked</em> if, for example, its code is missing or diverges from the
 * journal. A thread is <em>stuck</em> if it has been in workflow code for too long without calling
 * the engine: it is in an endless loop, or in a blocking call outside a side effect. The watchdog
 * reports a stuck thread with its stack in the log, to the listener and in run descriptions. It
 * leaves the thread running, because Java cannot stop it.
 *
 * <p>The stack decides whether a thread is stuck: one that was woken and is waiting for a CPU is in
 * the engine, not in workflow code. The watchdog checks only while some thread is running.
 */
public final class Watchdog {
  private static final Logger LOG = QueuedLog.of(Watchdog.class);
  private static final long NANOS_PER_MS = 1_000_000;

  /**
   * The maximum number of divergence reports buffered at startup, when runs execute before requests
   * can be sent.
   */
  private static final int MAX_EARLY_REPORTS = 1_000;

  /** Bounds the warnings about changed values, since code may compute the names of effects. */
  private static final int MAX_LOGGED_CHANGES = 1_000;

  /** Finding a change's source line walks the stack, which a long replay must not do each time. */
  private static final int MAX_CHANGES_PER_REPLICA = 100;

  /** The maximum number of stack frames reported. */
  private static final int MAX_FRAMES = 32;

  private final RunServices services;
  private final Collection<RunHost> hosts;
  private final long stuckAfterMs;
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private volatile boolean stopped;

  /** The number of runs with a stuck thread. */
  private final AtomicLong stuckCount = new AtomicLong();

  /**
   * When each replica became blocked, oldest first. Guarded by itself; may be locked while a run's
   * lock is held.
   */
  @GuardedBy("blockedSinceNanos")
  private final Map<Blockage, Long> blockedSinceNanos = new LinkedHashMap<>();

  private final AtomicLong divergenceCount = new AtomicLong();
  private final AtomicLong toleratedDifferenceCount = new AtomicLong();

  private final Set<String> loggedChanges = ConcurrentHashMap.newKeySet();

  @GuardedBy("earlyReports")
  private final List<Request.Diverged> earlyReports = new ArrayList<>();

  @GuardedBy("earlyReports")
  private @Nullable Consumer<Request.Diverged> divergenceReporter;

  private final Logger log;
  private volatile Consumer<RunInfo> blockedObserver = _ -> {};

  public Watchdog(RunServices services, Collection<RunHost> hosts) {
    this(services, hosts, LOG);
  }

  /**
   * Returns a watchdog for replays that only inspect a run. It keeps their problems, but reports
   * them nowhere, except for {@link Blockage#warnAboutChange}.
   */
  public static Watchdog silent(RunServices services) {
    Watchdog watchdog =
        new Watchdog(
            services.withOnlyListener(services.changeListener()), List.of(), NOPLogger.NOP_LOGGER);
    watchdog.setDivergenceReporter(_ -> {});
    return watchdog;
  }

  /**
   * Sets the callback for replicas that become blocked. It must be fast: the run's lock is held.
   */
  public void setBlockedObserver(Consumer<RunInfo> observer) {
    blockedObserver = observer;
  }

  private Watchdog(RunServices services, Collection<RunHost> hosts, Logger log) {
    this.log = log;
    this.services = services;
    this.hosts = hosts;
    stuckAfterMs = services.config().stuckAfterMs();
  }

  /** Records whether one run's replica is blocked or stuck, and why. Guarded by the run's lock. */
  public final class Blockage {
    private final RunInfo info;

    /**
     * Why the replica is blocked. Only an operator, a new release or the end of the run resolves
     * this.
     */
    @GuardedByRun private @Nullable RunProblem blockingProblem;

    @GuardedByRun private BlockCause blockCause = BlockCause.OTHER;

    /**
     * Why branches are waiting for an encryption key or the payload store; null if none is. They
     * keep their threads, and resume without an operator.
     */
    @GuardedByRun private @Nullable RunProblem keyWait;

    @GuardedByRun private int branchesInKeyWait;

    /** When the replica became blocked, on the group's clock. */
    @GuardedByRun private long sinceMs;

    /** The watchdog's finding; null unless a thread is stuck. */
    @GuardedByRun private @Nullable RunProblem stuckProblem;

    /** Whether a divergence that does not block the replica has been reported. */
    @GuardedByRun private boolean divergenceReported;

    /**
     * Whether the run or this replica has ended. Later problems are not counted, since the counts
     * would never be decremented.
     */
    @GuardedByRun private boolean ended;

    /** The number of changed values replayed so far. Confined to the holder of the turn. */
    private int changes;

    public Blockage(RunInfo info) {
      this.info = info;
    }

    /** Returns the problem to report, or null. */
    public @Nullable RunProblem problem() {
      return blockingProblem != null ? blockingProblem : keyWait != null ? keyWait : stuckProblem;
    }

    /**
     * Whether operators see the replica as blocked. Unlike {@link #isBlocked}, it may still have
     * its threads.
     */
    public boolean isReportedAsBlocked() {
      return blockingProblem != null || keyWait != null;
    }

    /**
     * Records that a branch starts to wait for an encryption key or the payload store. Must be
     * followed by {@link #endKeyWait}.
     */
    public void beginKeyWait(PayloadException cause) {
      if (branchesInKeyWait++ == 0 && !ended) {
        keyWait =
            RunProblem.of(
                RunProblem.Kind.ENGINE_FAILURE,
                cause.getMessage()
                    + (LargeValues.isFailure(cause)
                        ? "; the run resumes once that is fixed"
                        : "; the run resumes when the key is available"));
        String node = services.config().node();
        log.warn("{} is blocked on node {}: {}", info, node, keyWait.message());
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

    boolean isBlockedBy(BlockCause cause) {
      return isBlocked() && blockCause == cause;
    }

    public boolean isBlocked() {
      return blockingProblem != null;
    }

    /**
     * Returns when the replica became blocked, on the group's clock. Meaningful only while it is
     * blocked.
     */
    public long sinceMs() {
      return sinceMs;
    }

    /**
     * Marks the replica as blocked. If it has already ended, the problem is reported but not
     * counted.
     */
    void block(RunProblem what, BlockCause cause) {
      if (what.kind() == RunProblem.Kind.DIVERGED) {
        reportDivergence(info, what);
      }
      updateStuck(null);
      String node = services.config().node();
      log.warn("{} is blocked on node {}: {}", info, node, what.message());
      if (!ended) {
        blockingProblem = what;
        blockCause = cause;
        countAsBlocked();
      }
      services.listener().runBlocked(node, info.workflowId(), what);
      blockedObserver.accept(info);
    }

    /** Counts a harmless difference from an entry that another build has written. */
    void countToleratedDifference() {
      toleratedDifferenceCount.incrementAndGet();
    }

    /**
     * Warns once per source line that the code computes another value than the run recorded. A
     * silent watchdog warns too, because its replays happen before the build takes work. Needs no
     * lock.
     */
    void warnAboutChange(String value) {
      if (changes++ >= MAX_CHANGES_PER_REPLICA || loggedChanges.size() >= MAX_LOGGED_CHANGES) {
        return;
      }
      String change = value + " at " + ApplicationFrames.line();
      if (loggedChanges.add(info.type() + ": " + change)) {
        LOG.warn(
            "{} on node {}: {} differs from the journal. Open runs keep the recorded outcome, but"
                + " their code continues with the new value. If a deployment has changed it and"
                + " later steps use it, as with a price or a loop's deadline, guard the change"
                + " with changed(...)",
            info,
            services.config().node(),
            change);
      }
    }

    /**
     * Reports a divergence that does not block the replica. Only the first is reported, since it
     * may recur often.
     */
    public void reportNonBlockingDivergence(RunProblem what) {
      if (!divergenceReported) {
        divergenceReported = true;
        log.warn("{} on node {}: {}", info, services.config().node(), what.message());
        reportDivergence(info, what);
      }
    }

    /** Clears the problem because the replica can continue, or no longer needs to. */
    public void clear() {
      updateStuck(null);
      if (blockingProblem != null) {
        blockingProblem = null;
        uncountIfResumed();
      }
    }

    /** Clears all problems of a discarded replica, and ignores findings that arrive later. */
    public void end() {
      clear();
      if (keyWait != null) {
        keyWait = null;
        uncountIfResumed();
      }
      ended = true;
    }

    /**
     * Records the watchdog's finding, which is null if no thread is stuck.
     *
     * @return whether the run has just become stuck
     */
    public boolean updateStuck(@Nullable RunProblem problem) {
      boolean wasStuck = stuckProblem != null;
      boolean isStuck = problem != null && !ended;
      stuckProblem = isStuck ? problem : null;
      if (wasStuck != isStuck) {
        stuckCount.addAndGet(isStuck ? 1 : -1);
      }
      return isStuck && !wasStuck;
    }
  }

  /** Returns how many runs have a thread that is stuck in workflow code on this node. */
  public long stuckCount() {
    return stuckCount.get();
  }

  /** Returns how many replicas are blocked on this node. */
  public int blockedCount() {
    synchronized (blockedSinceNanos) {
      return blockedSinceNanos.size();
    }
  }

  /** Returns how long the longest-blocked replica has been blocked, or 0 if none is. */
  public long longestBlockedMs() {
    synchronized (blockedSinceNanos) {
      return blockedSinceNanos.isEmpty()
          ? 0
          : (services.runtime().nanoTime() - blockedSinceNanos.values().iterator().next())
              / NANOS_PER_MS;
    }
  }

  /**
   * Returns how many harmless differences from other builds' entries were replayed since the node
   * started.
   */
  public long toleratedDifferenceCount() {
    return toleratedDifferenceCount.get();
  }

  /** Returns how many replicas have diverged from their journals since the node started. */
  public long divergenceCount() {
    return divergenceCount.get();
  }

  /**
   * Sets the callback that sends divergence reports to the leader, and passes it the buffered
   * reports.
   */
  public void setDivergenceReporter(Consumer<Request.Diverged> reporter) {
    synchronized (earlyReports) {
      divergenceReporter = reporter;
      earlyReports.forEach(reporter);
      earlyReports.clear();
    }
  }

  /**
   * Asks the leader to store a divergence with the run. Otherwise a run that finishes on other
   * nodes would leave no trace of it.
   */
  private void reportDivergence(RunInfo info, RunProblem problem) {
    divergenceCount.incrementAndGet();

    Instant now = Instant.ofEpochMilli(services.clock().nowMs());
    RunDivergence divergence = new RunDivergence(services.config().node(), now, problem);
    UUID requestId = new UUID(services.runtime().randomLong(), services.runtime().randomLong());
    Request.Diverged report =
        new Request.Diverged(info.workflowId(), info.run(), divergence, requestId.toString());
    synchronized (earlyReports) {
      if (divergenceReporter != null) {
        divergenceReporter.accept(report);
      } else if (earlyReports.size() < MAX_EARLY_REPORTS) {
        earlyReports.add(report);
      }
    }
  }

  /** Schedules a check because a thread starts running. Any thread; a run's lock may be held. */
  public void scheduleCheck() {
    if (!scheduled.get() && !stopped && scheduled.compareAndSet(false, true)) {
      services.runtime().schedule(Math.max(1, stuckAfterMs / 2), this::checkForStuckThreads);
    }
  }

  public void stop() {
    stopped = true;
  }

  private void checkForStuckThreads() {
    scheduled.set(false);
    if (stopped) {
      return;
    }
    long sinceNanos = services.runtime().nanoTime() - stuckAfterMs * NANOS_PER_MS;
    boolean anyRunning = false;
    for (RunHost host : hosts) {
      anyRunning |= checkForStuckThreads(host, sinceNanos);
    }
    if (anyRunning) {
      scheduleCheck();
    }
  }

  /**
   * Checks one run for stuck threads. Returns whether one of its threads is running or about to
   * run.
   */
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
    boolean becameStuck;
    try (ShortLock _ = host.hold()) {
      becameStuck = host.blockage().updateStuck(problem);
    }
    if (problem != null && becameStuck) {
      String node = services.config().node();
      log.warn(
          "{} on node {}: {}\n\tat {}",
          host.info(),
          node,
          problem.message(),
          String.join("\n\tat ", problem.stack()));
      services.listener().runStuck(node, host.info().workflowId(), problem);
    }
    return busy;
  }

  /** Returns the stack of the first thread that has been in workflow code for too long, or null. */
  private static StackTraceElement @Nullable [] firstStuckStack(
      Collection<Branch> branches, long sinceNanos) {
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
    StackTraceElement[] shown =
        ThreadStacks.isInApplicationCode(stack) ? stack : ThreadStacks.fromApplicationFrame(stack);
    return new RunProblem(
        RunProblem.Kind.STUCK,
        "the thread of "
            + host.info().workflowId()
            + " has been in workflow code for more than "
            + stuckAfterMs
            + " ms, at "
            + line
            + "; it is looping, or blocked in a call that must be a side effect or a context operation",
        0,
        "",
        "",
        line,
        frames(shown, MAX_FRAMES));
  }

  /** Returns up to {@code max} innermost frames of a stack, stopping at the first engine frame. */
  public static List<String> frames(StackTraceElement[] stack, int max) {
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

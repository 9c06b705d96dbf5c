package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.oldruns.OldRuns;
import io.raftoral.workflow.internal.engine.operation.RunCode;
import io.raftoral.workflow.internal.engine.replica.Incarnation;
import io.raftoral.workflow.internal.engine.replica.ReplayResult;
import io.raftoral.workflow.internal.engine.replica.RunHost;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.replica.Watchdog;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Replays stored runs without side effects, whether they are awake, sleeping, queued or finished.
 *
 * <p>Each replay uses a private replica that is never told of ownership. Like a shadow, it reads
 * outcomes from the journal and parks at the end, so it cannot execute an effect or propose a
 * command. It does not wake the run, and its problems are returned to the caller instead of being
 * logged or counted. Thread-safe.
 */
public final class JournalReplays {
  /**
   * The maximum number of concurrent replays. Further replays wait in a queue, which each caller
   * bounds by limiting its outstanding requests.
   */
  private static final int MAX_CONCURRENT = 8;

  /**
   * Code that loops leaks a thread with every replay, so a workflow type is no longer replayed
   * after this many recent timeouts.
   */
  private static final int MAX_TIMEOUTS_PER_TYPE = 4;

  private static final long TIMEOUT_MEMORY_MS = TimeUnit.MINUTES.toMillis(10);
  private static final long MAX_POLL_MS = 50;
  private static final long SLOW_DOWNLOAD_MS = 5_000;

  private final RunServices services;
  private final SleepingRuns sleeping;
  private final Watchdog watchdog;
  private final Semaphore capacity = new Semaphore(MAX_CONCURRENT);
  private final Queue<Replay> queued = new ConcurrentLinkedQueue<>();
  private final AtomicLong sequence = new AtomicLong();
  private final Map<Long, RunHost> running = new ConcurrentSkipListMap<>();
  private final Map<TypeVersion, Integer> recentTimeouts = new ConcurrentHashMap<>();
  private final Set<Long> slowDownloads = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  JournalReplays(RunServices services, SleepingRuns sleeping) {
    this.services = services.withOnlyListener(services.changeListener());
    this.sleeping = sleeping;
    watchdog = Watchdog.silent(services);
  }

  /**
   * Replays a run's journal as it is stored now. Does not block.
   *
   * @param timeoutMs how long the code may take to get from one journal entry to the next
   * @return a future that never fails, and does not complete if the node stops
   */
  public CompletableFuture<ReplayResult> replay(int slot, long run, long timeoutMs) {
    Replay replay = new Replay(slot, run, timeoutMs);
    queued.add(replay);
    startQueued();
    return replay.result;
  }

  /**
   * Whether a replay has waited for one download for so long that the payload store may be
   * unresponsive.
   */
  public boolean hasSlowDownload() {
    return !slowDownloads.isEmpty();
  }

  private void startQueued() {
    while (!stopped && !queued.isEmpty() && capacity.tryAcquire()) {
      Replay next = queued.poll();
      if (next == null) {
        capacity.release();
      } else {
        var _ = services.runtime().spawn("replay", next::start);
      }
    }
  }

  /** Ends all replays because the node is stopping; see {@link RunHost#stop}. */
  void stop(boolean abandon) {
    stopped = true;
    running.values().forEach(host -> host.stop(abandon));
  }

  private final class Replay {
    private final long id = sequence.incrementAndGet();
    private final int slot;
    private final long run;
    private final long timeoutMs;

    // Confined to the polls, which do not overlap.
    private long lastPositions;
    private long stalledMs;
    private long downloadMs;

    private final CompletableFuture<ReplayResult> result = new CompletableFuture<>();

    Replay(int slot, long run, long timeoutMs) {
      this.slot = slot;
      this.run = run;
      this.timeoutMs = timeoutMs;
    }

    /** Starts the replay. This reads the store, so it runs on its own thread. */
    void start() {
      ReplayResult immediate;
      try {
        immediate = tryStart();
      } catch (RuntimeException e) {
        immediate = new ReplayResult.Inconclusive("the run could not be read: " + e);
      } catch (Error e) {
        immediate = ReplayResult.failedWith(e);
      }
      if (immediate != null) {
        finish(immediate);
      }
    }

    /** Returns null if the replay has started, and otherwise its result. */
    private @Nullable ReplayResult tryStart() {
      RunInfo info = services.reader().info(slot, run);
      RunHead head = services.reader().headOrNull(slot, run);
      if (info == null || head == null) {
        return new ReplayResult.Skipped();
      }
      RunCode code = new RunCode(services, OldRuns.SUPPORT, info, true);
      String missingCode = code.missingCodeMessage();
      if (missingCode != null) {
        return code.mayBeMissing()
            ? new ReplayResult.Skipped()
            : new ReplayResult.Blocked(
                RunProblem.of(RunProblem.Kind.BLOCKED_ON_VERSION, missingCode));
      }
      if (recentTimeouts.getOrDefault(typeOf(info), 0) >= MAX_TIMEOUTS_PER_TYPE) {
        return new ReplayResult.Inconclusive(
            "not replayed, because other runs of its type have timed out");
      }
      RunHost host =
          new RunHost(
              services, info, withoutImposedEnd(info, head), code, Epoch.NONE, sleeping, watchdog);
      running.put(id, host);
      if (stopped) {
        host.stop(false);
      } else {
        host.startProbe();
        schedulePoll(host, 1);
      }
      return null;
    }

    private void schedulePoll(RunHost host, long delayMs) {
      var _ = services.runtime().schedule(delayMs, () -> poll(host, delayMs));
    }

    private void poll(RunHost host, long lastDelayMs) {
      if (stopped) {
        return;
      }
      ReplayResult found = ReplayResult.of(host);
      Incarnation incarnation = host.incarnation();
      long positions = incarnation == null ? 0 : incarnation.positionCount();
      // Summing the delays leaves out pauses of the whole process.
      stalledMs =
          positions == lastPositions && !host.isTransferring() ? stalledMs + lastDelayMs : 0;
      downloadMs =
          positions == lastPositions && host.isTransferring() ? downloadMs + lastDelayMs : 0;
      if (found == null && downloadMs > SLOW_DOWNLOAD_MS) {
        slowDownloads.add(id);
      } else {
        slowDownloads.remove(id);
      }
      lastPositions = positions;
      if (found == null && stalledMs > timeoutMs) {
        countTimeout(typeOf(host.info()));
        found =
            new ReplayResult.Blocked(
                RunProblem.of(
                    RunProblem.Kind.STUCK,
                    "the replay made no progress for "
                        + timeoutMs
                        + " ms after "
                        + positions
                        + " journal entries; the workflow code may loop or block"));
      }
      if (found == null) {
        schedulePoll(host, Math.min(MAX_POLL_MS, 2 * lastDelayMs));
      } else {
        host.closeAndDiscard();
        finish(found);
      }
    }

    private void finish(ReplayResult found) {
      running.remove(id);
      capacity.release();
      result.complete(found);
      startQueued();
    }
  }

  /**
   * Returns the run's head without the final journal entry if the applier wrote that entry, for a
   * termination, timeout or restart. The code never reached that end, so it cannot replay it.
   */
  private RunHead withoutImposedEnd(RunInfo info, RunHead head) {
    long next = head.main().next();
    boolean imposed =
        head.status().ended()
            && services.reader().newestEntries(info, next, 1).stream()
                .anyMatch(end -> end.author().incarnation() == 0);
    return imposed ? RunHead.openAt(next - 2) : head;
  }

  private void countTimeout(TypeVersion type) {
    recentTimeouts.merge(type, 1, Integer::sum);
    services
        .runtime()
        .schedulePoll(TIMEOUT_MEMORY_MS, () -> recentTimeouts.merge(type, -1, Integer::sum));
  }

  private static TypeVersion typeOf(RunInfo info) {
    return new TypeVersion(info.type(), info.version());
  }
}

package io.raftoral.cli.demo;

import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunProblem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Records the nodes' leadership changes, checkpoints and problems, and detects when to kill the
 * leader and when the failover is complete. Thread-safe.
 */
final class DemoObserver {
  private final String prefix;
  private final Consumer<String> announce;
  private final List<LeaderPeriod> periods = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private final Map<String, NavigableMap<Long, Long>> checkpoints = new TreeMap<>();
  private final CountDownLatch killMoment = new CountDownLatch(1);
  private final CountDownLatch failover = new CountDownLatch(1);
  private final Set<String> takenOver = new TreeSet<>();
  private boolean restarted;
  private long killAfter;
  private long count;
  private @Nullable Kill kill;
  private long failoverAt;
  private String failoverOf = "";

  /**
   * The kill of a node.
   *
   * @param token the highest fencing token at the kill; every takeover has a higher one
   * @param nanoTime when, by {@link System#nanoTime}
   * @param afterCheckpoints how many checkpoints were committed before
   * @param acknowledged the terms of those checkpoints, by workflow ID and position
   */
  record Kill(
      String node,
      long token,
      long nanoTime,
      long afterCheckpoints,
      Map<String, NavigableMap<Long, Long>> acknowledged) {}

  /**
   * Creates an observer.
   *
   * @param prefix the prefix of the orders' workflow IDs; the data directories may also contain
   *     older runs
   * @param announce receives a message for each leadership change and problem
   */
  DemoObserver(String prefix, Consumer<String> announce) {
    this.prefix = prefix;
    this.announce = announce;
  }

  /** Sets the number of checkpoints that releases {@link #killMoment}. */
  synchronized void killAfter(long checkpointCount) {
    killAfter = checkpointCount;
  }

  /** Creates a listener for a node. A restarted node needs a new one. */
  Listener listener() {
    return new Listener();
  }

  /** Receives the events of one node until it is killed or stopped. */
  final class Listener implements NodeListener {
    private boolean detached;

    private Listener() {}

    /** Ignores all further events. */
    void detach() {
      synchronized (DemoObserver.this) {
        detached = true;
      }
    }

    @Override
    public void activated(String node, long term) {
      synchronized (DemoObserver.this) {
        if (detached) {
          return;
        }
        periods.add(new LeaderPeriod(node, term, System.nanoTime(), LeaderPeriod.OPEN, false));
      }
      announce.accept(node + " is leader in term " + term);
    }

    @Override
    public void deactivated(String node, long term) {
      synchronized (DemoObserver.this) {
        if (detached) {
          return;
        }
        end(node, term, false);
      }
      announce.accept(node + " is no longer leader");
    }

    @Override
    public void checkpointApplied(String node, String workflowId, long position, long term) {
      synchronized (DemoObserver.this) {
        if (!detached && (workflowId.startsWith(prefix) || workflowId.startsWith(probePrefix()))) {
          checkpoint(node, workflowId, position, term);
        }
      }
    }

    @Override
    public void runBlocked(String node, String workflowId, RunProblem problem) {
      problem(workflowId + " is blocked on " + node + ": " + problem.message());
    }

    @Override
    public void failed(String node, Throwable cause) {
      problem(node + " stopped unexpectedly: " + cause);
    }

    private void problem(String text) {
      synchronized (DemoObserver.this) {
        if (detached) {
          return;
        }
        problems.add(text);
      }
      announce.accept(text);
    }
  }

  private void checkpoint(String node, String workflowId, long position, long term) {
    NavigableMap<Long, Long> terms = checkpoints.computeIfAbsent(workflowId, id -> new TreeMap<>());
    Long previousTerm = terms.putIfAbsent(position, term);
    if (previousTerm != null) {
      if (previousTerm != term) {
        problems.add(
            "position %d of %s was committed in term %d, and again in term %d (seen on %s)"
                .formatted(position, workflowId, previousTerm, term, node));
      }
      return;
    }
    // Position 0 is the start, which carries the leader's term instead of an owner's epoch.
    boolean byNewOwner = kill != null && position > 0 && term > kill.token();
    if (byNewOwner && failoverAt == 0) {
      failoverAt = System.nanoTime();
      failoverOf = workflowId;
      failover.countDown();
    }
    if (workflowId.startsWith(probePrefix())) {
      return;
    }
    count++;
    if (count == killAfter) {
      killMoment.countDown();
    }
    // Wait for the new owner's second checkpoint, because the console's timeline does not mark
    // an owner change at a run's last checkpoint.
    if (byNewOwner
        && !restarted
        && terms.getOrDefault(1L, term) < term
        && terms.getOrDefault(position - 1, 0L) == term) {
      takenOver.add(workflowId);
    }
  }

  /** Returns the ID prefix of runs that only measure the failover time. */
  String probePrefix() {
    return "probe-" + prefix;
  }

  /** Called before the killed node restarts. Later owner changes may be due to rebalancing. */
  synchronized void restarting() {
    restarted = true;
  }

  /**
   * Returns the orders that one owner began and another continued while the killed node was down.
   */
  synchronized List<String> takenOver() {
    return List.copyOf(takenOver);
  }

  /**
   * Called right before {@code node} is killed: everything after this counts as after the kill.
   *
   * @param token the greatest fencing token that was seen
   */
  synchronized Kill killed(String node, long token) {
    long term = 0;
    for (LeaderPeriod period : periods) {
      term = Math.max(term, period.term());
    }
    Map<String, NavigableMap<Long, Long>> acknowledged = checkpoints();
    Kill newKill = new Kill(node, Math.max(term, token), System.nanoTime(), count, acknowledged);
    end(node, term, true);
    kill = newKill;
    return newKill;
  }

  private void end(String node, long term, boolean byKill) {
    periods.replaceAll(period ->
        period.open() && period.node().equals(node) && period.term() == term
            ? period.endedAt(System.nanoTime(), byKill)
            : period);
  }

  /** Counted down with the checkpoint after which the leader has to be killed. */
  CountDownLatch killMoment() {
    return killMoment;
  }

  /** Counted down with the first checkpoint of a workflow that another node has taken over. */
  CountDownLatch failover() {
    return failover;
  }

  /**
   * Returns the ID of the workflow that released {@link #failover}; empty if there was none yet.
   */
  synchronized String failoverOf() {
    return failoverOf;
  }

  /**
   * Returns the nanoseconds from the kill to the first checkpoint by a new owner; empty if there
   * was none yet.
   */
  synchronized Optional<Long> failoverNanos() {
    return kill == null || failoverAt == 0
        ? Optional.empty()
        : Optional.of(failoverAt - kill.nanoTime());
  }

  /** Returns the last known leader. */
  synchronized Optional<String> leader() {
    LeaderPeriod newest = null;
    for (LeaderPeriod period : periods) {
      if (period.open() && (newest == null || period.term() > newest.term())) {
        newest = period;
      }
    }
    return Optional.ofNullable(newest).map(LeaderPeriod::node);
  }

  /** Returns the number of distinct checkpoints that the orders have committed. */
  synchronized long count() {
    return count;
  }

  synchronized List<LeaderPeriod> periods() {
    return List.copyOf(periods);
  }

  synchronized List<String> problems() {
    return List.copyOf(problems);
  }

  private Map<String, NavigableMap<Long, Long>> checkpoints() {
    Map<String, NavigableMap<Long, Long>> copy = new TreeMap<>();
    checkpoints.forEach((id, positions) -> copy.put(id, new TreeMap<>(positions)));
    return copy;
  }
}

package io.raftoral.simulation.junit;

import io.raftoral.simulation.cluster.ClusterControl;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the instants around each step at which a request can race with the workflow. A simulation
 * is deterministic, so a fresh cluster that receives the same requests reaches the same instants.
 */
final class InjectionPoints {
  /** What the workflow is doing between two committed steps, in order. */
  enum Phase {
    COMMITTED("as soon as this was committed"),
    WAITING("while the workflow was waiting"),
    RESUMING("just before the next step was proposed"),
    PROPOSED("while the next step was being replicated");

    final String description;

    Phase(String description) {
      this.description = description;
    }
  }

  /** An instant after {@code step} steps. It needs both clocks, because idle time is skipped. */
  record Point(int step, Phase phase, long raftNanos, long wallMs) {
    boolean isReached(Session session) {
      return session.control().nowNanos() >= raftNanos && session.nowMs() >= wallMs;
    }
  }

  private final Session session;
  private final List<Point> points = new ArrayList<>();
  private int steps;
  private long lastStepNanos;
  private long lastIndex = Long.MAX_VALUE;
  private boolean wasIdle;

  /** The last wake-up. Most are heartbeats, so it counts only if a proposal follows. */
  private @Nullable Point wakeUp;

  InjectionPoints(Session session) {
    this.session = session;
  }

  List<Point> points() {
    return List.copyOf(points);
  }

  /** Whether the last step is at least this old in Raft time. */
  boolean hasStalledFor(Duration time) {
    return steps > 0 && session.control().nowNanos() - lastStepNanos >= time.toNanos();
  }

  /** Must be called after every simulated event. */
  void observe() {
    ClusterControl control = session.control();
    int leader = control.active();
    if (leader == 0 || session.steps(leader).isEmpty()) {
      return;
    }
    boolean idle = control.isIdle();
    if (wasIdle && !idle) {
      wakeUp = now(Phase.RESUMING);
    }
    if (control.lastIndex(leader) > lastIndex) {
      if (wakeUp != null) {
        points.add(wakeUp);
        wakeUp = null;
      }
      points.add(now(Phase.PROPOSED));
    }
    if (session.steps(leader).size() != steps) {
      steps = session.steps(leader).size();
      lastStepNanos = control.nowNanos();
      points.add(now(Phase.COMMITTED));
    } else if (idle && !points.isEmpty() && points.getLast().phase() != Phase.WAITING) {
      points.add(now(Phase.WAITING));
    }
    lastIndex = control.lastIndex(leader);
    wasIdle = idle;
  }

  private Point now(Phase phase) {
    return new Point(steps, phase, session.control().nowNanos(), session.nowMs());
  }
}

package io.raftoral.simulation.junit;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.cluster.SimBackups;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/** Gives tests in other packages the injection points that {@link EveryStep} uses. */
public final class ClusterStepper {
  /** An instant of one simulation. */
  public static final class Position {
    private final InjectionPoints.Point point;

    private Position(InjectionPoints.Point point) {
      this.point = point;
    }

    public boolean isCommit() {
      return point.phase() == InjectionPoints.Phase.COMMITTED;
    }

    public boolean isWaiting() {
      return point.phase() == InjectionPoints.Phase.WAITING;
    }

    public boolean isBeforeProposal() {
      return point.phase() == InjectionPoints.Phase.RESUMING;
    }

    public long wallMs() {
      return point.wallMs();
    }

    @Override
    public String toString() {
      return "step " + point.step() + " " + point.phase();
    }
  }

  private final VirtualCluster cluster;
  private final Session session;

  public ClusterStepper(VirtualCluster cluster) {
    this.cluster = cluster;
    session = cluster.session();
  }

  /** Advances to a position that an identical simulation has passed. */
  public void advanceTo(Position position) {
    session.await(position.toString(), () -> position.point.isReached(session));
  }

  /**
   * Advances until the condition holds, and returns the positions on the way. The condition is
   * evaluated when the cluster becomes idle after a commit.
   */
  public List<Position> advanceUntil(BooleanSupplier done) {
    InjectionPoints points = new InjectionPoints(session);
    long[] checkedIndex = {-1};
    session.await(
        "the end of all runs",
        () -> {
          points.observe();
          long committed = session.control().committed();
          if (committed == checkedIndex[0] || !session.control().isIdle()) {
            return false;
          }
          if (done.getAsBoolean()) {
            return true;
          }
          checkedIndex[0] = committed;
          return false;
        });
    return points.points().stream().map(Position::new).toList();
  }

  public void awaitExternalCalls() {
    session.awaitExternalCalls();
  }

  /** Crashes all nodes and workers, and restarts them after the given time. */
  public void blackOut(Duration duration) {
    cluster.nodes().forEach(cluster::kill);
    cluster.killWorkers();
    session.control().skipTime(duration.toNanos());
    cluster.heal();
  }

  /** Changes the configuration of every process that a cluster starts. */
  public static void configure(
      SimulatedCluster.Builder builder, UnaryOperator<EngineConfig> change) {
    builder.engineConfig = change;
  }

  /**
   * Replaces the cluster with one that starts a minute later from a backup taken now, and returns
   * its stepper.
   */
  public ClusterStepper restore(SimulatedCluster.Builder builder) {
    byte[] backup = SimBackups.take(cluster.engine(session.awaitUpToDateLeader()));
    cluster.nodes().forEach(cluster::kill);
    cluster.killWorkers();
    session.awaitExternalCalls();
    builder.beforeStart =
        next -> {
          ClusterControl control = new ClusterControl(next);
          control.skipTime((session.nowMs() - control.nowMs(1) + 60_000) * 1_000_000);
          SimBackups.install(next, session.size(), backup, true);
        };
    // Real nodes take their generation from the clock, so the backup never names a new process.
    UnaryOperator<EngineConfig> configured = builder.engineConfig;
    long restoredMs = session.nowMs();
    builder.engineConfig =
        config -> {
          EngineConfig.Sharing old = config.sharing();
          Holder self = new Holder(old.self().node(), restoredMs + old.self().life());
          return configured
              .apply(config)
              .withSharing(
                  new EngineConfig.Sharing(old.everyNode(), self, old.electionMs(), old.labels()));
        };
    cluster.open(Session.SNAPSHOT_ENTRIES);
    cluster.client().recovery().resumeExcept(List.of());
    return new ClusterStepper(cluster);
  }

  /** Advances without skipping idle time, so that waiting runs fall asleep. */
  public void advanceSlowly(Duration duration) {
    session.runFor(duration, () -> false);
  }

  /** Sends one request. Unlike a client, it can send an update without awaiting the result. */
  public Answer send(Request request) {
    return new SimulatedRequester(cluster).ask(request, Deadline.after(Duration.ofMinutes(1)));
  }

  /** Crashes a workflow's owner, and restarts it when another node, if any, has taken over. */
  public void failOver(String id) {
    String owner = cluster.killOwner(id);
    if (session.size() > 1) {
      cluster.owner(id);
    }
    cluster.restart(owner);
  }
}

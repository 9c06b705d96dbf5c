package io.raftoral.simulation.cluster;

import io.raftoral.raft.message.Message;
import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Injects faults at protocol steps ({@link Fault.Trigger}) and makes nodes refuse operations such
 * as proposals ({@link Fault.Refusals}).
 */
final class Triggers {
  private static final double FIRE_CHANCE = 0.7;

  /**
   * The chance for steps that happen all the time, which would otherwise exhaust a trigger at once.
   */
  private static final double FREQUENT_FIRE_CHANCE = 0.05;

  private static final class ArmedTrigger {
    final Fault.Trigger trigger;
    final SimRandom random;
    final Consumer<Fault> injector;
    int fired;

    ArmedTrigger(Fault.Trigger trigger, SimRandom random, Consumer<Fault> injector) {
      this.trigger = trigger;
      this.random = random;
      this.injector = injector;
    }
  }

  private final SimCluster cluster;
  private final World world;
  private final SimRandom refusalRandom;
  private final List<ArmedTrigger> armedTriggers = new ArrayList<>();
  private double refusalChance;
  private long refusalsUntilMs;

  Triggers(SimCluster cluster, World world) {
    this.cluster = cluster;
    this.world = world;
    refusalRandom = world.random("refusals");
  }

  private long nowMs() {
    return world.nowNanos() / 1_000_000;
  }

  void arm(Fault.Trigger trigger, SimRandom random, Consumer<Fault> injector) {
    armedTriggers.add(new ArmedTrigger(trigger, random, injector));
  }

  void begin(Fault.Refusals fault) {
    refusalChance = fault.chance();
    refusalsUntilMs = nowMs() + fault.durationMs();
  }

  /** Returns whether an operation that may fail at any time should fail now. */
  boolean refuses() {
    boolean refuses =
        nowMs() < refusalsUntilMs && !cluster.healed() && refusalRandom.chance(refusalChance);
    if (refuses) {
      cluster.marks().hit(Mark.REFUSAL_FORCED);
    }
    return refuses;
  }

  void onSent(int node, Message message) {
    switch (message) {
      case Message.VoteResponse vote when vote.granted() -> reached(node, Fault.Moment.VOTED);
      case Message.AppendAccepted _ -> reached(node, Fault.Moment.ACKNOWLEDGED);
      case Message.TimeoutNow _ -> reached(node, Fault.Moment.TRANSFER_SENT);
      case Message.SnapshotPart _ -> reached(node, Fault.Moment.SNAPSHOT_PART_SENT);
      case Message.Heartbeat _ -> {
        SimProcess process = cluster.node(node).process;
        if (process != null && refuses()) {
          process.unreachable(message.to());
        }
      }
      default -> {}
    }
  }

  void onTransition(int node, TraceEvent event) {
    switch (event.kind()) {
      case INIT -> reached(node, Fault.Moment.STARTED);
      case BECOME_CANDIDATE -> reached(node, Fault.Moment.CAMPAIGNED);
      case BECOME_LEADER -> reached(node, Fault.Moment.ELECTED);
      case COMMIT -> reached(node, Fault.Moment.COMMITTED);
      case APPLY_CONFIGURATION -> reached(node, Fault.Moment.MEMBERS_CHANGED);
      default -> {}
    }
  }

  /**
   * Reports that a node has reached a protocol step. If a trigger fires, its fault is injected in a
   * separate event, at most about a sync and a round trip later.
   */
  void reached(int node, Fault.Moment moment) {
    for (ArmedTrigger each : armedTriggers) {
      Fault.Trigger trigger = each.trigger;
      boolean frequent = moment == Fault.Moment.COMMITTED || moment == Fault.Moment.ACKNOWLEDGED;
      if (trigger.moment() == moment
          && each.fired < trigger.times()
          && nowMs() < trigger.atMs() + trigger.durationMs()
          && each.random.chance(frequent ? FREQUENT_FIRE_CHANCE : FIRE_CHANCE)) {
        each.fired++;
        Knobs knobs = cluster.knobs();
        long windowNanos =
            2_000 * (knobs.syncMicros() + knobs.latencyMicros() + knobs.jitterMicros());
        world.after(
            each.random.chance(0.3) ? 0 : each.random.between(0, windowNanos),
            World.NOBODY,
            EventKind.FAULT,
            () -> fire(each, Target.node(node)));
      }
    }
  }

  private void fire(ArmedTrigger fired, Target node) {
    if (cluster.healed()) {
      return;
    }
    cluster.marks().hit(Mark.FAULT_TRIGGERED);
    SimRandom random = fired.random;
    long atMs = nowMs();
    long timeoutMs = cluster.electionTimeoutMs();
    long longMs = random.between(timeoutMs, 3 * timeoutMs);
    long downMs = random.chance(0.6) ? random.between(1, 10) : longMs;
    fired.injector.accept(
        switch (fired.trigger.reaction()) {
          case KILL -> new Fault.Crash(atMs, node, downMs, false);
          case POWER_CUT -> new Fault.Crash(atMs, node, downMs, true);
          case ISOLATE -> new Fault.Partition(atMs, longMs, Fault.Cut.ISOLATE, node, 0);
          case MUTE -> new Fault.Partition(atMs, longMs, Fault.Cut.MUTE, node, 0);
          case PAUSE -> new Fault.Pause(atMs, node, longMs);
          case SLOW_DISK -> new Fault.DiskSlow(atMs, node, longMs, random.between(1, longMs));
          case DISK_ERROR -> new Fault.DiskError(atMs, node, downMs, random.chance(0.7));
          case SLOW_APPLY -> new Fault.SlowApply(atMs, node, longMs, random.between(1, longMs));
          case MAKE_LEADER -> new Fault.Transfer(atMs, node);
        });
    if (cluster.engines() == null) {
      // On an impaired leader, these writes become a tail that conflicts with its successor's log.
      fired.injector.accept(new Fault.Rush(atMs, node, random.pick(1, 3, 12)));
    }
  }
}

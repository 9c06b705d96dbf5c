package io.raftoral.simulation.cluster;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.cluster.KvState.StateDisk;
import io.raftoral.simulation.disk.SimDisk;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.workflow.EngineSetup;
import io.raftoral.simulation.workflow.StateMedia;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.storage.StorageException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A machine: its disks and clock, which outlive the process, and the process that runs on it, if
 * one does: how it begins, ends and comes back, and whether its end is explained by what befell the
 * node.
 */
final class SimNode {
  private static final long FOREVER_MS = Long.MAX_VALUE / 4_000_000;

  private final SimCluster cluster;
  private final World world;

  /** Shared by all nodes. */
  private final SimRandom luck;

  final int id;
  final SimDisk disk;
  final StateMedia engineState = new StateMedia();
  private final TreeMap<Long, StateDisk> states = new TreeMap<>();
  final NodeClock clock;
  @Nullable SimProcess process;
  int incarnation;

  /** The ticks of all its processes. */
  long ticks;

  /** When it was last asked to transfer leadership. */
  long transferAtTick;

  /** When its process was gone last. */
  long diedNanos = Long.MIN_VALUE / 2;

  long pausedUntilNanos;

  /** How much longer than usual each step of a state machine takes. */
  long slowApplyNanos;

  /** What the node is configured with instead of what the plan's knobs say. */
  Fault.@Nullable Reconfigure flags;

  /** Switched off for good, by an operator or because its disk is damaged or gone. */
  boolean retired;

  /** The group of its present or last process, where it replicates workflows. */
  @Nullable WatchedGroup watched;

  /** It dies when it has put the next snapshot in place of its state. */
  boolean diesAfterSnapshot;

  /** Whether it has had other disks before, and may have voted then. */
  boolean lostData;

  SimNode(SimCluster cluster, World world, SimRandom luck, int id, SimDisk disk, NodeClock clock) {
    this.cluster = cluster;
    this.world = world;
    this.luck = luck;
    this.id = id;
    this.disk = disk;
    this.clock = clock;
  }

  /** What of a group's applied state is on the node's disk. */
  StateDisk state(long group) {
    return states.computeIfAbsent(group, key -> new StateDisk());
  }

  /** All disks are gone. */
  void wipe() {
    disk.wipe();
    states.clear();
    retired = true;
  }

  /** There are empty disks in the place of those that it had. */
  void replaceDisks() {
    disk.replace();
    states.clear();
    engineState.wipe();
    ServerWorkload servers = cluster.servers();
    if (servers != null) {
      servers.wipe(id);
    }
    lostData = true;
  }

  void onTransferRequested() {
    transferAtTick = ticks;
    cluster.health().disturb(0);
  }

  boolean isUp() {
    return process != null;
  }

  // --- the process
  // --------------------------------------------------------------------------------------------------

  /** Starts a process that is down, unless its machine is gone for good. */
  void start() {
    ServerWorkload servers = cluster.servers();
    if (isUp() || retired || servers != null && !servers.mayStart(id)) {
      return;
    }
    incarnation++;
    cluster.health().disturb(0);
    pausedUntilNanos = Math.min(pausedUntilNanos, world.nowNanos());
    clock.resume();
    trace((incarnation == 1 ? "starts" : "restarts") + " (life " + incarnation + ")");
    try {
      SimProcess started = new SimProcess(cluster, world, this);
      if (disk.damaged()) {
        cluster.violated(
            Invariant.STORED_AS_WRITTEN,
            id,
            "node " + id + " to notice that a bit of its log has flipped",
            "it starts as if nothing were wrong");
      }
      process = started;
      started.start();
      cluster.congestion().started(started);
    } catch (StorageException e) {
      disk.abandon();
      if (disk.damaged() && e.kind() == StorageException.Kind.DAMAGED) {
        cluster.marks().hit(Mark.DAMAGE_NOTICED);
        retired = true;
        trace("refuses to start: " + e.getMessage());
      } else {
        cannotStart(e);
      }
    } catch (RuntimeException | AssertionError e) {
      cannotStart(e);
    }
  }

  private void cannotStart(Throwable cause) {
    cluster.violated(Invariant.NO_CRASH, id, "node " + id + " to start", stackTrace(cause));
  }

  /**
   * A process dies and is started again after a while.
   *
   * @param power whether its machine dies with it, so that what was not synced is lost, wholly or
   *     in part
   */
  void crash(boolean power, long downMs, String why) {
    SimProcess dying = process;
    if (dying == null) {
      return;
    }
    dying.kill();
    cluster.health().disturb(0);
    process = null;
    diedNanos = world.nowNanos();
    int lost = disk.crash(power);
    EngineSetup engines = cluster.engines();
    if (engines != null) {
      engineState.crash(luck);
      engines.died(id);
    }
    if (lost > 0) {
      cluster.marks().hit(Mark.WRITES_LOST_ON_POWER_CUT);
    }
    cluster.checks().died(id);
    if (!power) {
      cluster.obituaries().died(id);
    }
    trace(why + (lost > 0 ? ", " + lost + " writes lost" : ""));
    world.after(downMs * 1_000_000, id, EventKind.PROCESS, this::start);
  }

  /** Ends a process as a crash does, and it does not come back by itself. */
  void stop(boolean power, String why) {
    crash(power, FOREVER_MS, why);
  }

  /** A process stands still for a while; what arrives waits for it. */
  void pause(long ms) {
    pauseUntil(world.nowNanos() + ms * 1_000_000);
  }

  /** A process stands still as long as its machine is suspended. */
  void suspend() {
    pauseUntil(clock.suspendedUntilNanos());
  }

  private void pauseUntil(long nanos) {
    pausedUntilNanos = Math.max(pausedUntilNanos, nanos);
    world.at(pausedUntilNanos, id, EventKind.PROCESS, this::resume);
  }

  /** It goes on, unless it has to stand still for longer. */
  void resume() {
    SimProcess paused = process;
    if (paused != null && world.nowNanos() >= pausedUntilNanos) {
      if (clock.suspendedUntilNanos() == world.nowNanos() && paused.isDeposed()) {
        cluster.marks().hit(Mark.LEADER_REPLACED_WHILE_SUSPENDED);
      }
      paused.resume();
    }
  }

  /** A process dies in the middle of a disk operation. */
  void crashedAtDisk() {
    cluster.marks().hit(Mark.CRASH_IN_DISK_OPERATION);
    crash(luck.chance(0.7), shortly(), "dies at a disk operation");
  }

  /** A snapshot is in place of its state, and its log is not written yet. */
  void installedSnapshot() {
    cluster.triggers().reached(id, Fault.Moment.SNAPSHOT_INSTALLED);
    if (diesAfterSnapshot) {
      diesAfterSnapshot = false;
      world.after(0, id, EventKind.PROCESS, this::crashedAtDisk);
    }
  }

  private long shortly() {
    return luck.between(1, 2 * cluster.knobs().electionTimeoutMs());
  }

  /** The production code says that it cannot go on. */
  void failed(SimProcess failing, Throwable cause) {
    if (failing.log().broken() || engineState.explainsError()) {
      engineState.heal();
      cluster.marks().hit(Mark.NODE_STOPPED_BY_DISK);
      crash(false, shortly(), "stops: " + cause.getMessage());
    } else if (cluster.checks().hasDataOfBefore(id)
        && String.valueOf(cause.getMessage()).contains("founded anew")) {
      cluster.marks().hit(Mark.STOPPED_FOR_ANOTHER_FOUNDING);
      stop(false, "stops: " + cause.getMessage());
    } else {
      cluster.violated(Invariant.NO_CRASH, id, "no error", stackTrace(cause));
      stop(false, "fails: " + cause);
    }
  }

  private static String stackTrace(Throwable cause) {
    StringWriter text = new StringWriter();
    cause.printStackTrace(new PrintWriter(text));
    return text.toString();
  }

  private void trace(String what) {
    cluster.trace(TraceLine.Kind.PROCESS, id, what);
  }
}

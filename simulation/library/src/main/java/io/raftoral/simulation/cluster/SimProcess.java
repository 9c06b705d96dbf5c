package io.raftoral.simulation.cluster;

import io.raftoral.raft.driver.DriverHost;
import io.raftoral.raft.driver.RaftDriver;
import io.raftoral.raft.driver.Transport;
import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.disk.SimDisk;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.workflow.EngineMachine;
import io.raftoral.simulation.workflow.EngineSetup;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One process of a simulated node, from its start until it exits: the production Raft driver and
 * core, run by the event queue instead of threads. None of its code runs after {@link #kill()}.
 */
final class SimProcess implements DriverHost, Transport, SimRuntime.Host {
  private static final long PUMP_NANOS = 3_000;
  private static final int DRAIN_CHECKS = 30;

  /** The mean length of the occasional apply stalls that simulate store compaction. */
  private static final double APPLY_STALL_NANOS = 400_000_000;

  private final SimCluster cluster;
  private final World world;
  private final SimNode node;
  private final int incarnation;
  private final SimRandom random;
  private final SimDisk.Session log;
  private final RaftDriver driver;
  private final SimGroup[] groups;
  private final double stallChance;
  private final List<Runnable> deferredEvents = new ArrayList<>();
  private boolean alive = true;

  /** Whether all groups have been opened successfully. */
  private final boolean opened;

  private boolean pumping;
  private @Nullable SimRequestHost requests;

  /** The driver's earliest requested wake-up time. */
  private long wakeUpNanos = Long.MAX_VALUE;

  SimProcess(SimCluster cluster, World world, SimNode node) {
    this.cluster = cluster;
    this.world = world;
    this.node = node;
    this.incarnation = node.incarnation;
    this.random = world.random("process." + node.id + "." + incarnation);
    this.log = node.disk.open();
    this.stallChance =
        cluster.engines() == null
                || cluster.plan().profile() == Profile.OPERATIONS
                || cluster.plan().profile() == Profile.REPAIRS
                || cluster.plan().profile() == Profile.SLOW
            ? 0
            : world.random("stalls." + node.id + "." + incarnation).pick(0.0, 0.0, 0.01, 0.1);
    this.driver = new RaftDriver(cluster.configs().driver(node.id), log, this, this);
    this.groups = new SimGroup[cluster.groups()];
    for (int i = 0; i < groups.length; i++) {
      groups[i] = new SimGroup(cluster, world, node, i + 1L, driver, this);
    }
    this.opened = true;
  }

  void start() {
    scheduleTick(random.between(0, cluster.configs().tickNanos()));
    wake();
  }

  void kill() {
    alive = false;
    for (SimGroup group : groups) {
      group.kill();
    }
  }

  int nodeId() {
    return node.id;
  }

  SimGroup group(long id) {
    return groups[(int) id - 1];
  }

  SimDisk.Session log() {
    return log;
  }

  /** Whether the driver has something to do. */
  boolean pumping() {
    boolean busy = pumping || requests != null && requests.isBusy();
    for (SimGroup group : groups) {
      busy |= !group.applying.isEmpty() || !group.background.isEmpty();
    }
    return busy;
  }

  /** Whether the process believes it leads a group that has since elected another node. */
  boolean isDeposed() {
    for (SimGroup group : groups) {
      if (group.leads() && cluster.checks().newestLeader(group.id()) != node.id) {
        return true;
      }
    }
    return false;
  }

  long term(long id) {
    return group(id).term();
  }

  /**
   * Runs {@code action} on this process, later if the process is paused, not at all if it is dead.
   */
  private void run(EventKind kind, Runnable action) {
    if (!alive) {
      return;
    }
    if (world.nowNanos() < node.pausedUntilNanos) {
      deferredEvents.add(() -> schedule(0, kind, action));
      return;
    }
    try {
      action.run();
    } catch (RuntimeException | AssertionError | StackOverflowError e) {
      died(e);
    }
  }

  /** Schedules the events that arrived during a pause. */
  void resume() {
    List<Runnable> waiting = List.copyOf(deferredEvents);
    deferredEvents.clear();
    waiting.forEach(Runnable::run);
  }

  /**
   * Schedules an event on this process, in the simulation's time, which ignores the drift of the
   * node's clock.
   */
  private World.Event schedule(long nanos, EventKind kind, Runnable action) {
    return world.after(nanos, node.id, kind, () -> run(kind, action));
  }

  @Override
  public World.Event after(long localNanos, EventKind kind, Runnable action) {
    long dueNanos = node.clock.nanoTime() + localNanos;
    long sleptNanos = node.clock.sleptNanos();
    return schedule(
        node.clock.trueNanos(localNanos),
        kind,
        () -> {
          // While the machine was suspended no time has passed for its timers.
          long remainingNanos =
              node.clock.sleptNanos() == sleptNanos ? 0 : dueNanos - node.clock.nanoTime();
          if (remainingNanos > 0) {
            after(remainingNanos, kind, action);
          } else {
            action.run();
          }
        });
  }

  private void scheduleTick(long localNanos) {
    after(
        localNanos,
        EventKind.TICK,
        () -> {
          scheduleTick(cluster.configs().tickNanos());
          node.ticks++;
          driver.tick();
          for (SimGroup group : groups) {
            if (alive) {
              group.logHolds.onTick(
                  log.issued(group.id()).startIndex(), group.handle().transfers());
            }
          }
          runDriver();
        });
  }

  private void died(Throwable cause) {
    if (alive) {
      node.failed(this, cause);
    }
  }

  @Override
  public void wake() {
    pumping = true;
    schedule(random.exponential(PUMP_NANOS), EventKind.PUMP, this::pump);
  }

  private void runDriver() {
    driver.pump();
    if (opened) {
      for (SimGroup group : groups) {
        group.checkLease();
      }
    }
  }

  private void pump() {
    pumping = false;
    runDriver();
  }

  @Override
  public void wakeWithin(long nanos) {
    long dueNanos = nanoTime() + nanos;
    if (dueNanos < wakeUpNanos) {
      wakeUpNanos = dueNanos;
      after(
          nanos,
          EventKind.PUMP,
          () -> {
            // An earlier wake-up may have superseded this one.
            if (wakeUpNanos == dueNanos) {
              wakeUpNanos = Long.MAX_VALUE;
              runDriver();
            }
          });
    }
  }

  @Override
  public void runApply(long groupId, Runnable task) {
    if (alive) {
      ArrayDeque<Runnable> applying = group(groupId).applying;
      applying.add(task);
      if (applying.size() == 1) {
        scheduleApply(applying);
      }
    }
  }

  @Override
  public void runBackground(long groupId, Runnable task) {
    if (alive) {
      SimGroup group = group(groupId);
      group.background.add(task);
      if (group.background.size() == 1) {
        scheduleBackground(group);
      }
    }
  }

  private void scheduleBackground(SimGroup group) {
    schedule(
        random.exponential(cluster.knobs().syncMicros() * 1_000.0),
        EventKind.DISK_SYNC,
        () -> {
          group.inBackground(group.background.element());
          group.background.poll();
          if (!group.background.isEmpty()) {
            scheduleBackground(group);
          }
        });
  }

  private void scheduleApply(ArrayDeque<Runnable> applying) {
    schedule(
        applyNanos(),
        EventKind.APPLY,
        () -> {
          applying.element().run();
          applying.poll();
          if (!applying.isEmpty()) {
            scheduleApply(applying);
          }
        });
  }

  private long applyNanos() {
    EngineSetup setup = cluster.engines();
    boolean stalls =
        stallChance > 0
            && !cluster.healed()
            && setup != null
            && setup.applyMayStall()
            && random.chance(stallChance);
    long usualNanos = random.exponential(cluster.knobs().applyMicros() * 1_000.0);
    long extraNanos = node.slowApplyNanos + (stalls ? random.exponential(APPLY_STALL_NANOS) : 0);
    if (extraNanos > 0) {
      cluster.health().disturb(extraNanos);
    }
    return usualNanos + extraNanos;
  }

  @Override
  public long nanoTime() {
    return node.clock.nanoTime();
  }

  @Override
  public long nowMs() {
    return node.clock.nowMs();
  }

  @Override
  public boolean isOnOwnThread() {
    return world.isOnOwnThread();
  }

  @Override
  public void intruded() {
    world.intruded();
  }

  @Override
  public long skippedNanos() {
    return node.clock.skippedNanos();
  }

  @Override
  public void failed(Throwable cause) {
    died(cause);
  }

  @Override
  public void send(long groupId, List<Message> messages) {
    if (!alive) {
      return;
    }
    for (Message message : messages) {
      cluster.network().send(node.id, groupId, message);
    }
  }

  void receive(long groupId, Message message) {
    run(
        EventKind.DELIVER,
        () -> {
          world.note(message.term() * 31 + message.from());
          group(groupId).logHolds.delivered(message);
          driver.received(groupId, message);
        });
  }

  void snapshotLost(long groupId, long to) {
    run(EventKind.DELIVER, () -> driver.snapshotLost(groupId, to));
  }

  void unreachable(long other) {
    schedule(0, EventKind.DELIVER, () -> driver.unreachable(other));
  }

  /** Hands off work and leadership, for a few election timeouts at most, and then exits. */
  void shutDown(long downMs) {
    drain(DRAIN_CHECKS, downMs);
  }

  private void drain(int checksLeft, long downMs) {
    long intervalNanos = cluster.electionTimeoutMs() * 1_000_000 / 10;
    cluster.health().disturb(2 * intervalNanos);
    schedule(
        intervalNanos,
        EventKind.PROCESS,
        () -> {
          EngineMachine machine = groups[0].engine();
          if (machine != null
              && !isDrained(machine.engine(), checksLeft)
              && checksLeft > 0
              && !cluster.healed()) {
            drain(checksLeft - 1, downMs);
            return;
          }
          if (machine != null) {
            machine.engine().stopEffects();
          }
          driver.leave();
          driver.handOver();
          node.onTransferRequested();
          cluster.marks().hit(Mark.SHUT_DOWN_GRACEFULLY);
          schedule(
              intervalNanos,
              EventKind.PROCESS,
              () -> node.crash(false, cluster.healed() ? 1 : downMs, "shuts down"));
        });
  }

  /**
   * Returns whether the engine has handed off its work. During the last polls of a shutdown, it
   * records the running worker tasks even if other work has not drained yet.
   */
  private static boolean isDrained(WorkflowEngine engine, int checksLeft) {
    boolean drained = engine.tryDrain();
    return (drained || checksLeft <= 2) && engine.requests().tasks().tryRecordAll() && drained;
  }

  void gone(int other) {
    run(EventKind.DELIVER, () -> driver.gone(other));
  }

  /** Notifies the driver of a link's congestion state, which is evaluated on delivery. */
  void congested(int to, BooleanSupplier congested) {
    run(EventKind.DELIVER, () -> driver.congested(to, congested.getAsBoolean()));
  }

  /** Passes a client request to the replica. */
  void request(History.Call call, SimClient.Answer answer) {
    SimGroup group = group(SimGroup.groupOf(call.input(), groups.length));
    SimRegisterReplica registers = group.registers();
    if (registers != null) {
      run(EventKind.CLIENT, () -> registers.request(call, answer));
    }
    SimServerReplica server = group.server();
    if (server != null) {
      run(EventKind.CLIENT, () -> server.requests.request(call, answer));
    }
  }

  /** Returns the request server of this process, which must run a workflow engine. */
  SimRequestHost requests() {
    if (requests == null) {
      requests =
          new SimRequestHost(
              cluster, world, this, Objects.requireNonNull(groups[0].engine()).engine());
    }
    return requests;
  }

  void withEngine(Consumer<WorkflowEngine> action) {
    EngineMachine machine = groups[0].engine();
    if (machine != null) {
      run(EventKind.CLIENT, () -> action.accept(machine.engine()));
    }
  }
}

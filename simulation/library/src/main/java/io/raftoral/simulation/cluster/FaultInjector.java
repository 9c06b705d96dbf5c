package io.raftoral.simulation.cluster;

import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.linearizability.Register.Input;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.workflow.EngineWorkload;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Injects a plan's faults. Each fault draws its random details, such as which links to cut, from
 * its own stream, so removing other faults from the plan does not change them.
 */
final class FaultInjector {
  /** Higher than the session number of any ordinary client. */
  private static final int FIRST_BURST_CLIENT = 1 << 30;

  private final SimCluster cluster;
  private final World world;
  private int bursts;

  FaultInjector(SimCluster cluster, World world) {
    this.cluster = cluster;
    this.world = world;
  }

  void inject(Fault fault) {
    SimRandom random = world.random("fault." + fault);
    cluster.trace(TraceLine.Kind.FAULT, 0, fault);
    cluster.health().onFault(fault);
    switch (fault) {
      case Fault.Load f -> load(f, random);
      case Fault.Replay f -> cluster.network().faults.begin(f);
      case Fault.Filter f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          cluster.network().faults.begin(f, node.id);
        }
      }
      case Fault.Trigger f -> cluster.triggers().arm(f, random, this::inject);
      case Fault.Refusals f -> cluster.triggers().begin(f);
      case Fault.Shutdown f -> {
        SimNode node = find(f.target(), random);
        if (node != null && node.process != null) {
          node.process.shutDown(f.durationMs());
        }
      }

      case Fault.Crash f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          node.crash(f.power(), f.durationMs(), f.power() ? "loses power" : "is killed");
        }
      }
      case Fault.CrashAtDisk f -> {
        SimNode node = find(f.target(), random);
        if (node != null && f.point() == Fault.DiskPoint.AFTER_SNAPSHOT) {
          node.diesAfterSnapshot = true;
        } else if (node != null) {
          node.disk.crashAt(f.point(), f.countdown());
        }
      }
      case Fault.PowerCut f -> {
        for (int id = 1; id <= cluster.nodes(); id++) {
          cluster.node(id).crash(true, random.between(0, f.durationMs()), "loses power");
        }
      }
      case Fault.Partition f -> partition(f, random);
      case Fault.Links f -> {
        cluster.network().quality(f.loss(), f.duplicate(), f.reorder(), f.late(), f.slowdown());
        after(f.durationMs(), cluster.network()::normal);
      }
      case Fault.Congestion f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          cluster.congestion().begin(node.id);
          after(f.durationMs(), () -> cluster.congestion().end(node.id));
        }
      }
      case Fault.Pause f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          node.pause(f.durationMs());
        }
      }
      case Fault.Suspend f -> {
        SimNode node = find(f.target(), random);
        if (node != null && node.isUp()) {
          suspend(node, f.durationMs());
        }
      }
      case Fault.ClockRate f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          node.clock.runAt(f.rate());
          after(f.durationMs(), () -> node.clock.runAt(1));
        }
      }
      case Fault.ClockJump f -> {
        SimNode node = find(f.target(), random);
        if (node != null
            && (f.jumpMs() > 0
                || world.nowNanos() > node.clock.suspendedUntilNanos() + longestLeaseNanos())) {
          node.clock.jump(f.jumpMs());
        }
      }
      case Fault.DiskSlow f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          node.disk.slowDown(f.syncMs() * 1_000_000);
          after(f.durationMs(), () -> node.disk.slowDown(0));
        }
      }
      case Fault.DiskStall f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          long endMs = Math.min(f.atMs() + f.durationMs(), cluster.plan().faultMs());
          node.disk.stallUntil(endMs * 1_000_000);
        }
      }
      case Fault.Bandwidth f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          cluster.network().bandwidth.limit(node.id, f.bytesPerSecond());
          after(f.durationMs(), () -> cluster.network().bandwidth.limit(node.id, 0));
        }
      }
      case Fault.DiskError f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          if (cluster.engines() != null && random.chance(0.3)) {
            node.engineState.fail(f.sync());
          } else {
            node.disk.failNext(f.sync());
          }
        }
      }
      case Fault.SlowApply f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          node.slowApplyNanos = f.stepMs() * 1_000_000;
          after(f.durationMs(), () -> node.slowApplyNanos = 0);
        }
      }
      case Fault.LinksSlow f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          cluster.network().addDelay(node.id, f.delayMs());
          after(f.durationMs(), () -> cluster.network().addDelay(node.id, -f.delayMs()));
        }
      }
      case Fault.EffectsFail f -> {
        SimNode node = find(f.target(), random);
        EngineWorkload workload = cluster.workload();
        if (node != null && workload != null) {
          workload.failEffects(node.id, f);
        }
      }
      case Fault.BitFlip f -> flipBit(f, random);
      case Fault.Wipe f -> wipe(f, random);
      case Fault.NewDisk f -> {
        SimNode node = find(f.target(), random);
        if (node != null && cluster.mayLoseData(node.id)) {
          replaceDisks(node, f.durationMs());
        }
      }
      case Fault.NewDisks f -> {
        SimNode spared = find(f.spared(), random);
        int initialMembers = cluster.plan().nodes();
        for (int i = 0;
            spared != null
                && cluster.majorityMayLoseData()
                && i < Math.min(f.lost(), initialMembers - 1);
            i++) {
          replaceDisks(
              cluster.node((spared.id + i) % initialMembers + 1),
              random.between(0, f.durationMs()));
        }
      }
      case Fault.Reconfigure f -> {
        SimNode node = find(f.target(), random);
        if (node != null) {
          node.flags = f;
          node.crash(false, f.durationMs(), "is stopped to get other flags");
        }
      }
      case Fault.Transfer f -> {
        long group = anyGroup(random);
        SimProcess process = leaderProcess(group);
        SimNode target = find(f.target(), random);
        if (process != null && target != null) {
          process.group(group).transferLeadership(target.id);
        }
      }
      case Fault.Membership f -> change(anyGroup(random), f);
      case Fault.Rush f -> {
        SimNode node = find(f.target(), random);
        EngineWorkload workload = cluster.workload();
        if (workload != null) {
          workload.rush(f.writes());
        } else if (node != null && cluster.engines() == null) {
          submitBurst(node, f.writes(), random);
        }
      }
    }
  }

  private void replaceDisks(SimNode node, long downMs) {
    if (node.isUp()) {
      node.crash(true, downMs, "loses its disks and gets new ones");
      node.replaceDisks();
      cluster.network().forget(node.id);
      cluster.checks().lostData(node.id);
    }
  }

  /**
   * Suspends a machine, unless its wall clock is set back within the same lease. With both clocks
   * wrong, a node cannot detect that its lease has expired. The clocks are corrected when the fault
   * phase ends, which may also set them back.
   */
  private void suspend(SimNode node, long ms) {
    long leaseNanos = longestLeaseNanos();
    long untilNanos =
        Math.min(
            world.nowNanos() + ms * 1_000_000, cluster.plan().faultMs() * 1_000_000 - leaseNanos);
    if (world.nowNanos() > node.clock.setBackNanos() + leaseNanos
        && untilNanos > world.nowNanos()) {
      node.clock.suspend(untilNanos - world.nowNanos());
      node.suspend();
    }
  }

  private void load(Fault.Load load, SimRandom random) {
    if (cluster.engines() != null
        || world.nowNanos() / 1_000_000 >= load.atMs() + load.durationMs()) {
      return;
    }
    long group = anyGroup(random);
    for (int id = 1; id <= cluster.nodes(); id++) {
      SimProcess process = cluster.node(id).process;
      if (process != null && process.group(group).leads()) {
        submitBurst(cluster.node(id), random.pick(1, 1, 4), random);
      }
    }
    after(1 + random.exponential((double) load.intervalMs()), () -> load(load, random));
  }

  private long longestLeaseNanos() {
    return 2 * cluster.knobs().electionTimeoutMs() * 1_000_000;
  }

  /** Submits a burst of writes in a session of their own, and ignores the responses. */
  private void submitBurst(SimNode node, int writes, SimRandom random) {
    int client = FIRST_BURST_CLIENT + bursts++;
    for (int sequence = 1; sequence <= writes; sequence++) {
      int key = random.nextInt(cluster.plan().workload().keys());
      Input.Write write = new Input.Write(key, client * 1_000L + sequence);
      History.Call call = new History.Call(client, sequence, write, world.nowNanos());
      cluster.clients().history().abandoned(call);
      cluster.clients().request(node.id, call, SimClient.Answer.NOBODY);
    }
    // A client with a stale leader hint reads from this node later.
    long readMs = random.between(0, 4 * cluster.knobs().electionTimeoutMs());
    Input.Read read = new Input.Read(random.nextInt(cluster.plan().workload().keys()));
    after(
        readMs,
        () ->
            cluster
                .clients()
                .request(
                    node.id,
                    new History.Call(client, 0, read, world.nowNanos()),
                    SimClient.Answer.NOBODY));
  }

  /** Corrupts a log record, if the cluster can recover without this node. */
  private void flipBit(Fault.BitFlip f, SimRandom random) {
    SimNode node = find(f.target(), random);
    if (node != null && cluster.isDispensable(node.id)) {
      node.crash(true, 1, "loses power, and a bit of its log flips");
      if (!node.isUp()) {
        node.disk.damage();
      }
    }
  }

  private void wipe(Fault.Wipe f, SimRandom random) {
    SimNode node = find(f.target(), random);
    if (node != null && !node.retired && cluster.isDispensable(node.id)) {
      cluster.marks().hit(Mark.DISK_WIPED);
      node.crash(true, 1, "loses its disks for good");
      node.wipe();
      for (long group = 1; group <= cluster.groups(); group++) {
        replaceMember(group, node.id);
      }
    }
  }

  /** Retries a membership change, as an operator would, until the lost node has been removed. */
  private void replaceMember(long group, int lost) {
    ConfState configuration = cluster.checks().configuration(group);
    boolean member =
        configuration.voters().contains((long) lost)
            || configuration.learners().contains((long) lost);
    if (!member && configuration.votersOutgoing().isEmpty()) {
      return;
    }
    SimProcess process = leaderProcess(group);
    ServerWorkload servers = cluster.servers();
    if (servers != null) {
      if (!servers.isChanging()) {
        servers.change(new Fault.MemberChange(Fault.Change.REMOVE, lost));
        servers.change(new Fault.MemberChange(Fault.Change.ADD_VOTER, lost));
      }
    } else if (process != null && member) {
      List<ConfChange.Change> changes = new ArrayList<>();
      changes.add(new ConfChange.Change(ConfChange.Kind.REMOVE, lost));
      for (int id = cluster.plan().nodes() + 1;
          id <= cluster.nodes() && changes.size() == 1;
          id++) {
        if (!cluster.node(id).retired && !configuration.voters().contains((long) id)) {
          changes.add(new ConfChange.Change(ConfChange.Kind.ADD_VOTER, id));
        }
      }
      process
          .group(group)
          .handle()
          .proposeChange(
              new ConfChange(ConfChange.Transition.JOINT_IMPLICIT, changes),
              ProposalListener.IGNORE);
    }
    long retryMs = 2 * cluster.knobs().electionTimeoutMs();
    after(retryMs, () -> replaceMember(group, lost));
  }

  private long anyGroup(SimRandom random) {
    return 1L + random.nextInt(cluster.groups());
  }

  private @Nullable SimProcess leaderProcess(long group) {
    int leader = cluster.checks().newestLeader(group);
    return leader == 0 ? null : cluster.node(leader).process;
  }

  private void change(long group, Fault.Membership f) {
    ServerWorkload servers = cluster.servers();
    if (servers != null) {
      f.changes().forEach(servers::change);
      return;
    }
    SimProcess process = leaderProcess(group);
    if (process == null) {
      return;
    }
    List<ConfChange.Change> changes = new ArrayList<>();
    for (Fault.MemberChange change : f.changes()) {
      changes.add(
          new ConfChange.Change(
              switch (change.change()) {
                case ADD_VOTER -> ConfChange.Kind.ADD_VOTER;
                case ADD_LEARNER -> ConfChange.Kind.ADD_LEARNER;
                case REMOVE -> ConfChange.Kind.REMOVE;
              },
              change.node()));
    }
    ConfChange.Transition transition =
        switch (f.passage()) {
          case AUTO -> ConfChange.Transition.AUTO;
          case JOINT -> ConfChange.Transition.JOINT_IMPLICIT;
          case JOINT_EXPLICIT -> ConfChange.Transition.JOINT_EXPLICIT;
        };
    process
        .group(group)
        .handle()
        .proposeChange(new ConfChange(transition, changes), ProposalListener.IGNORE);
  }

  private void partition(Fault.Partition f, SimRandom random) {
    SimNode node = find(f.target(), random);
    int target = node == null ? 1 : node.id;
    boolean[][] cut = linksToCut(f.cut(), target, random);
    cluster.peerExits().cut(cut);
    if (f.flapMs() <= 0) {
      cut(cut, true);
      after(f.durationMs(), () -> cut(cut, false));
    } else {
      flap(cut, f.flapMs(), f.durationMs(), true);
    }
  }

  private void flap(boolean[][] cut, long flapMs, long remainingMs, boolean on) {
    if (!on || remainingMs > 0) {
      cut(cut, on);
      after(flapMs, () -> flap(cut, flapMs, remainingMs - flapMs, !on));
    }
  }

  private boolean[][] linksToCut(Fault.Cut cut, int target, SimRandom random) {
    int nodes = cluster.nodes();
    boolean[][] links = new boolean[nodes + 1][nodes + 1];
    boolean[] side = new boolean[nodes + 1];
    for (int id = 1; id <= nodes; id++) {
      side[id] = id == target || random.chance(0.4);
    }
    for (int from = 1; from <= nodes; from++) {
      for (int to = 1; to <= nodes; to++) {
        links[from][to] =
            from != to
                && switch (cut) {
                  case HALVES -> side[from] != side[to];
                  case ISOLATE -> from == target || to == target;
                  case DEAF -> to == target;
                  case MUTE -> from == target;
                  case BRIDGE -> from != target && to != target && side[from] != side[to];
                  case RANDOM -> random.chance(0.5);
                };
      }
    }
    return links;
  }

  private void cut(boolean[][] links, boolean on) {
    SimNetwork network = cluster.network();
    for (int from = 1; from < links.length; from++) {
      for (int to = 1; to < links.length; to++) {
        if (links[from][to]) {
          network.cut(from, to, on);
        }
      }
    }
  }

  /**
   * Schedules the next step or the end of a fault. It is skipped if the cluster has been healed by
   * then, because healing ends all faults.
   */
  private void after(long ms, Runnable action) {
    world.after(
        ms * 1_000_000,
        World.NOBODY,
        EventKind.FAULT,
        () -> {
          if (!cluster.healed()) {
            action.run();
          }
        });
  }

  private @Nullable SimNode find(Target target, SimRandom random) {
    long group = anyGroup(random);
    int leader = cluster.checks().newestLeader(group);
    return switch (target.kind()) {
      case NODE -> target.node() <= cluster.nodes() ? cluster.node(target.node()) : null;
      case LEADER ->
          leader > 0 && cluster.node(leader).isUp() ? cluster.node(leader) : anyRunningNode();
      case LONGEST_LOG_FOLLOWER -> followerByLogLength(group, leader, 1);
      case SHORTEST_LOG_FOLLOWER -> followerByLogLength(group, leader, -1);
    };
  }

  private @Nullable SimNode anyRunningNode() {
    for (int id = 1; id <= cluster.nodes(); id++) {
      if (cluster.node(id).isUp()) {
        return cluster.node(id);
      }
    }
    return null;
  }

  /**
   * Returns the running follower with the longest log if {@code sign} is 1, or the shortest if it
   * is -1.
   */
  private @Nullable SimNode followerByLogLength(long group, int leader, int sign) {
    SimNode best = null;
    for (int id = 1; id <= cluster.nodes(); id++) {
      SimNode node = cluster.node(id);
      if (id != leader
          && node.isUp()
          && (best == null || sign * lastIndex(node, group) > sign * lastIndex(best, group))) {
        best = node;
      }
    }
    return best;
  }

  private long lastIndex(SimNode node, long group) {
    return node.disk.media(group).lastIndex();
  }
}

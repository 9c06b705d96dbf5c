package io.raftoral.simulation.bootstrap;

import io.raftoral.node.BackupSource;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.world.SimRandom;
import java.time.Duration;
import java.util.List;

/** Operations that could create a second cluster, with random sizes, victims and timing. */
record BootstrapScenarios(BootstrapCluster cluster, SimRandom random) {

  /** Runs one scenario. Consecutive seeds cycle through them. */
  void run(long seed) {
    List<Runnable> scenarios =
        List.of(
            () -> diskLossAfterGrowth(false),
            () -> diskLossAfterGrowth(true),
            () -> unreachableSurvivors(BootstrapPolicy.ALL),
            () -> unreachableSurvivors(BootstrapPolicy.NEVER),
            this::mistakenBootstrap,
            this::leftoverNode,
            this::reusedNameAndMove,
            this::restore,
            this::diskLossAfterReplacement,
            this::reachableSurvivor);
    scenarios.get(Math.floorMod(seed, scenarios.size())).run();
    cluster.awaitAgreement();
  }

  private static List<BootstrapHost> majority(List<BootstrapHost> hosts) {
    return hosts.subList(0, hosts.size() / 2 + 1);
  }

  private List<BootstrapHost> except(List<BootstrapHost> excluded) {
    return cluster.hosts.stream().filter(host -> !excluded.contains(host)).toList();
  }

  /** Adds two members to a new cluster, and returns the initial members. */
  private List<BootstrapHost> grow(int size, BootstrapPolicy policy) {
    List<BootstrapHost> initial = cluster.create(size, policy);
    cluster.add();
    cluster.add();
    return initial;
  }

  /**
   * Most initial members lose their disks while the rest restart. With {@code overloaded}, they
   * restart before they can fetch the roster.
   */
  private void diskLossAfterGrowth(boolean overloaded) {
    List<BootstrapHost> initial = grow(random.pick(1, 3), BootstrapPolicy.MAJORITY);
    List<BootstrapHost> lost = majority(initial);
    initial.forEach(BootstrapHost::crash);
    lost.forEach(BootstrapHost::wipe);
    cluster.dropsRequests = overloaded;
    cluster.advance(0, 3_000);
    cluster.start(lost);
    cluster.advance(overloaded ? 10_000 : 0, 20_000);
    lost.forEach(BootstrapHost::crash);
    cluster.start(lost);
    cluster.advance(3_000, 6_000);
    cluster.dropsRequests = false;
    cluster.start(initial.subList(lost.size(), initial.size()));
  }

  /** A replaced initial member comes back empty, together with a current one. */
  private void diskLossAfterReplacement() {
    List<BootstrapHost> initial = cluster.create(3, BootstrapPolicy.MAJORITY);
    cluster.add();
    cluster.remove(initial.getFirst());
    initial.getLast().crash();
    majority(initial).forEach(BootstrapHost::wipe);
    cluster.start(majority(initial));
    cluster.advance(3_000, 8_000);
    initial.getLast().start();
    cluster.await("the removed member to stop", () -> initial.getFirst().process == null);
  }

  /**
   * Two of three disks are lost. The survivor may not campaign before the others do, but it dials
   * them.
   */
  private void reachableSurvivor() {
    cluster.electionTimeout = Duration.ofSeconds(10);
    List<BootstrapHost> initial = cluster.create(3, BootstrapPolicy.MAJORITY);
    initial.getLast().crash();
    initial.getLast().start();
    majority(initial).forEach(BootstrapHost::wipe);
    cluster.start(majority(initial));
    cluster.advance(40_000, 40_000);
    // Nothing can make progress without a restore.
    initial.forEach(BootstrapHost::crash);
  }

  /** A strict policy prevents a bootstrap even if no survivor is reachable. */
  private void unreachableSurvivors(BootstrapPolicy policy) {
    List<BootstrapHost> lost =
        majority(grow(policy == BootstrapPolicy.ALL ? 3 : random.pick(1, 3), BootstrapPolicy.ALL));
    cluster.hosts.forEach(BootstrapHost::crash);
    for (BootstrapHost host : lost) {
      host.wipe();
      host.policy = policy;
    }
    cluster.start(lost);
    cluster.advance(4_000, 10_000);
    cluster.start(except(lost));
  }

  /**
   * The default policy cannot prevent this bootstrap, but the second cluster must end and the first
   * must survive.
   */
  private void mistakenBootstrap() {
    List<BootstrapHost> lost = majority(grow(random.pick(1, 3), BootstrapPolicy.MAJORITY));
    cluster.hosts.forEach(BootstrapHost::crash);
    for (BootstrapHost host : lost) {
      host.wipe();
      host.outsider = true;
    }
    cluster.start(lost);
    cluster.await(
        "the second cluster",
        () -> lost.stream().noneMatch(host -> host.running().state.values.isEmpty()));
    cluster.start(except(lost));
    cluster.await(
        "the second cluster to stop",
        () ->
            lost.stream().allMatch(host -> host.process == null)
                && lost.stream().anyMatch(host -> host.superseded));
    for (BootstrapHost host : lost) {
      host.wipe();
      host.outsider = false;
    }
    cluster.start(lost);
  }

  /** The operator recreates the cluster, and a forgotten member of the old one returns. */
  private void leftoverNode() {
    List<BootstrapHost> initial = grow(3, BootstrapPolicy.MAJORITY);
    cluster.hosts.forEach(BootstrapHost::crash);
    initial.forEach(BootstrapHost::wipe);
    cluster.committed.clear();
    cluster.start(initial);
    cluster.awaitAgreement();
    cluster.hosts.getLast().outsider = true;
    cluster.hosts.getLast().start();
    cluster.advance(4_000, 8_000);
    initial.getFirst().wipe();
    initial.getFirst().start();
    cluster.advance(4_000, 8_000);
  }

  /**
   * A name is reused while one member is down, the old removal arrives again, and an initial member
   * moves.
   */
  private void reusedNameAndMove() {
    List<BootstrapHost> initial = grow(3, BootstrapPolicy.MAJORITY);
    BootstrapHost removed = initial.getFirst();
    initial.getLast().crash();
    cluster.remove(removed);
    cluster.add(removed.name(), random.chance(0.5) ? removed.address : cluster.newAddress());
    cluster.remove(removed);
    BootstrapHost moved = initial.get(1);
    moved.crash();
    moved.address = cluster.newAddress();
    cluster.change(
        "moving " + moved.name(),
        changes -> changes.move(moved.name(), moved.identity.nodeId(), moved.address.toString()));
    cluster.start(List.of(moved, initial.getLast()));
  }

  /**
   * Two members are restored from a backup, and the third returns with its newer log and roster.
   */
  private void restore() {
    List<BootstrapHost> initial = cluster.create(3, BootstrapPolicy.MAJORITY);
    BootstrapHost old = initial.getLast();
    SnapshotMetadata position = old.running().state.applied();
    ValueLog.BaseState state =
        new ValueLog.BaseState(position, List.copyOf(old.running().state.values));
    cluster.awaitAgreement();
    if (random.chance(0.5)) {
      cluster.add();
    }
    cluster.hosts.forEach(BootstrapHost::crash);
    cluster.committed.retainAll(state.values());
    BackupSource backup =
        new BackupSource("backup", old.identity.origin(), position.term(), position.index());
    majority(initial).forEach(host -> host.restore(backup, state));
    old.outsider = true;
    cluster.start(initial.reversed());
    cluster.awaitAgreement();
    cluster.advance(2_000, 4_000);
    if (old.process == null || old.running().state.leader() != Message.NOBODY) {
      cluster.violate(
          Invariant.I2_LOG_MATCHING,
          old.number,
          "a restored cluster to exclude old members",
          old.name() + " was contacted by its leader");
    }
  }
}

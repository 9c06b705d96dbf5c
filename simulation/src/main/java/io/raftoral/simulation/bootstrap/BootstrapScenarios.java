package io.raftoral.simulation.bootstrap;

import io.raftoral.node.BackupSource;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.world.SimRandom;
import java.time.Duration;
import java.util.List;

/**
 * Scenarios, such as disk losses and restores, in which nodes could mistakenly bootstrap a second
 * cluster. Cluster sizes, affected hosts and timing are random.
 */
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
    List<BootstrapHost> initialMembers = cluster.create(size, policy);
    cluster.add();
    cluster.add();
    return initialMembers;
  }

  /**
   * Most initial members lose their disks while the rest restart. With {@code overloaded}, the
   * wiped members restart again before they can fetch the roster (the member list).
   */
  private void diskLossAfterGrowth(boolean overloaded) {
    List<BootstrapHost> initialMembers = grow(random.pick(1, 3), BootstrapPolicy.MAJORITY);
    List<BootstrapHost> wipedHosts = majority(initialMembers);
    initialMembers.forEach(BootstrapHost::crash);
    wipedHosts.forEach(BootstrapHost::wipe);
    cluster.dropsRequests = overloaded;
    cluster.advance(0, 3_000);
    cluster.start(wipedHosts);
    cluster.advance(overloaded ? 10_000 : 0, 20_000);
    wipedHosts.forEach(BootstrapHost::crash);
    cluster.start(wipedHosts);
    cluster.advance(3_000, 6_000);
    cluster.dropsRequests = false;
    cluster.start(initialMembers.subList(wipedHosts.size(), initialMembers.size()));
  }

  /** A removed initial member and a current one both restart with empty disks. */
  private void diskLossAfterReplacement() {
    List<BootstrapHost> initialMembers = cluster.create(3, BootstrapPolicy.MAJORITY);
    cluster.add();
    cluster.remove(initialMembers.getFirst());
    initialMembers.getLast().crash();
    majority(initialMembers).forEach(BootstrapHost::wipe);
    cluster.start(majority(initialMembers));
    cluster.advance(3_000, 8_000);
    initialMembers.getLast().start();
    cluster.await("the removed member to stop", () -> initialMembers.getFirst().process == null);
  }

  /**
   * Two of three disks are lost. The wiped nodes might campaign before the survivor does, so its
   * connection attempts alone must keep them from bootstrapping.
   */
  private void reachableSurvivor() {
    cluster.electionTimeout = Duration.ofSeconds(10);
    List<BootstrapHost> initialMembers = cluster.create(3, BootstrapPolicy.MAJORITY);
    initialMembers.getLast().crash();
    initialMembers.getLast().start();
    majority(initialMembers).forEach(BootstrapHost::wipe);
    cluster.start(majority(initialMembers));
    cluster.advance(40_000, 40_000);
    // Nothing can make progress without a restore.
    initialMembers.forEach(BootstrapHost::crash);
  }

  /** A strict policy prevents a bootstrap even if no survivor is reachable. */
  private void unreachableSurvivors(BootstrapPolicy policy) {
    List<BootstrapHost> wipedHosts =
        majority(grow(policy == BootstrapPolicy.ALL ? 3 : random.pick(1, 3), BootstrapPolicy.ALL));
    cluster.hosts.forEach(BootstrapHost::crash);
    for (BootstrapHost host : wipedHosts) {
      host.wipe();
      host.policy = policy;
    }
    cluster.start(wipedHosts);
    cluster.advance(4_000, 10_000);
    cluster.start(except(wipedHosts));
  }

  /**
   * Wiped nodes bootstrap a second cluster while all survivors are down. The default policy cannot
   * prevent that, but the second cluster must stop and the first must survive.
   */
  private void mistakenBootstrap() {
    List<BootstrapHost> wipedHosts = majority(grow(random.pick(1, 3), BootstrapPolicy.MAJORITY));
    cluster.hosts.forEach(BootstrapHost::crash);
    for (BootstrapHost host : wipedHosts) {
      host.wipe();
      host.outsider = true;
    }
    cluster.start(wipedHosts);
    cluster.await(
        "the second cluster",
        () -> wipedHosts.stream().noneMatch(host -> host.running().state.values.isEmpty()));
    cluster.start(except(wipedHosts));
    cluster.await(
        "the second cluster to stop",
        () ->
            wipedHosts.stream().allMatch(host -> host.process == null)
                && wipedHosts.stream().anyMatch(host -> host.superseded));
    for (BootstrapHost host : wipedHosts) {
      host.wipe();
      host.outsider = false;
    }
    cluster.start(wipedHosts);
  }

  /** The operator recreates the cluster, and a forgotten member of the old one returns. */
  private void leftoverNode() {
    List<BootstrapHost> initialMembers = grow(3, BootstrapPolicy.MAJORITY);
    cluster.hosts.forEach(BootstrapHost::crash);
    initialMembers.forEach(BootstrapHost::wipe);
    cluster.committed.clear();
    cluster.start(initialMembers);
    cluster.awaitAgreement();
    cluster.hosts.getLast().outsider = true;
    cluster.hosts.getLast().start();
    cluster.advance(4_000, 8_000);
    initialMembers.getFirst().wipe();
    initialMembers.getFirst().start();
    cluster.advance(4_000, 8_000);
  }

  /**
   * A name is reused while one member is down, the old removal arrives again, and an initial member
   * moves.
   */
  private void reusedNameAndMove() {
    List<BootstrapHost> initialMembers = grow(3, BootstrapPolicy.MAJORITY);
    BootstrapHost removed = initialMembers.getFirst();
    initialMembers.getLast().crash();
    cluster.remove(removed);
    cluster.add(removed.name(), random.chance(0.5) ? removed.address : cluster.newAddress());
    cluster.remove(removed);
    BootstrapHost moved = initialMembers.get(1);
    moved.crash();
    moved.address = cluster.newAddress();
    cluster.change(
        "moving " + moved.name(),
        changes ->
            changes.move(moved.name(), moved.identity.nodeId(), 0, moved.address.toString()));
    cluster.start(List.of(moved, initialMembers.getLast()));
  }

  /**
   * Two members are restored from a backup, and the third returns with its newer log and roster.
   */
  private void restore() {
    List<BootstrapHost> initialMembers = cluster.create(3, BootstrapPolicy.MAJORITY);
    BootstrapHost old = initialMembers.getLast();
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
    majority(initialMembers).forEach(host -> host.restore(backup, state));
    old.outsider = true;
    cluster.start(initialMembers.reversed());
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

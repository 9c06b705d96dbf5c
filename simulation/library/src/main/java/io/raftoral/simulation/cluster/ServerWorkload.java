package io.raftoral.simulation.cluster;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto.Admin.Kind;
import io.raftoral.server.internal.ReplicaOptions;
import io.raftoral.simulation.disk.MemorySnapshots;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.storage.Identity;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The shared state of a simulation of standalone {@code RaftServer}s (the {@code server} profile):
 * their settings, their disks, and a simulated operator who changes the membership through the API.
 */
final class ServerWorkload {
  final ReplicaOptions options;
  final Duration requestTimeout;
  final ServerLedger ledger;

  /**
   * The chance that a client's request is accompanied by a burst of commands, and likewise by a
   * retry or a local read.
   */
  final double extraChance;

  /** 0 if the run has no remote clients. A low limit expires their sessions. */
  final int maxClientSessions;

  private final SimCluster cluster;
  private final World world;
  private final SimRandom random;
  private final Map<Integer, ServerDisk> disks = new HashMap<>();
  private final SortedMap<String, Long> initialMembers = new TreeMap<>();
  private final Roster initialRoster;
  private final Deque<Fault.MemberChange> changes = new ArrayDeque<>();
  private Roster newestRoster;

  /** A server's files apart from its log. */
  static final class ServerDisk {
    final MemorySnapshots snapshots = new MemorySnapshots();
    final boolean holdsApplicationState;
    byte[] applicationState = {};
    Roster roster;

    ServerDisk(boolean holdsApplicationState, Roster roster) {
      this.holdsApplicationState = holdsApplicationState;
      this.roster = roster;
    }
  }

  ServerWorkload(SimCluster cluster, World world, SimPlan plan) {
    this.cluster = cluster;
    this.world = world;
    random = world.random("servers");
    Duration electionTimeout = Duration.ofMillis(plan.knobs().electionTimeoutMs());
    requestTimeout = electionTimeout.multipliedBy(random.pick(3, 10)).plusMillis(300);
    // A small request ID table fills up, and keeps the snapshots small enough for the simulated
    // transfer rate.
    options =
        new ReplicaOptions(
            electionTimeout,
            Duration.ofMillis(random.pick(1_000, 3_000)),
            random.pick(8L << 10, 24L << 10),
            random.chance(0.7));
    extraChance = random.pick(0.02, 0.15);
    maxClientSessions = world.random("servers.clients").pick(0, 2, 100);
    ledger = new ServerLedger(cluster, options.requestIdRetention());
    List<Roster.Node> nodes = new ArrayList<>();
    for (long id = 1; id <= plan.nodes(); id++) {
      initialMembers.put(name(id), id);
      nodes.add(new Roster.Node(id, name(id), address(id), Roster.Standing.VOTER));
    }
    initialRoster = new Roster(0, nodes);
    newestRoster = initialRoster;
  }

  static String name(long node) {
    return "n" + node;
  }

  static String address(long node) {
    return "simulated:" + node;
  }

  Identity identity(int node) {
    return new Identity("simulation", name(node), node, initialMembers);
  }

  /**
   * Returns whether a node may start. A node that is not an initial member (a spare machine) must
   * first be added to the roster.
   */
  boolean mayStart(int node) {
    return node < newestRoster.nextId();
  }

  ServerDisk disk(int node) {
    return disks.computeIfAbsent(
        node,
        _ ->
            new ServerDisk(
                random.chance(0.3), node <= initialMembers.size() ? initialRoster : newestRoster));
  }

  long snapshotIndex(int node) {
    ServerDisk disk = disks.get(node);
    return disk == null ? 0 : disk.snapshots.latestIndex();
  }

  void wipe(int node) {
    disks.remove(node);
  }

  void onRoster(Roster roster) {
    if (roster.revision() > newestRoster.revision()) {
      for (int added = (int) newestRoster.nextId(); added < roster.nextId(); added++) {
        world.after(random.exponential(50e6), added, EventKind.PROCESS, cluster.node(added)::start);
      }
      newestRoster = roster;
    }
  }

  /**
   * Queues a change. An addition promotes the node if it is a learner, and otherwise adds the next
   * spare machine.
   */
  void change(Fault.MemberChange change) {
    changes.add(change);
    if (changes.size() == 1) {
      startChange();
    }
  }

  boolean isChanging() {
    return !changes.isEmpty();
  }

  private void startChange() {
    Fault.MemberChange change = changes.element();
    SimProcess process = cluster.node(1 + random.nextInt((int) newestRoster.nextId() - 1)).process;
    SimServerReplica server =
        process == null || cluster.healed() ? null : process.group(SimCluster.GROUP).server();
    long spare = newestRoster.nextId();
    CompletableFuture<?> result = CompletableFuture.completedFuture(true);
    if (server != null) {
      if (change.change() == Fault.Change.REMOVE) {
        result = server.administer(Kind.KIND_REMOVE, name(change.node()), "");
      } else if (cluster
          .checks()
          .configuration(SimCluster.GROUP)
          .learners()
          .contains((long) change.node())) {
        result = server.administer(Kind.KIND_PROMOTE, name(change.node()), "");
      } else if (spare <= cluster.nodes()) {
        result =
            server.administer(
                change.change() == Fault.Change.ADD_VOTER
                    ? Kind.KIND_ADD_VOTER
                    : Kind.KIND_ADD_LEARNER,
                name(spare),
                address(spare));
      }
    }
    if (server != null && random.chance(0.3)) {
      // A second operator acts concurrently. The simulated network routes by port.
      int other = 1 + random.nextInt((int) spare);
      result =
          CompletableFuture.allOf(
              result,
              server.administer(
                  random.pick(Kind.KIND_TRANSFER_LEADERSHIP, Kind.KIND_MOVE),
                  name(other),
                  "moved:" + other));
    }
    awaitChange(result, server);
  }

  private void awaitChange(CompletableFuture<?> result, @Nullable SimServerReplica server) {
    cluster.health().disturb(0);
    world.later(
        20_000_000,
        () -> {
          if (!result.isDone() && server != null && server.isAlive()) {
            awaitChange(result, server);
            return;
          }
          changes.remove();
          if (!changes.isEmpty()) {
            startChange();
          }
        });
  }
}

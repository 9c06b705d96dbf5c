package io.raftoral.simulation.bootstrap;

import io.raftoral.node.BootstrapGuard;
import io.raftoral.node.ClusterLocator;
import io.raftoral.node.MemberChanges;
import io.raftoral.node.MemberTable;
import io.raftoral.node.MembershipRefresher;
import io.raftoral.node.NodeAssembly;
import io.raftoral.node.NodeIdentity;
import io.raftoral.node.NodeTimer;
import io.raftoral.proto.Roster;
import io.raftoral.raft.driver.DriverConfig;
import io.raftoral.raft.driver.DriverHost;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.RaftDriver;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.storage.Identity;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.PeerAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * A node's process on a {@link BootstrapHost}, from its start until it stops. It runs the
 * production Raft driver and membership code on the simulator's event queue.
 */
final class BootstrapProcess
    implements DriverHost, NodeTimer, MembershipRefresher.Node, ClusterLocator.Environment {

  final ValueLog state;
  final MemberTable members;
  final BootstrapGuard guard;
  final DialingTransport transport;
  final RaftDriver driver;
  final Group group;
  final MemberChanges changes;
  private final BootstrapCluster cluster;
  private final BootstrapHost host;
  private final MembershipRefresher refresher;

  /** The other nodes whose votes have arrived, by term. */
  private final Map<Long, Set<Long>> votes = new TreeMap<>();

  private long applyNanos;

  BootstrapProcess(BootstrapCluster cluster, BootstrapHost host) {
    this.cluster = cluster;
    this.host = host;
    Identity self = host.identity;
    state = new ValueLog(host.base, this::applied, this::transferLeadership);
    members =
        new MemberTable(
            self.cluster(),
            self.origin(),
            self.nodeId(),
            self.isInitialMember() ? cluster.peers : Map.of(),
            host.storedRoster);
    guard =
        new BootstrapGuard(
            self,
            members,
            new BootstrapGuard.Settings(
                host.policy, Duration.ofMillis(BootstrapGuard.Settings.DEFAULT_WAIT_MS)));
    transport = new DialingTransport(cluster, this, self, host.address);
    DriverConfig config = NodeAssembly.driverConfig(self.nodeId(), cluster.electionTimeout);
    driver = new RaftDriver(config, host.disk.open(), transport, this);
    group =
        driver.open(
            NodeAssembly.GROUP,
            NodeAssembly.groupConfig(self, new SimRandom(cluster.random.nextLong()))
                .withTracer(this::trace),
            state,
            guard);
    changes = new MemberChanges(state, group, members, members.roster(), this);
    refresher = new MembershipRefresher(members, state, this, this);
    guard.reportTo(new ClusterLocator(self, members, state, refresher, group, this, this));
    transport.updatePeers(members.peers());
    guard.listening(this);
    refresher.start();
    after(
        cluster.random.between(0, config.tickNanos()),
        EventKind.TICK,
        () -> tick(config.tickNanos()));
  }

  boolean isAlive() {
    return equals(host.process);
  }

  boolean isLeader() {
    return state.leader() == host.identity.nodeId();
  }

  void after(long nanos, EventKind kind, Runnable task) {
    cluster.world.after(
        nanos,
        host.number,
        kind,
        () -> {
          if (isAlive()) {
            task.run();
          }
        });
  }

  private void tick(long tickNanos) {
    after(tickNanos, EventKind.TICK, () -> tick(tickNanos));
    driver.tick();
    driver.pump();
  }

  void receive(Message message) {
    if (message instanceof Message.VoteResponse vote && vote.granted()) {
      votes.computeIfAbsent(vote.term(), _ -> new TreeSet<>()).add(vote.from());
    }
    driver.received(NodeAssembly.GROUP, message);
  }

  private void trace(TraceEvent event) {
    if (event.kind() == TraceEvent.Kind.BECOME_LEADER) {
      cluster.elected(
          host, event.logLength() == 0, 1 + votes.getOrDefault(event.term(), Set.of()).size());
    }
  }

  private void applied() {
    refresher.learned(state.roster());
    cluster.applied(host, state.values);
  }

  private void transferLeadership(long node) {
    group.transferLeadership(node);
  }

  @Override
  public CompletableFuture<NodeIdentity.ClusterInfo> fetch(
      NetworkAddress address, boolean linearizable, Duration timeout) {
    CompletableFuture<NodeIdentity.ClusterInfo> response = new CompletableFuture<>();
    BootstrapProcess target = cluster.listeningOn(address.port());
    if (target != null && !cluster.dropsRequests) {
      target.schedule(
          1,
          () ->
              target.serveRoster(linearizable, info -> schedule(1, () -> response.complete(info))));
    }
    schedule(
        target == null ? 1 : timeout.toMillis(),
        () -> response.completeExceptionally(new TimeoutException("no response")));
    return response;
  }

  private void serveRoster(boolean linearizable, Consumer<NodeIdentity.ClusterInfo> reply) {
    Consumer<Roster> respond =
        roster ->
            reply.accept(
                new NodeIdentity.ClusterInfo(
                    roster, host.identity.initialMembers(), host.identity.origin()));
    if (!linearizable) {
      respond.accept(members.roster());
      return;
    }
    group.read(
        new Group.ReadListener() {
          @Override
          public void confirmed(long index) {
            var _ =
                state
                    .whenApplied(index)
                    .thenRun(() -> respond.accept(members.confirmedRoster(state.roster())));
          }

          @Override
          public void failed() {
            // The request times out.
          }
        });
  }

  @Override
  public CompletableFuture<NodeIdentity.ClusterInfo> fetchRoster(long member, long timeoutMs) {
    return fetch(
        NetworkAddress.parse("member", members.addressOf(member)),
        false,
        Duration.ofMillis(timeoutMs));
  }

  @Override
  public void markSuperseded(String reason) {
    host.superseded = true;
  }

  @Override
  public void updatePeers(SortedMap<Long, PeerAddress> peers) {
    host.storedRoster = members.replicatedRoster();
    transport.updatePeers(peers);
  }

  @Override
  public void removed(List<String> remainingMembers) {
    stopped("it was removed");
  }

  @Override
  public void failed(Throwable cause) {
    stopped(String.valueOf(cause.getMessage()));
  }

  private void stopped(String reason) {
    if (!host.outsider) {
      cluster.violate(Invariant.PROGRESS, host.number, "a member to keep running", reason);
    }
    schedule(0, host::crash);
  }

  @Override
  public void wake() {
    wakeWithin(cluster.random.exponential(3_000));
  }

  @Override
  public void wakeWithin(long nanos) {
    after(nanos, EventKind.PUMP, () -> driver.pump());
  }

  @Override
  public void runApply(long groupId, Runnable task) {
    applyNanos = Math.max(applyNanos, nanoTime()) + 1 + cluster.random.exponential(200_000);
    after(applyNanos - nanoTime(), EventKind.APPLY, task);
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    after(TimeUnit.MILLISECONDS.toNanos(delayMs), EventKind.CLIENT, task);
  }

  @Override
  public long nanoTime() {
    return cluster.world.nowNanos();
  }
}

package io.raftoral.simulation.bootstrap;

import io.raftoral.node.MemberChanges;
import io.raftoral.node.NodeIdentity;
import io.raftoral.proto.Roster;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.driver.Group;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Invariant.Violation;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.storage.Identity;
import io.raftoral.transport.NetworkAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated cluster on which {@link BootstrapScenarios} run. It holds the hosts, performs an
 * operator's membership changes, proposes writes continuously, and checks the invariants. A
 * <i>roster</i> is the replicated list of members.
 */
final class BootstrapCluster {
  private static final long DEADLINE_NANOS = Duration.ofMinutes(3).toNanos();
  private static final long WRITE_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

  final World world;
  final SimRandom random;
  final Map<String, NetworkAddress> peers = new TreeMap<>();
  final List<BootstrapHost> hosts = new ArrayList<>();

  /** Every value that a member has applied, in order. */
  final List<Long> committed = new ArrayList<>();

  private final Trace trace;

  /** Whether roster requests time out, as they do under overload. */
  boolean dropsRequests;

  Duration electionTimeout = Duration.ofMillis(500);
  long messages;
  long elections;
  long faults;
  private @Nullable Violation violation;
  private int lastPort;
  private long lastValue;

  /** Ends a scenario at its first violation. */
  static final class ScenarioAborted extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  BootstrapCluster(World world, Trace trace) {
    this.world = world;
    this.trace = trace;
    random = world.random("bootstrap");
  }

  NetworkAddress newAddress() {
    return new NetworkAddress("simulated", ++lastPort);
  }

  NodeIdentity initialMember(String name) {
    return NodeIdentity.ofInitialMember("simulation", name, peers);
  }

  @Nullable BootstrapProcess listeningOn(int port) {
    for (BootstrapHost host : hosts) {
      if (host.address.port() == port && host.process != null) {
        return host.process;
      }
    }
    return null;
  }

  /** Bootstraps a cluster, and returns its members in random order. */
  List<BootstrapHost> create(int size, BootstrapPolicy policy) {
    IntStream.rangeClosed(1, size).forEach(id -> peers.put("n" + id, newAddress()));
    peers.forEach((name, address) ->
        hosts.add(new BootstrapHost(this, hosts.size() + 1, address, initialMember(name), policy)));
    List<BootstrapHost> initial = new ArrayList<>(hosts);
    Collections.shuffle(initial, random);
    keepWriting();
    start(initial);
    awaitAgreement();
    return initial;
  }

  /** Starts the hosts, either together or seconds apart. */
  void start(List<BootstrapHost> stopped) {
    long maxGapMs = random.pick(5L, 3_000L);
    for (BootstrapHost host : stopped) {
      host.start();
      advance(0, maxGapMs);
    }
  }

  BootstrapHost add(String name, NetworkAddress address) {
    long predecessor = leader().members.roster().latestId(name);
    change("adding " + name, changes -> changes.add(name, predecessor, address.toString(), true));
    Roster roster = leader().state.roster();
    Identity first = hosts.getFirst().identity;
    Identity identity =
        new Identity(first.cluster(), name, roster.latestId(name), first.initialMembers());
    BootstrapHost host =
        new BootstrapHost(
            this,
            hosts.size() + 1,
            address,
            new NodeIdentity(identity, () -> roster),
            BootstrapPolicy.NEVER);
    hosts.add(host);
    host.start();
    change("promoting " + name, changes -> changes.promote(name));
    awaitAgreement();
    return host;
  }

  BootstrapHost add() {
    return add("n" + (hosts.size() + 1), newAddress());
  }

  void remove(BootstrapHost host) {
    host.outsider = true;
    change(
        "removing " + host.name(), changes -> changes.remove(host.name(), host.identity.nodeId()));
    host.crash();
    awaitAgreement();
  }

  /** Retries a change until it succeeds. */
  void change(String what, Function<MemberChanges, CompletableFuture<?>> request) {
    note(0, what);
    await(
        what,
        () -> {
          CompletableFuture<?> attempt = request.apply(leader().changes);
          advance(100, 700);
          return attempt.state() == Future.State.SUCCESS;
        });
  }

  BootstrapProcess leader() {
    await("a leader", () -> leaders().findAny().isPresent());
    return leaders().findFirst().orElseThrow();
  }

  private Stream<BootstrapProcess> leaders() {
    return hosts.stream()
        .filter(host -> host.process != null)
        .map(BootstrapHost::running)
        .filter(BootstrapProcess::isLeader);
  }

  private void keepWriting() {
    leaders()
        .forEach(leader ->
            leader.group.propose(ValueLog.command(++lastValue), Group.ProposalListener.IGNORE));
    world.later(WRITE_INTERVAL_NANOS, this::keepWriting);
  }

  void advance(long minMs, long maxMs) {
    long untilNanos =
        world.nowNanos() + TimeUnit.MILLISECONDS.toNanos(random.between(minMs, maxMs));
    do {
      if (violation != null) {
        throw new ScenarioAborted();
      }
    } while (world.step(untilNanos));
  }

  void await(String what, BooleanSupplier condition) {
    long deadlineNanos = world.nowNanos() + DEADLINE_NANOS;
    while (!condition.getAsBoolean()) {
      if (world.nowNanos() > deadlineNanos) {
        violate(Invariant.PROGRESS, 0, what, "still waiting after three minutes");
      }
      advance(50, 50);
    }
  }

  /**
   * Waits until every running member has applied new writes, and uses the roster that it has
   * applied.
   */
  void awaitAgreement() {
    int target = committed.size() + 2;
    await(
        "all members to apply new writes and to use the applied roster",
        () ->
            hosts.stream()
                .filter(host -> !host.outsider && host.process != null)
                .map(BootstrapHost::running)
                .allMatch(process ->
                    process.state.values.size() >= target
                        && process.members.roster().revision()
                            == process.state.roster().revision()));
  }

  void elected(BootstrapHost host, boolean bootstraps, int votes) {
    elections++;
    if (bootstraps && !host.outsider && !committed.isEmpty()) {
      violate(
          Invariant.I4_LEADER_COMPLETENESS,
          host.number,
          "no bootstrap while the cluster has data",
          host.name() + " leads with an empty log");
    } else if (bootstraps && host.policy == BootstrapPolicy.ALL && votes < peers.size()) {
      violate(
          Invariant.I1_ONE_LEADER_PER_TERM,
          host.number,
          "the votes of all initial members",
          votes + " votes");
    }
  }

  void applied(BootstrapHost host, List<Long> values) {
    if (host.outsider) {
      return;
    }
    int common = Math.min(values.size(), committed.size());
    if (!values.subList(0, common).equals(committed.subList(0, common))) {
      violate(Invariant.I5_SAME_STATE, host.number, committed.toString(), values.toString());
    }
    committed.addAll(values.subList(common, values.size()));
  }

  void violate(Invariant invariant, int node, String expected, String actual) {
    if (violation == null) {
      violation = new Violation(invariant, node, world.nowNanos(), expected, actual);
    }
  }

  @Nullable Violation violation() {
    return violation;
  }

  void note(int node, String what) {
    faults++;
    trace.add(world.nowNanos(), TraceLine.Kind.FAULT, node, 0, what);
  }
}

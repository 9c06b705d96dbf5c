package io.raftoral.server;

import io.raftoral.node.MemberTable;
import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.internal.ReplicaHost;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Requests the status of every other member once per election timeout, and keeps the latest
 * responses. Thread-safe.
 */
final class PeerProbes {
  private static final Logger log = QueuedLog.of(PeerProbes.class);

  private final MemberTable members;
  private final ReplicaHost host;
  private final long intervalMs;
  private final Map<Long, ProbedPeer> peers = new ConcurrentSkipListMap<>();
  private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();
  private volatile long commitIndex;

  /** Confined to the timer. */
  private long nextRoundNanos;

  /**
   * What is known of a member.
   *
   * @param status its last response; the default instance if there was none
   * @param lag the lag at the time of that response
   */
  record ProbedPeer(
      ServerProto.ProbeResult status, boolean responsive, long contactNanos, long lag) {}

  PeerProbes(MemberTable members, ReplicaHost host, long intervalMs) {
    this.members = members;
    this.host = host;
    this.intervalMs = intervalMs;
    nextRoundNanos = host.nanoTime();
  }

  /** Returns the IDs of the other members. */
  List<Long> others() {
    return members.roster().members().stream()
        .map(Roster.Node::id)
        .filter(id -> id != members.self().id())
        .toList();
  }

  /** Returns the latest statuses of the members that respond. */
  Stream<ServerProto.ProbeResult> responses() {
    return peers.values().stream().filter(ProbedPeer::responsive).map(ProbedPeer::status);
  }

  ProbedPeer get(long node) {
    return peers.computeIfAbsent(
        node,
        key ->
            new ProbedPeer(
                ServerProto.ProbeResult.getDefaultInstance(), false, host.nanoTime(), 0));
  }

  /**
   * Sends the requests that are due; if {@code urgent}, also those to unresponsive members. Called
   * on the timer.
   */
  void poll(long newCommitIndex, boolean urgent) {
    commitIndex = newCommitIndex;
    boolean due = host.nanoTime() - nextRoundNanos >= 0;
    if (due) {
      nextRoundNanos = host.nanoTime() + TimeUnit.MILLISECONDS.toNanos(intervalMs);
    } else if (!urgent) {
      return;
    }
    List<Long> others = others();
    peers.keySet().retainAll(others);
    for (long node : others) {
      if ((!get(node).responsive() || due) && inFlight.add(node)) {
        var ignored = probe(node).thenRun(() -> inFlight.remove(node));
      }
    }
  }

  /** Requests a member's status now. The future does not fail. */
  CompletableFuture<ProbedPeer> probe(long node) {
    return new PeerClient(host)
        .send(
            node,
            ServerProto.PeerRequest.newBuilder().setProbe(ServerProto.Probe.getDefaultInstance()),
            intervalMs)
        .handle((response, failure) -> update(node, response));
  }

  private synchronized ProbedPeer update(long node, ServerProto.@Nullable PeerResponse response) {
    ProbedPeer before = get(node);
    ProbedPeer now;
    if (response == null || !response.hasProbe()) {
      now = new ProbedPeer(before.status(), false, before.contactNanos(), before.lag());
    } else {
      ServerProto.ProbeResult status = response.getProbe();
      now = new ProbedPeer(status, true, host.nanoTime(), lagOf(status.getAppliedIndex()));
    }
    peers.put(node, now);
    if (before.responsive() != now.responsive() && before.status().getNewestFormat() > 0) {
      log.info(
          "Server {}: member {} {}",
          members.self().name(),
          members.nameOf(node),
          now.responsive() ? "responds again" : "is unresponsive");
    }
    return now;
  }

  long lagOf(long appliedIndex) {
    return Math.max(0, commitIndex - appliedIndex);
  }

  RaftMemberStatus describe(Roster.Node member) {
    ProbedPeer peer = get(member.id());
    long lag = peer.responsive() ? peer.lag() : lagOf(peer.status().getAppliedIndex());
    return new RaftMemberStatus(
        member.name(),
        peer.responsive(),
        Duration.ofNanos(host.nanoTime() - peer.contactNanos()),
        OptionalLong.of(lag),
        peer.status().getStalled());
  }
}

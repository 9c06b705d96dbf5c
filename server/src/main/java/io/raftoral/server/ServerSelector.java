package io.raftoral.server;

import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.internal.ClientHost;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Chooses the server for a client's next request: the leader, unless it has failed recently. An
 * advertised address may be unreachable, as behind NAT, so it gets requests only after it has
 * responded to a probe. Thread-safe.
 */
final class ServerSelector {
  /** A client may be unable to reach a leader that the other servers can reach. */
  private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long PROBE_TIMEOUT_MS = 5_000;

  private final ClientHost host;
  private final List<String> configured;
  private final Map<String, Long> failedAtNanos = new HashMap<>();
  private final Set<String> rejecting = new HashSet<>();
  private List<String> members = List.of();
  private List<String> known;
  private String current;
  private final Set<String> reachable = new HashSet<>();
  private final Set<String> probing = new HashSet<>();
  private boolean closed;

  ServerSelector(ClientHost host, List<String> configured) {
    this.host = host;
    this.configured = configured;
    known = configured;
    current = configured.getFirst();
  }

  synchronized String current() {
    return current;
  }

  synchronized void responded(String address, ServerProto.ClientResults response) {
    rejecting.remove(address);
    if (!members.equals(response.getMemberAddressesList())) {
      members = List.copyOf(response.getMemberAddressesList());
      known = Stream.concat(members.stream(), configured.stream()).distinct().toList();
      failedAtNanos.keySet().retainAll(known);
      rejecting.retainAll(known);
      reachable.retainAll(known);
      host.retainConnections(known);
    }
    reachable.add(address);
    for (String member : members) {
      if (!failedRecently(member)) {
        checkReachability(member);
      }
    }
    String leader = response.getLeaderAddress();
    if (known.contains(leader) && reachable.contains(leader) && !failedRecently(leader)) {
      current = leader;
    }
  }

  private boolean failedRecently(String address) {
    Long failedAt = failedAtNanos.get(address);
    return failedAt != null && host.nanoTime() - failedAt <= AVOID_NANOS;
  }

  /** Requests a server's status, which it reports even while its state machine is busy. */
  CompletableFuture<ServerProto.ProbeResult> probe(String address, long timeoutMs) {
    return host.request(
            address,
            ServerProto.PeerRequest.newBuilder()
                .setProbe(ServerProto.Probe.getDefaultInstance())
                .build()
                .toByteArray(),
            timeoutMs)
        .thenApply(response -> PeerClient.decode(response).getProbe());
  }

  private void checkReachability(String address) {
    if (!closed && !reachable.contains(address) && probing.add(address)) {
      var ignored =
          probe(address, PROBE_TIMEOUT_MS)
              .whenComplete((status, failure) -> probed(address, failure == null));
    }
  }

  private synchronized void probed(String address, boolean responded) {
    probing.remove(address);
    if (responded) {
      reachable.add(address);
    } else {
      failedAtNanos.put(address, host.nanoTime());
    }
  }

  /** Stops probing, which would open connections again. */
  synchronized void close() {
    closed = true;
  }

  synchronized void failed(String address) {
    failedAtNanos.put(address, host.nanoTime());
    reachable.remove(address);
    members.forEach(this::checkReachability);
    if (current.equals(address)) {
      do {
        current = known.get((known.indexOf(current) + 1) % known.size());
      } while (!reachable.contains(current) && !configured.contains(current));
    }
  }

  /**
   * Records that a server accepts no clients, and returns whether all have said so since this
   * method last returned true.
   */
  synchronized boolean rejectedByAll(String address) {
    rejecting.add(address);
    return rejecting.containsAll(known) && rejecting.removeAll(known);
  }
}

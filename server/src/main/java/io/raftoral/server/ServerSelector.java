package io.raftoral.server;

import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.internal.ClientHost;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Chooses the server for a client's next request: the leader, unless it has failed recently.
 * Thread-safe.
 */
final class ServerSelector {
  /** A client may be unable to reach a leader that the other servers can reach. */
  private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ClientHost host;
  private final List<String> configured;
  private final Map<String, Long> failedAtNanos = new HashMap<>();
  private final Set<String> rejecting = new HashSet<>();
  private List<String> members = List.of();
  private List<String> known;
  private String current;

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
      host.retainConnections(known);
    }
    String leader = response.getLeaderAddress();
    Long failedAt = failedAtNanos.get(leader);
    if (known.contains(leader) && (failedAt == null || host.nanoTime() - failedAt > AVOID_NANOS)) {
      current = leader;
    }
  }

  synchronized void failed(String address) {
    failedAtNanos.put(address, host.nanoTime());
    if (current.equals(address)) {
      current = known.get((known.indexOf(address) + 1) % known.size());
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

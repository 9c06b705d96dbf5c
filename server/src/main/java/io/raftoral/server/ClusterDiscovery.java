package io.raftoral.server;

import io.raftoral.node.NodeIdentity;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;

/**
 * Asks the members at a joining server's {@code join} addresses for the roster, until it lists that
 * server.
 */
record ClusterDiscovery(ServerSettings settings) implements NodeIdentity.Discovery {
  private static final long RETRY_MS = 100;
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(3);

  @Override
  public NodeIdentity.ClusterInfo fetch(boolean linearizable, Duration timeout) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    Map<NetworkAddress, String> problems = new LinkedHashMap<>();
    try {
      do {
        for (NetworkAddress address : settings.join()) {
          try {
            ServerProto.PeerResponse response = request(address, linearizable);
            Roster roster = LogCommand.decodeRoster(response.getRoster());
            if (roster.member(settings.name()).isPresent()) {
              return new NodeIdentity.ClusterInfo(
                  roster, response.getInitialMembersMap(), response.getOrigin());
            }
            problems.put(
                address,
                response.getCode() == ServerProto.PeerResponse.Code.CODE_OK
                    ? settings.name()
                        + " is not a member; call addVoter or addLearner on a running server first"
                    : response.getMessage());
          } catch (ExecutionException e) {
            problems.put(
                address, String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
          }
        }
        Thread.sleep(RETRY_MS);
      } while (System.nanoTime() - deadlineNanos < 0);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RaftServerException("interrupted while joining the cluster", e);
    }
    throw new RaftServerException(
        "cannot join cluster " + settings.cluster() + ": " + problems, null);
  }

  private ServerProto.PeerResponse request(NetworkAddress address, boolean linearizable)
      throws ExecutionException, InterruptedException {
    try (RequestChannel channel =
        NettyRequestChannel.connect(
            address.host(), address.port(), settings.cluster(), settings.security())) {
      return channel
          .request(PeerClient.getMembers(linearizable).build().toByteArray(), ATTEMPT_TIMEOUT)
          .thenApply(PeerClient::decode)
          .get();
    }
  }
}

package io.raftoral.server;

import io.raftoral.node.ClusterLocator;
import io.raftoral.node.NodeIdentity;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.storage.DataDirectory;
import io.raftoral.transport.NettyTransport;
import io.raftoral.transport.NetworkAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Connects the {@link ClusterLocator} to a server's request protocol and data directory. */
record ServerLookup(NettyTransport transport, DataDirectory directory)
    implements ClusterLocator.Environment {
  @Override
  public CompletableFuture<NodeIdentity.ClusterInfo> fetch(
      NetworkAddress address, boolean linearizable, Duration timeout) {
    return transport
        .requestOnce(address, PeerClient.getMembers(linearizable).build().toByteArray(), timeout)
        .thenApply(PeerClient::decode)
        .thenApply(ServerLookup::decode);
  }

  /** Decodes the response to a request for the members, and throws if it is a rejection. */
  static NodeIdentity.ClusterInfo decode(ServerProto.PeerResponse response) {
    if (response.getCode() != ServerProto.PeerResponse.Code.CODE_OK) {
      throw new RaftServerException(response.getMessage(), null);
    }
    return new NodeIdentity.ClusterInfo(
        LogCommand.decodeRoster(response.getRoster()),
        response.getInitialMembersMap(),
        response.getOrigin());
  }

  @Override
  public void markSuperseded(String reason) {
    directory.markSuperseded(reason);
  }
}

package io.raftoral.server;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.internal.ReplicaHost;
import io.raftoral.transport.RequestFailedException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Sends encoded requests to other members and decodes their responses. */
record PeerClient(ReplicaHost host) {
  CompletableFuture<ServerProto.PeerResponse> send(long node, ServerProto.PeerRequest.Builder request, long timeoutMs) {
    return host.request(node, request.build().toByteArray(), timeoutMs).thenApply(PeerClient::decode);
  }

  static ServerProto.PeerRequest.Builder getMembers(boolean linearizable) {
    return ServerProto.PeerRequest.newBuilder().setGetMembers(ServerProto.GetMembers.newBuilder().setLinearizable(linearizable));
  }

  static ServerProto.PeerResponse decode(byte[] response) {
    try {
      return ServerProto.PeerResponse.parseFrom(response);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  static ServerProto.PeerResponse response(ServerProto.PeerResponse.Code code, String message) {
    return ServerProto.PeerResponse.newBuilder().setCode(code).setMessage(message).build();
  }

  /** Returns whether the receiver may have executed a request that failed with {@code failure}. */
  static boolean maybeExecuted(Throwable failure) {
    return !(unwrap(failure) instanceof RequestFailedException failed) || failed.maybeExecuted();
  }

  static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }
}

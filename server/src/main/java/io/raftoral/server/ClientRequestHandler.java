package io.raftoral.server;

import com.google.protobuf.ByteString;
import io.raftoral.node.MemberTable;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.proto.v1.ServerProto.ClientBatch;
import io.raftoral.proto.v1.ServerProto.ClientResult;
import io.raftoral.proto.v1.ServerProto.PeerResponse;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Serves the batches of a {@link RaftClient} through the same queues as local requests. */
record ClientRequestHandler(ServerReplica replica, MemberTable members, int maxSessions) {
  static final int MAX_BATCH_REQUESTS = 1_024;

  /**
   * The limit for one result, and for all results in a response. With the error messages, it fits
   * in a transport reply.
   */
  static final int MAX_RESULT_BYTES = 3 << 20;

  private static final int MAX_MESSAGE_CHARS = 300;
  private static final byte[] NO_REQUEST_ID = {};

  CompletableFuture<PeerResponse> serve(ClientBatch batch) {
    if (maxSessions == 0) {
      return reject(
          PeerResponse.Code.CODE_INVALID,
          members.self().name() + " accepts no remote clients; start it with acceptClients()");
    }
    boolean reads = batch.getKind() == ClientBatch.Kind.KIND_READ;
    if (!reads && replica.format.isPending()) {
      return reject(PeerResponse.Code.CODE_NO_LEADER, FormatNegotiation.PENDING);
    }
    if (!isWellFormed(batch)) {
      return reject(
          PeerResponse.Code.CODE_INVALID,
          "the client's request is malformed, or needs a newer release");
    }
    BatchResponse response = new BatchResponse(batch.getPayloadsCount(), reads);
    for (int i = 0; i < batch.getPayloadsCount(); i++) {
      int position = i;
      var ignored =
          (reads
                  ? replica.read(batch.getPayloads(i).toByteArray())
                  : replica.submit(LogCommand.CLIENT, NO_REQUEST_ID, command(batch, i)))
              .whenComplete((result, failure) -> response.set(position, result, failure));
    }
    return response.complete.thenApply(this::respond);
  }

  private static boolean isWellFormed(ClientBatch batch) {
    int count = batch.getPayloadsCount();
    return switch (batch.getKind()) {
      case KIND_OPEN, KIND_CLOSE -> count == 1;
      case KIND_SUBMIT, KIND_READ ->
          count > 0
              && count <= MAX_BATCH_REQUESTS
              && batch.getFirstSequence() > 0
              && batch.getFirstSequence() < Long.MAX_VALUE - count;
      case KIND_UNSPECIFIED, UNRECOGNIZED -> false;
    };
  }

  private byte[] command(ClientBatch batch, int position) {
    long first = batch.getFirstSequence();
    return switch (batch.getKind()) {
      case KIND_OPEN -> ClientSessions.open(batch.getSession(), maxSessions);
      case KIND_CLOSE -> ClientSessions.close(batch.getSession());
      default ->
          ClientSessions.submit(
              batch.getSession(), first + position, first, batch.getPayloads(position));
    };
  }

  private PeerResponse respond(List<ClientResult> results) {
    ServerProto.ClientResults.Builder body =
        ServerProto.ClientResults.newBuilder()
            .addAllResults(results)
            .setLeaderAddress(members.addressOf(replica.role().leader()));
    members.all().forEach(member -> body.addMemberAddresses(members.addressOf(member.id())));
    return PeerResponse.newBuilder().setCode(PeerResponse.Code.CODE_OK).setClient(body).build();
  }

  private static CompletableFuture<PeerResponse> reject(PeerResponse.Code code, String message) {
    return CompletableFuture.completedFuture(PeerClient.response(code, message));
  }

  /** Collects results as they complete, and keeps the earliest ones that fit in a response. */
  private static final class BatchResponse {
    private static final ClientResult OMITTED =
        error(ClientResult.Code.CODE_RESPONSE_FULL, "the result did not fit in the response");

    final CompletableFuture<List<ClientResult>> complete = new CompletableFuture<>();
    private final ClientResult[] results;
    private final boolean reads;
    private int completed;
    private int bytes;

    BatchResponse(int size, boolean reads) {
      results = new ClientResult[size];
      Arrays.fill(results, OMITTED);
      this.reads = reads;
    }

    synchronized void set(int position, byte[] result, @Nullable Throwable failure) {
      if (failure != null) {
        results[position] = error(code(failure), String.valueOf(failure.getMessage()));
      } else if (result.length > MAX_RESULT_BYTES) {
        results[position] =
            error(
                reads ? ClientResult.Code.CODE_TOO_LARGE : ClientResult.Code.CODE_RESULT_LOST,
                "the result has "
                    + result.length
                    + " bytes, but a client can receive "
                    + MAX_RESULT_BYTES);
      } else {
        results[position] = ClientResult.newBuilder().setValue(ByteString.copyFrom(result)).build();
        bytes += result.length;
        for (int last = results.length - 1; bytes > MAX_RESULT_BYTES; last--) {
          if (results[last].getCode() == ClientResult.Code.CODE_OK) {
            bytes -= results[last].getValue().size();
            results[last] = OMITTED;
          }
        }
      }
      if (++completed == results.length) {
        complete.complete(Arrays.asList(results));
      }
    }

    private static ClientResult.Code code(Throwable failure) {
      if (!(failure instanceof NotAppliedException rejected)) {
        return failure instanceof UnknownOutcomeException unknown && unknown.isResultLost()
            ? ClientResult.Code.CODE_RESULT_LOST
            : ClientResult.Code.CODE_UNKNOWN;
      }
      return switch (rejected.reason()) {
        case UNAVAILABLE, STOPPED -> ClientResult.Code.CODE_UNAVAILABLE;
        case OVERLOADED -> ClientResult.Code.CODE_OVERLOADED;
        case TOO_LARGE -> ClientResult.Code.CODE_TOO_LARGE;
        case QUERY_FAILED -> ClientResult.Code.CODE_QUERY_FAILED;
        // A client's command has no request ID, so only its session can be invalid.
        case INVALID_REQUEST -> ClientResult.Code.CODE_SESSION_EXPIRED;
      };
    }

    private static ClientResult error(ClientResult.Code code, String message) {
      return ClientResult.newBuilder()
          .setCode(code)
          .setValue(
              ByteString.copyFromUtf8(
                  message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS))))
          .build();
    }
  }
}

package io.raftoral.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.node.ClusterMember;
import io.raftoral.node.MemberTable;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.storage.Identity;
import io.raftoral.transport.RequestHandler;
import io.raftoral.transport.tls.CertificateIdentity;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Serves the requests of other servers and of clients, on an I/O thread. With TLS, only members may
 * forward commands or change the cluster.
 */
record PeerRequestHandler(
    Identity identity,
    MemberTable members,
    ServerReplica replica,
    ReadQueue reads,
    AdminRequests admin,
    ClientRequestHandler clients)
    implements RequestHandler {
  private static final Logger AUDIT = QueuedLog.of("io.raftoral.audit");

  @Override
  public void handle(byte[] body, long timeoutMs, Reply reply) {
    CompletableFuture<ServerProto.PeerResponse> response;
    try {
      response = serve(ServerProto.PeerRequest.parseFrom(body), reply.asker());
    } catch (InvalidProtocolBufferException e) {
      response = invalid("the request is malformed: " + e.getMessage());
    }
    var ignored = response.thenAccept(done -> reply.send(done.toByteArray()));
  }

  private CompletableFuture<ServerProto.PeerResponse> serve(
      ServerProto.PeerRequest request, @Nullable CertificateIdentity sender) {
    return switch (request.getBodyCase()) {
      case GET_STATUS -> getStatus();
      case GET_MEMBERS -> getMembers(request.getGetMembers().getLinearizable());
      case PROBE ->
          CompletableFuture.completedFuture(
              ServerProto.PeerResponse.newBuilder()
                  .setCode(ServerProto.PeerResponse.Code.CODE_OK)
                  .setProbe(replica.probeResult())
                  .build());
      case PROPOSE ->
          sender == null
                  || members.isMember(sender, members.nameOf(request.getPropose().getOrigin()))
              ? propose(request.getPropose())
              : invalid(sender + " is not the member that the commands name");
      case CLIENT -> clients.serve(request.getClient());
      case ADMIN -> administer(request.getAdmin(), sender);
      case BODY_NOT_SET ->
          invalid(
              identity.node() + " is a Raft server whose release does not support this request");
    };
  }

  private CompletableFuture<ServerProto.PeerResponse> administer(
      ServerProto.Admin request, @Nullable CertificateIdentity sender) {
    if (sender == null) {
      return admin.execute(request);
    }
    String entry =
        "%s asks %s for %s of %.128s"
            .formatted(sender.uri(), identity.node(), request.getKind(), request.getName())
            .replaceAll("[^ -~]", "?");
    if (!members.isMember(sender, sender.name())) {
      AUDIT.warn("{}: denied", entry);
      return invalid(
          sender + " is not a member; changing the cluster requires a member's certificate");
    }
    AUDIT.info("{}", entry);
    return admin.execute(request);
  }

  private CompletableFuture<ServerProto.PeerResponse> getStatus() {
    CompletableFuture<Status> status = new CompletableFuture<>();
    replica.group.status(status::complete);
    return status.thenApply(raft ->
        ServerProto.PeerResponse.newBuilder()
            .setCode(ServerProto.PeerResponse.Code.CODE_OK)
            .setStatus(
                ServerProto.ServerStatus.newBuilder()
                    .setCluster(identity.cluster())
                    .setName(identity.node())
                    .setRole(ClusterMember.displayedRole(raft))
                    .setTerm(raft.term())
                    .setLeader(Objects.requireNonNullElse(members.nameOf(raft.leader()), ""))
                    .setCommitIndex(raft.commit())
                    .setAppliedIndex(raft.applied())
                    .setRoster(members.roster().encode())
                    .addAllWarnings(members.warnings()))
            .build());
  }

  private CompletableFuture<ServerProto.PeerResponse> getMembers(boolean linearizable) {
    return (linearizable ? reads.barrier() : CompletableFuture.completedFuture(new byte[0]))
        .handle((caughtUp, failure) ->
            failure != null
                ? PeerClient.response(
                    ServerProto.PeerResponse.Code.CODE_NO_LEADER,
                    String.valueOf(failure.getMessage()))
                : ServerProto.PeerResponse.newBuilder()
                    .setCode(ServerProto.PeerResponse.Code.CODE_OK)
                    .setRoster((linearizable ? admin.confirmedRoster() : members.roster()).encode())
                    .putAllInitialMembers(identity.initialMembers())
                    .setOrigin(identity.origin())
                    .build());
  }

  private CompletableFuture<ServerProto.PeerResponse> propose(ServerProto.Propose request) {
    List<byte[]> commands =
        request.getCommandsList().stream().map(ByteString::toByteArray).toList();
    // A malformed command in the log would stop every server.
    if (commands.isEmpty()
        || !commands.stream().allMatch(command -> isValid(command, request.getOrigin()))) {
      return invalid("the forwarded commands are malformed");
    }
    ForwardedBatch batch = new ForwardedBatch(request.getOrigin(), commands.size());
    replica.format.propose(commands, request.getTerm(), batch);
    return batch.response;
  }

  private boolean isValid(byte[] command, long origin) {
    return command.length <= RequestLimits.MAX_COMMAND_BYTES + LogCommand.MAX_OVERHEAD_BYTES
        && LogCommand.isApplicationCommand(command, 0, command.length)
        && LogCommand.decode(command, 0).node() == origin;
  }

  private static CompletableFuture<ServerProto.PeerResponse> invalid(String message) {
    return CompletableFuture.completedFuture(
        PeerClient.response(ServerProto.PeerResponse.Code.CODE_INVALID, message));
  }

  /**
   * Builds the response to a batch of forwarded commands. The driver reports the commands in order,
   * and rejects all that follow a rejected one.
   */
  private static final class ForwardedBatch implements Group.ProposalListener {
    final CompletableFuture<ServerProto.PeerResponse> response = new CompletableFuture<>();
    private final long origin;
    private final int size;
    private int appended;

    ForwardedBatch(long origin, int size) {
      this.origin = origin;
      this.size = size;
    }

    @Override
    public long origin() {
      return origin;
    }

    @Override
    public void appended(long term, long index) {
      if (++appended == size) {
        respond(ServerProto.PeerResponse.Code.CODE_OK);
      }
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      if (!response.isDone()) {
        respond(
            reason == ProposalResult.Reason.OVERLOADED
                ? ServerProto.PeerResponse.Code.CODE_OVERLOADED
                : ServerProto.PeerResponse.Code.CODE_NO_LEADER);
      }
    }

    private void respond(ServerProto.PeerResponse.Code code) {
      response.complete(
          ServerProto.PeerResponse.newBuilder().setCode(code).setAppended(appended).build());
    }
  }
}

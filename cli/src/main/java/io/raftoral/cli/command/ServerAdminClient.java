package io.raftoral.cli.command;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto.Admin;
import io.raftoral.proto.v1.ServerProto.GetMembers;
import io.raftoral.proto.v1.ServerProto.GetStatus;
import io.raftoral.proto.v1.ServerProto.PeerRequest;
import io.raftoral.proto.v1.ServerProto.PeerResponse;
import io.raftoral.proto.v1.ServerProto.ServerStatus;
import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.Security;
import io.raftoral.transport.TransportException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.spi.HostPort;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the status and changes the members of a cluster of standalone Raft servers. Not
 * thread-safe.
 */
final class ServerAdminClient implements AutoCloseable {
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(3);
  private static final long RETRY_MS = 100;

  private final List<String> seeds;
  private final Security security;
  private final Duration timeout;
  private final Map<String, RequestChannel> channels = new HashMap<>();

  /** A member, and its own status if it responded. */
  record MemberReport(String name, String address, @Nullable ServerStatus status) {}

  ServerAdminClient(List<String> seeds, Security security, Duration timeout) {
    this.seeds = seeds;
    this.security = security;
    this.timeout = timeout;
  }

  /**
   * Returns whether the first node to respond is a Raft server. A workflow node rejects the
   * request.
   */
  boolean isServerCluster() {
    CompletableFuture<Boolean> first = new CompletableFuture<>();
    CompletableFuture<?>[] probes =
        seeds.stream()
            .map(seed ->
                send(seed, statusRequest())
                    .thenAccept(response -> first.complete(response.hasStatus())))
            .toArray(CompletableFuture<?>[]::new);
    var _ = CompletableFuture.allOf(probes).whenComplete((_, _) -> first.complete(false));
    return first.join();
  }

  /**
   * Requests the status of every member in the newest member list that a seed reports. Seeds are
   * the addresses in {@code --peers}. A seed is contacted at the given address, which may be a
   * forwarded port.
   */
  List<MemberReport> members() {
    Map<String, ServerStatus> statuses = statuses(seeds);
    ServerStatus newest =
        statuses.values().stream()
            .max(Comparator.comparingLong(status -> status.getRoster().getRevision()))
            .orElseThrow(() ->
                new RefusedException(
                    RefusedException.Code.UNAVAILABLE, "none of " + seeds + " responds"));
    List<Roster.Node> nodes = Roster.decode(newest.getRoster(), UsageException::new).members();
    statuses.putAll(
        statuses(
            nodes.stream()
                .map(Roster.Node::address)
                .filter(address -> !seeds.contains(address))
                .toList()));
    return nodes.stream()
        .map(node ->
            statuses.entrySet().stream()
                .filter(each ->
                    each.getValue().getName().equals(node.name())
                        && each.getValue().getCluster().equals(newest.getCluster()))
                .findFirst()
                .map(each -> new MemberReport(node.name(), each.getKey(), each.getValue()))
                .orElse(new MemberReport(node.name(), node.address(), null)))
        .toList();
  }

  /** Returns the leader of the newest term. */
  static Optional<MemberReport> leader(List<MemberReport> members) {
    return members.stream()
        .filter(member -> member.status() != null && member.status().getRole().equals("leader"))
        .max(Comparator.comparingLong(member -> Objects.requireNonNull(member.status()).getTerm()));
  }

  private Map<String, ServerStatus> statuses(List<String> addresses) {
    List<CompletableFuture<PeerResponse>> responses =
        addresses.stream()
            .map(address ->
                send(address, statusRequest()).exceptionally(ServerAdminClient::failureAsResponse))
            .toList();
    Map<String, ServerStatus> statuses = new LinkedHashMap<>();
    for (int i = 0; i < addresses.size(); i++) {
      PeerResponse response = responses.get(i).join();
      if (response.hasStatus()) {
        statuses.put(addresses.get(i), response.getStatus());
      }
    }
    return statuses;
  }

  /** Sends a membership change to the leader until it is complete, is rejected or times out. */
  void change(Admin.Kind kind, String name, String address) throws InterruptedException {

    Deadline deadline = Deadline.after(timeout);
    // The seeds may include the member that is being removed.
    List<MemberReport> members = members();
    List<String> addresses =
        Stream.concat(
                leader(members).stream(),
                members.stream().filter(member -> member.status() != null))
            .map(MemberReport::address)
            .distinct()
            .toList();
    PeerResponse roster =
        retry(
            addresses,
            PeerRequest.newBuilder().setGetMembers(GetMembers.newBuilder().setLinearizable(true)),
            deadline);
    Roster seen = Roster.decode(roster.getRoster(), UsageException::new);
    retry(
        addresses,
        PeerRequest.newBuilder()
            .setAdmin(
                Admin.newBuilder()
                    .setKind(kind)
                    .setName(name)
                    .setAddress(address)
                    .setMemberId(seen.latestId(name))
                    .setNextRevision(seen.revision() + 1)),
        deadline);
  }

  private PeerResponse retry(List<String> addresses, PeerRequest.Builder request, Deadline deadline)
      throws InterruptedException {
    String incompleteReason = "";
    do {
      for (String address : addresses) {
        PeerResponse response =
            send(address, request).exceptionally(ServerAdminClient::failureAsResponse).join();
        switch (response.getCode()) {
          case CODE_OK -> {
            return response;
          }
          case CODE_INVALID ->
              throw new RefusedException(RefusedException.Code.BAD_REQUEST, response.getMessage());
          case CODE_IN_PROGRESS -> incompleteReason = address + ": " + response.getMessage();
          default -> {}
        }
        if (deadline.isOver()) {
          break;
        }
      }
      Thread.sleep(RETRY_MS);
    } while (!deadline.isOver());
    throw request.hasAdmin() && !incompleteReason.isEmpty()
        ? new RequestOutcomeUnknownException(
            "the change is incomplete, and is safe to retry: " + incompleteReason)
        : new RefusedException(
            RefusedException.Code.NO_LEADER, "no leader responded in time at " + addresses);
  }

  private static PeerResponse failureAsResponse(Throwable failure) {
    return PeerResponse.newBuilder()
        .setCode(PeerResponse.Code.CODE_IN_PROGRESS)
        .setMessage(
            String.valueOf(Objects.requireNonNullElse(failure.getCause(), failure).getMessage()))
        .build();
  }

  private static PeerRequest.Builder statusRequest() {
    return PeerRequest.newBuilder().setGetStatus(GetStatus.getDefaultInstance());
  }

  private CompletableFuture<PeerResponse> send(String address, PeerRequest.Builder request) {
    HostPort target = HostPort.parse("node address", address);
    try {
      return channels
          .computeIfAbsent(
              address, _ -> NettyRequestChannel.connect(target.host(), target.port(), "", security))
          .request(
              request.build().toByteArray(),
              timeout.compareTo(ATTEMPT_TIMEOUT) < 0 ? timeout : ATTEMPT_TIMEOUT)
          .thenApply(ServerAdminClient::decode);
    } catch (TransportException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static PeerResponse decode(byte[] response) {
    try {
      return PeerResponse.parseFrom(response);
    } catch (IOException otherProtocol) {
      return failureAsResponse(otherProtocol);
    }
  }

  @Override
  public void close() {
    channels.values().forEach(RequestChannel::close);
  }
}

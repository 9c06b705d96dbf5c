package io.raftoral.workflow.internal.node;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.node.MemberTable;
import io.raftoral.proto.Roster;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * The member table of a workflow node, which also sends requests to members and authorizes theirs.
 * Thread-safe.
 */
final class Members extends MemberTable {
  private final LongFunction<RequestChannel> channels;
  private final LongFunction<RequestChannel> controlChannels;
  private final Reachability reachability = new Reachability();
  private volatile LongSupplier leader = () -> Message.NOBODY;
  private volatile LongSupplier clock = System::nanoTime;

  /**
   * Creates the table; {@code channels} and {@code controlChannels} return the two channels to a
   * member.
   */
  Members(
      String cluster,
      String origin,
      long self,
      Map<String, HostPort> addresses,
      Roster roster,
      LongFunction<RequestChannel> channels,
      LongFunction<RequestChannel> controlChannels) {
    super(cluster, origin, self, addresses(addresses), roster);
    this.channels = channels;
    this.controlChannels = controlChannels;
  }

  static Map<String, NetworkAddress> addresses(Map<String, HostPort> peers) {
    Map<String, NetworkAddress> addresses = new TreeMap<>();
    peers.forEach(
        (name, address) -> addresses.put(name, new NetworkAddress(address.host(), address.port())));
    return addresses;
  }

  /**
   * Whether the holder of a certificate may make this request. Announcements and an owner's
   * proposals are accepted only from the node that they name, and divergence reports only from
   * members. Otherwise a client could make the cluster wait for a workflow type that no node lacks,
   * or write to any journal.
   */
  boolean isAuthorized(CertificateIdentity caller, Request request) {
    return switch (request) {
      case Request.Announce announcement -> isMember(caller, nameOf(announcement.node()));
      case Request.OfOwner ownerRequest -> isMember(caller, nameOf(ownerRequest.holder().node()));
      case Request.Diverged _ -> isMember(caller, caller.name());
      default -> true;
    };
  }

  /**
   * From now on, requests for an unreachable owner are relayed through the node that {@code
   * current} returns.
   */
  void relayThroughLeader(LongSupplier current) {
    leader = current;
  }

  /** Replaces the monotonic clock. Call this before sending requests. */
  void setClock(LongSupplier nanoTime) {
    clock = nanoTime;
  }

  /**
   * Sends a request to another node, which responds itself without forwarding it. Fails with the
   * channel's error, or with {@link InvalidProtocolBufferException} if this node cannot decode the
   * response.
   *
   * <p>If the request is for a workflow's owner that this node cannot reach, it goes to the leader,
   * which forwards it. Every owner reaches the leader, or it loses its workflows. A read takes that
   * route as soon as the direct one fails. A command takes it when the caller retries, because the
   * caller has to know that the first attempt may have been executed.
   */
  CompletableFuture<Answer> request(long node, Request request, long timeoutMs) {
    if (reachability.isUnreachable(node) && canRelay(node, request)) {
      return relay(node, request, timeoutMs);
    }
    if (request.plain() instanceof Request.Command || !RequestKind.isForOwner(request)) {
      return send(node, new ClientCodec.Call(request, true), timeoutMs);
    }
    Deadline deadline = Deadline.after(Duration.ofMillis(Math.max(1, timeoutMs)), clock);
    return send(node, new ClientCodec.Call(request, true), timeoutMs)
        .exceptionallyCompose(failure ->
            Reachability.isNetworkFailure(failure) && !deadline.isOver() && canRelay(node, request)
                ? relay(node, request, deadline.leftMs())
                : CompletableFuture.failedFuture(failure));
  }

  private boolean canRelay(long node, Request request) {
    long via = leader.getAsLong();
    return RequestKind.isForOwner(request)
        && via != Message.NOBODY
        && via != node
        && via != self().id()
        && !reachability.isUnreachable(via);
  }

  private CompletableFuture<Answer> relay(long node, Request request, long timeoutMs) {
    if (reachability.claimProbe(node, clock.getAsLong())) {
      var _ =
          send(
              node,
              new ClientCodec.Call(new Request.AskMembers(false), true),
              Reachability.PROBE_MS);
    }
    return relayThrough(leader.getAsLong(), request, timeoutMs);
  }

  /** Sends a client's request to a member, which serves it as if the client had sent it there. */
  CompletableFuture<Answer> relayThrough(long node, Request request, long timeoutMs) {
    return send(node, new ClientCodec.Call(request, false, true), timeoutMs);
  }

  private CompletableFuture<Answer> send(long node, ClientCodec.Call call, long timeoutMs) {
    boolean control = RequestKind.of(call.request()).quota() == RequestKind.Quota.CONTROL;
    return (control ? controlChannels : channels)
        .apply(node)
        .request(ClientCodec.encode(call), Duration.ofMillis(Math.max(1, timeoutMs)))
        .whenComplete((reply, failure) -> {
          if (failure == null) {
            reachability.responded(node);
          } else {
            reachability.failed(node, failure, clock.getAsLong());
          }
        })
        .thenApply(Members::decodeAnswer);
  }

  static Answer decodeAnswer(byte[] reply) {
    try {
      return ClientCodec.decodeReply(reply).answer();
    } catch (InvalidProtocolBufferException unreadable) {
      throw new CompletionException(unreadable);
    }
  }
}

package io.raftoral.workflow.node;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.node.MemberTable;
import io.raftoral.proto.Roster;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.workflow.HostPort;
import io.raftoral.workflow.client.ClientCodec;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongFunction;

/** The member table of a workflow node, which also sends requests to members and authorizes theirs. Thread-safe. */
final class Members extends MemberTable {
  private final LongFunction<RequestChannel> channels;

  /** Creates the table; {@code channels} returns the request channel to a member. */
  Members(
      String cluster,
      String origin,
      long self,
      Map<String, HostPort> addresses,
      Roster roster,
      LongFunction<RequestChannel> channels) {
    super(cluster, origin, self, addresses(addresses), roster);
    this.channels = channels;
  }

  static Map<String, NetworkAddress> addresses(Map<String, HostPort> peers) {
    Map<String, NetworkAddress> addresses = new TreeMap<>();
    peers.forEach((name, address) -> addresses.put(name, new NetworkAddress(address.host(), address.port())));
    return addresses;
  }

  /**
   * Whether the owner of a certificate may make this request. What nodes tell of themselves, and what they propose for the workflows
   * that they act for, is taken from that very node alone: a client could make the cluster wait for a type that nobody lacks, or write
   * into any journal.
   */
  boolean mayAsk(CertificateIdentity asker, Request request) {
    return switch (request) {
      case Request.Announce said -> isMember(asker, nameOf(said.node()));
      case Request.OfOwner asked -> isMember(asker, nameOf(asked.holder().node()));
      case Request.Diverged _ -> isMember(asker, asker.name());
      default -> true;
    };
  }

  /**
   * Asks another node for its own answer: it asks nobody in turn. Fails as its channel does, or with {@link
   * InvalidProtocolBufferException} if it answers what this node does not understand.
   */
  CompletableFuture<Answer> ask(long node, Request request, long timeoutMs) {
    return channels
        .apply(node)
        .request(ClientCodec.encode(new ClientCodec.Call(request, true)), Duration.ofMillis(Math.max(1, timeoutMs)))
        .thenApply(
            reply -> {
              try {
                return ClientCodec.decodeReply(reply).answer();
              } catch (InvalidProtocolBufferException unreadable) {
                throw new CompletionException(unreadable);
              }
            });
  }
}

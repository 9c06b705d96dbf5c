package io.raftoral.workflow.internal.node.kubernetes;

import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.Security;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.TlsSource;
import io.raftoral.workflow.internal.client.Certificates;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.RemoteClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A cluster as the Helm chart declares it, and how to connect to it.
 *
 * @param pods the addresses of the nodes that should be members, by name
 * @param timeout how long one request may take
 */
public record ManagedCluster(
    String name,
    SortedMap<String, String> pods,
    @Nullable TlsSource tls,
    boolean insecure,
    Duration timeout) {
  /** Covers a TLS handshake between two JVMs that are still starting. */
  public static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** The first TLS handshake of a JVM often times out on a busy machine. */
  private static final int ATTEMPTS = 3;

  RaftoralClient connect() {
    return RaftoralClient.connect(
        ClientOptions.of(List.copyOf(pods.values()))
            .withCluster(name)
            .withTimeout(timeout)
            .withTls(tls)
            .withInsecure(insecure));
  }

  /**
   * Returns the members as a quorum confirms them, through one of the given pods.
   *
   * @throws io.raftoral.workflow.RefusedException if no quorum responds in time
   */
  Answer.Members confirmedMembers(Collection<String> through) {
    try (Requester requester =
        RemoteClient.requester(
            through.stream().map(this::address).toList(),
            name,
            Certificates.security(tls, insecure))) {
      return (Answer.Members) requester.ask(new Request.AskMembers(true), Deadline.after(timeout));
    }
  }

  /** Asks each other pod for the members that it knows, and returns the responses by pod. */
  Map<String, Answer.Members> viewsOfOthers(String self) {
    Security security = Certificates.security(tls, insecure);
    byte[] request = ClientCodec.encode(new ClientCodec.Call(new Request.AskMembers(false), false));
    List<RequestChannel> channels = new ArrayList<>();
    try {
      Map<String, CompletableFuture<byte[]>> replies = new TreeMap<>();
      for (String pod : pods.keySet()) {
        if (!pod.equals(self)) {
          HostPort address = address(pod);
          channels.add(NettyRequestChannel.connect(address.host(), address.port(), name, security));
          replies.put(pod, send(channels.getLast(), request, Deadline.after(timeout), ATTEMPTS));
        }
      }
      Map<String, Answer.Members> views = new TreeMap<>();
      replies.forEach((pod, reply) -> {
        try {
          if (ClientCodec.decodeReply(reply.join()).answer() instanceof Answer.Members view) {
            views.put(pod, view);
          }
        } catch (CompletionException | IOException _) {
          // Pods start in any order. The node reports peers that stay unreachable.
        }
      });
      return views;
    } finally {
      channels.forEach(RequestChannel::close);
    }
  }

  private static CompletableFuture<byte[]> send(
      RequestChannel channel, byte[] request, Deadline deadline, int attempts) {
    return channel
        .request(request, Duration.ofMillis(deadline.leftMs()))
        .exceptionallyCompose(failure ->
            attempts == 1 || deadline.isOver()
                ? CompletableFuture.failedFuture(failure)
                : send(channel, request, deadline, attempts - 1));
  }

  private HostPort address(String pod) {
    return HostPort.parse("address of " + pod, pods.getOrDefault(pod, ""));
  }
}

package io.raftoral.workflow.internal.client;

import io.micrometer.observation.ObservationRegistry;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.Security;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.internal.payload.AesGcmCipher;
import io.raftoral.workflow.internal.payload.DirectoryObjectStore;
import io.raftoral.workflow.internal.restart.RestartPoint;
import io.raftoral.workflow.internal.spi.ClientProvider;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.spi.SpanRecorder;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Creates clients, and connects the API to the other code of this module. */
public final class RemoteClient implements ClientProvider {
  /** For the service loader. */
  public RemoteClient() {}

  @Override
  public RaftoralClient of(
      Supplier<RaftoralNode> node,
      Duration timeout,
      List<ClientInterceptor> interceptors,
      @Nullable ValueCodec codec) {
    return new ProtocolClient(new NodeRequester(node), timeout, interceptors, codec);
  }

  @Override
  public RaftoralClient connect(ClientOptions options) {
    Security security = Certificates.security(options.certificates(), options.insecure());
    return connect(
        options,
        address ->
            NettyRequestChannel.connect(
                address.host(), address.port(), options.cluster(), security));
  }

  @Override
  public RaftoralClient withPayloadStore(RaftoralClient client, PayloadStore store) {
    return ((ProtocolClient) client).withPayloadStore(store);
  }

  @Override
  public RaftoralClient withCodec(RaftoralClient client, Supplier<@Nullable ValueCodec> codec) {
    return ((ProtocolClient) client).withCodec(codec);
  }

  @Override
  public RestartPlan restartPlan(RaftoralClient client, String id, long run) {
    return RestartPoint.plan(client, id, run);
  }

  @Override
  public ObjectStore directoryStore(Path directory) {
    return new DirectoryObjectStore(directory);
  }

  @Override
  public HostPort parseAddress(String what, String text) {
    try {
      NetworkAddress address = NetworkAddress.parse(what, text);
      return new HostPort(address.host(), address.port());
    } catch (IllegalArgumentException malformed) {
      throw new ConfigurationException(String.valueOf(malformed.getMessage()));
    }
  }

  @Override
  public boolean isLoopback(HostPort address) {
    return new NetworkAddress(address.host(), address.port()).isLoopback();
  }

  @Override
  public Logger logger(Class<?> owner) {
    return QueuedLog.of(owner);
  }

  @Override
  public SpanRecorder tracer(ObservationRegistry registry) {
    return new MicrometerSpans(registry);
  }

  @Override
  public ValueCipher aesGcm() {
    return new AesGcmCipher();
  }

  /** Creates a bare requester, which a joining node uses to contact the cluster. */
  public static Requester requester(List<HostPort> addresses, String cluster, Security security) {
    return new NetworkRequester(
        addresses,
        address -> NettyRequestChannel.connect(address.host(), address.port(), cluster, security));
  }

  /** A client whose connections {@code connector} makes. */
  public static RaftoralClient connect(
      ClientOptions options, Function<HostPort, RequestChannel> connector) {
    List<HostPort> addresses =
        options.addresses().stream()
            .map(address -> checked(HostPort.parse("node address", address), options))
            .toList();
    return new ProtocolClient(
        new NetworkRequester(addresses, connector),
        options.timeout(),
        options.interceptors(),
        options.valueCodec());
  }

  private static HostPort checked(HostPort address, ClientOptions options) {
    if (address.port() == 0) {
      throw new ConfigurationException("node address " + address + ": cannot connect to port 0");
    }
    if (options.certificates() == null && !options.insecure() && !address.isLoopback()) {
      throw new ConfigurationException(
          "node address "
              + address
              + " is on another machine, and connections are not encrypted:"
              + " configure a certificate with tls, allow plaintext with insecure, or use a loopback address");
    }
    return address;
  }

  /**
   * Sends requests to a node in this process, which may not have started yet or may be replaced.
   */
  private record NodeRequester(Supplier<RaftoralNode> node) implements Requester {
    @Override
    public Answer ask(Request request, Deadline deadline) {
      return current().ask(request, deadline);
    }

    @Override
    public CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
      return current().askNode(address, request, timeoutMs);
    }

    @Override
    public void checkStart(Request.Start start) {
      try {
        current().checkStart(start);
      } catch (NodeStoppedException notRunning) {
        // Nothing is known about the ID.
      }
    }

    @Override
    public String localNode() {
      try {
        return current().localNode();
      } catch (RuntimeException notRunning) {
        // Requests report this failure.
        return "";
      }
    }

    private Requester current() {
      if (!(node.get().client() instanceof ProtocolClient client)) {
        throw new UnsupportedOperationException("the node was not started by Raftoral");
      }
      return client.requester();
    }

    /** Closing the client does not close the node. */
    @Override
    public void close() {}
  }
}

package io.raftoral.cli.command;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.client.Certificates;
import io.raftoral.workflow.internal.client.ProtocolClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options shared by all commands that connect to a cluster. */
final class ConnectionOptions {
  /** The environment variable with the default for {@code --peers}. */
  static final String PEERS_VARIABLE = "RAFTORAL_PEERS";

  /** The environment variable with the default for {@code --tls}. */
  static final String TLS_VARIABLE = "RAFTORAL_TLS";

  /** The environment variable with the default for {@code --keys}. */
  static final String KEYS_VARIABLE = "RAFTORAL_KEYS";

  /** The name of the client certificate that {@code certs} generates by default. */
  static final String DEFAULT_CERTIFICATE = "client";

  private static final String DEFAULT_PEERS = "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103";

  private final Map<String, String> environment;

  @Option(
      names = "--peers",
      paramLabel = "LIST",
      description = {
        "Nodes to connect to: n1=host:port,n2=host:port or just host:port. One reachable node is enough.",
        "Default: $" + PEERS_VARIABLE + ", otherwise " + DEFAULT_PEERS + "."
      })
  private @Nullable String peers;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description =
          "Request timeout, including retries, for example 500ms, 10s or 2m (default: 10s).")
  private Duration timeout = Duration.ofSeconds(10);

  @Option(
      names = "--tls",
      paramLabel = "DIR",
      description = {
        "Use mutual TLS, with ca.pem and the client certificate from this directory.",
        "Default: $" + TLS_VARIABLE + "."
      })
  private @Nullable Path tls;

  @Option(
      names = "--tls-name",
      paramLabel = "NAME",
      description =
          "Name of the client certificate: NAME.pem and NAME.key (default: ${DEFAULT-VALUE}).")
  private String certificate = DEFAULT_CERTIFICATE;

  @Option(names = "--insecure", description = "Allow unencrypted connections to other hosts.")
  private boolean insecure;

  @Option(
      names = "--keys",
      paramLabel = "FILE",
      description = {
        "Key file for encrypting and decrypting values, if the cluster uses payload encryption.",
        "Default: $"
            + KEYS_VARIABLE
            + ". Without keys, encrypted values are only marked as encrypted."
      })
  private @Nullable Path keys;

  @Option(names = "--json", description = "Print the response as one line of JSON.")
  private boolean json;

  ConnectionOptions(Map<String, String> environment) {
    this.environment = environment;
  }

  private List<String> seeds() {
    String fromEnvironment = environment.getOrDefault(PEERS_VARIABLE, "");
    String list =
        peers != null ? peers : fromEnvironment.isBlank() ? DEFAULT_PEERS : fromEnvironment;
    return addresses(list);
  }

  /** Returns a client for the case that the addresses belong to standalone Raft servers. */
  ServerAdminClient servers() {
    Logging.quiet();
    return new ServerAdminClient(seeds(), Certificates.security(certificates(), insecure), timeout);
  }

  RaftoralClient connect() {
    return connect(codec());
  }

  RaftoralClient connect(@Nullable ValueCodec codec) {
    return connectLeniently(codec).strict();
  }

  /** Connects like an application, whose values may have properties that a workflow ignores. */
  RaftoralClient connectLeniently(@Nullable ValueCodec codec) {
    Logging.quiet();
    RaftoralClient client =
        RaftoralClient.connect(
            io.raftoral.workflow.ClientOptions.of(seeds())
                .withTimeout(timeout)
                .withTls(certificates())
                .withInsecure(insecure)
                .withValueCodec(codec));
    return ((ProtocolClient) client).withRelayedValues();
  }

  /** Returns the codec for the configured keys, or null if there are none. */
  @Nullable ValueCodec codec() {
    String fromEnvironment = environment.getOrDefault(KEYS_VARIABLE, "");
    Path file = keys != null || fromEnvironment.isEmpty() ? keys : Path.of(fromEnvironment);
    return file == null ? null : AesGcm.withKeysIn(file);
  }

  private @Nullable Tls certificates() {
    String fromEnvironment = environment.getOrDefault(TLS_VARIABLE, "");
    if (tls != null) {
      return Tls.in(tls, certificate);
    }
    return fromEnvironment.isEmpty() || insecure
        ? null
        : Tls.in(Path.of(fromEnvironment), certificate);
  }

  Duration timeout() {
    return timeout;
  }

  boolean json() {
    return json;
  }

  /** Parses the addresses in a peer list. Node names are optional. */
  static List<String> addresses(String peers) {
    List<String> addresses = new ArrayList<>();
    for (String peer : Texts.items(peers)) {
      if (peer.isEmpty()) {
        throw new UsageException(
            "--peers: \""
                + peers
                + "\" has an empty entry: give host:port for each node. Is a shell variable unset?");
      }
      String address = peer.substring(peer.indexOf('=') + 1);
      if (!address.matches(".+:[0-9]{1,5}")) {
        throw new UsageException("--peers: \"" + peer + "\" is not host:port or name=host:port");
      }
      addresses.add(address);
    }
    return addresses;
  }
}

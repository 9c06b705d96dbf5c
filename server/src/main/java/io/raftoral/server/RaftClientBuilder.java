package io.raftoral.server;

import static io.raftoral.server.RaftServerBuilder.checkRange;

import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.Security;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Configures a {@link RaftClient}. The methods throw {@link IllegalArgumentException} for invalid
 * values. Not thread-safe.
 */
public final class RaftClientBuilder {
  private final List<NetworkAddress> addresses;
  private String cluster = "raft";
  private RaftServerBuilder.@Nullable TlsLoader tls;
  private boolean insecure;
  private Duration requestTimeout = RequestLimits.DEFAULTS.timeout();
  private int maxPending = RequestLimits.DEFAULTS.maxPending();
  private long maxPendingBytes = RequestLimits.DEFAULTS.maxPendingBytes();

  RaftClientBuilder(String... addresses) {
    if (addresses.length == 0) {
      throw new IllegalArgumentException("a client needs the address of at least one member");
    }
    this.addresses =
        Arrays.stream(addresses)
            .map(address -> ServerSettings.parseAddress("addresses", address))
            .distinct()
            .toList();
  }

  /** Sets the name of the servers' cluster; the default is {@code raft}. */
  public RaftClientBuilder cluster(String clusterName) {
    cluster = ServerSettings.checkName("cluster name", clusterName);
    return this;
  }

  /**
   * Enables mutual TLS with PEM files. The certificate must name this cluster. Use a client
   * certificate, which does not allow membership changes.
   *
   * @param authority the certificates of the trusted authorities
   * @param key an unencrypted PKCS#8 key
   */
  public RaftClientBuilder tls(Path authority, Path certificate, Path key) {
    TlsFiles files = new TlsFiles(authority, certificate, key);
    tls = () -> TlsContext.load(files);
    return this;
  }

  /** Enables mutual TLS with the application's own context. */
  public RaftClientBuilder tls(SSLContext context) {
    Objects.requireNonNull(context);
    tls = () -> TlsContext.of(() -> context);
    return this;
  }

  /** Allows plaintext connections to other machines. */
  public RaftClientBuilder insecure() {
    insecure = true;
    return this;
  }

  /** Sets how long a request is retried before it fails: 1 ms to one day, 10 s by default. */
  public RaftClientBuilder requestTimeout(Duration timeout) {
    checkRange("requestTimeout in ms", timeout.toMillis(), 1, Duration.ofDays(1).toMillis());
    requestTimeout = timeout;
    return this;
  }

  /**
   * Limits the commands that may be pending, and separately the reads. Further ones fail at once
   * with {@link NotAppliedException.Reason#OVERLOADED}. The defaults are 16,384 requests and 64
   * MiB.
   */
  public RaftClientBuilder maxPending(int requests, long bytes) {
    checkRange("maxPending requests", requests, 1, 1_000_000);
    checkRange("maxPending bytes", bytes, 1, Long.MAX_VALUE / 2);
    maxPending = requests;
    maxPendingBytes = bytes;
    return this;
  }

  /**
   * Creates the client, which connects with its first request.
   *
   * @throws IllegalArgumentException if an address needs {@code tls} or {@link #insecure}
   * @throws RaftServerException if the certificates cannot be used
   */
  public RaftClient build() {
    Security security = RaftServerBuilder.security("the client", tls, insecure);
    addresses.forEach(address -> ServerSettings.checkPrivacy(security, address));
    return new RaftClient(
        addresses.stream().map(NetworkAddress::toString).toList(),
        cluster,
        security,
        new RequestLimits(
            requestTimeout, RequestLimits.MAX_COMMAND_BYTES, maxPending, maxPendingBytes));
  }
}

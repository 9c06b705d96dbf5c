package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.Names;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connection settings for a remote client; see {@link RaftoralClient#connect(ClientOptions)}. The
 * {@code with…} methods return a modified copy.
 *
 * @param addresses the {@code host:port} addresses of one or more nodes. One reachable node is
 *     enough, but list all: a client with one address does not survive that node
 * @param timeout the default total timeout of a request; must be positive
 * @param cluster the expected cluster name, which guards against connecting to the wrong cluster;
 *     empty to accept any
 * @param insecure whether to allow unencrypted connections to other hosts; not needed on loopback
 * @param interceptors the interceptors for the client's calls; the first is outermost
 * @param certificates the source of certificates, whether files or another source; null for
 *     plaintext
 * @param valueCodec the codec that the cluster's nodes use, or null if they use none
 */
public record ClientOptions(
    List<String> addresses,
    Duration timeout,
    String cluster,
    boolean insecure,
    List<ClientInterceptor> interceptors,
    @Nullable TlsSource certificates,
    @Nullable ValueCodec valueCodec) {
  /** The default request timeout: 30 seconds. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  /** Copies the lists and validates the settings, without accessing the network. */
  public ClientOptions {
    addresses = List.copyOf(addresses);
    interceptors = List.copyOf(interceptors);
    if (addresses.isEmpty()) {
      throw new ConfigurationException(
          "no node address was given: specify at least one, such as 127.0.0.1:7101");
    }
    if (timeout.isNegative() || timeout.isZero()) {
      throw new ConfigurationException("the client's timeout must be positive, but is " + timeout);
    }
    if (certificates != null && insecure) {
      throw new ConfigurationException(
          "both certificates (--tls) and insecure are given: choose one");
    }
    if (!cluster.isEmpty()) {
      Names.check("cluster", cluster);
    }
  }

  /**
   * Returns options for connecting to the given nodes, with the default timeout and no cluster name
   * check.
   */
  public static ClientOptions of(List<String> addresses) {
    return new ClientOptions(addresses, DEFAULT_TIMEOUT, "", false, List.of(), null, null);
  }

  /** Returns a copy with the given request timeout. */
  public ClientOptions withTimeout(Duration newTimeout) {
    return new ClientOptions(
        addresses, newTimeout, cluster, insecure, interceptors, certificates, valueCodec);
  }

  /** Returns a copy that connects only to the cluster with the given name. */
  public ClientOptions withCluster(String newCluster) {
    return new ClientOptions(
        addresses, timeout, newCluster, insecure, interceptors, certificates, valueCodec);
  }

  /** Returns a copy that allows or forbids unencrypted connections to other hosts. */
  public ClientOptions withInsecure(boolean newInsecure) {
    return new ClientOptions(
        addresses, timeout, cluster, newInsecure, interceptors, certificates, valueCodec);
  }

  /**
   * Returns a copy that uses mutual TLS with certificates from a key store, an {@code SSLContext}
   * or files, or plaintext if null.
   */
  public ClientOptions withTls(@Nullable TlsSource source) {
    return new ClientOptions(
        addresses, timeout, cluster, insecure, interceptors, source, valueCodec);
  }

  /** Returns a copy with an additional interceptor. The first one added is outermost. */
  public ClientOptions withInterceptor(ClientInterceptor added) {
    return new ClientOptions(
        addresses,
        timeout,
        cluster,
        insecure,
        Stream.concat(interceptors.stream(), Stream.of(added)).toList(),
        certificates,
        valueCodec);
  }

  /**
   * Returns a copy with the given value codec, which must match the cluster's, or with none if
   * null.
   */
  public ClientOptions withValueCodec(@Nullable ValueCodec codec) {
    return new ClientOptions(
        addresses, timeout, cluster, insecure, interceptors, certificates, codec);
  }
}

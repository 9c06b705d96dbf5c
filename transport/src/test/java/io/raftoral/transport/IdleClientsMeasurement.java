package io.raftoral.transport;

import io.netty.buffer.PooledByteBufAllocator;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Measures a node's memory per idle client, and the time to admit all clients at once. Not a test:
 * run {@code main} with the number of clients, which run in a separate process.
 */
public final class IdleClientsMeasurement {
  private static final Duration DAY = Duration.ofDays(1);

  private IdleClientsMeasurement() {}

  /**
   * Measures with as many clients as the first argument says, first in plaintext and then with TLS.
   */
  public static void main(String[] args) throws Exception {
    int count = Integer.parseInt(args[0]);
    if (args.length > 1) {
      connect(
          count,
          Integer.parseInt(args[1]),
          args[2].isEmpty() ? Security.loopbackOnly() : tls(Path.of(args[2]), "client"));
      return;
    }
    Path directory = Files.createTempDirectory("idle-clients");
    TestAuthority authority = new TestAuthority(directory);
    var _ = authority.issue(CertificateIdentity.node(TestNode.CLUSTER, "n1"), DAY);
    var _ = authority.issue(CertificateIdentity.client(TestNode.CLUSTER, "client"), DAY);
    measure(count, "", Security.loopbackOnly());
    measure(count, directory.toString(), tls(directory, "n1"));
  }

  private static Security tls(Path directory, String name) throws CertificateProblemException {
    return new Security.Tls(TlsContext.load(TlsFiles.in(directory, name)));
  }

  private static void measure(int count, String certificates, Security security) throws Exception {
    TransportLimits limits = TransportLimits.defaults().withMaxClients(count);
    try (TestNode node =
        TestNode.start(1, config -> config.withSecurity(security).withLimits(limits))) {
      long baselineBytes = usedBytes();
      long startNs = System.nanoTime();
      Process clients =
          new ProcessBuilder(
                  ProcessHandle.current().info().command().orElse("java"),
                  "-cp",
                  System.getProperty("java.class.path"),
                  IdleClientsMeasurement.class.getName(),
                  "" + count,
                  "" + node.port(),
                  certificates)
              .inheritIO()
              .redirectOutput(ProcessBuilder.Redirect.PIPE)
              .start();
      try {
        int ready = clients.getInputStream().read();
        long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs);
        if (ready < 0) {
          throw new IllegalStateException("the clients have failed");
        }
        System.out.printf(
            "%s: %d clients, %d bytes each, all connected %d ms after their process was started, refused %s%n",
            certificates.isEmpty() ? "plaintext" : "TLS",
            node.transport.stats().clients(),
            (usedBytes() - baselineBytes) / count,
            tookMs,
            node.transport.stats().connectionsRefused());
      } finally {
        clients.destroyForcibly();
      }
    }
  }

  private static long usedBytes() throws InterruptedException {
    for (int i = 0; i < 3; i++) {
      System.gc();
      Thread.sleep(200);
    }
    Runtime runtime = Runtime.getRuntime();
    return runtime.totalMemory()
        - runtime.freeMemory()
        + PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
  }

  /** Connects the clients, reports that, and keeps the connections open. */
  private static void connect(int count, int port, Security security)
      throws IOException, InterruptedException {
    List<NettyRequestChannel> unconnectedClients = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      unconnectedClients.add(
          NettyRequestChannel.connect("127.0.0.1", port, TestNode.CLUSTER, security));
    }
    while (!unconnectedClients.isEmpty()) {
      List<CompletableFuture<Boolean>> failures =
          unconnectedClients.stream()
              .map(channel ->
                  channel
                      .request(new byte[1], Duration.ofMinutes(1))
                      .handle((_, failure) -> failure != null))
              .toList();
      List<NettyRequestChannel> refused = new ArrayList<>();
      for (int i = 0; i < failures.size(); i++) {
        if (failures.get(i).join()) {
          refused.add(unconnectedClients.get(i));
        }
      }
      System.err.println(
          refused.size()
              + " of "
              + unconnectedClients.size()
              + " clients were not let in, and try again");
      unconnectedClients = refused;
    }
    System.out.write('.');
    System.out.flush();
    Thread.sleep(DAY);
  }
}

package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.raftoral.proto.v1.Close;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.transport.tls.TlsSockets;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests which certificates are accepted, and how both sides report rejections. */
@ExtendWith(LeakWatch.class)
@Isolated("reads what this process logs")
class TlsTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration MAX_WAIT = Duration.ofSeconds(60);

  @RegisterExtension final CapturedLog log = new CapturedLog();

  @TempDir private Path directory;

  private final List<TestNode> nodes = new ArrayList<>();

  private TestAuthority authority;

  @BeforeEach
  void makeAuthority() throws Exception {
    authority = new TestAuthority(directory);
  }

  @AfterEach
  void closeNodes() {
    nodes.forEach(TestNode::close);
  }

  private static Security tls(TlsFiles files) throws CertificateProblemException {
    return new Security.Tls(TlsContext.load(files));
  }

  private Security nodeCertificate(String name) throws Exception {
    return tls(authority.issue(CertificateIdentity.node(TestNode.CLUSTER, name), DAY));
  }

  private Security clientCertificate(String name) throws Exception {
    return tls(authority.issue(CertificateIdentity.client(TestNode.CLUSTER, name), DAY));
  }

  private TestNode start(long id, Security security) {
    TestNode node = TestNode.start(id, config -> config.withSecurity(security));
    nodes.add(node);
    return node;
  }

  private TestNode secureNode(long id) throws Exception {
    return start(id, nodeCertificate("n" + id));
  }

  /** Sends a request to a node, and returns the response. */
  private static byte[] sendRequest(TestNode node, Security security) {
    try (NettyRequestChannel channel =
        NettyRequestChannel.connect("127.0.0.1", node.port(), "", security, TestNode.limits())) {
      return channel.request(new byte[3], MAX_WAIT).join();
    }
  }

  private static RequestFailedException failure(TestNode node, Security security) {
    CompletionException failed =
        catchThrowableOfType(CompletionException.class, () -> sendRequest(node, security));
    if (failed.getCause() instanceof RequestFailedException failure) {
      return failure;
    }
    throw failed;
  }

  private void assertRefused(
      TestNode node, Security security, String clientMessage, String logMessage) {
    assertRefused(node, security, clientMessage, logMessage, "certificate");
  }

  /**
   * Asserts that a client is rejected.
   *
   * @param cause the expected metric label, which tells operators whether new certificates would
   *     help
   */
  private void assertRefused(
      TestNode node, Security security, String clientMessage, String logMessage, String cause) {
    RequestFailedException failed = failure(node, security);
    assertThat(failed).hasMessageContaining(clientMessage);
    assertThat(failed.reason()).isEqualTo(RequestFailedException.Reason.REFUSED);
    assertThat(failed.maybeExecuted()).isFalse();
    await().untilAsserted(() -> assertThat(log.text()).contains(logMessage));
    assertThat(node.transport.stats().connectionsRefused()).containsOnlyKeys(cause);
    assertThat(node.transport.stats().clients()).isZero();
  }

  @Test
  void nodesAndClientsWithCertificatesOfTheClusterTalk() throws Exception {
    List<TestNode> cluster = List.of(secureNode(1), secureNode(2), secureNode(3));
    cluster.forEach(node -> node.transport.updatePeers(TestNode.peers(cluster)));
    cluster.forEach(node -> node.awaitLinks(2));

    cluster.get(0).send(new Message.Heartbeat(1, 2, 1, 1, 7));
    cluster.get(0).send(NettyTransportTest.append(1, 2, 3_000_000, 5));
    await().until(() -> cluster.get(1).received.size() == 2);

    assertThat(sendRequest(cluster.get(2), clientCertificate("ops"))).hasSize(3);
    assertThat(
            cluster.get(0).transport.requestChannel(3).request(new byte[200_000], MAX_WAIT).join())
        .hasSize(200_000);
    assertThat(cluster.get(0).transport.stats().connectionsRefused()).isEmpty();
  }

  @Test
  void aCertificateOfAnotherAuthorityIsRefused(@TempDir Path otherDirectory) throws Exception {
    TestNode node = secureNode(1);
    TestAuthority otherAuthority = new TestAuthority(otherDirectory);
    TlsFiles files = otherAuthority.issue(CertificateIdentity.client(TestNode.CLUSTER, "ops"), DAY);

    // The client does not trust the node either, and says so first.
    assertRefused(
        node,
        tls(files),
        "not signed by a trusted certificate authority",
        "the other side does not accept our certificate");

    // A client that trusts both CAs learns that its own certificate is not trusted.
    TlsFiles trustingBoth =
        new TlsFiles(directory.resolve("both.pem"), files.certificate(), files.key());
    concatenate(
        trustingBoth.authority(), directory.resolve("ca.pem"), otherDirectory.resolve("ca.pem"));
    assertRefused(
        node,
        tls(trustingBoth),
        "the other side does not accept our certificate",
        "its certificate is not signed by a trusted certificate authority");
  }

  private static void concatenate(Path to, Path... parts) {
    try {
      StringBuilder text = new StringBuilder();
      for (Path part : parts) {
        text.append(Files.readString(part));
      }
      Files.writeString(to, text);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @Test
  @Tag("long")
  void rejectsAnExpiredCertificateOnHandshakeAndOnLoad() throws Exception {
    Instant now = Instant.now();
    TlsFiles files =
        authority.issue(
            CertificateIdentity.client(TestNode.CLUSTER, "ops"),
            now.minus(DAY),
            now.plusSeconds(2));
    Security expiring = tls(files);
    TestNode node = secureNode(1);
    assertThat(sendRequest(node, expiring)).hasSize(3);

    await().until(() -> Instant.now().isAfter(now.plusSeconds(3)));
    assertRefused(
        node,
        expiring,
        "does not accept our certificate: it has expired",
        "its certificate has expired");
    assertThatThrownBy(() -> tls(files))
        .isInstanceOf(CertificateProblemException.class)
        .hasMessageContaining("ops.pem has expired")
        .hasMessageContaining("replace it");
  }

  @Test
  void aCertificateOfAnotherClusterIsRefused() throws Exception {
    TestNode node = secureNode(1);
    Security other = tls(authority.issue(CertificateIdentity.client("prod", "ops"), DAY));
    assertRefused(
        node,
        other,
        "the certificate belongs to node n1 of cluster 'test', expected a node of cluster 'prod'",
        "the certificate belongs to node n1 of cluster 'test', expected a node of cluster 'prod'");
  }

  @Test
  void aNodeWithTheCertificateOfAnotherNodeDoesNotEvenStart() throws Exception {
    Security second = nodeCertificate("n2");
    assertThatThrownBy(() -> start(1, second))
        .isInstanceOfSatisfying(
            TransportException.class,
            e -> assertThat(e.kind()).isEqualTo(TransportException.Kind.BAD_CERTIFICATE))
        .hasMessageContaining("belongs to node n2 of cluster 'test', but this is node n1");
  }

  @Test
  void rejectsADialedPeerWithAnotherNodesCertificate() throws Exception {
    TestNode first = secureNode(1);
    TestNode second = secureNode(2);
    // The address of n3 leads to n2.
    first.transport.updatePeers(
        new TreeMap<>(Map.of(3L, new PeerAddress("n3", "127.0.0.1", second.port()))));
    String reason =
        "the certificate belongs to node n2 of cluster 'test', expected node n3 of cluster 'test'";
    await()
        .untilAsserted(() ->
            assertThat(log.text())
                .contains("n1: cannot use n3=127.0.0.1:" + second.port() + ": " + reason)
                .containsPattern(
                    "n2: was refused by node n1 of cluster 'test' at [0-9.:]+: " + reason));
  }

  @Test
  void aPeerHelloMustMatchItsCertificate() throws Exception {
    TestNode node = secureNode(1);
    node.transport.updatePeers(
        new TreeMap<>(
            Map.of(
                2L,
                new PeerAddress("n2", "127.0.0.1", 1),
                3L,
                new PeerAddress("n3", "127.0.0.1", 1))));
    for (CertificateIdentity holder :
        List.of(
            CertificateIdentity.client(TestNode.CLUSTER, "mallory"),
            CertificateIdentity.node(TestNode.CLUSTER, "n3"),
            CertificateIdentity.node("prod", "n2"))) {
      try (RawConnection connection =
          new RawConnection(TlsSockets.connect(node.port(), authority.issue(holder, DAY)))) {
        connection.hello(HandshakeTest.peer().build());
        Close close = connection.readClose();
        assertThat(close.getCode()).isEqualTo(CloseCode.CLOSE_CODE_CERTIFICATE);
        assertThat(close.getReason())
            .contains(
                "belongs to "
                    + holder
                    + " and does not authorize connecting as node n2 of cluster 'test'");
        await().untilAsserted(() -> assertThat(log.text()).contains(close.getReason()));
      }
    }
    assertThat(node.transport.stats().inboundPeers()).isZero();
    // A matching Hello is accepted.
    try (RawConnection connection =
        new RawConnection(
            TlsSockets.connect(
                node.port(),
                authority.issue(CertificateIdentity.node(TestNode.CLUSTER, "n2"), DAY)))) {
      connection.hello(HandshakeTest.peer().build());
      await().until(() -> node.transport.stats().inboundPeers() == 1);
    }
  }

  @Test
  void rejectsAClientWithoutACertificate() throws Exception {
    TestNode node = secureNode(1);
    SSLContext anonymous = SSLContext.getInstance("TLSv1.3");
    anonymous.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    try (SSLSocket socket =
        (SSLSocket) anonymous.getSocketFactory().createSocket("127.0.0.1", node.port())) {
      // The client's side of the handshake is done before the server has looked at its certificate.
      assertThatThrownBy(
              () -> {
                socket.startHandshake();
                socket.getInputStream().read();
              })
          .isInstanceOf(SSLException.class)
          .hasMessageContaining("certificate_required");
    }
    await().untilAsserted(() -> assertThat(log.text()).contains("it presented no certificate"));
    assertThat(node.transport.stats().connectionsRefused()).containsOnlyKeys("certificate");
  }

  @Test
  void olderVersionsOfTlsAreRefused() throws Exception {
    TestNode node = secureNode(1);
    SSLContext context = SSLContext.getInstance("TLSv1.2");
    context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    try (SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", node.port())) {
      assertThatThrownBy(socket::startHandshake)
          .isInstanceOf(SSLException.class)
          .hasMessageContaining("protocol_version");
    }
    await().untilAsserted(() -> assertThat(log.text()).contains("it does not speak TLS 1.3"));
    assertThat(node.transport.stats().connectionsRefused()).containsOnlyKeys("tls_handshake");
  }

  @Test
  void plaintextIsRefusedInPlaintext() throws Exception {
    assertRefused(
        secureNode(1),
        Security.loopbackOnly(),
        "n1 requires TLS: connect with a certificate",
        "it does not speak TLS",
        "plaintext");
  }

  @Test
  void tlsIsRefusedByANodeWithoutCertificates() throws Exception {
    TestNode node = start(1, Security.loopbackOnly());
    assertRefused(
        node,
        clientCertificate("ops"),
        "it does not speak TLS: is it a node without certificates",
        "uses TLS, but this node has no certificates",
        "plaintext");
  }

  @Test
  @Tag("long")
  void rejectsAMalformedTlsHandshake() throws Exception {
    // Only the handshake timeout ends the first record, which is incomplete.
    Security security = nodeCertificate("n1");
    TestNode node =
        TestNode.start(
            1,
            config ->
                config
                    .withSecurity(security)
                    .withLimits(TestNode.limits(3_000, TestNode.NEVER_MS)));
    nodes.add(node);
    for (byte[] noise :
        List.of(
            new byte[] {0x16, 3, 1, (byte) 0xff, (byte) 0xff, 1},
            new byte[] {0x16, 3, 3, 0, 4, 1, 0, 0, 0},
            "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII))) {
      try (RawConnection connection = new RawConnection(node.port())) {
        connection.send(noise);
        assertThat(connection.isClosedByPeer()).isTrue();
      }
    }
    assertThat(sendRequest(node, clientCertificate("ops"))).hasSize(3);
    assertThat(node.transport.stats().connectionsRefused())
        .doesNotContainKey("certificate")
        .containsKey("tls_handshake");
  }

  @Test
  void newCertificatesAreUsedForNewConnectionsAndOldConnectionsStay(@TempDir Path newDirectory)
      throws Exception {
    TestNode node = secureNode(1);
    Security oldClient = clientCertificate("ops");
    try (NettyRequestChannel existingChannel =
        NettyRequestChannel.connect("127.0.0.1", node.port(), "", oldClient)) {
      assertThat(existingChannel.request(new byte[1], MAX_WAIT).join()).hasSize(1);

      // Another authority takes over; the node's files are replaced one by one, as an operator
      // would.
      TestAuthority successor = new TestAuthority(newDirectory);
      successor.issue(CertificateIdentity.node(TestNode.CLUSTER, "n1"), DAY);
      Security newClient =
          tls(successor.issue(CertificateIdentity.client(TestNode.CLUSTER, "ops"), DAY));
      for (String file : List.of("n1.key", "n1.pem", "ca.pem")) {
        Files.copy(
            newDirectory.resolve(file),
            directory.resolve(file),
            java.nio.file.StandardCopyOption.REPLACE_EXISTING);
      }
      await()
          .untilAsserted(() -> assertThat(log.text()).contains("the reloaded certificates apply"));

      assertThat(sendRequest(node, newClient)).hasSize(3);
      assertThat(existingChannel.request(new byte[2], MAX_WAIT).join()).hasSize(2);
      assertThat(failure(node, oldClient).reason())
          .isEqualTo(RequestFailedException.Reason.REFUSED);
    }
  }

  @Test
  void anInvalidReloadKeepsTheCurrentCertificates() throws Exception {
    TestNode node = secureNode(1);
    Security client = clientCertificate("ops");
    Files.writeString(directory.resolve("n1.pem"), "-----BEGIN CERTIFICATE-----\nhalf");
    await()
        .untilAsserted(() ->
            assertThat(log.text())
                .contains("the changed certificates are not used: ")
                .contains("n1.pem has no certificate"));
    assertThat(sendRequest(node, client)).hasSize(3);
  }

  @Test
  void warnsAboutNonLoopbackPlaintext() {
    TestNode node = start(1, Security.insecure());
    assertThat(log.text()).doesNotContain("neither encrypted");
    // A node never dials its own address, so nothing leaves the machine.
    node.transport.updatePeers(new TreeMap<>(Map.of(1L, new PeerAddress("n1", "192.0.2.1", 7101))));
    assertThat(log.text())
        .contains("connections are neither encrypted nor authenticated (insecure)");
  }
}

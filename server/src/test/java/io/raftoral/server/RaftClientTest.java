package io.raftoral.server;

import static io.raftoral.server.TestServers.assertNotApplied;
import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static io.raftoral.server.TestServers.failure;
import static io.raftoral.server.TestServers.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.Security;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.testing.ThreadLimit;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the remote client against real servers. */
class RaftClientTest {
  @TempDir Path root;

  private static RaftClientBuilder client(TestServers servers) {
    return RaftClient.builder(servers.address("n1")).requestTimeout(Duration.ofMinutes(1));
  }

  @Test
  void discoversMembersAndAppliesEachCommandOnceWhenItsOnlyAddressStops() {
    try (TestServers servers = new TestServers(root, 3);
        RaftClient client = client(servers).build()) {
      servers.startAll(RaftServerBuilder::acceptClients);
      List.of("n3", "n2", "n1").forEach(name -> servers.get(name).transferLeadership(name).join());
      assertThat(client.read(new byte[0]).join()).isEmpty();
      List<String> numbers = IntStream.rangeClosed(1, 2_000).mapToObj(String::valueOf).toList();
      List<CompletableFuture<byte[]>> results =
          numbers.stream().map(number -> client.submit(bytes(number))).toList();
      results.get(10).join();
      servers.get("n1").close();
      assertThat(results.stream().map(TestServers::text)).isEqualTo(numbers);
      assertThat(text(client.read(new byte[0]))).isEqualTo(String.join(",", numbers));
    }
  }

  @Test
  void recoversIfItsIoThreadCannotStartAtTheFirstRequest() {
    try (TestServers servers = new TestServers(root, 1);
        ThreadLimit limit = new ThreadLimit();
        RaftClient client = client(servers).requestTimeout(Duration.ofMillis(300)).build()) {
      limit.reachIn(DefaultThreadFactory.class);
      assertThat(failure(client.read(new byte[0]))).isInstanceOf(NotAppliedException.class);
      limit.reachIn(Void.class);

      servers.start("n1", RaftServerBuilder::acceptClients).submit(bytes("a")).join();
      eventually().ignoreExceptions().until(() -> text(client.read(new byte[0])).equals("a"));
    }
  }

  @Test
  void submittingStartsNoThread() {
    try (TestServers servers = new TestServers(root, 1);
        ThreadLimit limit = new ThreadLimit();
        RaftClient client = client(servers).build()) {
      limit.reachIn(RaftClient.class);
      CompletableFuture<byte[]> result = client.submit(bytes("a"));
      limit.reachIn(Void.class);

      servers.start("n1", RaftServerBuilder::acceptClients);
      assertThat(text(result)).isEqualTo("1");
    }
  }

  @Test
  void serversRejectClientsByDefault() {
    try (TestServers servers = new TestServers(root, 1);
        RaftClient client = client(servers).build()) {
      servers.start("n1");
      assertNotApplied(client.submit(bytes("a")), Reason.INVALID_REQUEST, "acceptClients()");
      assertNotApplied(client.read(new byte[0]), Reason.INVALID_REQUEST, "acceptClients()");
    }
  }

  @Test
  void sessionsSurviveARestartAndAnExpiredOneIsAnError() {
    try (TestServers servers = new TestServers(root, 1);
        RaftClient first = client(servers).build()) {
      try (RaftServer server = servers.start("n1", RaftServerBuilder::acceptClients)) {
        first.submit(bytes("a")).join();
        server.snapshot().join();
      }
      RaftServer server =
          servers.start("n1", builder -> builder.acceptClients().maxClientSessions(1));
      first.submit(bytes("b")).join();
      try (RaftClient second = client(servers).build()) {
        second.submit(bytes("c")).join();
      }
      eventually().until(() -> server.process.replica.state.clientSessions() == 0);
      assertThat(failure(first.submit(bytes("d")))).hasMessageContaining("session has expired");
      first.submit(bytes("e")).join();
      assertThat(contents(server)).isEqualTo("a,b,c,e");
    }
  }

  @Test
  void restoreFromABackupEndsTheSessionOfAConnectedClient() {
    Path backup = root.resolve("backup");
    Path restored = root.resolve("restored");
    try (TestServers servers = new TestServers(root, 1);
        RaftClient client = client(servers).build()) {
      try (RaftServer server = servers.start("n1", RaftServerBuilder::acceptClients)) {
        client.submit(bytes("a")).join();
        server.backup(backup);
        client.submit(bytes("lost")).join();
      }
      servers.builder("n1").dataDir(restored).restore(backup);
      servers.start("n1", builder -> builder.dataDir(restored).acceptClients());
      assertThat(failure(client.submit(bytes("b")))).hasMessageContaining("session has expired");
      client.submit(bytes("c")).join();
      assertThat(text(client.read(new byte[0]))).isEqualTo("a,c");
    }
  }

  @Test
  void invalidRequestsFailAloneAndLargeResultsArrive() {
    try (TestServers servers = new TestServers(root, 1);
        RaftClient client = client(servers).build()) {
      servers.start(
          "n1",
          builder ->
              builder
                  .acceptClients()
                  .maxCommandBytes(4)
                  .stateMachine(
                      new Journal() {
                        @Override
                        public byte[] apply(byte[] command) {
                          super.apply(command);
                          return new byte[command.length << 20];
                        }
                      }));
      CompletableFuture<byte[]> tooLarge = client.submit(bytes("12345"));
      List<CompletableFuture<byte[]>> large =
          Stream.generate(() -> client.submit(bytes("a"))).limit(40).toList();
      assertThat(failure(tooLarge)).hasMessageContaining("maxCommandBytes is 4");
      assertThat(large).allMatch(result -> result.join().length == 1 << 20);
      assertThat(failure(client.submit(bytes("1234"))))
          .isInstanceOfSatisfying(
              UnknownOutcomeException.class, e -> assertThat(e.isResultLost()).isTrue());
      assertNotApplied(client.read(bytes("?")), Reason.QUERY_FAILED, "unknown query");
      assertThat(text(client.read(new byte[0]))).isEqualTo("a,".repeat(40) + "1234");
    }
  }

  @Test
  void withoutServersRequestsAreBoundedAndNotApplied() {
    TestServers servers = new TestServers(root, 1);
    RaftClient client = client(servers).maxPending(1, 10).build();
    CompletableFuture<byte[]> pending = client.submit(bytes("a"));
    assertNotApplied(client.submit(bytes("b")), Reason.OVERLOADED, "1 commands");
    client.close();
    client.close();
    assertNotApplied(pending, Reason.STOPPED, "closed");
    assertNotApplied(client.read(new byte[0]), Reason.STOPPED, "closed");
    try (RaftClient impatient = client(servers).requestTimeout(Duration.ofMillis(50)).build()) {
      assertNotApplied(impatient.submit(bytes("a")), Reason.UNAVAILABLE, "within 50 ms");
    }
  }

  @Test
  void clientCertificateAllowsCommandsButNoMembershipChange() throws Exception {
    TestAuthority authority = new TestAuthority(root.resolve("tls"));
    TlsFiles node = authority.issue(CertificateIdentity.node("raft", "n1"), Duration.ofHours(1));
    TlsFiles app = authority.issue(CertificateIdentity.client("raft", "app"), Duration.ofHours(1));
    try (TestServers servers = new TestServers(root, 1);
        RaftClient client =
            client(servers).tls(app.authority(), app.certificate(), app.key()).build();
        RaftClient plaintext = client(servers).requestTimeout(Duration.ofMillis(300)).build()) {
      RaftServer server =
          servers.start(
              "n1",
              builder ->
                  builder.acceptClients().tls(node.authority(), node.certificate(), node.key()));
      assertThat(text(client.submit(bytes("a")))).isEqualTo("1");
      assertThat(failure(plaintext.submit(bytes("b")))).isInstanceOf(NotAppliedException.class);
      NetworkAddress address = NetworkAddress.parse("n1", servers.address("n1"));
      byte[] add =
          ServerProto.PeerRequest.newBuilder()
              .setAdmin(
                  ServerProto.Admin.newBuilder()
                      .setKind(ServerProto.Admin.Kind.KIND_ADD_LEARNER)
                      .setName("n2")
                      .setAddress(servers.address("n2")))
              .build()
              .toByteArray();
      try (RequestChannel channel =
          NettyRequestChannel.connect(
              address.host(), address.port(), "raft", new Security.Tls(TlsContext.load(app)))) {
        assertThat(
                PeerClient.decode(channel.request(add, Duration.ofMinutes(1)).join()).getMessage())
            .contains("not a member");
      }
      assertThat(server.members()).hasSize(1);
    }
  }
}

package io.raftoral.server;

import static io.raftoral.server.TestServers.assertNotApplied;
import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static io.raftoral.server.TestServers.failure;
import static io.raftoral.server.TestServers.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.Security;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests replication between servers over real sockets. */
class ServerClusterTest {
  @TempDir Path root;

  @Test
  void pipelinedCommandsApplyOnceAndInOrderAcrossLeaderChanges() {
    try (TestServers servers = new TestServers(root, 3)) {
      servers.startAll(builder -> builder);
      List<String> followers = servers.followers();
      RaftServer client = servers.get(followers.getFirst());
      List<CompletableFuture<byte[]>> results = new ArrayList<>();
      for (String next : List.of(followers.getLast(), followers.getFirst(), servers.leader())) {
        CompletableFuture<?> transfer = client.transferLeadership(next);
        eventually()
            .until(() -> {
              for (int i = 0; i < 20 && results.size() < 10_000; i++) {
                results.add(client.submit(bytes("c" + results.size())));
              }
              return transfer.isDone();
            });
        transfer.join();
        eventually()
            .until(() -> servers.events.contains(followers.getFirst() + " sees leader " + next));
      }
      String leader = servers.leader();
      for (int i = 0; i < results.size(); i++) {
        assertThat(text(results.get(i))).isEqualTo(String.valueOf(i + 1));
      }
      servers.get(leader).close();
      String expected =
          IntStream.range(0, results.size())
              .mapToObj(i -> "c" + i)
              .collect(Collectors.joining(","));
      Stream.of("n1", "n2", "n3")
          .filter(name -> !name.equals(leader))
          .forEach(name -> assertThat(contents(servers.get(name))).isEqualTo(expected));
    }
  }

  @Test
  @Tag("long")
  void commandThatTimesOutHasUnknownOutcomeAndItsRequestIdMakesTheRetrySafe() {
    try (TestServers servers = new TestServers(root, 2)) {
      RaftServer other = servers.start("n1");
      CompletableFuture<Boolean> released = new CompletableFuture<>();
      Journal slow =
          new Journal() {
            @Override
            public byte[] apply(byte[] command) {
              released.join();
              return super.apply(command);
            }
          };
      RaftServer stalled =
          servers.start(
              "n2", builder -> builder.stateMachine(slow).requestTimeout(Duration.ofSeconds(2)));
      eventually().ignoreExceptions().until(() -> contents(stalled).isEmpty());
      assertThat(failure(stalled.submit("pay-1", bytes("pay"))))
          .isInstanceOf(UnknownOutcomeException.class);
      released.complete(true);

      assertThat(text(other.submit("pay-1", bytes("pay")))).isEqualTo("1");
      eventually()
          .ignoreExceptions()
          .until(() -> text(stalled.submit("next", bytes("next"))).equals("2"));
      assertThat(slow.entries).containsExactly("pay", "next");
    }
  }

  @Test
  void largestCommandIsForwardedAndNewMemberReceivesSnapshotOfSeveralParts() {
    try (TestServers servers = new TestServers(root, 2)) {
      servers.startAll(builder -> builder.maxCommandBytes(2 << 20).snapshotThresholdBytes(1024));
      RaftServer follower = servers.get(servers.followers().getFirst());
      follower.submit("large", bytes("x".repeat(2 << 20))).join();
      eventually().until(() -> servers.get(servers.leader()).status().snapshotIndex() > 0);
      follower.submit(bytes("y".repeat(2 << 20))).join();
      follower.submit(bytes("z".repeat(2 << 20))).join();

      follower.addLearner("n3", servers.address("n3")).join();
      RaftServer learner = servers.start("n3", builder -> builder.maxCommandBytes(2 << 20));
      assertThat(contents(learner)).hasSize(3 * (2 << 20) + 2);
      assertThat(servers.journal("n3").restores).hasPositiveValue();
      assertThat(text(learner.submit("large", bytes("x".repeat(2 << 20))))).isEqualTo("1");
      assertThat(learner.status().learners()).containsExactly("n3");
      assertNotApplied(learner.transferLeadership("n3"), Reason.INVALID_REQUEST, "not a voter");
      learner.promote("n3").join();
      eventually().until(() -> learner.status().voters().contains("n3"));
    }
  }

  @Test
  @Tag("long")
  void onlyMemberIsReplacedAndItsSuccessorRestartsAlone() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer first = servers.start("n1");
      first.submit(bytes("a")).join();
      assertNotApplied(first.removeMember("n1"), Reason.INVALID_REQUEST, "last voter");
      assertNotApplied(first.removeMember("n9"), Reason.INVALID_REQUEST, "n9");
      first.addVoter("n2", servers.address("n2")).join();
      RaftServer second = servers.start("n2");
      eventually().until(() -> second.status().voters().equals(List.of("n1", "n2")));

      second.removeMember("n1").join();
      eventually().until(() -> servers.events.contains("n1 removed"));
      assertNotApplied(first.submit(bytes("b")), Reason.STOPPED, "was removed");

      second.close();

      RaftServer restarted = servers.start("n2");
      assertThat(text(restarted.submit(bytes("c")))).isEqualTo("2");
    }
  }

  @Test
  void tlsMembersReplicateAndOtherCertificatesCannotChangeAnything() throws Exception {
    TestAuthority authority = new TestAuthority(Files.createDirectory(root.resolve("tls")));
    try (TestServers servers = new TestServers(root, 2)) {
      for (String name : List.of("n1", "n2")) {
        TlsFiles files =
            authority.issue(CertificateIdentity.node("raft", name), Duration.ofHours(1));
        servers.start(
            name, builder -> builder.tls(files.authority(), files.certificate(), files.key()));
      }
      RaftServer follower = servers.get(servers.followers().getFirst());
      assertThat(text(follower.submit(bytes("a")))).isEqualTo("1");

      TlsFiles client =
          authority.issue(CertificateIdentity.client("raft", "tool"), Duration.ofHours(1));
      NetworkAddress leader = NetworkAddress.parse("leader", servers.address(servers.leader()));
      ServerProto.PeerRequest.Builder remove =
          ServerProto.PeerRequest.newBuilder()
              .setAdmin(
                  ServerProto.Admin.newBuilder()
                      .setKind(ServerProto.Admin.Kind.KIND_REMOVE)
                      .setName(follower.status().name()));
      try (RequestChannel channel =
          NettyRequestChannel.connect(
              leader.host(), leader.port(), "raft", new Security.Tls(TlsContext.load(client)))) {
        assertThat(send(channel, remove).getMessage()).contains("not a member");
        assertThat(
                send(channel, propose(follower, LogCommand.encode(1, 7, new byte[0], bytes("b"))))
                    .getMessage())
            .contains("not the member");
      }
      assertThat(contents(follower)).isEqualTo("a");
    }
  }

  @Test
  void malformedForwardedCommandNeverReachesTheLog() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server = servers.start("n1");
      server.submit(bytes("a")).join();
      NetworkAddress address = NetworkAddress.parse("n1", servers.address("n1"));
      try (RequestChannel channel =
          NettyRequestChannel.connect(
              address.host(), address.port(), "raft", Security.loopbackOnly())) {
        for (byte[] command :
            List.of(
                new byte[0], new byte[] {LogCommand.APPLICATION}, LogCommand.encode(Roster.NONE))) {
          assertThat(send(channel, propose(server, command)).getMessage()).contains("malformed");
        }
      }
      assertThat(text(server.submit(bytes("b")))).isEqualTo("2");
    }
  }

  private static ServerProto.PeerRequest.Builder propose(RaftServer member, byte[] command) {
    return ServerProto.PeerRequest.newBuilder()
        .setPropose(
            ServerProto.Propose.newBuilder()
                .setOrigin(1)
                .setTerm(member.status().term())
                .addCommands(ByteString.copyFrom(command)));
  }

  private static ServerProto.PeerResponse send(
      RequestChannel channel, ServerProto.PeerRequest.Builder request) {
    return PeerClient.decode(
        channel.request(request.build().toByteArray(), Duration.ofSeconds(30)).join());
  }
}

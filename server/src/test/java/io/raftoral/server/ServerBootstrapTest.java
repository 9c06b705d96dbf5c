package io.raftoral.server;

import static io.raftoral.server.TestServers.assertNotApplied;
import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.proto.Roster;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.driver.Group;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.storage.DataDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how a cluster handles lost disks, reused member names and changed addresses, on real
 * servers.
 */
class ServerBootstrapTest {
  @TempDir Path root;

  private void wipe(TestServers servers, String name) {
    servers.get(name).close();
    try (Stream<Path> files = Files.walk(root.resolve(name))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts the initial members, commits the command "a", and adds voters. */
  private static void grow(TestServers servers, String... names) {
    servers.startAll(builder -> builder);
    servers.get("n1").submit(bytes("a")).join();
    for (String name : names) {
      servers.get("n1").addVoter(name, servers.address(name)).join();
      awaitVoter(servers.start(name));
    }
    Stream.of(names).forEach(name -> contents(servers.get(name)));
  }

  private static void awaitVoter(RaftServer server) {
    eventually().until(() -> server.status().voters().contains(server.status().name()));
  }

  private static void awaitFailure(TestServers servers, String name, String reason) {
    eventually()
        .untilAsserted(() ->
            assertThat(servers.events)
                .anyMatch(event -> event.startsWith(name + " failed") && event.contains(reason)));
  }

  /**
   * Makes an empty server wait a minute before it bootstraps. Contact from the existing cluster
   * ends the wait early, so the test is not slowed down.
   */
  private static RaftServerBuilder listening(RaftServerBuilder builder) {
    return builder.bootstrapWait(Duration.ofMinutes(1));
  }

  @Test
  void wipedSoleInitialMemberCatchesUp() {
    try (TestServers servers = new TestServers(root, 1)) {
      grow(servers, "n2", "n3");
      wipe(servers, "n1");
      servers.start("n1", ServerBootstrapTest::listening).submit(bytes("b")).join();
      assertThat(contents(servers.get("n1"))).isEqualTo("a,b");
      assertThat(contents(servers.get("n3"))).isEqualTo("a,b");
    }
  }

  @Test
  @Tag("long")
  void wipedMajorityOfInitialMembersCatchesUpAfterTheThirdHasRestarted() {
    try (TestServers servers = new TestServers(root, 3)) {
      grow(servers, "n4", "n5");
      contents(servers.get("n3"));
      servers.get("n3").close();
      wipe(servers, "n1");
      wipe(servers, "n2");
      CompletableFuture<byte[]> write =
          servers
              .start("n1", builder -> listening(builder).requestTimeout(Duration.ofMinutes(2)))
              .submit(bytes("b"));
      servers.start("n2", ServerBootstrapTest::listening);
      eventually().until(() -> ServerFiles.readRoster(root.resolve("n1")).revision() > 0);
      assertThat(write).isNotDone();
      servers.start("n3");
      write.join();
      Stream.of("n1", "n2", "n3")
          .forEach(name -> assertThat(contents(servers.get(name))).isEqualTo("a,b"));
    }
  }

  @Test
  @Tag("long")
  void mistakenBootstrapStopsForGoodWhenTheOriginalClusterReturns() {
    try (TestServers servers = new TestServers(root, 1)) {
      grow(servers, "n2", "n3");
      wipe(servers, "n1");
      servers.get("n2").close();
      servers.get("n3").close();
      servers.start("n1").submit(bytes("lost")).join();
      servers.start("n2");
      servers.start("n3");
      awaitFailure(servers, "n1", "bootstrapped a second cluster");
      assertThatThrownBy(() -> servers.start("n1"))
          .hasMessageContaining("bootstrapped a second cluster");
      wipe(servers, "n1");
      assertThat(contents(servers.start("n1", builder -> builder.bootstrap(BootstrapPolicy.NEVER))))
          .isEqualTo("a");
    }
  }

  @Test
  void policyNeverRejectsWritesWithoutACluster() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server =
          servers.start(
              "n1",
              builder ->
                  builder.bootstrap(BootstrapPolicy.NEVER).requestTimeout(Duration.ofMillis(300)));
      assertNotApplied(server.submit(bytes("a")), Reason.UNAVAILABLE, "leader");
      assertThat(server.status().term()).isZero();
    }
  }

  @Test
  void serverWithALongerPeerListStopsInsteadOfBootstrapping() {
    try (TestServers servers = new TestServers(root, 1)) {
      grow(servers);
      String peers =
          Stream.of("n1", "n2", "n3")
              .map(name -> name + "=" + servers.address(name))
              .collect(Collectors.joining(","));
      servers.start("n2", builder -> listening(builder).join().peers(peers));
      awaitFailure(servers, "n2", "the initial members are [n1] on n1");
      assertThat(contents(servers.get("n1"))).isEqualTo("a");

      // The edited list reaches n1, while a supervisor restarts n2.
      servers.get("n1").close();
      assertThatThrownBy(() -> servers.start("n1", builder -> builder.peers(peers)))
          .hasMessageContainingAll("Keep this directory", "addVoter");
      assertThatThrownBy(() -> servers.start("n2", builder -> builder.join().peers(peers)))
          .hasMessageContainingAll("addVoter", "join");

      servers.start("n1").addVoter("n2", servers.address("n2")).join();
      assertThat(contents(servers.start("n2", builder -> builder.dataDir(root.resolve("new")))))
          .isEqualTo("a");
    }
  }

  @Test
  void nameOfAnInitialMemberIsReusedAtAnotherAddress() {
    try (TestServers servers = new TestServers(root, 3)) {
      grow(servers);
      RaftServer first = servers.get("n1");
      first.removeMember("n3").join();
      wipe(servers, "n3");
      String address = servers.address("successor");
      first.addVoter("n3", address).join();
      for (int start = 0; start < 2; start++) {
        try (RaftServer successor =
            RaftServer.builder("n3")
                .listen(address)
                .join(servers.address("n1"))
                .dataDir(root.resolve("n3"))
                .stateMachine(new Journal())
                .electionTimeout(Duration.ofMillis(500))
                .requestTimeout(Duration.ofMinutes(1))
                .start()) {
          awaitVoter(successor);
          assertThat(contents(successor)).isEqualTo("a");
        }
      }
      assertThat(DataDirectory.readIdentity(root.resolve("n3")).nodeId()).isEqualTo(4);
    }
  }

  @Test
  void repeatedRemovalDropsAVoterThatTheRosterListsAsRemoved() {
    try (TestServers servers = new TestServers(root, 2)) {
      grow(servers, "n3");
      servers.get("n3").close();
      RaftServer first = servers.get("n1");
      contents(first);
      // In release 0.4.0, a promotion that raced with the removal could leave this state.
      Roster roster = first.process.replica.state.roster();
      Roster removed =
          roster.with(roster.member("n3").orElseThrow().withStanding(Roster.Standing.REMOVED));
      eventually()
          .until(() -> {
            ServerReplica leader = servers.get(servers.leader()).process.replica;
            leader.group.propose(LogCommand.encode(removed), Group.ProposalListener.IGNORE);
            return first.process.replica.state.roster().equals(removed);
          });
      assertThat(first.status().voters()).containsExactly("n1", "n2", "n3");

      first.removeMember("n3").join();

      first.submit(bytes("b")).join();
      for (String name : List.of("n1", "n2")) {
        assertThat(contents(servers.get(name))).isEqualTo("a,b");
        assertThat(servers.get(name).status().voters()).containsExactly("n1", "n2");
      }
    }
  }

  @Test
  @Tag("long")
  void clusterThatMovedEntirelyReconnectsAndStoresTheNewAddresses() {
    try (TestServers servers = new TestServers(root, 1)) {
      grow(servers, "n2", "n3");
      List<String> names = List.of("n1", "n2", "n3");
      names.forEach(name -> servers.get(name).close());
      String moved =
          names.stream()
              .map(name -> name + "=" + servers.address("new " + name))
              .collect(Collectors.joining(","));
      names.forEach(name ->
          servers.start(
              name, builder -> builder.listen(servers.address("new " + name)).addresses(moved)));
      names.forEach(
          name -> servers.get("n2").updateAddress(name, servers.address("new " + name)).join());
      assertNotApplied(
          servers.get("n2").updateAddress("n1", servers.address("new n3")),
          Reason.INVALID_REQUEST,
          "is the address of n3");
      names.forEach(name -> contents(servers.get(name)));

      names.forEach(name -> servers.get(name).close());
      names.forEach(
          name -> servers.start(name, builder -> builder.listen(servers.address("new " + name))));
      names.forEach(name -> assertThat(contents(servers.get(name))).isEqualTo("a"));
    }
  }

  @Test
  void moveThatWouldCostTheQuorumIsRejected() {
    try (TestServers servers = new TestServers(root, 2)) {
      grow(servers);
      assertNotApplied(
          servers.get("n1").updateAddress("n2", servers.address("elsewhere")),
          Reason.INVALID_REQUEST,
          "no majority");
    }
  }

  @Test
  void grownClusterAcceptsItsCurrentMembersAsPeers() {
    try (TestServers servers = new TestServers(root, 1)) {
      // The IDs are not in name order, as those of initial members would be.
      grow(servers, "n0");
      List.of("n0", "n1").forEach(name -> servers.get(name).close());
      String peers = "n0=" + servers.address("n0") + ",n1=" + servers.address("n1");
      assertThatThrownBy(() ->
              servers.start("n1", builder -> builder.peers(peers + ",n2=" + servers.address("n2"))))
          .hasMessageContaining("Keep this directory");
      List.of("n0", "n1")
          .forEach(name -> servers.start(name, builder -> builder.join().peers(peers)));
      assertThat(contents(servers.get("n0"))).isEqualTo("a");
    }
  }

  /** The other members cannot elect a leader, so the empty server polls one for its roster. */
  @ParameterizedTest
  @CsvSource({"n4, n4", "n4, n1", "n3, n3"})
  @Tag("long")
  void emptyServerThatListsTheCurrentMembersIsToldToJoin(String replacement, String emptied) {
    try (TestServers servers = new TestServers(root, 3)) {
      grow(servers);
      servers.get("n1").removeMember("n3").join();
      wipe(servers, "n3");
      servers.events.clear();
      servers.get("n1").addVoter(replacement, servers.address(replacement)).join();
      String[] seeds = {servers.address("n1"), servers.address("n2")};
      awaitVoter(
          servers.start(
              replacement,
              _ ->
                  RaftServer.builder(replacement)
                      .listen(servers.address(replacement))
                      .join(seeds)
                      .dataDir(root.resolve(replacement))
                      .stateMachine(new Journal())));
      List<String> members = List.of("n1", "n2", replacement);
      members.forEach(name -> contents(servers.get(name)));
      members.forEach(name -> servers.get(name).close());
      wipe(servers, emptied);
      String peers =
          members.stream()
              .map(name -> name + "=" + servers.address(name))
              .collect(Collectors.joining(","));

      for (String name : members) {
        servers.start(
            name,
            builder ->
                builder
                    .join()
                    .peers(peers)
                    .bootstrap(BootstrapPolicy.ALL)
                    .electionTimeout(Duration.ofMinutes(1)));
      }

      eventually()
          .until(() ->
              servers.events.stream()
                  .anyMatch(event -> event.matches(emptied + " (failed|removed)(?s).*")));
      assertThat(servers.events)
          .filteredOn(event -> !event.contains("sees leader"))
          .singleElement()
          .asString()
          .startsWith(emptied + " failed")
          .contains("start it with join instead of peers");
    }
  }

  @Test
  @Tag("long")
  void replacedMemberRestartsWithJoinWhileNoOtherMemberIsRunning() {
    try (TestServers servers = new TestServers(root, 3)) {
      grow(servers);
      contents(servers.get("n1"));
      contents(servers.get("n2"));
      wipe(servers, "n3");
      Supplier<RaftServer> join =
          () ->
              RaftServer.builder("n3")
                  .listen(servers.address("n3"))
                  .join(servers.address("n1"), servers.address("n2"))
                  .dataDir(root.resolve("n3"))
                  .stateMachine(new Journal())
                  .electionTimeout(Duration.ofMillis(500))
                  .requestTimeout(Duration.ofMinutes(1))
                  .start();
      try (RaftServer replaced = join.get()) {
        assertThat(contents(replaced)).isEqualTo("a");
        List.of("n1", "n2").forEach(name -> servers.get(name).close());
      }
      try (RaftServer restarted = join.get()) {
        List.of("n1", "n2").forEach(servers::start);
        assertThat(contents(restarted)).isEqualTo("a");
      }
    }
  }
}

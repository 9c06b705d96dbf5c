package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lost disks, reused names and changed addresses, on real workflow nodes. */
class NodeBootstrapTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final WorkflowType<Integer, Integer> TWICE =
      WorkflowType.of("twice", 1, Integer.class, Integer.class, (context, n) -> 2 * n);

  private static final List<String> THREE = List.of("n1", "n2", "n3");

  @TempDir private Path root;
  private final Map<String, RaftoralNode> nodes = new TreeMap<>();
  private final Map<String, String> addresses = new TreeMap<>();
  private String peers = "";

  @AfterEach
  void killNodes() {
    nodes.values().forEach(RaftoralNode::kill);
  }

  private String address(String name) {
    return addresses.computeIfAbsent(name, _ -> "127.0.0.1:" + FreePorts.next());
  }

  private String peerList(Collection<String> names) {
    return names.stream().map(name -> name + "=" + address(name)).collect(Collectors.joining(","));
  }

  private NodeBuilder builder(String name) {
    return Raftoral.node(name)
        .listen(address(name))
        .dataDir(root.resolve(name))
        .electionTimeout(Duration.ofMillis(500))
        .clientTimeout(DEADLINE)
        .register(TWICE);
  }

  private RaftoralNode start(NodeBuilder builder) {
    RaftoralNode node = builder.start();
    nodes.put(node.name(), node);
    return node;
  }

  private RaftoralNode node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private void wipe(String name) {
    node(name).kill();
    try (Stream<Path> files = Files.walk(root.resolve(name))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void bootstrapAndAddNodes(List<String> initial, String... later) {
    peers = peerList(initial);
    initial.forEach(name -> start(builder(name).peers(peers)));
    node("n1").client().start(TWICE, "paid", 21).result();
    Stream.of(later).forEach(this::add);
    assertAllHaveTheRun();
  }

  private void add(String name) {
    node("n1").client().addNode(name, address(name));
    RaftoralNode added = start(builder(name).join(peers));
    await().atMost(DEADLINE).until(() -> !added.status().role().equals("learner"));
  }

  private void assertAllHaveTheRun() {
    nodes
        .values()
        .forEach(node ->
            assertThat(node.client().describe("paid").summary().status())
                .isEqualTo(RunStatus.COMPLETED));
  }

  @Test
  void wipedSoleInitialMemberCatchesUp() {
    bootstrapAndAddNodes(List.of("n1"), "n2", "n3");
    wipe("n1");
    start(builder("n1").peers(peers).bootstrapWait(DEADLINE));
    assertAllHaveTheRun();
  }

  @Test
  @Tag("long")
  void wipedMajorityOfInitialMembersCatchesUpAfterTheThirdHasRestarted() {
    bootstrapAndAddNodes(List.of("n1", "n2", "n3"), "n4", "n5");
    node("n3").kill();
    List.of("n1", "n2").forEach(this::wipe);
    List.of("n1", "n2")
        .forEach(name ->
            start(
                builder(name)
                    .peers(peers)
                    .bootstrap(BootstrapPolicy.MAJORITY)
                    .bootstrapWait(DEADLINE)));
    await().atMost(DEADLINE).until(() -> RosterFile.read(root.resolve("n1")).revision() > 0);
    start(builder("n3").peers(peers));
    assertAllHaveTheRun();
  }

  @Test
  @Tag("long")
  void mistakenBootstrapStopsForGoodWhenTheOriginalClusterReturns() {
    bootstrapAndAddNodes(List.of("n1"), "n2", "n3");
    killNodes();
    wipe("n1");
    RaftoralNode wronglyBootstrappedNode = start(builder("n1").peers(peers));
    wronglyBootstrappedNode.client().start(TWICE, "lost", 1).result();
    List.of("n2", "n3").forEach(name -> start(builder(name).join(peers)));
    await()
        .atMost(DEADLINE)
        .untilAsserted(() ->
            assertThat(wronglyBootstrappedNode.health().failure())
                .contains("bootstrapped a second cluster"));
    wronglyBootstrappedNode.close();
    assertThatThrownBy(() -> start(builder("n1").peers(peers)))
        .hasMessageContaining("bootstrapped a second cluster");
    assertThat(node("n2").client().handle("paid", Integer.class).result()).isEqualTo(42);
  }

  @Test
  void nameOfAnInitialMemberIsReusedAtAnotherAddress() {
    bootstrapAndAddNodes(List.of("n1", "n2", "n3"));
    node("n1").client().removeNode("n3");
    wipe("n3");
    addresses.remove("n3");
    add("n3");
    node("n1").client().removeNode("n2");
    assertThat(node("n3").client().start(TWICE, "later", 2).result()).isEqualTo(4);
    assertThat(node("n1").client().clusterStatus().nodes())
        .extracting(NodeStatus::address)
        .containsExactly(address("n1"), address("n3"));
  }

  @Test
  @Tag("long")
  void clusterThatMovedEntirelyReconnectsAndStoresTheNewAddresses() {
    bootstrapAndAddNodes(List.of("n1", "n2"), "n3");
    List<String> names = List.copyOf(nodes.keySet());
    Function<String, NodeBuilder> original =
        name -> name.equals("n3") ? builder(name).join(peers) : builder(name).peers(peers);
    killNodes();
    addresses.clear();
    names.forEach(name -> start(original.apply(name).addresses(peerList(names))));
    names.forEach(name -> node("n1").client().updateAddress(name, address(name)));
    assertAllHaveTheRun();

    killNodes();
    names.forEach(name -> start(original.apply(name)));
    assertAllHaveTheRun();
  }

  /** One of three nodes with the default bootstrap policy. */
  private NodeBuilder withoutPolicy(String name) {
    return builder(name).peers(peerList(THREE)).electionTimeout(Duration.ofMillis(100));
  }

  private void assertNoClusterIsBootstrappedBy(String... names) {
    Stream.of(names)
        .forEach(name -> start(withoutPolicy(name).clientTimeout(Duration.ofSeconds(2))));
    assertThatThrownBy(() -> node(names[0]).client().queues().list())
        .isInstanceOf(RefusedException.class);
    Stream.of(names).forEach(name -> assertThat(node(name).health().term()).isZero());
  }

  @Test
  @Tag("long")
  void nodesDoNotBootstrapWhenPeersGrowsFromOneNameToThree() {
    peers = peerList(List.of("n1"));
    start(builder("n1").peers(peers)).client().start(TWICE, "paid", 21).result();
    node("n1").close();

    assertThatThrownBy(() -> start(withoutPolicy("n1")))
        .hasMessageContaining("Keep this directory");
    assertNoClusterIsBootstrappedBy("n2", "n3");

    assertThat(start(builder("n1").peers(peers)).client().handle("paid", Integer.class).result())
        .isEqualTo(42);
  }

  @Test
  @Tag("long")
  void nodesDoNotBootstrapWhenTwoDisksAreLostWhileTheThirdNodeIsDown() {
    THREE.forEach(name -> start(withoutPolicy(name).electionTimeout(Duration.ofMillis(500))));
    node("n3").client().start(TWICE, "paid", 21).result();
    node("n3").kill();
    List.of("n1", "n2").forEach(this::wipe);

    assertNoClusterIsBootstrappedBy("n1", "n2");
  }

  @Test
  void twoOfThreeBootstrapWithTheMajorityPolicy() {
    for (String name : List.of("n1", "n2")) {
      start(builder(name).peers(peerList(THREE)).bootstrap(BootstrapPolicy.MAJORITY));
    }
    assertThat(node("n1").client().queues().list()).isEmpty();
  }

  @Test
  @Tag("long")
  void grownClusterAcceptsItsCurrentMembersAsPeers() {
    bootstrapAndAddNodes(List.of("n1"), "n2", "n3");
    killNodes();
    for (List<String> other :
        List.of(List.of("n1", "n2"), List.of("n1", "n2", "n4"), List.of("n1", "n2", "n3", "n4"))) {
      assertThatThrownBy(() -> start(builder("n1").peers(peerList(other))))
          .hasMessageContaining("Keep this directory");
    }
    Consumer<String> restart =
        name -> start(withoutPolicy(name).electionTimeout(Duration.ofMillis(500)));
    THREE.forEach(restart);
    assertAllHaveTheRun();

    wipe("n1");
    restart.accept("n1");
    await()
        .atMost(DEADLINE)
        .untilAsserted(
            () -> assertThat(node("n1").health().failure()).contains("start it with join"));
    wipe("n1");
    start(builder("n1").join(address("n2")));
    assertAllHaveTheRun();
    node("n1").close();
    restart.accept("n1");
    assertAllHaveTheRun();
  }

  @Test
  @Tag("long")
  void initialMembersRestartWithJoinWhileNoOtherMemberIsRunning() {
    bootstrapAndAddNodes(List.of("n1", "n2"));
    killNodes();
    List.of("n1", "n2").forEach(name -> start(builder(name).join(peers)));
    assertAllHaveTheRun();
  }

  @Test
  @Tag("long")
  void addedMemberOfAnotherClusterWithTheSameNamesDoesNotStopAHealthyNode() {
    bootstrapAndAddNodes(List.of("n1", "n2"));
    String stagingPeers = "n1=" + address("staging n1") + ",n2=" + address("staging n2");
    Function<String, NodeBuilder> staging =
        name ->
            builder(name)
                .listen(address("staging " + name))
                .dataDir(root.resolve("staging").resolve(name));
    try (RaftoralNode first = staging.apply("n1").peers(stagingPeers).start();
        RaftoralNode _ = staging.apply("n2").peers(stagingPeers).start()) {
      first.client().addNode("n3", address("staging n3"), false);
      try (RaftoralNode added = staging.apply("n3").join(stagingPeers).start()) {
        assertThat(added.client().queues().list()).isEmpty();
      }
      // A learner forwards the locator's read to its leader, which the wrong address must not hide.
      await()
          .atMost(DEADLINE)
          .until(() -> {
            first.transferLeadership();
            return "n2".equals(first.status().leader());
          });
      try (RaftoralNode _ =
          staging.apply("n3").join(stagingPeers).addresses("n1=" + address("n1")).start()) {
        await()
            .atMost(DEADLINE)
            .untilAsserted(() ->
                assertThat(node("n1").health().problems().toString())
                    .contains("two clusters", "other addresses"));
        assertAllHaveTheRun();
      }
    }
    node("n1").close();
    start(builder("n1").peers(peers));
    assertAllHaveTheRun();
    assertThat(node("n1").client().clusterStatus().nodes()).hasSize(2);
  }
}

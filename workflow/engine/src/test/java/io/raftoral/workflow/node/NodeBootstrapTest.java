package io.raftoral.workflow.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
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
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lost disks, reused names and changed addresses, on real workflow nodes. */
class NodeBootstrapTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final WorkflowType<Integer, Integer> TWICE =
      WorkflowType.of("twice", 1, Integer.class, Integer.class, (context, n) -> 2 * n);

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
    initial.forEach(name -> start(builder(name).peers(peers).bootstrap(BootstrapPolicy.ALL)));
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
        .forEach(
            node ->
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
  void wipedMajorityOfInitialMembersCatchesUpAfterTheThirdHasRestarted() {
    bootstrapAndAddNodes(List.of("n1", "n2", "n3"), "n4", "n5");
    node("n3").kill();
    List.of("n1", "n2").forEach(this::wipe);
    List.of("n1", "n2").forEach(name -> start(builder(name).peers(peers).bootstrapWait(DEADLINE)));
    await().atMost(DEADLINE).until(() -> Files.exists(root.resolve("n1/roster")));
    start(builder("n3").peers(peers));
    assertAllHaveTheRun();
  }

  @Test
  void mistakenBootstrapStopsForGoodWhenTheOriginalClusterReturns() {
    bootstrapAndAddNodes(List.of("n1"), "n2", "n3");
    killNodes();
    wipe("n1");
    RaftoralNode wronglyBootstrappedNode = start(builder("n1").peers(peers));
    wronglyBootstrappedNode.client().start(TWICE, "lost", 1).result();
    List.of("n2", "n3").forEach(name -> start(builder(name).join(peers)));
    await()
        .atMost(DEADLINE)
        .untilAsserted(
            () ->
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
}

package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Makes a deployment mistake on real nodes, follows the advice, and checks the ledger. */
class OperatorMistakesIT {
  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final List<String> ALL = List.of("n1", "n2", "n3");
  private static final WorkflowType<String, String> PING =
      WorkflowType.of("ping", 1, String.class, String.class, (_, text) -> text);

  @TempDir private Path root;
  private final Map<String, RaftoralNode> nodes = new TreeMap<>();
  private final Map<String, String> addresses = new TreeMap<>();
  private final List<String> acknowledged = new ArrayList<>();

  /** The charged orders by operation key, as a payment provider keeps them. */
  private final Map<String, String> charges = new ConcurrentHashMap<>();

  private final WorkflowType<String, String> checkout =
      WorkflowType.of(
          "checkout",
          1,
          String.class,
          String.class,
          (context, order) ->
              context
                  .sideEffect(
                      "charge",
                      String.class,
                      effect -> charges.computeIfAbsent(effect.operationKey(), _ -> order))
                  .withTimeout(Duration.ofMinutes(10))
                  .call());

  @AfterEach
  void killNodes() {
    nodes.values().forEach(RaftoralNode::kill);
  }

  private String address(String name) {
    return addresses.computeIfAbsent(name, _ -> "127.0.0.1:" + FreePorts.next());
  }

  private NodeBuilder builder(String name) {
    return Raftoral.node(name)
        .listen(address(name))
        .dataDir(root.resolve(name))
        .owners(Owners.EVERY_NODE)
        .avoidSlowNodes(true)
        .clientTimeout(DEADLINE)
        .register(checkout)
        .register(PING);
  }

  private NodeBuilder oneOfThree(String name) {
    return builder(name)
        .peers(
            ALL.stream().map(peer -> peer + "=" + address(peer)).collect(Collectors.joining(",")));
  }

  private void start(NodeBuilder builder) {
    RaftoralNode node = builder.start();
    nodes.put(node.name(), node);
  }

  private void startAlone() {
    start(builder("n1").peers("n1=" + address("n1")));
  }

  private void startThree() {
    ALL.forEach(name -> start(oneOfThree(name)));
    ALL.forEach(this::order);
  }

  private RaftoralNode node(String name) {
    return Objects.requireNonNull(nodes.get(name));
  }

  private void moveAside(String name) throws IOException {
    node(name).close();
    Files.move(root.resolve(name), Files.createTempDirectory(root, "aside").resolve(name));
  }

  private void joinWithANewDirectory(String name) throws IOException {
    moveAside(name);
    start(builder(name).join(address("n1")));
    eventually(() -> assertThat(node(name).status().role()).isNotEqualTo("learner"));
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(DEADLINE).untilAsserted(assertion);
  }

  private String warnings() {
    return nodes.values().stream()
        .flatMap(node -> node.status().warnings().stream())
        .toList()
        .toString();
  }

  private void order(String name) {
    String id = "order-" + acknowledged.size();
    node(name).client().start(checkout, id, id).result();
    acknowledged.add(id);
  }

  private void assertUnknown(String name, String id) {
    assertThatThrownBy(() -> node(name).client().describe(id))
        .isInstanceOfSatisfying(
            RefusedException.class,
            e -> assertThat(e.code()).isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW));
  }

  /** Every node takes new orders and knows all earlier ones, and repeating them charges nothing. */
  private void assertExactLedger() {
    for (String name : ALL) {
      order(name);
      for (String id : acknowledged) {
        assertThat(node(name).client().describe(id).summary().status())
            .isEqualTo(RunStatus.COMPLETED);
        node(name).client().start(checkout, id, id).result();
      }
    }
    assertThat(charges.values()).containsExactlyInAnyOrderElementsOf(acknowledged);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void peersAreEditedFromOneNodeToThree(boolean requiresAll) throws IOException {
    startAlone();
    order("n1");
    node("n1").close();
    assertThatThrownBy(() -> start(oneOfThree("n1")))
        .hasMessageContainingAll("Keep this directory", "second cluster", "cluster add", "join");
    List<String> added = List.of("n2", "n3");
    added.forEach(name ->
        start(
            oneOfThree(name)
                .bootstrap(requiresAll ? BootstrapPolicy.ALL : BootstrapPolicy.MAJORITY)));

    if (requiresAll) {
      startAlone();
      added.forEach(name ->
          eventually(() -> assertThat(node(name).health().failure()).contains("cluster add")));
    } else {
      added.forEach(name -> node(name).client().start(PING, "second-cluster", "").result());
      startAlone();
      for (String name : ALL) {
        eventually(() ->
            assertThat(node(name).health().problems().toString())
                .contains("two clusters", "aside", "join"));
      }
    }

    added.forEach(name -> node(name).close());
    for (String name : added) {
      node("n1").client().addNode(name, address(name));
      joinWithANewDirectory(name);
    }
    assertExactLedger();
    eventually(() -> assertThat(warnings()).doesNotContain("two clusters"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stagingClaimsToBeAMemberWhichThenRestarts(boolean copiedDisk) throws IOException {
    startThree();
    Path copy = root.resolve("staging");
    if (copiedDisk) {
      node("n3").kill();
      try (Stream<Path> files = Files.walk(root.resolve("n3"))) {
        for (Path file : files.toList()) {
          Files.copy(file, copy.resolve(root.resolve("n3").relativize(file)));
        }
      }
      start(oneOfThree("n3"));
      order("n3");
    }
    NodeBuilder staging =
        oneOfThree("n3")
            .listen(address("staging"))
            .dataDir(copy)
            .clientTimeout(Duration.ofSeconds(5));
    try (RaftoralNode first = staging.start()) {
      eventually(() -> assertThat(warnings()).contains("second process at " + address("staging")));
      assertThatThrownBy(() -> first.client().start(checkout, "test", "test"))
          .isInstanceOf(RefusedException.class);
      eventually(() -> assertThat(copy.resolve("duplicate")).exists());
    }

    node("n3").close();
    try (RaftoralNode _ = staging.start()) {
      eventually(() ->
          assertThat(node("n1").status().warnings().toString()).contains("n3 is not connected"));
      order("n1");
      moveAside("n3");
      start(oneOfThree("n3"));
      assertExactLedger();
    }
  }

  @Test
  void shorterRetentionAppliesOnlyWhenAllVotersHaveIt() {
    Duration brief = Duration.ofSeconds(1);
    start(oneOfThree("n1").retention(brief));
    start(oneOfThree("n2").retention(brief));
    start(
        oneOfThree("n3")
            .retention(Duration.ofDays(30))
            .retention("ping", brief)
            .electionTimeout(Duration.ofMillis(1_200)));
    eventually(() -> assertThat(warnings()).contains("PT720H on n3"));
    if (node("n3").health().leads()) {
      node("n3").transferLeadership();
    }
    order("n1");
    node("n1").client().start(PING, "later", "");
    eventually(() -> assertUnknown("n1", "later"));
    assertExactLedger();
    eventually(() -> assertThat(warnings()).contains("the longest period", "electionTimeout"));

    node("n3").close();
    start(oneOfThree("n3").retention(brief));
    eventually(() -> assertUnknown("n1", acknowledged.getFirst()));
    eventually(() -> assertThat(warnings()).doesNotContain("must be the same"));
  }

  private void followTheAdviceOfTheRefusedThirdNode() throws IOException {
    eventually(() ->
        assertThat(node("n3").status().warnings().toString())
            .contains("directory aside, and start it with join"));
    assertThat(node("n3").health().leader()).isNull();
    joinWithANewDirectory("n3");
    assertExactLedger();
  }

  @Test
  void backupIsRestoredOnOneLiveMember() throws IOException {
    startThree();
    Path backup = root.resolve("backup");
    node("n1").client().backup(backup, false);
    order("n1");
    moveAside("n3");
    oneOfThree("n3").restoreId("test").restore(backup);
    start(oneOfThree("n3"));

    followTheAdviceOfTheRefusedThirdNode();
  }

  @Test
  void backupIsRestoredAgainOnTwoNodes() throws IOException {
    startAlone();
    order("n1");
    Path backup = root.resolve("backup");
    node("n1").client().backup(backup, false);
    moveAside("n1");
    ALL.forEach(name -> oneOfThree(name).restoreId("first").restore(backup));
    ALL.forEach(name -> start(oneOfThree(name)));
    node("n3").client().recovery().resumeExcept(List.of());
    node("n3").client().start(PING, "discarded", "").result();
    killNodes();
    for (String name : List.of("n1", "n2")) {
      moveAside(name);
      oneOfThree(name).restoreId("second").restore(backup);
    }
    ALL.reversed().forEach(name -> start(oneOfThree(name)));
    node("n1").client().recovery().resumeExcept(List.of());

    followTheAdviceOfTheRefusedThirdNode();
    assertUnknown("n3", "discarded");
  }
}

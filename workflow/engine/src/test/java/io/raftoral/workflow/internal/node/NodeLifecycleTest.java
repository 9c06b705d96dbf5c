package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Startup, startup failures and shutdown of a single node. */
@Timeout(60)
class NodeLifecycleTest {
  private static final WorkflowType<Integer, Integer> TWICE =
      WorkflowType.of("twice", 1, Integer.class, Integer.class, (context, n) -> 2 * n);

  @TempDir private Path directory;

  private NodeBuilder singleNode() {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve("n1"))
        .electionTimeout(Duration.ofMillis(200))
        .register(TWICE);
  }

  @Test
  void aSingleNodeServesOnAnEphemeralPort() {
    try (RaftoralNode node = singleNode().start();
        RaftoralClient remote =
            RaftoralClient.connect(List.of(node.address()), TestCluster.MAX_WAIT)) {
      assertThat(node.name()).isEqualTo("n1");
      assertThat(node.address()).startsWith("127.0.0.1:").doesNotEndWith(":0");
      assertThat(remote.start(TWICE, "a", 21).result()).isEqualTo(42);
      assertThat(node.client().start(TWICE, "b", 4).result()).isEqualTo(8);
      assertThat(node.status().address()).isEqualTo(node.address());
      assertThat(node.status().active()).isTrue();
      assertThat(node.status().leader()).isEqualTo("n1");
    }
  }

  @Test
  void aSecondCloseWaitsForTheFirstExceptOnTheNodesOwnThreads() throws InterruptedException {
    CompletableFuture<RaftoralNode> closing = new CompletableFuture<>();
    CompletableFuture<Boolean> listenerHasClosed = new CompletableFuture<>();
    CompletableFuture<Boolean> release = new CompletableFuture<>();
    NodeListener holdsUpTheShutdown =
        new NodeListener() {
          @Override
          public void activated(String node, long term) {
            closing.join().close();
            listenerHasClosed.complete(true);
            release.join();
          }
        };
    RaftoralNode node = singleNode().listener(holdsUpTheShutdown).start();
    assertThat(node.client().start(TWICE, "a", 1).result()).isEqualTo(2);
    Thread first = Thread.ofPlatform().start(node::close);
    await()
        .untilAsserted(() ->
            assertThatThrownBy(node.client()::clusterStatus)
                .isInstanceOf(NodeStoppedException.class));
    closing.complete(node);
    listenerHasClosed.join();

    CompletableFuture<Boolean> returnedAfterRelease = new CompletableFuture<>();
    Thread second =
        Thread.ofPlatform()
            .name("n1-shutdown")
            .start(() -> {
              node.close();
              returnedAfterRelease.complete(release.isDone());
            });
    await().until(() -> !second.isAlive() || second.getState() == Thread.State.WAITING);
    release.complete(true);

    assertThat(returnedAfterRelease.join()).isTrue();
    singleNode().start().close();
    first.join();
  }

  @Test
  void aClientCanBeMadeBeforeItsNodeStarts() {
    NodeBuilder builder = singleNode();
    RaftoralClient client = builder.client();
    assertThatThrownBy(client::clusterStatus)
        .isInstanceOf(NodeStoppedException.class)
        .hasMessageContaining("not started");
    for (int i = 0; i < 2; i++) {
      try (RaftoralNode node = builder.start()) {
        assertThat(client.start(TWICE, "run " + i, 21).result()).isEqualTo(42);
        assertThat(node.health().leads()).isTrue();
      }
      assertThatThrownBy(client::clusterStatus)
          .isInstanceOf(NodeStoppedException.class)
          .hasMessageContaining("closed");
    }
  }

  /** A workflow whose constructor argument comes from an injector. */
  @DistributedWorkflow
  public static class Greeting {
    private final AtomicReference<String> word;

    /** All runs share the injected instance. */
    public Greeting(AtomicReference<String> word) {
      this.word = word;
    }

    /** Greets. */
    public String run(String whom) {
      return greet(whom);
    }

    @SideEffect(timeout = "10m")
    private String greet(String whom) {
      return word.get() + ", " + whom;
    }
  }

  @Test
  void anInjectorSuppliesConstructorArguments() {
    NodeBuilder builder =
        singleNode()
            .dependencies(
                parameter -> new AtomicReference<>("a " + parameter.getType().getSimpleName()))
            .register(Greeting.class);
    try (RaftoralNode node = builder.start()) {
      assertThat(node.client().start(Greeting::run, "g", "you").result())
          .isEqualTo("a AtomicReference, you");
    }
  }

  @Test
  @Tag("long")
  void acknowledgedWritesSurviveKillAndClose() {
    for (int i = 0; i < 3; i++) {
      RaftoralNode node = singleNode().start();
      assertThat(node.client().start(TWICE, "run " + i, i).result()).isEqualTo(2 * i);
      for (int before = 0; before < i; before++) {
        assertThat(node.client().handle("run " + before, Integer.class).result())
            .isEqualTo(2 * before);
      }
      if (i % 2 == 0) {
        node.kill();
      } else {
        node.close();
      }
    }
  }

  @Test
  void stoppingTwiceIsHarmlessAndAStoppedNodeSaysSo() {
    RaftoralNode node = singleNode().start();
    node.close();
    node.close();
    node.kill();
    assertThatThrownBy(node::status)
        .isInstanceOf(NodeStoppedException.class)
        .hasMessage("node n1 was closed");
    assertThatThrownBy(() -> node.client().clusterStatus())
        .isInstanceOf(NodeStoppedException.class);
  }

  @Test
  void aPortInUseIsNamedAndNothingStaysOpen() throws IOException {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String usedAddress = "127.0.0.1:" + other.getLocalPort();
      assertThatThrownBy(() -> singleNode().listen(usedAddress).start())
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining(usedAddress);
    }
    singleNode().start().close();
  }

  @Test
  void aDirectoryBelongsToOneNodeAtATime() {
    try (RaftoralNode node = singleNode().start()) {
      assertThatThrownBy(() -> singleNode().start())
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining(directory.resolve("n1").toString());
      assertThat(node.client().start(TWICE, "unharmed", 1).result()).isEqualTo(2);
    }
  }

  @Test
  void aDirectoryOfAnotherNodeOrClusterOrOfOtherPeersIsRefused() {
    singleNode().start().close();
    assertThatThrownBy(() -> singleNode().cluster("other").start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("raftoral")
        .hasMessageContaining("other");
    NodeBuilder n2 =
        Raftoral.node("n2")
            .listen("127.0.0.1:0")
            .peers("n2=127.0.0.1:0")
            .dataDir(directory.resolve("n1"));
    assertThatThrownBy(n2::start)
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("n1")
        .hasMessageContaining("n2");
    List<Integer> ports = FreePorts.find(2);
    String twoPeers = "n1=127.0.0.1:" + ports.get(0) + ",n2=127.0.0.1:" + ports.get(1);
    assertThatThrownBy(
            () -> singleNode().listen("127.0.0.1:" + ports.get(0)).peers(twoPeers).start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("members");
    singleNode().start().close();
  }

  @Test
  void anInvalidDirectoryPathIsRejected() throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "x");
    assertThatThrownBy(() -> singleNode().dataDir(file).start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(file.toString());
    assertThatThrownBy(() -> singleNode().dataDir(file.resolve("below")).start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(file.toString());
    Path foreign = Files.createDirectory(directory.resolve("foreign"));
    Files.writeString(foreign.resolve("letter.txt"), "x");
    assertThatThrownBy(() -> singleNode().dataDir(foreign).start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(foreign.toString());
    assertThat(foreign.resolve("letter.txt")).hasContent("x");
  }

  @Test
  @Tag("long")
  void aNodeThatFailedTellsItsListenerAndItsClientsWhy() throws Exception {
    CompletableFuture<Throwable> reported = new CompletableFuture<>();
    NodeListener listener =
        new NodeListener() {
          @Override
          public void failed(String node, Throwable cause) {
            reported.complete(cause);
          }
        };
    try (RaftoralNode node = singleNode().listener(listener).start();
        RaftoralClient remote =
            RaftoralClient.connect(List.of(node.address()), Duration.ofSeconds(2))) {
      node.client().start(TWICE, "a", 1).result();
      IllegalStateException cause = new IllegalStateException("the disk is gone");
      ((RunningNode) node).onFailure(cause);
      assertThat(reported.get(60, TimeUnit.SECONDS)).isSameAs(cause);
      assertThatThrownBy(() -> node.client().describe("a"))
          .isInstanceOf(NodeStoppedException.class)
          .hasMessageContaining("the disk is gone");
      RefusedException refused =
          catchThrowableOfType(RefusedException.class, () -> remote.describe("a"));
      assertThat(refused.code()).isEqualTo(RefusedException.Code.UNAVAILABLE);
      assertThat(refused).hasMessageContaining("the disk is gone");
    }
    RaftoralNode again = singleNode().start();
    assertThat(again.client().handle("a", Integer.class).result()).isEqualTo(2);
    again.close();
  }

  @Test
  void aListenerThatThrowsDoesNoHarm() {
    NodeListener listener =
        new NodeListener() {
          @Override
          public void checkpointApplied(String node, String workflowId, long position, long term) {
            throw new IllegalStateException("thrown by the test");
          }
        };
    try (RaftoralNode node = singleNode().listener(listener).start()) {
      assertThat(node.client().start(TWICE, "a", 1).result()).isEqualTo(2);
    }
  }

  @Test
  void anEarlyClientReadsValuesWithTheCodecAndStoreThatAreSetLater(@TempDir Path objects) {
    var repeat =
        WorkflowType.of("repeat", 1, Integer.class, String.class, (_, count) -> "x".repeat(count));
    NodeBuilder builder = singleNode().register(repeat);
    RaftoralClient client = builder.client().strict();
    builder
        .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32])))
        .payloadStore(PayloadStore.of(ObjectStore.directory(objects)));
    try (RaftoralNode _ = builder.start()) {
      assertThat(client.start(repeat, "small", 2).result()).isEqualTo("xx");
      assertThat(client.start(repeat, "large", 500_000).result().length()).isEqualTo(500_000);
    }
  }
}

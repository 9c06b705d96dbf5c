package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node that is given only a data directory. */
@Timeout(120)
class SoleNodeTest {
  private static final WorkflowType<String, String> WAIT =
      WorkflowType.of(
          "wait", 1, String.class, String.class, (run, in) -> in + run.receive("go", String.class));

  @TempDir private Path root;

  private NodeBuilder in(String directory, NodeBuilder builder) {
    return builder
        .dataDir(root.resolve(directory))
        .electionTimeout(Duration.ofMillis(500))
        .register(WAIT);
  }

  @Test
  void aPartialConfigurationNamesEverythingThatIsMissing() {
    assertThatThrownBy(Raftoral.node()::start).hasMessageStartingWith("dataDir is not set");
    assertThatThrownBy(Raftoral.node().listen("127.0.0.1:0")::start)
        .hasMessageContainingAll("name is not set", "peers is not set", "dataDir is not set");
    assertThatThrownBy(in("n1", Raftoral.node("n1"))::start)
        .hasMessageContainingAll("peers is not set", "listen is not set");
  }

  @Test
  @Tag("long")
  void twoOfThemShareAMachine() {
    try (RaftoralNode one = in("one", Raftoral.node()).start();
        RaftoralNode two = in("two", Raftoral.node()).start()) {
      assertThat(one.address()).startsWith("127.0.0.1:").isNotEqualTo(two.address());
    }
  }

  @Test
  @Tag("long")
  void theDirectoryOfAnInitialMemberOfThreeIsRefused() {
    String own = "127.0.0.1:" + FreePorts.next();
    String peers =
        "n1=" + own + ",n2=127.0.0.1:" + FreePorts.next() + ",n3=127.0.0.1:" + FreePorts.next();
    in("n1", Raftoral.node("n1")).listen(own).peers(peers).start().close();

    assertThatThrownBy(in("n1", Raftoral.node())::start).hasMessageContaining("[n1, n2, n3]");
  }

  @Test
  @Tag("long")
  void itGrowsToThreeAndThenNeedsItsSettings() {
    for (int start = 0; start < 2; start++) {
      try (RaftoralNode alone = in("n1", Raftoral.node()).start()) {
        alone.client().start(WAIT, "w", "kept");
      }
    }
    String first = "127.0.0.1:" + FreePorts.next();
    try (RaftoralNode n1 =
        in("n1", Raftoral.node("n1")).listen(first).peers("n1=" + first).start()) {
      n1.client().updateAddress("n1", first);
      try (RaftoralNode n2 = join(n1, "n2");
          RaftoralNode _ = join(n1, "n3")) {
        n1.close(Duration.ZERO);
        n2.client().handle("w").signal("go", "!");
        assertThat(n2.client().handle("w", String.class).result()).isEqualTo("kept!");
      }
    }

    assertThatThrownBy(in("n1", Raftoral.node())::start).hasMessageContaining("[n1, n2, n3]");
    assertThatThrownBy(in("n2", Raftoral.node())::start).hasMessageContaining("node n2");
  }

  private RaftoralNode join(RaftoralNode member, String name) {
    String address = "127.0.0.1:" + FreePorts.next();
    member.client().addNode(name, address);
    RaftoralNode node =
        in(name, Raftoral.node(name)).listen(address).join(member.address()).start();
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(RefusedException.class)
        .untilAsserted(() -> member.client().promoteNode(name));
    return node;
  }
}

package io.raftoral.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Signal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/production.md on real sockets and disks. */
@Timeout(120)
@Tag("long")
class LayoutsTest {
  private static final TaskType<String, String> RENDER =
      TaskType.of("render", String.class, String.class)
          .withRetry(RetryPolicy.exponential(5, Duration.ofMillis(100)));
  private static final List<String> NAMES = List.of("n1", "n2", "n3");

  @DistributedWorkflow
  public static class Invoicing {
    private boolean approved;

    public String run(boolean rendered) {
      Workflow.await(() -> approved);
      return rendered
          ? Workflow.task(RENDER, "invoice").withTimeout(Duration.ofMinutes(1)).call()
          : "sent";
    }

    @Signal
    public void approve() {
      approved = true;
    }
  }

  private final Map<String, String> ports = new HashMap<>();
  private final List<RaftoralNode> nodes = new ArrayList<>();
  @TempDir private Path disk;

  @AfterEach
  void stop() {
    nodes.forEach(RaftoralNode::close);
  }

  private String address(String name) {
    return ports.computeIfAbsent(name, _ -> "127.0.0.1:" + FreePorts.next());
  }

  private NodeBuilder node(String name) {
    return Raftoral.node(name).cluster("shop").listen(address(name)).dataDir(disk.resolve(name));
  }

  private void startThreeNodes() {
    String peers =
        NAMES.stream().map(name -> name + "=" + address(name)).collect(Collectors.joining(","));
    for (String name : NAMES) {
      RaftoralNode node =
          node(name).peers(peers).owners(Owners.EVERY_NODE).register(Invoicing.class).start();
      nodes.add(node);
    }
  }

  private static String approve(RaftoralClient client, String id) {
    client.find(Invoicing.class, id).signal(Invoicing::approve);
    return client.handle(id, String.class).result();
  }

  @Test
  void oneNodeIsRecoveredFromItsStandby() {
    RaftoralNode primary =
        node("n1").peers("n1=" + address("n1")).register(Invoicing.class).start();
    primary.client().addNode("dr1", address("dr1"), false);
    RaftoralNode standby = node("dr1").join(address("n1")).standby(true).start();
    nodes.addAll(List.of(primary, standby));
    primary.client().start(Invoicing::run, "i", false);
    standby.client().describe("i"); // A read waits until the node has caught up.
    primary.close();

    standby.client().backup(disk.resolve("backup"), true);
    NodeBuilder replacement = node("r1").peers("r1=" + address("r1")).register(Invoicing.class);
    replacement.restoreId("test").restore(disk.resolve("backup"));
    try (RaftoralNode restored = replacement.start()) {
      restored.client().recovery().resumeExcept(List.of());
      assertThat(approve(restored.client(), "i")).isEqualTo("sent");
    }
  }

  @Test
  void threeEmbeddedNodesContinueWithoutARunsOwner() {
    startThreeNodes();
    RaftoralClient first = nodes.getFirst().client();
    first.start(Invoicing::run, "i", false);
    nodes
        .remove(
            NAMES.indexOf(
                await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> String.valueOf(first.describe("i").owner()), NAMES::contains)))
        .close();
    assertThat(approve(nodes.getFirst().client(), "i")).isEqualTo("sent");
  }

  @Test
  void clientsAndWorkersScaleToZeroAndBack() {
    startThreeNodes();
    List<String> addresses = NAMES.stream().map(this::address).toList();
    for (int instance = 0; instance < 3; instance++) {
      RaftoralClient client = RaftoralClient.connect(addresses, Duration.ofSeconds(30));
      Worker worker = client.worker().handle(RENDER, (name, effect) -> name + ".pdf").start();
      try (client;
          worker) {
        client.start(Invoicing::run, "i" + instance, true);
        if (instance > 0) {
          assertThat(approve(client, "i" + (instance - 1))).isEqualTo("invoice.pdf");
        }
      }
    }
  }
}

package io.raftoral.workflow.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.VariableCondition;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.Certificates;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.RemoteClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches and transfers of large values on a real node. */
class LargeValueRequestsTest {
  record Order(String notes, String customer, boolean tagged) {}

  private static final WorkflowType<Order, String> ORDER =
      WorkflowType.<Order, String>of(
              "order",
              1,
              Order.class,
              String.class,
              (context, order) -> {
                if (order.tagged()) {
                  context.replicated("tag", String.class, "").set(order.notes());
                }
                return "";
              })
          .withSearchable("customer", "tag");
  private static final TaskType<String, String> ECHO =
      TaskType.of("echo", String.class, String.class).withTimeout(Duration.ofDays(1));
  private static final WorkflowType<Integer, String> TASK =
      WorkflowType.of(
          "task",
          1,
          Integer.class,
          String.class,
          (context, size) ->
              context.task(ECHO, "x".repeat(size)).withRetry(RetryPolicy.NONE).call());
  private static final String LARGE = "x".repeat(2_000);

  @TempDir private Path data;
  @TempDir private Path objects;

  private RaftoralNode start() {
    return builder().start();
  }

  private NodeBuilder builder() {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(data)
        .clientTimeout(Duration.ofMinutes(1))
        .payloadStore(PayloadStore.of(ObjectStore.directory(objects)).withThresholdBytes(1024))
        .register(ORDER)
        .register(TASK);
  }

  private static RunFilter where(String name, String value) {
    return RunFilter.ALL.where(name, VariableCondition.Comparison.EQUAL, '"' + value + '"');
  }

  private static List<String> search(RaftoralClient client, RunSearch search) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> client.search(search), page -> page.index().complete())
        .matches()
        .stream()
        .map(match -> match.run().workflowId())
        .toList();
  }

  @Test
  @Tag("long")
  void theSizeOfAValueDoesNotChangeWhatASearchFinds() {
    Random random = new Random(1);
    Map<String, Order> orders = new TreeMap<>();
    for (int process = 0; process < 2; process++) {
      try (RaftoralNode node = start()) {
        RaftoralClient client = node.client();
        for (int i = 0; i < 20; i++) {
          Order order =
              new Order(
                  random.nextBoolean() ? LARGE : "",
                  random.nextBoolean() ? "ann" : "bob",
                  random.nextBoolean());
          String id = "o" + orders.size();
          orders.put(id, order);
          client.start(ORDER, id, order).result();
          int kind = random.nextInt(4);
          List<String> found =
              switch (kind) {
                case 0 -> search(client, RunSearch.ALL.withFilter(where("tag", LARGE)));
                case 1 -> search(client, RunSearch.ALL.withFilter(where("customer", "ann")));
                case 2 -> search(client, RunSearch.ALL.withText("ann"));
                default ->
                    client.list(where("customer", "ann")).runs().stream()
                        .map(RunSummary::workflowId)
                        .toList();
              };
          Map<String, Order> expected = new TreeMap<>(orders);
          expected
              .values()
              .removeIf(each ->
                  !(kind == 0
                      ? each.tagged() && each.notes().equals(LARGE)
                      : each.customer().equals("ann")));
          assertThat(found).containsExactlyInAnyOrderElementsOf(expected.keySet());
        }
      }
    }
  }

  @Test
  void aMissingObjectFailsOnlyTheSearchesThatNeedIt() throws IOException {
    try (RaftoralNode node = start()) {
      RaftoralClient client = node.client();
      client.start(ORDER, "small", new Order("", "ann", false)).result();
      client.start(ORDER, "large", new Order(LARGE, "ann", false)).result();
      Files.move(objects.resolve("values"), objects.resolve("lost"));
      RunSearch ann = RunSearch.ALL.withFilter(where("customer", "ann"));
      assertThat(search(client, ann.withIdPrefix("s"))).containsExactly("small");
      assertThatThrownBy(() -> client.search(ann))
          .hasMessageContainingAll("\"large\"", "is missing");
      Files.move(objects.resolve("lost"), objects.resolve("values"));
      assertThat(search(client, ann)).hasSize(2);
    }
  }

  @Test
  void aRelayedValueIsUnchangedAtEveryPartBoundary() {
    try (RaftoralNode node = start();
        RaftoralClient client =
            RaftoralClient.connect(List.of(node.address()), Duration.ofMinutes(1))) {
      Envelopes relayed = ((ProtocolClient) client).withRelayedValues().envelopes();
      for (int bytes : List.of(1, (2 << 20) - 1, 2 << 20, (2 << 20) + 1, 4 << 20)) {
        // Every part begins like an envelope.
        byte[] value = Arrays.copyOf("encrypted(k1:AA)".repeat(1 << 18).getBytes(UTF_8), bytes);
        assertThat(
                Arrays.equals(
                    relayed.open("it", relayed.upload(relayed.uploadPolicy("w"), value)), value))
            .isTrue();
      }
      assertThatThrownBy(() -> relayed.upload("../values", new byte[1], false))
          .hasMessageContaining("malformed tag");
      String tag = relayed.uploadPolicy("w").tag();
      String part = Payloads.text(relayed.upload(tag, new byte[1], false));
      for (Request forged :
          List.of(
              new Request.Upload(tag, List.of(part, part), new byte[2], false),
              new Request.Upload("0".repeat(16), List.of(part), new byte[2], false))) {
        try (Requester raw =
            RemoteClient.requester(
                List.of(HostPort.parse("node", node.address())),
                "",
                Certificates.security(null, false))) {
          assertThatThrownBy(() -> raw.ask(forged, Deadline.afterMs(60_000)))
              .hasMessageContaining("distinct uploads");
        }
      }
    }
  }

  @Test
  @Tag("long")
  void aWorkerAndAClientWithoutTheStoreExchangeLargeValues() {
    try (RaftoralNode node = start();
        RaftoralClient client =
            RaftoralClient.connect(List.of(node.address()), Duration.ofMinutes(1));
        Worker _ = client.worker().handle(ECHO, (input, _) -> input).start()) {
      assertThat(client.start(TASK, "t", 2_200_000).result().length()).isEqualTo(2_200_000);
    }
  }

  @Test
  void aNodeThatHasJustStartedWritesNoValueToAnUnverifiedStore() throws IOException {
    List<Integer> ports = FreePorts.find(2);
    try (RaftoralNode node =
        builder()
            .listen("127.0.0.1:" + ports.getFirst())
            .peers("n1=127.0.0.1:%d,n2=127.0.0.1:%d".formatted(ports.toArray()))
            .clientTimeout(Duration.ofMillis(500))
            .start()) {
      assertThatThrownBy(() -> node.client().start(ORDER, "o", new Order(LARGE, "ann", false)))
          .isInstanceOf(RefusedException.class);
    }
    assertThat(ObjectStore.directory(objects).list("", "", 100))
        .noneMatch(name -> name.contains(LargeValues.tag("", "o")));
  }
}

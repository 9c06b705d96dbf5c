package io.raftoral.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members and workers that lack the cluster's SeaweedFS bucket, or have a mistyped prefix. */
@Timeout(300)
class SharedStoreIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);
  private static final String LARGE = "x".repeat(4_300_000);
  private static final TaskType<String, String> RENDER =
      TaskType.<String, String>of("render", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  @TempDir private Path directory;
  @AutoClose private SeaweedFs server;
  private final List<String> addresses =
      FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
  private final List<RaftoralNode> nodes = new ArrayList<>();
  private final List<String> effects = new CopyOnWriteArrayList<>();
  private final WorkflowType<String, String> type =
      WorkflowType.of(
          "w",
          1,
          String.class,
          String.class,
          (context, _) -> {
            String signal = context.receive("go", String.class);
            if (signal.isEmpty()) {
              return "small";
            }
            String made =
                context
                    .<String>sideEffect(
                        "make",
                        String.class,
                        effect -> {
                          effects.add(effect.node());
                          return LARGE;
                        })
                    .withTimeout(Duration.ofMinutes(1))
                    .withDelivery(Delivery.AT_MOST_ONCE)
                    .call();
            return made.equals(context.task(RENDER, "").call()) ? signal : "altered";
          });
  private @Nullable ValueCodec codec;

  @BeforeEach
  void startBucket() throws IOException {
    server = SeaweedFs.start(directory.resolve("weed"));
  }

  @AfterEach
  void stopNodes() {
    nodes.forEach(RaftoralNode::close);
  }

  private RaftoralNode start(int index, String prefix) {
    NodeBuilder node =
        Raftoral.node("n" + index)
            .listen(addresses.get(index))
            .peers("n0=%s,n1=%s,n2=%s".formatted(addresses.toArray()))
            .bootstrap(BootstrapPolicy.MAJORITY)
            .dataDir(directory.resolve("n" + index))
            .owners(Owners.EVERY_NODE)
            .electionTimeout(Duration.ofSeconds(5))
            .clientTimeout(MAX_WAIT)
            .register(type);
    if (codec != null) {
      node.valueCodec(codec);
    }
    if (!prefix.equals("none")) {
      node.payloadStore(PayloadStore.of(server.store(prefix)));
    }
    nodes.add(node.start());
    return nodes.getLast();
  }

  private static void awaitProblem(RaftoralNode node) {
    await()
        .atMost(MAX_WAIT)
        .untilAsserted(() ->
            assertThat(node.health().problems())
                .extracting(NodeProblem::kind)
                .contains("payload-store"));
  }

  @ParameterizedTest
  @CsvSource({"none,true", "paylaods,false"})
  void aMisconfiguredOwnerAndWorkerCompleteTheRunAndAreReported(String prefix, boolean encrypted)
      throws IOException {
    codec = encrypted ? AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32])) : null;
    RaftoralClient client = start(0, "payloads").client();
    start(1, "payloads");
    RaftoralNode wrong = start(2, prefix);
    awaitProblem(wrong);
    AtomicInteger runs = new AtomicInteger();
    String id =
        await()
            .atMost(MAX_WAIT)
            .until(
                () -> {
                  String next = "w" + runs.incrementAndGet();
                  client.start(type, next, "");
                  return next;
                },
                next -> "n2".equals(client.describe(next).owner()));
    try (RaftoralClient remote =
            RaftoralClient.connect(ClientOptions.of(addresses).withValueCodec(codec));
        Worker _ =
            remote
                .worker()
                .handle(
                    RENDER,
                    (_, _) -> {
                      effects.add("worker");
                      return LARGE;
                    })
                .start()) {
      String signal = LARGE.substring(0, 1_200_000);
      wrong.client().handle(id, String.class).signal("go", signal);
      assertThat(client.handle(id, String.class).result().equals(signal)).isTrue();
    }
    assertThat(effects).containsExactly("n2", "worker");
    assertThat(server.store(prefix).list("values/", "", 1)).isEmpty();
    assertThat(nodes.getFirst().health().problems())
        .extracting(NodeProblem::kind)
        .doesNotContain("payload-store");
    assertThat(
            client.clusterStatus(false).nodes().stream()
                .map(NodeStatus::warnings)
                .toList()
                .toString())
        .contains(
            prefix.equals("none")
                ? "payloadStore must be the same on all members, but is none on n2 and set on n0, n1"
                : "s3://raftoral/paylaods/");

    wrong.client().erase(id);
    assertThat(server.store("payloads").list("", "", 10)).isEmpty();
  }

  @Test
  void withoutAMajorityOnOneStoreOnlyLargeValuesWait() throws IOException {
    RaftoralClient client = start(0, "a").client();
    start(1, "b");
    WorkflowHandle<String> small = client.start(type, "small", "");
    small.signal("go", "");
    assertThat(small.result()).isEqualTo("small");
    try (RaftoralClient remote = RaftoralClient.connect(addresses, MAX_WAIT)) {
      var large = remote.startAsync(type, "large", LARGE.substring(0, 1_200_000));
      nodes.forEach(SharedStoreIT::awaitProblem);
      assertThat(large).isNotDone();
      start(2, "b");
      assertThat(large).succeedsWithin(MAX_WAIT);
    }
    assertThat(server.store("a").list("values/", "", 1)).isEmpty();
    assertThat(server.store("b").list("values/", "", 1)).isNotEmpty();
  }
}

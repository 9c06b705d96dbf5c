package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.testing.FaultProxy;
import io.raftoral.transport.testing.Faults;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients and workers with the default timeouts, behind a slow link and without a store. */
@SuppressWarnings("NullAway.Init") // set before each test
class SlowLinkIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final TaskType<String, Integer> COUNT =
      TaskType.of("count", String.class, Integer.class).withRetry(RetryPolicy.NONE);

  private static final WorkflowType<String, String> ECHO =
      WorkflowType.<String, String>of("echo", 1, String.class, String.class, (_, input) -> input);

  private static final WorkflowType<Integer, Integer> REMOTE =
      WorkflowType.<Integer, Integer>of(
          "remote",
          1,
          Integer.class,
          Integer.class,
          (context, size) -> context.task(COUNT, "x".repeat(size)).withTimeout(PATIENCE).call());

  private RaftoralNode node;
  private FaultProxy link;
  private RaftoralClient client;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    int port = FreePorts.next();
    link = FaultProxy.inFrontOf(port, 1);
    ObjectStore objects =
        ObjectStore.directory(Files.createDirectory(directory.resolve("objects")));
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:" + port)
            .peers("n1=127.0.0.1:" + link.port())
            .dataDir(directory.resolve("n1"))
            .payloadStore(PayloadStore.of(objects))
            .register(ECHO)
            .register(REMOTE)
            .start();
    client = RaftoralClient.connect(List.of("127.0.0.1:" + link.port()), PATIENCE);
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
    link.close();
  }

  private void assertStayedConnected() {
    assertThat(((RunningNode) node).measurements().transport().connectionsRefused()).isEmpty();
  }

  @Test
  void aValueMayTakeLongerThanTheIdleTimeoutInEitherDirection() {
    String value = "x".repeat(900_000);
    link.both(Faults.rate(120_000));

    assertThat(client.start(ECHO, "w", value).result().equals(value)).isTrue();
    assertStayedConnected();
  }

  @Test
  void aWorkerDownloadsManyLargeValuesAtOnce() {
    link.backward(Faults.rate(20_000_000));
    var runs =
        IntStream.range(0, 32)
            .mapToObj(i -> node.client().start(REMOTE, "w" + i, 2_000_000))
            .toList();

    try (Worker _ =
        client.worker().concurrency(32).handle(COUNT, (text, _) -> text.length()).start()) {
      runs.forEach(run -> assertThat(run.result(PATIENCE)).isEqualTo(2_000_000));
    }
    assertStayedConnected();
  }
}

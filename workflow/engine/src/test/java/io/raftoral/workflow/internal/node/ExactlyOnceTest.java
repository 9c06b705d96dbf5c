package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.NettyRequestChannel;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.transport.Security;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.RemoteClient;
import io.raftoral.workflow.internal.spi.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Client requests through any real node take effect exactly once, despite lost responses and leader
 * failures.
 */
@Timeout(120)
class ExactlyOnceTest {
  private static final int REQUESTS = 25;

  /** Adds up updates, and collects signals until one is negative. */
  private static final WorkflowType<Integer, int[]> COLLECTOR =
      WorkflowType.of(
          "collector",
          1,
          Integer.class,
          int[].class,
          (context, start) -> {
            ReplicatedVar<Integer> sum = context.replicated("sum", Integer.class, start);
            context.<Integer, Integer>onUpdate(
                "add", Integer.class, Integer.class, n -> sum.update(before -> before + n));
            List<Integer> received = new ArrayList<>();
            while (true) {
              int value = context.<Integer>receive("value", Integer.class);
              if (value < 0) {
                return received.stream().mapToInt(Integer::intValue).toArray();
              }
              received.add(value);
            }
          });

  /** Continues as new after each signal. */
  private static final WorkflowType<int[], int[]> POLLER =
      WorkflowType.of(
          "poller",
          1,
          int[].class,
          int[].class,
          (context, seen) -> {
            int value = context.<Integer>receive("value", Integer.class);
            if (value < 0) {
              return seen;
            }
            int[] more = Arrays.copyOf(seen, seen.length + 1);
            more[seen.length] = value;
            return context.continueAsNew(more);
          });

  @TempDir private Path directory;

  @Test
  void requestsTakeEffectOnceThoughTheirAnswersAreLost() {
    AtomicInteger requestCount = new AtomicInteger();
    try (TestCluster cluster = new TestCluster(directory, 3, COLLECTOR, POLLER).startAll();
        RaftoralClient client =
            RemoteClient.connect(
                ClientOptions.of(cluster.addresses()).withTimeout(TestCluster.MAX_WAIT),
                address -> new LossyChannel(address, requestCount))) {
      cluster.leader();
      assertEachRequestTakesEffectOnce(client, "lossy");
      WorkflowHandle<String> ended = client.start("collector", "terminated", "0");
      ended.terminate("because");
      assertThat(ended.describe().summary().status()).isEqualTo(RunStatus.TERMINATED);
      assertThat(
              client.list(RunFilter.ALL).runs().stream()
                  .filter(run -> run.type().equals("collector")))
          .hasSize(2);
    }
  }

  /** A channel that drops every second response after the node has executed the request. */
  private static final class LossyChannel implements RequestChannel {
    private final RequestChannel node;
    private final AtomicInteger requestCount;

    LossyChannel(HostPort address, AtomicInteger requestCount) {
      node =
          NettyRequestChannel.connect(address.host(), address.port(), "", Security.loopbackOnly());
      this.requestCount = requestCount;
    }

    @Override
    public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
      boolean lost = requestCount.getAndIncrement() % 2 == 0;
      return node.request(body, timeout)
          .thenCompose(answer ->
              lost
                  ? CompletableFuture.failedFuture(
                      new RequestFailedException(Reason.CONNECTION_LOST, "cut by the test", true))
                  : CompletableFuture.completedFuture(answer));
    }

    @Override
    public void close() {
      node.close();
    }
  }

  @Test
  @Tag("long")
  void requestsThroughEveryNodeTakeEffectOnceWhileLeadersDie() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, COLLECTOR, POLLER).startAll()) {
      cluster.leader();
      List<CompletableFuture<Void>> clients = new ArrayList<>();
      for (String address : cluster.addresses()) {
        clients.add(
            CompletableFuture.runAsync(
                () -> {
                  // Each client connects to only one node, which is killed from time to time.
                  try (RaftoralClient client =
                      RaftoralClient.connect(List.of(address), TestCluster.MAX_WAIT)) {
                    assertEachRequestTakesEffectOnce(client, "through " + address);
                  }
                },
                Thread::startVirtualThread));
      }
      CompletableFuture<Void> all =
          CompletableFuture.allOf(clients.toArray(CompletableFuture[]::new));
      int killed = 0;
      while (!all.isDone()) {
        RaftoralNode leader = cluster.leader();
        cluster.kill(leader);
        killed++;
        cluster.leader();
        cluster.start(leader.name());
      }
      all.get(60, TimeUnit.SECONDS);
      assertThat(killed).isPositive();
    }
  }

  private static void assertEachRequestTakesEffectOnce(RaftoralClient client, String prefix) {
    String collector = prefix + " collector";
    String poller = prefix + " poller";
    withRetries(() -> client.start("collector", collector, "1"));
    withRetries(() -> client.start("poller", poller, "[]"));
    for (int i = 1; i <= REQUESTS; i++) {
      String json = Integer.toString(i);
      String requestId = "request " + i;
      withRetries(() -> signal(client, collector, requestId, json));
      withRetries(() -> signal(client, poller, requestId, json));
      String sum = withRetries(() -> client.update(collector, "add", requestId + " u", "1"));
      assertThat(sum).isEqualTo(Integer.toString(i + 1));
      assertThat(withRetries(() -> client.query(collector, "sum", "null"))).isEqualTo(sum);
    }
    withRetries(() -> client.start("poller", poller, "[]"));
    withRetries(() -> signal(client, collector, "last", "-1"));
    withRetries(() -> signal(client, poller, "last", "-1"));
    int[] expected = IntStream.rangeClosed(1, REQUESTS).toArray();
    assertThat(withRetries(() -> client.handle(collector, int[].class).result()))
        .containsExactly(expected);
    assertThat(withRetries(() -> client.handle(poller, int[].class).result()))
        .containsExactly(expected);
  }

  private static boolean signal(RaftoralClient client, String id, String requestId, String json) {
    client.signal(id, "value", requestId, json);
    return true;
  }

  /** Retries a request with the same IDs after an unknown outcome or a retryable rejection. */
  private static <T> T withRetries(Supplier<T> request) {
    long endNanos = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    while (true) {
      try {
        return request.get();
      } catch (RaftoralException e) {
        boolean retryable =
            e instanceof RequestOutcomeUnknownException
                || e instanceof RefusedException refused && refused.retryable();
        if (!retryable || System.nanoTime() > endNanos) {
          throw e;
        }
      }
    }
  }
}

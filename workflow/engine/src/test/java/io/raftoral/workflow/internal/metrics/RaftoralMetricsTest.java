package io.raftoral.workflow.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.search.MeterNotFoundException;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class RaftoralMetricsTest {
  private static final WorkflowType<Integer, Integer> ORDER =
      WorkflowType.of(
          "order",
          1,
          Integer.class,
          Integer.class,
          (run, failures) ->
              run.sideEffect(
                      "charge",
                      Integer.class,
                      call -> {
                        if (call.attempt() <= failures) {
                          throw new IOException("no answer");
                        }
                        return call.attempt();
                      })
                  .withTimeout(Duration.ofMinutes(10))
                  .withRetry(RetryPolicy.exponential(2, Duration.ofMillis(1)))
                  .call());

  private static final Duration MAX_WAIT = Duration.ofSeconds(60);

  @TempDir private Path directory;

  /** Spring Boot uses a composite registry when there are several backends. */
  private final CompositeMeterRegistry registry =
      new CompositeMeterRegistry().add(new SimpleMeterRegistry());

  private RaftoralNode startNodeWithMetrics() {
    RaftoralNode node =
        Raftoral.node("n1")
            .cluster("shop")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(ORDER)
            .start();
    new RaftoralMetrics(node).bindTo(registry);
    return node;
  }

  private Timer timer(String name, String... tags) {
    return registry.get(name).tags("cluster", "shop", "node", "n1").tags(tags).timer();
  }

  private void awaitCount(int atLeast, String name, String... tags) {
    awaitMeter()
        .untilAsserted(() -> assertThat(timer(name, tags).count()).isGreaterThanOrEqualTo(atLeast));
  }

  @Test
  void timersTellRunsEffectsAndRequestsApart() {
    try (RaftoralNode node = startNodeWithMetrics()) {
      assertThat(node.client().start(ORDER, "o-1", 0).result()).isEqualTo(1);
      assertThat(node.client().start(ORDER, "o-2", 1).result()).isEqualTo(2);
      assertThatThrownBy(() -> node.client().start(ORDER, "o-3", 2).result())
          .isInstanceOf(WorkflowFailedException.class);

      awaitCount(2, "raftoral.engine.run", "type", "order", "status", "completed");
      awaitCount(1, "raftoral.engine.run", "type", "order", "status", "failed");
      awaitCount(
          2, "raftoral.engine.effect", "type", "order", "effect", "charge", "outcome", "completed");
      awaitCount(
          3, "raftoral.engine.effect", "type", "order", "effect", "charge", "outcome", "failed");
      awaitCount(3, "raftoral.client.request", "operation", "start", "outcome", "ok");
      awaitCount(1, "raftoral.client.request", "operation", "result", "outcome", "failed");
      awaitCount(1, "raftoral.log.fsync");
      awaitCount(1, "raftoral.raft.commit");
      assertThat(registry.getMeters())
          .allSatisfy(meter ->
              assertThat(meter.getId().toString())
                  .as("no tag contains a workflow ID")
                  .doesNotContain("o-1"));
    }
  }

  /** Some meters are registered on first use, possibly after the client has its response. */
  private static ConditionFactory awaitMeter() {
    return await().atMost(MAX_WAIT).ignoreException(MeterNotFoundException.class);
  }

  private double gauge(String name) {
    return registry.get(name).tag("queue", "q").gauge().value();
  }

  @Test
  @Tag("long")
  void eachQueueHasMetersIncludingPreexistingQueues() {
    WorkflowType<Integer, Integer> order = ORDER;
    try (RaftoralNode node = startNodeWithMetrics()) {
      node.client().queues().put("q", QueueLimits.atMost(1));
      node.client().queues().pause("q");
      node.client().with(StartOptions.DEFAULT.withQueue("q")).start(order, "o-1", 0);
      awaitMeter().until(() -> gauge("raftoral.queue.waiting") == 1);
      awaitMeter().until(() -> gauge("raftoral.queue.oldest") > 0);
    }
    registry.clear();
    try (RaftoralNode node = startNodeWithMetrics()) {
      assertThat(gauge("raftoral.queue.waiting")).isEqualTo(1);
      assertThat(gauge("raftoral.queue.capacity")).isEqualTo((double) QueueLimits.DEFAULT_WAITING);
      node.client().queues().resume("q");
      awaitMeter().until(() -> registry.get("raftoral.queue.begun").functionCounter().count() == 1);
      awaitMeter()
          .until(() -> gauge("raftoral.queue.running") + gauge("raftoral.queue.oldest") == 0);
    }
  }

  @Test
  void timersHaveBucketsForAggregationAcrossNodes() {
    try (RaftoralNode node = startNodeWithMetrics()) {
      assertThat(node.client().start(ORDER, "o-1", 0).result()).isEqualTo(1);
      awaitCount(1, "raftoral.log.fsync");
      CountAtBucket[] buckets = timer("raftoral.log.fsync").takeSnapshot().histogramCounts();
      assertThat(Arrays.stream(buckets).map(bucket -> bucket.bucket(TimeUnit.MICROSECONDS)))
          .contains(1_000.0, 10_000_000.0);
    }
  }

  @Test
  @Tag("long")
  void aNodeThatIsClosedAndOpenedAgainIsMeasuredAgain() {
    double before;
    try (RaftoralNode node = startNodeWithMetrics()) {
      assertThat(node.client().start(ORDER, "o-1", 0).result()).isEqualTo(1);
      awaitMeter().until(() -> registry.get("raftoral.engine.runs.ended").gauge().value() == 1);
      before = registry.get("raftoral.raft.term").gauge().value();
    }
    try (RaftoralNode node = startNodeWithMetrics()) {
      assertThat(node.client().start(ORDER, "o-2", 0).result()).isEqualTo(1);
      awaitMeter().until(() -> registry.get("raftoral.engine.runs.ended").gauge().value() == 2);
      assertThat(registry.get("raftoral.raft.term").gauge().value()).isGreaterThan(before);
      assertThat(registry.get("raftoral.raft.commands").functionCounter().count()).isPositive();
      awaitCount(2, "raftoral.engine.run", "type", "order", "status", "completed");
    }
  }
}

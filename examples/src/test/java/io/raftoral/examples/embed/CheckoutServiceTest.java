package io.raftoral.examples.embed;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts three instances of the README's service, without waiting for a leader or for ownership to
 * be assigned.
 */
@Timeout(120)
@Tag("quick")
class CheckoutServiceTest {
  private static final List<String> NAMES = List.of("n1", "n2", "n3");
  private static final int ORDERS = 19;

  private final Map<String, CheckoutService> services = new ConcurrentHashMap<>();

  /** The node of each charge. */
  private final Queue<String> charges = new ConcurrentLinkedQueue<>();

  @AfterEach
  void closeServices() {
    services.values().forEach(CheckoutService::close);
  }

  @Test
  void everyInstanceChargesSomeOfNineteenOrdersOnTheFirstTry(@TempDir Path data) throws Exception {
    Map<String, String> addresses = new TreeMap<>();
    NAMES.forEach(name -> addresses.put(name, "127.0.0.1:" + FreePorts.next()));
    String peers =
        addresses.entrySet().stream().map(Map.Entry::toString).collect(Collectors.joining(","));
    List<CheckoutService> started =
        atOnce(
            addresses.entrySet().stream()
                .<Callable<CheckoutService>>map(
                    node -> () -> start(node.getKey(), node.getValue(), peers, data))
                .toList());

    List<String> receipts =
        atOnce(
            IntStream.rangeClosed(1, ORDERS)
                .<Callable<String>>mapToObj(
                    id -> () -> started.get(id % NAMES.size()).checkout(new Order("" + id, 1999)))
                .toList());

    assertThat(receipts)
        .doesNotHaveDuplicates()
        .allMatch(receipt -> receipt.startsWith("receipt for 1999 cents"));
    assertThat(charges).hasSizeGreaterThanOrEqualTo(ORDERS).containsAll(NAMES);
  }

  /**
   * Starts a service with a hook that records where side effects run, because the journal does not.
   */
  private CheckoutService start(String name, String listen, String peers, Path data)
      throws ReflectiveOperationException {
    CheckoutService service = new CheckoutService(name, listen, peers, data.resolve(name));
    services.put(name, service);
    Field node = CheckoutService.class.getDeclaredField("node");
    node.setAccessible(true);
    ((MetricsSource) node.get(service))
        .latencies()
        .register(this, new ChargeRecorder(name, charges));
    return service;
  }

  private static <T> List<T> atOnce(List<Callable<T>> tasks)
      throws InterruptedException, ExecutionException {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<T> results = new ArrayList<>();
      for (Future<T> result : threads.invokeAll(tasks)) {
        results.add(result.get());
      }
      return results;
    }
  }

  /**
   * Records the node's name for each completed side effect. The workflow's only one is the charge.
   */
  private record ChargeRecorder(String node, Queue<String> charges) implements LatencyRecorder {
    @Override
    public void effectEnded(String workflowType, String effect, EffectEnd end, long nanos) {
      if (end == EffectEnd.COMPLETED) {
        charges.add(node);
      }
    }

    @Override
    public void runEnded(String workflowType, RunStatus status, long millis) {}

    @Override
    public void requestEnded(String operation, String outcome, long nanos) {}

    @Override
    public void commandApplied(long nanos) {}

    @Override
    public void logSynced(long nanos) {}

    @Override
    public void processPaused(long nanos) {}
  }
}

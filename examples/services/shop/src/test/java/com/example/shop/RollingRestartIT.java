package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a rolling restart under load. It takes a minute or two, so it runs only with {@code
 * -Drolling=true}.
 */
@EnabledIfSystemProperty(named = "rolling", matches = "true")
class RollingRestartIT {
  private static final int INSTANCES = 3;
  private static final int CUSTOMERS = 8;

  @TempDir private Path directory;

  private final AtomicReferenceArray<Instance> instances = new AtomicReferenceArray<>(INSTANCES);
  private final AtomicBoolean finished = new AtomicBoolean();
  private final Queue<Long> latenciesMs = new ConcurrentLinkedQueue<>();

  /** A missing shipping label would mean that a restart interrupted an at-most-once side effect. */
  @Test
  void everyOrderOfARollingRestartIsPaidAndShipped() throws Exception {
    List<Integer> ports = Instance.freePorts(2 * INSTANCES);
    try (HttpClient http = HttpClient.newHttpClient();
        ExecutorService customers = Executors.newFixedThreadPool(CUSTOMERS)) {
      for (int i = 0; i < INSTANCES; i++) {
        instances.set(i, start(i, ports));
      }
      for (int i = 0; i < INSTANCES; i++) {
        instances.get(i).awaitReady(http);
      }
      List<Future<Integer>> orderCounts = new ArrayList<>();
      for (int i = 0; i < CUSTOMERS; i++) {
        int customer = i;
        orderCounts.add(customers.submit(() -> order(http, customer)));
      }
      for (int i = 0; i < INSTANCES; i++) {
        instances.get(i).stop();
        instances.set(i, start(i, ports));
        instances.get(i).awaitReady(http);
      }
      finished.set(true);
      int orders = 0;
      for (Future<Integer> each : orderCounts) {
        orders += each.get();
      }
      System.out.printf(
          "%d orders, the slowest took %d ms%n",
          orders, latenciesMs.stream().mapToLong(Long::longValue).max().orElse(0));
      assertThat(orders).isGreaterThan(CUSTOMERS);
    } finally {
      finished.set(true);
      for (int i = 0; i < INSTANCES; i++) {
        if (instances.get(i) != null) {
          instances.get(i).stop();
        }
      }
    }
  }

  private Instance start(int number, List<Integer> ports) throws IOException {
    List<String> properties = new ArrayList<>(List.of("--raftoral.node=shop-" + number));
    for (int i = 0; i < INSTANCES; i++) {
      properties.add("--raftoral.peers.shop-" + i + "=127.0.0.1:" + ports.get(INSTANCES + i));
    }
    return Instance.start(
        PackagedIT.JAR, directory, ports.get(number), properties.toArray(String[]::new));
  }

  /** Submits orders sequentially, and retries a failed request on the next instance. */
  private int order(HttpClient http, int customer) {
    AtomicInteger instance = new AtomicInteger(customer);
    int orders = 0;
    for (; !finished.get(); orders++) {
      String id = customer + "-" + orders;
      long startNanos = System.nanoTime();
      HttpResponse<String> answer =
          await()
              .atMost(Instance.TIMEOUT)
              .pollInSameThread()
              .pollDelay(Duration.ZERO)
              .pollInterval(Duration.ofMillis(10))
              .ignoreExceptionsInstanceOf(IOException.class) // The instance is restarting.
              .until(
                  () ->
                      instances
                          .get(instance.getAndIncrement() % INSTANCES)
                          .send(http, "PUT", "/orders/" + id + "?cents=1"),
                  response -> response.statusCode() != 503);
      latenciesMs.add((System.nanoTime() - startNanos) / 1_000_000);
      assertThat(answer.body()).endsWith(" L-" + id);
    }
    return orders;
  }
}

package io.raftoral.simulation.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.ClientQueue;
import io.raftoral.server.NotAppliedException;
import io.raftoral.server.internal.ClientHost;
import io.raftoral.simulation.world.World;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestFailedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests remote clients of overloaded, slow and partly unreachable servers, in virtual time. */
class RemoteClientTimingTest implements ClientHost {
  private static final byte[] EMPTY = {};

  private final VirtualServers cluster = new VirtualServers(1, 3);
  private Predicate<String> reachable = _ -> true;
  private long latencyMs = 1;
  private int queries;

  @BeforeEach
  void start() {
    cluster.network.lossless = true;
    for (SimulatedServer server : cluster.all) {
      server.maxClientSessions = 100;
      server.snapshotEntries = 100_000;
    }
    cluster.start();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 10})
  void excessCommandsAreRefusedAndTheOthersSucceed(int clientCount) {
    cluster.all.forEach(server -> cluster.applyTime.put(server, Duration.ofMillis(5)));
    List<ClientQueue> clients = Stream.generate(() -> client(false)).limit(clientCount).toList();
    List<CompletableFuture<String>> outcomes = new ArrayList<>();
    for (int i = 0; i < 400 * 35; i++) {
      outcomes.add(submit(clients.get(i % clientCount)));
      cluster.advance(2 + i % 2);
    }
    cluster.advance(10_100);

    Map<String, Long> lastTenSeconds = count(outcomes.subList(400 * 25, outcomes.size()));
    assertThat(lastTenSeconds.get("succeeded")).isGreaterThan(1_700);
    assertThat(count(outcomes)).containsOnlyKeys("succeeded", "OVERLOADED");
  }

  @ParameterizedTest
  @CsvSource({"5,1", "0,350"})
  void burstThatFitsInTheTimeoutIsNotRefused(long applyMs, long oneWayMs) {
    cluster.all.forEach(server -> cluster.applyTime.put(server, Duration.ofMillis(applyMs)));
    latencyMs = oneWayMs;
    ClientQueue client = client(false);
    List<CompletableFuture<String>> outcomes =
        Stream.generate(() -> submit(client)).limit(1_700).toList();
    cluster.advance(10_100);

    assertThat(count(outcomes)).containsOnlyKeys("succeeded");
  }

  @ParameterizedTest
  @CsvSource({"100,50,5", "170,50,5", "800,10,5", "40,200,50", "30,100,2"})
  void cheapCommandsBehindExpensiveOnesAreServed(int expensive, long applyMs, long intervalMs) {
    assertCheapCommandsAreServed(client(false), expensive, applyMs, intervalMs);
  }

  private void assertCheapCommandsAreServed(
      ClientQueue client, int expensive, long applyMs, long intervalMs) {
    cluster.commandTime.put("x", Duration.ofMillis(applyMs));
    for (int i = 0; i < 3; i++) {
      roundTripMs(client);
    }
    List<CompletableFuture<byte[]>> imports =
        Stream.generate(() -> client.add(new byte[] {'x'})).limit(expensive).toList();
    List<CompletableFuture<String>> outcomes = new ArrayList<>();
    for (long ms = 0; ms < expensive * applyMs + 1_000; ms += intervalMs) {
      outcomes.add(submit(client));
      cluster.advance(intervalMs);
    }
    cluster.until(outcomes.getLast()::isDone);

    assertThat(count(outcomes)).containsOnlyKeys("succeeded");
    assertThat(imports).allSatisfy(result -> assertThat(result).isCompleted());
  }

  @Test
  void lastingOverloadIsRefusedImmediatelyUntilTheBacklogIsGone() {
    cluster.commandTime.put("x", Duration.ofMillis(50));
    ClientQueue client = client(false);
    roundTripMs(client);
    List<Boolean> refusedImmediately = new ArrayList<>();
    for (int i = 0; i < 100 * 30; i++) {
      refusedImmediately.add(client.add(new byte[] {'x'}).isCompletedExceptionally());
      cluster.advance(10);
    }
    cluster.advance(10_100);

    assertThat(refusedImmediately.subList(100 * 25, 100 * 30).stream().filter(is -> is).count())
        .isBetween(350L, 450L);
    assertCheapCommandsAreServed(client, 100, 50, 5);
  }

  @ParameterizedTest
  @ValueSource(longs = {4_500, 8_000, 12_000})
  void slowQueryRunsOnce(long queryMs) {
    cluster.onQuery =
        () -> {
          queries++;
          cluster.advance(queryMs);
        };
    CompletableFuture<byte[]> read = client(true).add(EMPTY);
    cluster.until(read::isDone);

    assertThat(queries).isEqualTo(1);
    assertThat(read.isCompletedExceptionally()).isEqualTo(queryMs > 10_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readLeavesAServerThatIsUnresponsiveOrBlockedByOtherWork(boolean blocked) {
    ClientQueue client = new ClientQueue(this, List.of("nat:1", "nat:2"), true, 0);
    if (blocked) {
      cluster.onQuery = () -> cluster.advance(queries++ == 0 ? 4_000 : 0);
      var _ = cluster.all.getFirst().replica().readLocal(new byte[] {1}, 0);
    } else {
      reachable = address -> !address.endsWith(":1");
    }

    assertThat(roundTripMs(client)).isBetween(1_000L, 1_100L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unreachableAdvertisedAddressesDelayNoRequest(boolean reads) {
    reachable = "nat:1"::equals;
    ClientQueue client = client(reads);
    for (int i = 0; i < 50; i++) {
      assertThat(roundTripMs(client)).isLessThan(50);
      cluster.advance(500);
    }
    reachable = _ -> false;
    schedule(100, () -> reachable = "nat:1"::equals);
    assertThat(roundTripMs(client)).as("after a lost request").isLessThan(1_100);
  }

  @Test
  void advertisedAddressReplacesAConfiguredOneThatFails() {
    ClientQueue client = client(false);
    roundTripMs(client);
    reachable = address -> !address.equals("nat:1");

    assertThat(roundTripMs(client)).isLessThan(1_100);
  }

  private ClientQueue client(boolean reads) {
    return new ClientQueue(this, List.of("nat:1"), reads, 0);
  }

  private long roundTripMs(ClientQueue client) {
    long startNanos = nanoTime();
    CompletableFuture<Long> end = client.add(EMPTY).thenApply(_ -> nanoTime());
    cluster.until(end::isDone);
    return (end.join() - startNanos) / 1_000_000;
  }

  private static CompletableFuture<String> submit(ClientQueue client) {
    return client
        .add(EMPTY)
        .handle((_, failure) ->
            switch (failure) {
              case null -> "succeeded";
              case NotAppliedException refused -> refused.reason().name();
              default -> "unknown";
            });
  }

  private static Map<String, Long> count(List<CompletableFuture<String>> outcomes) {
    return outcomes.stream()
        .collect(Collectors.groupingBy(CompletableFuture::resultNow, Collectors.counting()));
  }

  @Override
  public CompletableFuture<byte[]> request(String address, byte[] body, long timeoutMs) {
    SimulatedServer server = cluster.all.get(NetworkAddress.parse("member", address).port() - 1);
    CompletableFuture<byte[]> response = new CompletableFuture<>();
    if (reachable.test(address)) {
      schedule(
          latencyMs,
          () ->
              server
                  .replica()
                  .requestHandler()
                  .handle(
                      body,
                      timeoutMs,
                      bytes ->
                          schedule(
                              latencyMs + server.spent().toMillis(),
                              () -> response.complete(bytes))));
    }
    schedule(
        timeoutMs,
        () ->
            response.completeExceptionally(
                new RequestFailedException(
                    RequestFailedException.Reason.TIMED_OUT, "timed out", true)));
    return response;
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    cluster.world.after(delayMs * 1_000_000, World.NOBODY, World.EventKind.CLIENT, task);
  }

  @Override
  public long nanoTime() {
    return cluster.world.nowNanos();
  }
}

package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.ClientQueue;
import io.raftoral.server.UnknownOutcomeException;
import io.raftoral.server.internal.ClientHost;
import io.raftoral.simulation.world.World;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestFailedException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Tests remote clients through lost requests and responses, crashes, snapshots and expired
 * sessions.
 */
class RemoteClientProperties {
  private record LossyHost(VirtualServers cluster, Random random) implements ClientHost {
    @Override
    public CompletableFuture<byte[]> request(String address, byte[] body, long timeoutMs) {
      SimulatedServer server = cluster.all.get(NetworkAddress.parse("member", address).port() - 1);
      CompletableFuture<byte[]> response = new CompletableFuture<>();
      carry(() -> {
        if (server.isUp()) {
          server
              .replica()
              .requestHandler()
              .handle(body, timeoutMs, bytes -> carry(() -> response.complete(bytes)));
        }
      });
      schedule(
          timeoutMs,
          () ->
              response.completeExceptionally(
                  new RequestFailedException(
                      RequestFailedException.Reason.TIMED_OUT, "timed out", true)));
      return response;
    }

    /** Some messages arrive after the client has retried. */
    private void carry(Runnable delivery) {
      schedule(random.nextInt(10) == 0 ? random.nextInt(4_000) : 1, delivery);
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

  @Property(tries = 12, seed = "1")
  void commandsAreAppliedOnceInOrderAndAsReported(
      @ForAll long seed, @ForAll boolean sessionsExpire) {
    VirtualServers cluster = new VirtualServers(seed, 3);
    cluster.all.forEach(server -> server.maxClientSessions = sessionsExpire ? 2 : 100);
    cluster.start();
    Random random = new Random(seed);
    LossyHost host = new LossyHost(cluster, random);
    List<ClientQueue> clients =
        Stream.generate(
                () -> new ClientQueue(host, List.of("simulated:1"), false, random.nextLong()))
            .limit(3)
            .toList();
    List<CompletableFuture<byte[]>> results = new ArrayList<>();
    for (int i = 0; i < 90; i++) {
      results.add(clients.get(i % 3).add(String.valueOf(i).getBytes(UTF_8)));
      cluster.advance(random.nextInt(200));
      SimulatedServer victim = cluster.all.get(random.nextInt(3));
      if (random.nextInt(15) == 0 && victim.isUp()) {
        victim.crash(true);
        host.schedule(random.nextInt(1_000), victim::start);
      }
    }
    cluster.until(() -> results.stream().allMatch(CompletableFuture::isDone));
    cluster.advance(5_000);

    String log = cluster.read(cluster.leader());
    List<Integer> applied = Arrays.stream(log.split(",", 0)).map(Integer::valueOf).toList();
    assertThat(cluster.stopped).isEmpty();
    assertThat(applied).doesNotHaveDuplicates().hasSizeGreaterThan(sessionsExpire ? 5 : 45);
    assertThat(applied.stream().collect(Collectors.groupingBy(number -> number % 3)).values())
        .allSatisfy(ofClient -> assertThat(ofClient).isSorted());
    for (int i = 0; i < results.size(); i++) {
      if (!results.get(i).isCompletedExceptionally()) {
        assertThat(cluster.await(results.get(i))).endsWith(i + ",").matches(log::startsWith);
      } else if (results.get(i).exceptionNow() instanceof UnknownOutcomeException unknown) {
        assertThat(unknown.isResultLost()).isFalse();
      } else {
        assertThat(applied).doesNotContain(i);
      }
    }
  }
}

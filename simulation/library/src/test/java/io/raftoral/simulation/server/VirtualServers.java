package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.CommandContext;
import io.raftoral.server.ContextAwareStateMachine;
import io.raftoral.simulation.world.World;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Simulated servers whose state machine lists its commands. A command and a query both return that
 * list.
 */
final class VirtualServers {
  final World world;
  final ServerNetwork network;
  final List<SimulatedServer> all = new ArrayList<>();
  final Map<SimulatedServer, Duration> applyTime = new HashMap<>();
  final Map<String, Duration> commandTime = new HashMap<>();
  final Map<String, Instant> times = new HashMap<>();
  final Set<SimulatedServer> failingSnapshots = new HashSet<>();

  /** Runs inside each query. It may advance the time, which blocks that server's apply thread. */
  Runnable onQuery = () -> {};

  /** The servers that have stopped themselves, and why. */
  final Map<SimulatedServer, String> stopped = new LinkedHashMap<>();

  VirtualServers(long seed, int size) {
    world = new World(seed);
    network = new ServerNetwork(world);
    for (int i = 0; i < size; i++) {
      int position = i;
      all.add(
          new SimulatedServer(
              world, network, all, i + 1, size, () -> new CommandList(all.get(position))));
      all.getLast().requestTimeout = Duration.ofSeconds(10);
    }
  }

  void start() {
    all.forEach(SimulatedServer::start);
    advance(2_000);
  }

  void advance(long ms) {
    long untilNanos = world.nowNanos() + ms * 1_000_000;
    while (world.step(untilNanos)) {
      for (SimulatedServer server : all) {
        AssertionError failure = server.takeFailure();
        if (failure != null && !String.valueOf(failure.getMessage()).endsWith("injected failure")) {
          stopped.put(server, String.valueOf(failure.getMessage()));
          server.crash(false);
        }
      }
    }
  }

  void until(BooleanSupplier condition) {
    for (int ms = 0; !condition.getAsBoolean(); ms += 5) {
      assertThat(ms)
          .as("virtual time waited; stopped servers: %s", stopped.values())
          .isLessThan(60_000);
      advance(5);
    }
  }

  SimulatedServer leader() {
    Predicate<SimulatedServer> leads =
        server -> server.isUp() && server.replica().status().isLeader();
    until(() -> all.stream().filter(leads).count() == 1);
    return all.stream().filter(leads).findFirst().orElseThrow();
  }

  String await(CompletableFuture<byte[]> request) {
    until(request::isDone);
    return new String(request.join(), UTF_8);
  }

  String submit(SimulatedServer server, String command) {
    return await(server.replica().submit(command.getBytes(UTF_8)));
  }

  String read(SimulatedServer server) {
    return await(server.replica().read(new byte[0]));
  }

  private final class CommandList implements ContextAwareStateMachine {
    private final SimulatedServer server;
    private String commands = "";

    CommandList(SimulatedServer server) {
      this.server = server;
    }

    @Override
    public byte[] apply(byte[] command, CommandContext context) {
      server.spend(
          commandTime.getOrDefault(
              new String(command, UTF_8), applyTime.getOrDefault(server, Duration.ZERO)));
      times.put(new String(command, UTF_8), context.time());
      commands += new String(command, UTF_8) + ",";
      return commands.getBytes(UTF_8);
    }

    @Override
    public byte[] query(byte[] query) {
      onQuery.run();
      return commands.getBytes(UTF_8);
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      if (failingSnapshots.contains(server)) {
        throw new IOException("injected failure");
      }
      out.write(commands.getBytes(UTF_8));
    }

    @Override
    public void restore(InputStream in) throws IOException {
      commands = new String(in.readAllBytes(), UTF_8);
    }
  }
}

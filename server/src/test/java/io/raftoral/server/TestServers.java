package io.raftoral.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.transport.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;

/** Servers on loopback ports, with their directories, state machines and events. */
final class TestServers implements AutoCloseable {
  final Map<String, Journal> journals = new HashMap<>();
  final List<String> events = new CopyOnWriteArrayList<>();
  private final Map<String, RaftServer> running = new TreeMap<>();
  private final Map<String, String> addresses = new TreeMap<>();
  private final Path root;
  private final List<String> initialMembers;

  TestServers(Path root, int size) {
    this.root = root;
    initialMembers = IntStream.rangeClosed(1, size).mapToObj(number -> "n" + number).toList();
  }

  String address(String name) {
    return addresses.computeIfAbsent(name, key -> "127.0.0.1:" + FreePorts.next());
  }

  RaftServerBuilder builder(String name) {
    Journal journal = new Journal();
    journals.put(name, journal);
    RaftServerBuilder builder =
        RaftServer.builder(name)
            .dataDir(root.resolve(name))
            .stateMachine(journal)
            .electionTimeout(Duration.ofMillis(500))
            .requestTimeout(Duration.ofSeconds(30))
            .listener(new EventRecorder(name, events));
    return initialMembers.contains(name)
        ? builder.peers(
            initialMembers.stream()
                .map(peer -> peer + "=" + address(peer))
                .collect(Collectors.joining(",")))
        : builder
            .listen(address(name))
            .join(initialMembers.stream().map(this::address).toArray(String[]::new));
  }

  private record EventRecorder(String name, List<String> events) implements RaftServerListener {
    @Override
    public void leadershipChanged(RaftServerStatus status) {
      events.add(name + " sees leader " + status.leader().orElse("none"));
    }

    @Override
    public void removed() {
      events.add(name + " removed");
    }

    @Override
    public void failed(RaftServerException failure) {
      events.add(name + " failed: " + failure.getMessage());
    }
  }

  RaftServer start(String name, UnaryOperator<RaftServerBuilder> options) {
    RaftServer server = options.apply(builder(name)).start();
    running.put(name, server);
    return server;
  }

  RaftServer start(String name) {
    return start(name, builder -> builder);
  }

  void startAll(UnaryOperator<RaftServerBuilder> options) {
    initialMembers.forEach(name -> start(name, options));
  }

  RaftServer get(String name) {
    return Objects.requireNonNull(running.get(name));
  }

  Journal journal(String name) {
    return Objects.requireNonNull(journals.get(name));
  }

  String leader() {
    return eventually()
        .until(
            () ->
                running.keySet().stream().filter(name -> get(name).status().isLeader()).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  List<String> followers() {
    String leader = leader();
    return initialMembers.stream().filter(name -> !name.equals(leader)).toList();
  }

  /**
   * Submits enough commands that a server with a snapshot threshold of 1 KiB discards the start of
   * its log.
   */
  static void compactLog(RaftServer server) {
    for (int i = 0; i < 4; i++) {
      server.submit(bytes("a".repeat(2000))).join();
      server.snapshot().join();
    }
  }

  static ConditionFactory eventually() {
    return await().atMost(Duration.ofSeconds(60)).pollInterval(Duration.ofMillis(10));
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static String text(CompletableFuture<byte[]> result) {
    return new String(result.join(), UTF_8);
  }

  static String contents(RaftServer server) {
    return text(server.read(new byte[0]));
  }

  static Throwable failure(CompletableFuture<?> result) {
    return Objects.requireNonNull(catchThrowable(result::join).getCause());
  }

  static void assertNotApplied(CompletableFuture<?> result, Reason reason, String message) {
    assertThat(failure(result))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(
            NotAppliedException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  @Override
  public void close() {
    running.values().forEach(RaftServer::close);
  }
}

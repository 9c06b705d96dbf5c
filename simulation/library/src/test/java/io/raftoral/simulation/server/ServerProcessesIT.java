package io.raftoral.simulation.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.simulation.linearizability.LinearizabilityChecker;
import io.raftoral.simulation.linearizability.Model;
import io.raftoral.simulation.linearizability.Model.Operation;
import io.raftoral.transport.testing.FreePorts;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real server processes, with RocksDB logs and TCP, under concurrent clients and faults. */
class ServerProcessesIT {
  private static final int CLIENTS = 6;
  private static final int KEYS = 8;
  private static final int OPERATIONS_PER_PHASE = 400;

  @TempDir Path root;
  private final Map<String, String> addresses = new TreeMap<>();
  private final Map<String, ServerProcess> processes = new ConcurrentHashMap<>();
  private final Queue<Operation<Call, Long>> history = new ConcurrentLinkedQueue<>();
  private final AtomicInteger ids = new AtomicInteger();
  private final AtomicBoolean stopped = new AtomicBoolean();

  private record Call(boolean increment, int key) {}

  private static final class CounterModel implements Model<Long, Call, Long> {
    @Override
    public Long initial() {
      return 0L;
    }

    @Override
    public Optional<Long> step(Long state, Call input, Long output) {
      return Optional.of(stepUnknown(state, input)).filter(output::equals);
    }

    @Override
    public Long stepUnknown(Long state, Call input) {
      return input.increment() ? state + 1 : state;
    }

    @Override
    public Object part(Call input) {
      return input.key();
    }
  }

  @AfterEach
  void killProcesses() {
    stopped.set(true);
    List.copyOf(processes.keySet()).forEach(this::kill);
  }

  @Test
  void historyIsLinearizableThroughKillWipeAndMembershipChange() throws Exception {
    List<String> initialMembers = List.of("n1", "n2", "n3");
    Stream.of("n1", "n2", "n3", "n4")
        .forEach(name -> addresses.put(name, "127.0.0.1:" + FreePorts.next()));
    String peers =
        initialMembers.stream()
            .map(name -> name + "=" + addresses.get(name))
            .collect(Collectors.joining(","));
    initialMembers.forEach(name -> start(name, peers));
    List<Thread> clients =
        IntStream.range(0, CLIENTS)
            .mapToObj(seed -> Thread.ofPlatform().daemon().start(() -> runClient(seed)))
            .toList();
    awaitProgress();

    String killed = leader();
    kill(killed);
    awaitProgress();
    start(killed, peers);
    awaitServing(killed);

    String leader = leader();
    String wiped =
        initialMembers.stream().filter(name -> !name.equals(leader)).findFirst().orElseThrow();
    kill(wiped);
    try (Stream<Path> files = Files.walk(root.resolve(wiped))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
    awaitProgress();
    start(wiped, peers);
    awaitServing(wiped);
    assertThat(ask(wiped, "restores"))
        .as("snapshots that the wiped follower received")
        .isNotEqualTo("0");

    ask(wiped, "add n4 " + addresses.get("n4"));
    start("n4", initialMembers.stream().map(addresses::get).collect(Collectors.joining(",")));
    eventually().until(() -> ask("n4", "voters").contains("n4"));
    String removed = initialMembers.contains(leader()) ? leader() : leader;
    ask("n4", "remove " + removed);
    kill(removed);
    awaitProgress();
    eventually().until(() -> !ask("n4", "voters").contains(removed));

    List<String> members = List.copyOf(processes.keySet());
    members.forEach(this::kill);
    members.forEach(
        name -> start(name, name.equals("n4") ? String.valueOf(addresses.get(removed)) : peers));
    members.forEach(this::awaitServing);

    stopped.set(true);
    for (Thread client : clients) {
      client.join();
    }
    for (String member : members) {
      for (int key = 0; key < KEYS; key++) {
        assertThat(call(serverProcess(member), new Call(false, key))).isTrue();
      }
    }
    LinearizabilityChecker.CheckResult result =
        new LinearizabilityChecker().check(new CounterModel(), List.copyOf(history));
    System.out.println(
        history.size()
            + " operations, "
            + history.stream().filter(Operation::pending).count()
            + " with unknown outcome");
    assertThat(result.verdict())
        .as("%s", result.explained())
        .isEqualTo(LinearizabilityChecker.CheckResult.Verdict.LINEARIZABLE);
  }

  private void runClient(int seed) {
    Random random = new Random(seed);
    while (!stopped.get()) {
      // Clients avoid a process that is still starting, or all of them would soon wait for it.
      List<ServerProcess> ready =
          processes.values().stream().filter(child -> child.ready.isDone()).toList();
      if (ready.isEmpty()) {
        eventually()
            .until(() ->
                stopped.get()
                    || processes.values().stream().anyMatch(child -> child.ready.isDone()));
      } else {
        call(
            ready.get(random.nextInt(ready.size())),
            new Call(random.nextBoolean(), random.nextInt(KEYS)));
      }
    }
  }

  /** Records one operation, and returns whether it succeeded. */
  private boolean call(ServerProcess server, Call call) {
    long callNanos = System.nanoTime();
    String response =
        server.send((call.increment() ? "increment k" : "read k") + call.key()).join();
    boolean ok = response.startsWith("ok ");
    if (ok || call.increment() && response.startsWith("unknown")) {
      history.add(
          new Operation<>(
              ids.incrementAndGet(),
              call,
              ok ? Long.valueOf(response.substring(3)) : null,
              callNanos,
              System.nanoTime()));
    }
    return ok;
  }

  private static ConditionFactory eventually() {
    return await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(50));
  }

  private long completed() {
    return history.stream().filter(operation -> !operation.pending()).count();
  }

  private void awaitProgress() {
    long goal = completed() + OPERATIONS_PER_PHASE;
    eventually().until(() -> completed() >= goal);
  }

  private void awaitServing(String name) {
    eventually().until(() -> call(serverProcess(name), new Call(true, 0)));
    awaitProgress();
  }

  private String leader() {
    return eventually()
        .until(() -> ask(processes.keySet().iterator().next(), "leader"), processes::containsKey);
  }

  private ServerProcess serverProcess(String name) {
    return Objects.requireNonNull(processes.get(name));
  }

  private String ask(String name, String request) {
    String response = serverProcess(name).send(request).join();
    assertThat(response).as("%s on %s", request, name).startsWith("ok ");
    return response.substring(3);
  }

  private void start(String name, String peersOrJoin) {
    try {
      Process process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx256m",
                  "-XX:TieredStopAtLevel=1",
                  "-XX:+UseSerialGC",
                  "--enable-native-access=ALL-UNNAMED",
                  "--sun-misc-unsafe-memory-access=allow",
                  "-Djava.io.tmpdir=" + root,
                  "-cp",
                  System.getProperty("java.class.path"),
                  CounterProcess.class.getName(),
                  name,
                  addresses.get(name),
                  root.resolve(name).toString(),
                  peersOrJoin)
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      processes.put(name, new ServerProcess(process));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends SIGKILL. */
  private void kill(String name) {
    Process process = Objects.requireNonNull(processes.remove(name)).process;
    process.toHandle().destroyForcibly();
    process.onExit().join();
  }

  /** A server process and the requests that wait for its responses. */
  private static final class ServerProcess {
    final Process process;
    final CompletableFuture<String> ready;
    private final PrintStream input;
    private final Map<String, CompletableFuture<String>> pendingResponses =
        new ConcurrentHashMap<>();
    private int nextId;
    private boolean ended;

    ServerProcess(Process process) {
      this.process = process;
      input = new PrintStream(process.getOutputStream(), true, UTF_8);
      ready = send("restores");
      Thread.ofPlatform().daemon().start(this::readResponses);
    }

    synchronized CompletableFuture<String> send(String request) {
      if (ended) {
        return CompletableFuture.completedFuture("not-applied the process has ended");
      }
      CompletableFuture<String> response = new CompletableFuture<>();
      pendingResponses.put(String.valueOf(++nextId), response);
      input.println(nextId + " " + request);
      return response;
    }

    private void readResponses() {
      try (Stream<String> lines = process.inputReader(UTF_8).lines()) {
        lines
            .map(line -> line.split(" ", 2))
            .forEach(parts ->
                Objects.requireNonNull(pendingResponses.remove(parts[0]), parts[1])
                    .complete(parts[1]));
      } finally {
        synchronized (this) {
          ended = true;
          pendingResponses
              .values()
              .forEach(response -> response.complete("unknown the process has ended"));
        }
      }
    }
  }
}

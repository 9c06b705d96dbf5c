package com.example.keyvalue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.raftoral.simulation.linearizability.LinearizabilityChecker;
import io.raftoral.simulation.linearizability.Model;
import io.raftoral.simulation.linearizability.Model.Operation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks the history of three client processes while each server is killed and paused in turn. */
@EnabledOnOs({OS.LINUX, OS.MAC})
class RemoteClientsIT {
  private static final int OPERATIONS_PER_PHASE = 100;

  @TempDir Path root;
  private final List<Process> processes = new ArrayList<>();
  private final List<String> addresses = new ArrayList<>();
  private final Queue<Operation<Call, String>> history = new ConcurrentLinkedQueue<>();
  private final AtomicInteger ids = new AtomicInteger();
  private volatile boolean stopped;

  /**
   * A read if the value is empty. Every put has its own value and returns the previous one, so a
   * repeated put is visible.
   */
  private record Call(int key, String value) {}

  private static final class Registers implements Model<String, Call, String> {
    @Override
    public String initial() {
      return "";
    }

    @Override
    public Optional<String> step(String state, Call call, String output) {
      return output.equals("\"" + state + "\"")
          ? Optional.of(stepUnknown(state, call))
          : Optional.empty();
    }

    @Override
    public String stepUnknown(String state, Call call) {
      return call.value().isEmpty() ? state : call.value();
    }

    @Override
    public Object part(Call call) {
      return call.key();
    }
  }

  @AfterEach
  void killProcesses() {
    stopped = true;
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  @Timeout(600)
  void historyIsLinearizableThroughKillsAndPauses() throws Exception {
    while (addresses.size() < 3) {
      try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        String address = "127.0.0.1:" + free.getLocalPort();
        if (!addresses.contains(address)) {
          addresses.add(address);
        }
      }
    }
    Process[] servers = {startServer(0), startServer(1), startServer(2)};
    List<Semaphore> progress = new ArrayList<>();
    List<FutureTask<Boolean>> callers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      awaitServing(servers[i]);
      Process client = start(Client.class, addresses.get(i));
      Semaphore completed = new Semaphore(0);
      Random random = new Random(i);
      progress.add(completed);
      callers.add(new FutureTask<>(() -> call(client, random, completed)));
      Thread.ofPlatform().daemon().start(callers.getLast());
    }
    awaitProgress(progress);
    for (int i = 0; i < 3; i++) {
      servers[i].destroyForcibly().waitFor();
      awaitProgress(progress);
      servers[i] = startServer(i);
      awaitServing(servers[i]);
    }
    for (Process server : servers) {
      signal(server, "STOP");
      awaitProgress(progress);
      signal(server, "CONT");
      awaitServing(server);
      awaitProgress(progress);
    }
    stopped = true;
    for (FutureTask<Boolean> caller : callers) {
      caller.get();
    }

    LinearizabilityChecker.CheckResult result =
        new LinearizabilityChecker().check(new Registers(), List.copyOf(history));
    System.out.println(
        history.size()
            + " operations, "
            + history.stream().filter(Operation::pending).count()
            + " with unknown outcome");
    assertEquals(
        LinearizabilityChecker.CheckResult.Verdict.LINEARIZABLE,
        result.verdict(),
        result.explained());
  }

  private boolean call(Process client, Random random, Semaphore completed) throws IOException {
    while (!stopped) {
      int id = ids.incrementAndGet();
      Call call = new Call(random.nextInt(4), random.nextInt(3) == 0 ? "" : "v" + id);
      long callNanos = System.nanoTime();
      String response =
          ask(
              client,
              call.value().isEmpty()
                  ? "get " + call.key()
                  : "put " + call.key() + " " + call.value());
      if (response.startsWith("outcome unknown")) {
        history.add(new Operation<>(id, call, null, callNanos, 0));
      } else if (!response.startsWith("not applied")) {
        history.add(new Operation<>(id, call, response, callNanos, System.nanoTime()));
        completed.release();
      }
    }
    return true;
  }

  private static void awaitProgress(List<Semaphore> clients) throws InterruptedException {
    clients.forEach(Semaphore::drainPermits);
    for (Semaphore completed : clients) {
      assertTrue(
          completed.tryAcquire(OPERATIONS_PER_PHASE, 2, TimeUnit.MINUTES),
          "a client makes no progress");
    }
  }

  private static void awaitServing(Process server) throws IOException {
    for (int attempts = 1; ask(server, "get unused").startsWith("not applied"); attempts++) {
      assertTrue(attempts < 12, "a server serves no reads");
    }
  }

  private static String ask(Process process, String line) throws IOException {
    process.outputWriter(UTF_8).append(line).append('\n').flush();
    return process.inputReader(UTF_8).readLine();
  }

  private static void signal(Process process, String name) throws Exception {
    assertEquals(
        0, new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start().waitFor());
  }

  private Process startServer(int number) throws IOException {
    return start(
        Main.class,
        "n" + number,
        "n0=%s,n1=%s,n2=%s".formatted(addresses.toArray()),
        root.resolve("n" + number).toString());
  }

  private Process start(Class<?> main, String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + root,
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    command.addAll(List.of(arguments));
    processes.add(
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start());
    return processes.getLast();
  }
}

package io.raftoral.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.transport.testing.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs three server processes with heaps of 128 MiB at full speed, for {@code
 * -Draftoral.heap.seconds} (default 60) per kind of load.
 */
class ServerHeapIT {
  private static final int SECONDS = Integer.getInteger("raftoral.heap.seconds", 60);
  private static final int SAMPLES = 10;
  private static final int IN_FLIGHT = 256;

  @TempDir Path root;
  private final List<Process> processes = new ArrayList<>();

  @AfterEach
  void killProcesses() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void heapStaysBounded(boolean requestIds) throws IOException {
    List<String> addresses = FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
    for (String name : List.of("n1", "n2", "n3")) {
      processes.add(
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx128m",
                  "-XX:+ExitOnOutOfMemoryError",
                  "--enable-native-access=ALL-UNNAMED",
                  "-Djava.io.tmpdir=" + root,
                  "-cp",
                  System.getProperty("java.class.path"),
                  LoadedServer.class.getName(),
                  name,
                  "n1=%s,n2=%s,n3=%s".formatted(addresses.toArray()),
                  root.resolve(name).toString(),
                  addresses.getFirst())
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start());
    }
    processes.forEach(process -> ask(process, "heap"));
    List<Long> heapMiB = new ArrayList<>();
    long commands = 0;
    for (int i = 0; i < SAMPLES; i++) {
      commands +=
          ask(processes.getFirst(), (requestIds ? "ids " : "client ") + SECONDS * 1_000L / SAMPLES);
      heapMiB.add(
          processes.stream().mapToLong(process -> ask(process, "heap")).max().orElseThrow() >> 20);
    }
    System.out.println(
        (requestIds ? "request IDs: " : "sessions: ")
            + commands
            + " commands in "
            + SECONDS
            + " s; live heap in MiB: "
            + heapMiB);

    assertThat(commands).isPositive();
    assertThat(Collections.max(heapMiB)).isLessThan(100);
    if (!requestIds) {
      assertThat(Collections.min(heapMiB.subList(SAMPLES - 2, SAMPLES)))
          .isLessThanOrEqualTo(Collections.max(heapMiB.subList(0, SAMPLES / 2)) + 4);
    }
  }

  private static long ask(Process process, String line) {
    try {
      process.outputWriter(UTF_8).append(line).append('\n').flush();
      return Long.parseLong(process.inputReader(UTF_8).readLine());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Prints its live heap for the line {@code heap}, and the number of applied commands for {@code
   * client MS} or {@code ids MS}.
   */
  static final class LoadedServer extends Journal {
    @Override
    public byte[] apply(byte[] command) {
      return new byte[8];
    }

    public static void main(String[] arguments) throws IOException {
      Duration timeout = Duration.ofSeconds(30);
      try (RaftServer server =
              RaftServer.builder(arguments[0])
                  .peers(arguments[1])
                  .dataDir(Path.of(arguments[2]))
                  .stateMachine(new LoadedServer())
                  .requestTimeout(timeout)
                  .acceptClients()
                  .start();
          RaftClient client = RaftClient.builder(arguments[3]).requestTimeout(timeout).build();
          BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
        byte[] command = new byte[256];
        input
            .lines()
            .map(line -> line.split(" ", -1))
            .forEach(words ->
                System.out.println(
                    switch (words[0]) {
                      case "client" -> load(Long.parseLong(words[1]), () -> client.submit(command));
                      case "ids" ->
                          load(
                              Long.parseLong(words[1]),
                              () -> server.submit(UUID.randomUUID().toString(), command));
                      default -> {
                        server.read(new byte[0]).join();
                        System.gc();
                        yield Runtime.getRuntime().totalMemory()
                            - Runtime.getRuntime().freeMemory();
                      }
                    }));
      }
    }

    private static long load(long ms, Supplier<CompletableFuture<byte[]>> submit) {
      long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
      Deque<CompletableFuture<byte[]>> pending = new ArrayDeque<>();
      long applied = 0;
      while (true) {
        while (pending.size() < IN_FLIGHT && System.nanoTime() - endNanos < 0) {
          pending.add(submit.get());
        }
        if (pending.isEmpty()) {
          return applied;
        }
        try {
          pending.remove().join();
          applied++;
        } catch (CompletionException e) {
          if (!(e.getCause() instanceof NotAppliedException refused
              && refused.reason() == Reason.OVERLOADED)) {
            throw e;
          }
        }
      }
    }
  }
}

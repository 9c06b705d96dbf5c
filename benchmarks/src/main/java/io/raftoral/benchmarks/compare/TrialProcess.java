package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.compare.Contender.UnavailableException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs a contender in a JVM of its own. All of them are started with the same flags. */
public final class TrialProcess {
  /** Beyond the time of the load itself: starting, electing, ending. */
  private static final long PATIENCE_SECONDS = 120;

  private static final int LOG_LINES = 15;

  /** What Aeron, Netty, RocksDB and protobuf ask of the JVM; given to all. */
  private static final List<String> FLAGS =
      List.of(
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow",
          "-Djdk.trackAllThreads=false",
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.base/java.nio=ALL-UNNAMED");

  private final Path root;
  private final String heap;
  private final List<String> properties;

  /**
   * Starts trials.
   *
   * @param root of the repository, where the peers were built
   * @param heap of every JVM, from its start: {@code 4g}
   * @param properties additional system properties of every JVM, each as {@code -Dname=value}
   */
  public TrialProcess(Path root, String heap, List<String> properties) {
    this.root = root;
    this.heap = heap;
    this.properties = List.copyOf(properties);
  }

  /**
   * Runs {@code plan} to its end.
   *
   * @throws UnavailableException if the contender was not built, or lacks something on this machine
   * @throws IllegalStateException if it fails
   */
  Figures run(Entrant entrant, TrialPlan plan)
      throws IOException, InterruptedException, UnavailableException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-Xms" + heap, "-Xmx" + heap, "-XX:+AlwaysPreTouch", "-Draftoral.root=" + root));
    command.addAll(FLAGS);
    command.addAll(properties);
    command.addAll(List.of("-cp", classPath(entrant), entrant.mainClass()));
    command.addAll(plan.arguments());
    Path errors = Files.createTempFile("raftoral-trial", ".log");
    Process process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
    Thread killer = Thread.ofPlatform().unstarted(() -> end(process));
    Runtime.getRuntime().addShutdownHook(killer);
    try {
      CompletableFuture<List<String>> output = CompletableFuture.supplyAsync(() -> lines(process));
      double load =
          Math.max(plan.prewarmSeconds(), plan.maxWarmSeconds())
              + plan.warmSeconds()
              + plan.seconds();
      if (!process.waitFor(PATIENCE_SECONDS + (long) load, TimeUnit.SECONDS)) {
        throw new IllegalStateException(entrant.title() + " timed out; its log: " + tail(errors));
      }
      List<String> lines = output.join();
      return switch (process.exitValue()) {
        case 0 ->
            lines.stream().filter(Figures::isLine).map(Figures::parse).findFirst().orElseThrow();
        case Trial.UNAVAILABLE ->
            throw new UnavailableException(lines.isEmpty() ? "no reason given" : lines.getLast());
        default ->
            throw new IllegalStateException(entrant.title() + " has failed: " + tail(errors));
      };
    } finally {
      end(process);
      Files.deleteIfExists(errors);
      removeHook(killer);
    }
  }

  private static void removeHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException _) {
      // The JVM is shutting down, and the hook has already run.
    }
  }

  /**
   * Servers that a contender has started must not outlive it, nor write into a directory that is
   * being removed.
   */
  private static void end(Process process) {
    List<ProcessHandle> all =
        Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
    all.forEach(ProcessHandle::destroyForcibly);
    all.forEach(each -> each.onExit().join());
  }

  private static List<String> lines(Process process) {
    try (BufferedReader reader = process.inputReader(StandardCharsets.UTF_8)) {
      return reader.lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String tail(Path log) throws IOException {
    List<String> lines = Files.readAllLines(log);
    return String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size()));
  }

  private String classPath(Entrant entrant) throws IOException, UnavailableException {
    String peer = entrant.peer();
    if (peer == null) {
      return System.getProperty("java.class.path");
    }
    Path target = root.resolve("benchmarks/peers").resolve(peer).resolve("target");
    Path list = target.resolve("peer.classpath");
    if (!Files.isReadable(list)) {
      throw new UnavailableException(
          "it was not built; build it with: ./mvnw -Ppeers -DskipTests process-classes");
    }
    return target.resolve("classes")
        + System.getProperty("path.separator")
        + Files.readString(list).strip();
  }
}

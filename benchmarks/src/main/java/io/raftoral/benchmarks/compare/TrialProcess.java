package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.compare.Trial.UnavailableException;
import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.PrivateNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Runs each trial in a new JVM, with the same flags. */
public final class TrialProcess {
  /** The time allowed for startup and shutdown, in addition to the load. */
  private static final long OVERHEAD_SECONDS = 120;

  /** Flags that some system needs. Every system gets all of them. */
  private static final List<String> FLAGS =
      List.of(
          "-Djdk.trackAllThreads=false",
          "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.base/java.nio=ALL-UNNAMED");

  private final Path root;
  private final String heap;
  private final List<String> properties;

  /**
   * Creates a launcher.
   *
   * @param root the repository in which the peers were built
   * @param heap the initial and maximum heap size, such as {@code 4g}
   * @param properties additional system properties, each as {@code -Dname=value}
   */
  public TrialProcess(Path root, String heap, List<String> properties) {
    this.root = root;
    this.heap = heap;
    this.properties = List.copyOf(properties);
  }

  /**
   * Runs a trial to completion.
   *
   * @throws UnavailableException if the system was not built or is not installed
   * @throws IllegalStateException if the trial fails
   */
  Figures run(SystemSetup system, TrialPlan plan)
      throws IOException, InterruptedException, UnavailableException {
    double loadSeconds =
        Math.max(plan.prewarmSeconds(), plan.maxWarmSeconds())
            + plan.warmSeconds()
            + plan.seconds();
    List<String> output = output(system, plan, List.of(), List.of(), loadSeconds);
    return Figures.parse(output.stream().filter(Figures::isLine).findFirst().orElseThrow());
  }

  /**
   * Runs a {@link ReplicatedTrial} in a new network, and returns the lines that it printed.
   *
   * @param rate the orders per second while latency is measured
   */
  public List<String> runReplicated(SystemSetup system, TrialPlan plan, int rate)
      throws IOException, InterruptedException, UnavailableException {
    try (PrivateNetwork network = PrivateNetwork.of(ReplicatedSystem.NODES.size())) {
      List<String> flags = List.of("-D" + ReplicatedTrial.RATE_PROPERTY + "=" + rate);
      return output(
          system, plan, network.routerLauncher(), flags, ReplicatedTrial.maxSeconds(plan));
    }
  }

  private List<String> output(
      SystemSetup system,
      TrialPlan plan,
      List<String> launcher,
      List<String> extraFlags,
      double loadSeconds)
      throws IOException, InterruptedException, UnavailableException {
    List<String> flags = new ArrayList<>(FLAGS);
    flags.addAll(
        List.of("-Xms" + heap, "-Xmx" + heap, "-XX:+AlwaysPreTouch", "-Draftoral.root=" + root));
    flags.addAll(properties);
    flags.addAll(extraFlags);
    List<String> command = new ArrayList<>(launcher);
    command.addAll(
        ChildJvm.command(flags, classPath(system), system.mainClass(), plan.arguments()));
    try (ChildProcess process = ChildProcess.startPiped(system.name(), plan.directory(), command)) {
      CompletableFuture<List<String>> output =
          CompletableFuture.supplyAsync(() -> process.stdout().lines().toList());
      return switch (process.awaitExit(Duration.ofSeconds(OVERHEAD_SECONDS + (long) loadSeconds))) {
        case 0 -> output.join();
        case Trial.UNAVAILABLE ->
            throw new UnavailableException(
                output.join().stream().reduce("no reason given", (_, last) -> last));
        default -> throw process.failure("has failed");
      };
    }
  }

  private String classPath(SystemSetup system) throws IOException, UnavailableException {
    String peer = system.peer();
    if (peer == null) {
      return ChildJvm.CLASS_PATH;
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

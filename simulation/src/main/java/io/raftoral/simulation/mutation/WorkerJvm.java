package io.raftoral.simulation.mutation;

import io.raftoral.simulation.plan.SimPlan.Profile;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.jspecify.annotations.Nullable;

/**
 * A child JVM that runs seeds against modified production classes. Modified code may loop forever.
 * The JVM is then killed, and the next search starts a new one.
 */
public final class WorkerJvm implements AutoCloseable {
  /** Far more than the start of a JVM and its first seeds take. */
  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(5);

  private final List<Profile> profiles;
  private final Path agent;
  private @Nullable Running running;

  private record Running(Process process, PrintWriter requests, BufferedReader responses) {}

  public WorkerJvm(Profile... profiles) {
    this.profiles = List.of(profiles);
    this.agent = agent();
  }

  /** A jar that tells the JVM where the agent is; the class itself is on the class path. */
  private static Path agent() {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", SearchProcess.class.getName());
    manifest.getMainAttributes().putValue("Can-Redefine-Classes", "true");
    try {
      Path jar = Files.createTempFile("raftoral-agent", ".jar");
      new JarOutputStream(Files.newOutputStream(jar), manifest).close();
      return jar;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the agent's jar: " + e.getMessage(), e);
    }
  }

  /**
   * Runs seeds against a change.
   *
   * @param change a planted bug's name, or an empty string
   * @return the first failing seed and its violated invariant, {@link SearchProcess#UNNOTICED} or
   *     {@link SearchProcess#REFUSED}; null after the timeout
   * @throws UncheckedIOException if no JVM can be started
   */
  @Nullable String search(Profile profile, long first, long last, String change, Duration timeout) {
    try {
      Running jvm = running == null ? launch() : running;
      running = jvm;
      jvm.requests().println(String.join("\t", profile.toString(), "" + first, "" + last, change));
      String response = readResponse(jvm, timeout);
      if (response == null) {
        kill();
      }
      return response;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start another JVM: " + e.getMessage(), e);
    }
  }

  /** Returns the CPU time of the current JVM, or zero if none is running. */
  public Duration cpuTime() {
    Running currentJvm = running;
    return currentJvm == null
        ? Duration.ZERO
        : currentJvm.process().info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** Starts the JVM eagerly, so that the first search is not charged for the startup. */
  public void start() {
    search(profiles.getFirst(), 1, 0, "", STARTUP_TIMEOUT);
  }

  private Running launch() throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    // Other agents would change classes too.
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(argument -> !argument.startsWith("-javaagent:"))
        .forEach(command::add);
    command.add("-javaagent:" + agent);
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), SearchProcess.class.getName()));
    profiles.forEach(profile -> command.add(profile.toString()));
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    Running started =
        new Running(
            process,
            new PrintWriter(process.outputWriter(StandardCharsets.UTF_8), true),
            new BufferedReader(
                new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8)));
    if (!SearchProcess.READY.equals(readResponse(started, STARTUP_TIMEOUT))) {
      process.destroyForcibly();
      throw new IOException("the worker JVM did not become ready; does the unmodified code fail?");
    }
    return started;
  }

  /** Returns the next line, or null on a timeout or at the end of the stream. */
  private static @Nullable String readResponse(Running jvm, Duration within) {
    CompletableFuture<@Nullable String> line =
        CompletableFuture.supplyAsync(() -> {
          try {
            return jvm.responses().readLine();
          } catch (IOException e) {
            return null;
          }
        });
    try {
      return line.get(within.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    }
  }

  private void kill() {
    Running jvmToKill = running;
    if (jvmToKill != null) {
      jvmToKill.process().destroyForcibly();
      running = null;
    }
  }

  @Override
  public void close() {
    kill();
    try {
      Files.deleteIfExists(agent);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + agent, e);
    }
  }
}

package com.example.shop;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;

/** A service instance in its own process. */
record Instance(int port, Process process, Path log) {
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Starts a JVM in {@code directory}, with its output redirected to {@code log}. */
  static Process java(Path directory, Path log, List<String> arguments) throws IOException {
    return java(directory, log, arguments, Map.of());
  }

  private static Process java(
      Path directory, Path log, List<String> arguments, Map<String, String> environment)
      throws IOException {
    List<String> command =
        new ArrayList<>(List.of(JAVA, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"));
    command.addAll(arguments);
    ProcessBuilder process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    process.environment().putAll(environment);
    return process.start();
  }

  /**
   * Finds free ports outside the ephemeral range, so that no connection takes them while the
   * service starts.
   */
  static List<Integer> freePorts(int count) throws IOException {
    List<Integer> ports = new ArrayList<>();
    for (int port = ThreadLocalRandom.current().nextInt(20_000, 32_000);
        ports.size() < count;
        port++) {
      try (ServerSocket _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        ports.add(port);
      } catch (BindException taken) {
        // The next one may be free.
      }
    }
    return ports;
  }

  /** Starts the service. Call {@link #awaitReady} before using it. */
  static Instance start(Path jar, Path directory, int port, String... properties)
      throws IOException {
    return start(jar, directory, port, Map.of(), properties);
  }

  /** Starts the service with environment variables besides the test's own. */
  static Instance start(
      Path jar, Path directory, int port, Map<String, String> environment, String... properties)
      throws IOException {
    Path log = directory.resolve("instance-" + port + ".log");
    List<String> arguments =
        new ArrayList<>(
            List.of("-jar", jar.toString(), "--server.address=127.0.0.1", "--server.port=" + port));
    arguments.addAll(List.of(properties));
    return new Instance(port, java(directory, log, arguments, environment), log);
  }

  void awaitReady(HttpClient http) throws IOException {
    try {
      await()
          .atMost(TIMEOUT)
          .failFast(() -> !process.isAlive())
          .ignoreExceptionsInstanceOf(IOException.class) // The port is not open yet.
          .until(() -> send(http, "GET", "/actuator/health/readiness").statusCode() == 200);
    } catch (ConditionTimeoutException | TerminalFailureException e) {
      throw new AssertionError("the service is not ready, and said: " + Files.readString(log), e);
    }
  }

  HttpResponse<String> send(HttpClient http, String method, String path, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.noBody());
    if (headers.length > 0) {
      request.headers(headers);
    }
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Stops the process with SIGTERM, as Kubernetes does. */
  void stop() throws InterruptedException {
    process.destroy();
    process.waitFor();
  }
}

package io.raftoral.benchmarks.peers.restate;

import dev.restate.sdk.HandlerRunner;
import dev.restate.sdk.endpoint.Endpoint;
import dev.restate.sdk.endpoint.definition.ServiceDefinition;
import dev.restate.sdk.http.vertx.RestateHttpServer;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.compare.Trial.UnavailableException;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.benchmarks.load.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Runs a Restate server process for one benchmark trial, and calls its HTTP APIs. */
final class RestateServer implements AutoCloseable {
  static final HandlerRunner.Options VIRTUAL_THREADS =
      HandlerRunner.Options.withExecutor(Executors.newVirtualThreadPerTaskExecutor());

  private static final int PARTITIONS = 4;
  private static final int REGISTER_TIMEOUT_SECONDS = 5;

  private final ChildProcess process;
  private final String ingress;
  private final String admin;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_2).build();

  RestateServer(ChildProcess process, String ingress, String admin) {
    this.process = process;
    this.ingress = ingress;
    this.admin = admin;
  }

  static RestateServer start(Path directory) throws IOException, UnavailableException {
    String node = "127.0.0.1:" + FreePorts.next();
    String ingress = "127.0.0.1:" + FreePorts.next();
    String admin = "127.0.0.1:" + FreePorts.next();
    ProcessBuilder builder =
        new ProcessBuilder(
            program("restate-server"), "--base-dir", directory.resolve("restate").toString());
    builder
        .environment()
        .putAll(
            Map.of(
                "RESTATE_DISABLE_TELEMETRY",
                "true",
                "RESTATE_NODE_NAME",
                "n1",
                "RESTATE_AUTO_PROVISION",
                "true",
                "RESTATE_LISTEN_MODE",
                "tcp",
                "RESTATE_BIND_ADDRESS",
                node,
                "RESTATE_ADVERTISED_ADDRESS",
                "http://" + node,
                "RESTATE_INGRESS__BIND_ADDRESS",
                ingress,
                "RESTATE_ADMIN__BIND_ADDRESS",
                admin,
                "RESTATE_DEFAULT_NUM_PARTITIONS",
                String.valueOf(PARTITIONS),
                "RESTATE_LOG_FILTER",
                "warn"));
    builder.environment().put("RESTATE_ADVERTISED_HOST", "127.0.0.1");
    return new RestateServer(ChildProcess.start("restate", directory, builder), ingress, admin);
  }

  /** Finds one of Restate's programs, as installed by npm or on the path. */
  static String program(String name) throws UnavailableException {
    Path installed =
        Path.of(System.getProperty("raftoral.root", "."), "benchmarks/peers/restate/target/server");
    String npmPackage = "@restatedev/" + name + "-linux-x64";
    Path bin = installed.resolve("node_modules/" + npmPackage + "/bin");
    String advice =
        "%s is not on the path; get it with: npm install --ignore-scripts --prefix %s %s"
            .formatted(name, installed, npmPackage);
    return Trial.findProgram(name, Stream.concat(Stream.of(bin), Trial.searchPath()))
        .orElseThrow(() -> new UnavailableException(advice))
        .toString();
  }

  /** Serves a service from this JVM, and registers it as soon as the server is up. */
  void deploy(ServiceDefinition service) {
    deploy(service, "127.0.0.1");
  }

  void deploy(ServiceDefinition service, String host) {
    int port = FreePorts.next();
    // The SDK's own listen method binds every interface.
    RestateHttpServer.fromEndpoint(Endpoint.builder().bind(service).build())
        .listen(port, host)
        .toCompletionStage()
        .toCompletableFuture()
        .join();
    Await.until("Restate", () -> tryRegister(host + ":" + port));
  }

  private boolean tryRegister(String address) {
    process.requireAlive();
    try {
      return post(admin + "/deployments", "{\"uri\":\"http://" + address + "\",\"force\":true}")
                  .get(REGISTER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                  .statusCode()
              / 100
          == 2;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  /** Calls a handler, and completes when it has returned. */
  CompletableFuture<String> call(String service, String handler, String json) {
    return post(ingress + "/" + service + "/" + handler, json)
        .thenApply(response -> {
          if (response.statusCode() != 200) {
            throw new IllegalStateException(response.statusCode() + " " + response.body());
          }
          return response.body();
        });
  }

  /** Runs a workflow, or attaches to it if it was already started. */
  HttpResponse<String> runOrAttach(String workflow, String json) {
    HttpResponse<String> response = post(ingress + "/" + workflow + "/run", json).join();
    if (response.statusCode() != 409) {
      return response;
    }
    URI attach = URI.create("http://" + ingress + "/restate/workflow/" + workflow + "/attach");
    return http.sendAsync(
            HttpRequest.newBuilder(attach).build(), HttpResponse.BodyHandlers.ofString())
        .join();
  }

  void kill() {
    process.kill();
  }

  private CompletableFuture<HttpResponse<String>> post(String target, String json) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + target))
            .header("content-type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString());
  }

  @Override
  public void close() {
    process.closeGracefully();
  }
}

package com.example.debugging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the example projects' own POMs make breakpoints work. */
class BuildFilesTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "tutorial, CheckoutTest, Workflow.sleep(, \"shipping, ship",
    "shop, OrdersTest, Workflow.saga(, bank.charge(, charge"
  })
  void aTestStopsInTheWorkflowAndItsSideEffect(
      String project, String test, String code, String effect, String method) throws Exception {
    copy(project);
    try (var session =
        new DebugSession(
            directory,
            jdwp ->
                maven(
                    "test",
                    "-Dtest=" + test,
                    "-Dmaven.surefire.debug=" + jdwp + " -XX:TieredStopAtLevel=1"))) {
      assertEquals("run", runTo(session, project, code));
      assertEquals(method, runTo(session, project, effect));
      session.runUntilOutput("BUILD SUCCESS");
    }
  }

  @Test
  void theTutorialsApplicationStops() throws Exception {
    copy("tutorial");
    Path pom = directory.resolve("pom.xml");
    Files.writeString(
        pom, Files.readString(pom).replace("<commandlineArgs>", "<commandlineArgs>${jdwp} "));
    try (var session =
        new DebugSession(directory, jdwp -> maven("compile", "exec:exec", "-Djdwp=" + jdwp))) {
      session.type("order-1");
      assertEquals("charge", runTo(session, "tutorial", "\"charging"));
    }
  }

  @Test
  void theShopStopsAtABreakpointThatIsSetAfterItHasStarted() throws Exception {
    copy("shop");
    try (var http = HttpClient.newHttpClient();
        var session =
            new DebugSession(
                directory,
                jdwp ->
                    maven(
                        "spring-boot:run",
                        "-Dmaven.test.skip",
                        "-Dspring-boot.run.jvmArguments=" + jdwp,
                        "-Dspring-boot.run.arguments=--server.address=127.0.0.1 --server.port=0 --raftoral.peers.shop-0=127.0.0.1:0"))) {
      session.runUntilOutput("Started Shop");
      String port = session.output().replaceFirst("(?s).*started on port (\\d+).*", "$1");
      session.suspend();
      http.sendAsync(
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/orders/o-1?cents=1"))
              .PUT(HttpRequest.BodyPublishers.noBody())
              .build(),
          HttpResponse.BodyHandlers.discarding());
      assertEquals("charge", runTo(session, "shop", "bank.charge("));
    }
  }

  /** Returns the name of the method in which the process has stopped. */
  private String runTo(DebugSession session, String project, String code) throws Exception {
    Path source = directory.resolve("src/main/java/com/example/" + project + "/Checkout.java");
    return session
        .runTo("com.example." + project + ".Checkout", source, code)
        .location()
        .method()
        .name();
  }

  private void copy(String project) throws IOException {
    Path root = Path.of(System.getProperty("projects"), project).normalize();
    Files.copy(root.resolve("pom.xml"), directory.resolve("pom.xml"));
    try (Stream<Path> files = Files.walk(root.resolve("src"))) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(root.relativize(file)));
      }
    }
  }

  private static ProcessBuilder maven(String... arguments) {
    var maven =
        new ProcessBuilder(
            System.getProperty("maven"),
            "--batch-mode",
            "-Dmaven.repo.local=" + System.getProperty("repository"),
            "-Dmaven.repo.local.tail=" + System.getProperty("repository.tail"));
    maven.command().addAll(List.of(arguments));
    String jdk = System.getProperty("java.home");
    maven.environment().put("JAVA_HOME", jdk);
    maven
        .environment()
        .put("PATH", Path.of(jdk, "bin") + File.pathSeparator + System.getenv("PATH"));
    return maven;
  }
}

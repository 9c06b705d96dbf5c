package com.example.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@link Approvals} service on JDK 21, against a node on the test's own JDK. Skipped if no
 * JDK 21 is installed.
 */
class OlderJavaIT {
  private static final String LAUNCHER =
      Path.of(System.getProperty("raftoral.root"), ".ci", "java-21").toString();

  @TempDir private Path directory;

  @BeforeAll
  static void findJava() throws Exception {
    Run java = run("java", "-version");
    assumeTrue(java.code != 69, java.text);
    assertThat(java.text).contains("version \"21");
  }

  @Test
  void aServiceWithoutNodeStartsSignalsQueriesAndLists() throws Exception {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .cluster("approvals")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Approval.class)
            .start()) {
      Run service =
          run(
              "java",
              "-cp",
              "target/classes:target/lib/*",
              "com.example.client.Approvals",
              "--raftoral.client.addresses=" + node.address());

      assertThat(service.code).as(service.text).isZero();
      assertThat(service.text)
          .contains(
              "remark: 14",
              "status: WAITS",
              "result: chair: APPROVED by Ann, the blue one",
              "listed: chair-1 COMPLETED");
    }
  }

  @Test
  void aWorkerAndAsynchronousCallsRunOnJava21() throws Exception {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Approval.class)
            .register(AsyncWorker.PURCHASE)
            .start()) {
      Run worker =
          run(
              "java",
              "-cp",
              "target/classes:target/test-classes:target/lib/*",
              "com.example.client.AsyncWorker",
              node.address());

      assertThat(worker.code).as(worker.text).isZero();
      assertThat(worker.text)
          .contains(
              "task: desk in attempt 2 on Java 21",
              "remark: 5",
              "watched: APPROVED by Bob",
              "status: WAITS",
              "result: desk: APPROVED by Bob, oak");
    }
  }

  @Test
  void featuresThatNeedANewerJavaReportIt() throws Exception {
    String messageSuffix =
        " needs Java 25 or newer, but this is Java 21, which supports only remote clients: RaftoralClient.connect(…)";

    Run result =
        run(
            "java",
            "-Dstdout.encoding=UTF-8",
            "-cp",
            "target/classes:target/test-classes:target/test-lib/*",
            "com.example.client.TooOld");

    assertThat(result.text.lines())
        .containsExactly(
            "a node" + messageSuffix,
            "running Approval" + messageSuffix,
            "a simulated cluster" + messageSuffix,
            "in a workflow: false");
  }

  @Test
  void startingANodeOnJava21ReportsTheRequiredVersion() throws Exception {
    Run result =
        run(
            "java",
            "-Dstdout.encoding=UTF-8",
            "-cp",
            "target/classes:target/test-lib/*",
            "com.example.client.Approvals",
            "--raftoral.mode=node",
            "--raftoral.node=n1",
            "--raftoral.peers.n1=127.0.0.1:0",
            "--raftoral.data-dir=target/data");

    assertThat(result.code).isOne();
    assertThat(result.text)
        .contains("Raftoral: a node needs Java 25 or newer, but this is Java 21")
        .doesNotContain("\tat ");
  }

  @Test
  void theJava21CompilerAcceptsWorkflowClasses() throws Exception {
    Files.createDirectories(Path.of("target/compiled"));

    Run compiler =
        run(
            "javac",
            "-d",
            "target/compiled",
            "-cp",
            "target/lib/*",
            "src/main/java/com/example/client/Approval.java");

    assertThat(compiler.text).contains("workflow classes are not checked by this compiler");
    assertThat(compiler.code).isZero();
    assertThat(Path.of("target/compiled/com/example/client/Approval.class")).exists();
  }

  /** A process's exit code and output. */
  private record Run(int code, String text) {}

  private static Run run(String... command) throws IOException, InterruptedException {
    List<String> fullCommand = new ArrayList<>(List.of(LAUNCHER));
    fullCommand.addAll(List.of(command));
    Process process = new ProcessBuilder(fullCommand).redirectErrorStream(true).start();
    String text =
        new String(
            process.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
    return new Run(process.waitFor(), text);
  }
}

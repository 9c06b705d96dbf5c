package com.example.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link Approvals} service in a process without the engine, against a real node. */
class ClientServiceIT {
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  @TempDir private Path directory;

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
  void aWorkerAndAsynchronousCallsNeedNoEngine() throws Exception {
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
              "-cp",
              "target/classes:target/test-classes:target/lib/*",
              "com.example.client.AsyncWorker",
              node.address());

      assertThat(worker.code).as(worker.text).isZero();
      assertThat(worker.text)
          .contains(
              "task: desk in attempt 2",
              "remark: 5",
              "watched: APPROVED by Bob",
              "status: WAITS",
              "result: desk: APPROVED by Bob, oak");
    }
  }

  /** A process's exit code and output. */
  private record Run(int code, String text) {}

  private static Run run(String... command) throws IOException, InterruptedException {
    List<String> fullCommand = new ArrayList<>(List.of(JAVA));
    fullCommand.addAll(List.of(command));
    Process process = new ProcessBuilder(fullCommand).redirectErrorStream(true).start();
    String text =
        new String(
            process.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
    return new Run(process.waitFor(), text);
  }
}

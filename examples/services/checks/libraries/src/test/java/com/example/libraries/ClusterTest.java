package com.example.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.raftoral.server.RaftServer;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.WorkflowType;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs real nodes with the library versions that a host service supplies. */
class ClusterTest {
  private static final Path TOOLS_TESTS =
      Path.of(System.getProperty("raftoral.root"), "tools/src/test");

  /** The fixtures of release 0.1.0; see {@code io.raftoral.compatibility} in the tools module. */
  private static final Path FIXTURES = TOOLS_TESTS.resolve("resources/compatibility/0.1.0");

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void aWorkflowRunsOnThreeTlsNodesAndSurvivesTheLossOfOne(@TempDir Path directory)
      throws Exception {
    Certificates.write(directory);
    List<String> addresses = Addresses.free(4);
    String console = addresses.removeLast();
    List<RaftoralNode> nodes = new ArrayList<>();
    try (RaftoralClient client =
        RaftoralClient.connect(
            ClientOptions.of(addresses)
                .withCluster(Certificates.CLUSTER)
                .withTls(Tls.in(directory, "client"))
                .withTimeout(TIMEOUT))) {
      for (int i = 1; i <= 3; i++) {
        NodeBuilder node =
            Raftoral.node("n" + i)
                .cluster(Certificates.CLUSTER)
                .listen(addresses.get(i - 1))
                .peers(peers(addresses))
                .tls(directory)
                .dataDir(directory.resolve("n" + i))
                .logStore(i == 2 ? LogStoreType.ROCKSDB : LogStoreType.SEGMENTS)
                .register(Checkout.class);
        nodes.add((i == 3 ? node.console(console) : node).start());
      }
      assertTrue(
          client.start(Checkout::run, "o-1", "o-1").result().matches("charged o-1 as \\d+ PAID"));
      nodes.get(0).close();
      assertTrue(client.start(Checkout::run, "o-2", "o-2").result().endsWith("PAID"));
      assertEquals("PAID", nodes.get(2).client().handle("o-1").query("status", String.class));
      try (InputStream response =
          URI.create("http://" + console + "/api/v1/runs/o-2/result").toURL().openStream()) {
        assertTrue(new String(response.readAllBytes(), UTF_8).contains("charged o-2"));
      }
    } finally {
      nodes.forEach(RaftoralNode::close);
    }
  }

  @Test
  void threeTlsServersTakeSnapshotsAndRestart(@TempDir Path directory) throws Exception {
    Certificates.write(directory);
    String peers = peers(Addresses.free(3));
    for (String expected : List.of("x", "xx")) {
      List<RaftServer> servers = new ArrayList<>();
      try {
        for (String name : List.of("n1", "n2", "n3")) {
          Tls tls = Tls.in(directory, name);
          servers.add(
              RaftServer.builder(name)
                  .cluster(Certificates.CLUSTER)
                  .peers(peers)
                  .tls(tls.authority(), tls.certificate(), tls.key())
                  .dataDir(directory.resolve(name))
                  .requestTimeout(TIMEOUT)
                  .stateMachine(new Appender())
                  .start());
        }
        servers.getFirst().submit("x".getBytes(UTF_8)).join();
        for (RaftServer server : servers) {
          assertEquals(expected, new String(server.read(new byte[0]).join(), UTF_8));
          server.snapshot().join();
        }
      } finally {
        servers.forEach(RaftServer::close);
      }
    }
  }

  private static String peers(List<String> addresses) {
    return "n1=%s,n2=%s,n3=%s".formatted(addresses.toArray());
  }

  /** Replay compares the current libraries' serialized values with the recorded ones. */
  @Test
  void runsOfTheFirstReleaseFinishWithTheSameResults(@TempDir Path directory) throws Exception {
    Path classes = compileShop(directory.resolve("classes"));
    try (URLClassLoader program =
        new URLClassLoader(
            new URL[] {classes.toUri().toURL()}, ClusterTest.class.getClassLoader())) {
      WorkflowType<?, ?> values =
          (WorkflowType<?, ?>) program.loadClass("shop.Kinds").getField("VALUES").get(null);
      NodeBuilder node =
          Raftoral.node("n1")
              .cluster("shop")
              .listen("127.0.0.1:0")
              .peers("n1=127.0.0.1:0")
              .dataDir(directory.resolve("data"))
              .register(values.withDefaultRetriesAccepted());
      node.restoreId("test").restore(FIXTURES.resolve("state.backup"));
      List<String> recorded = Files.readAllLines(FIXTURES.resolve("ends.txt"));
      try (RaftoralNode started = node.start()) {
        started.client().recovery().resumeExcept(List.of());
        for (String id : List.of("early values", "late values")) {
          started.client().handle(id).signal("finish", "finished ");
          started.client().handle(id).result(TIMEOUT);
          RunDescription end = started.client().describe(id);
          String outcome = id + ": COMPLETED " + end.result() + " null null " + end.variables();
          assertTrue(recorded.contains(outcome), outcome);
        }
      }
    }
  }

  /** Compiles the workflow whose runs hold a value of every kind. */
  private static Path compileShop(Path classes) {
    Path sources = TOOLS_TESTS.resolve("java");
    String[] arguments = {
      "-parameters",
      "-proc:none",
      "-cp",
      System.getProperty("java.class.path"),
      "-sourcepath",
      sources.toString(),
      "-d",
      classes.toString(),
      sources.resolve("shop/Kinds.java").toString()
    };
    assertEquals(
        0, ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, arguments));
    return classes;
  }
}

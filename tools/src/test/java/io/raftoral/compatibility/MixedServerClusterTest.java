package io.raftoral.compatibility;

import static io.raftoral.compatibility.CountingServer.execute;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.server.RaftClient;
import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder;
import io.raftoral.transport.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests standalone Raft servers of this release in one cluster with a process that runs the jars of
 * the previous release.
 */
class MixedServerClusterTest {
  @TempDir Path root;

  private final String peers =
      Stream.of("n1", "n2", "n3")
          .map(name -> name + "=127.0.0.1:" + FreePorts.next())
          .collect(Collectors.joining(","));
  private final List<RaftServer> servers = new ArrayList<>();
  private final List<ChildProcess> processes = new ArrayList<>();

  @AfterEach
  void stopAll() {
    processes.forEach(ChildProcess::close);
    servers.forEach(RaftServer::close);
  }

  private RaftServerBuilder builder(String name, String directory) {
    return CountingServer.builder(name, peers, root.resolve(directory));
  }

  private RaftServer start(RaftServerBuilder builder) {
    servers.add(builder.start());
    return servers.getLast();
  }

  private ChildProcess startOld(String name, String directory) throws IOException {
    List<String> command =
        Jvm.command(
            Jvm.classPath(Release.previous()),
            Jvm.testClasses(),
            CountingServer.class.getName(),
            name,
            peers,
            root.resolve(directory).toString());
    ChildProcess process = ChildProcess.startPiped(name, root, command);
    processes.add(process);
    assertThat(sendLine(process, "ready")).isEqualTo("ready");
    return process;
  }

  private static String sendLine(ChildProcess process, String line) throws IOException {
    process.stdin().append(line).append('\n').flush();
    Optional<String> response =
        process.stdout().lines().filter(each -> each.startsWith("> ")).findFirst();
    return response.isPresent() ? response.get().substring(2) : process.output();
  }

  @Test
  @Tag("long")
  void releasesExchangeSnapshotsAndAServerCanBeRolledBack() throws IOException {
    ChildProcess old = startOld("n1", "n1");
    RaftServer n2 = start(builder("n2", "n2"));
    n2.transferLeadership("n1").join();
    execute(n2, "id");
    for (int i = 0; i < 20; i++) {
      n2.submit(new byte[20_000]).join();
      n2.snapshot().join();
    }
    RaftServer n3 = start(builder("n3", "n3"));
    assertThat(execute(n3, "restores")).isNotEqualTo("0");
    execute(n3, "id");
    n2.transferLeadership("n3").join();

    old.kill();
    old = startOld("n1", "new-disk");
    assertThat(sendLine(old, "restores")).containsOnlyDigits().isNotEqualTo("0");
    assertThat(sendLine(old, "id")).isEqualTo("done");
    assertThat(sendLine(old, "count")).isEqualTo("21");

    n2.close();
    assertThat(sendLine(startOld("n2", "n2"), "count")).isEqualTo("21");
  }

  @Test
  @Tag("long")
  void aClientSessionSurvivesARollingUpgradeFromThePreviousRelease() throws IOException {
    ChildProcess old = startOld("n1", "n1");
    RaftServer n2 = start(builder("n2", "n2").acceptClients());
    n2.transferLeadership("n1").join();
    RaftServer n3 = start(builder("n3", "n3").acceptClients());
    execute(n3, "under the old leader");
    n2.transferLeadership("n2").join();
    String address = peers.split(",", -1)[1].substring("n2=".length());
    try (RaftClient client =
        RaftClient.builder(address).requestTimeout(Duration.ofSeconds(90)).build()) {
      client.submit(new byte[1]).join();
      assertThat(sendLine(old, "under the new leader")).isEqualTo("done");

      assertThat(execute(n3, "count")).isEqualTo("3");
      n3.snapshot().join();
      n3.close();
      ChildProcess rolledBack = startOld("n3", "n3");
      client.submit(new byte[1]).join();
      assertThat(sendLine(rolledBack, "count")).isEqualTo("4");

      old.kill();
      RaftServer n1 = start(builder("n1", "n1").acceptClients());
      n1.transferLeadership("n1").join();
      client.submit(new byte[1]).join();
      execute(n1, "under the old leader");
      assertThat(execute(n1, "count")).isEqualTo("5");
    }
  }
}

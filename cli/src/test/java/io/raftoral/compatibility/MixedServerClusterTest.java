package io.raftoral.compatibility;

import static io.raftoral.compatibility.CountingServer.execute;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.server.CommandContext;
import io.raftoral.server.RaftClient;
import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder;
import io.raftoral.server.RaftServerMetrics;
import io.raftoral.transport.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests standalone Raft servers of this release in one cluster with a process that runs the jars of
 * an earlier release.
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
    return startOld("0.4.0", name, directory);
  }

  private ChildProcess startOld(String release, String name, String directory) throws IOException {
    List<String> command =
        Jvm.command(
            Jvm.classPath(new Release(release)),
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

  private static double format(RaftServer server) {
    MeterRegistry registry = new SimpleMeterRegistry();
    new RaftServerMetrics(server).bindTo(registry);
    return registry.get("raftoral.server.format").gauge().value();
  }

  private static void submitLargeResults(RaftServer server, String prefix) {
    IntStream.range(0, 33).forEach(i -> server.submit(prefix + i, new byte[] {1}).join());
  }

  @Test
  @Tag("long")
  void oldRulesApplyUntilTheLastMemberIsUpgraded() throws IOException {
    ChildProcess old = startOld("n1", "n1");
    RaftServer n2 = start(builder("n2", "n2"));
    n2.transferLeadership("n1").join();
    RaftServer n3 = start(builder("n3", "n3"));
    execute(n2, "evicted");
    n2.transferLeadership("n2").join();
    submitLargeResults(n3, "first");
    assertThat(sendLine(old, "evicted")).isEqualTo("done");
    assertThat(List.of(sendLine(old, "count"), execute(n2, "count"), execute(n3, "count")))
        .as("both releases evict the same IDs")
        .containsOnly("35");

    old.kill();
    n2.transferLeadership("n3").join();
    execute(n2, "retained");
    assertThat(format(n2)).as("a member that is down counts as old").isOne();

    RaftServer n1 = start(builder("n1", "n1"));
    await().atMost(Duration.ofSeconds(90)).until(() -> format(n1) == 3);
    submitLargeResults(n1, "second");
    execute(n1, "retained");
    assertThat(servers).allSatisfy(server -> assertThat(execute(server, "count")).isEqualTo("69"));

    n1.snapshot().join();
    n1.close();
    assertThatThrownBy(() -> startOld("n1", "n1")).hasMessageContaining("unknown to this release");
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
    CountingServer contextAwareMachine =
        new CountingServer() {
          @Override
          public byte[] apply(byte[] command, CommandContext context) {
            return apply(command);
          }
        };
    RaftServer waiting =
        start(
            builder("n2", "n2")
                .stateMachine(contextAwareMachine)
                .requestTimeout(Duration.ofMillis(500)));
    await()
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> execute(waiting, "timed"))
                    .hasMessageContaining("[n1] are down or run release 0.4.0"));
    waiting.close();
    assertThat(sendLine(startOld("n2", "n2"), "count")).isEqualTo("21");
  }

  @Test
  @Tag("long")
  void oldMemberPreventsNameReuseAndKeepsARemovedServerFromBootstrapping() throws IOException {
    startOld("n1", "n1");
    RaftServer n2 = start(builder("n2", "n2"));
    n2.transferLeadership("n1").join();
    n2.removeMember("n3").join();
    n2.close();
    RaftServer shortTimeoutServer =
        start(builder("n2", "n2").requestTimeout(Duration.ofSeconds(1)));
    String address = "127.0.0.1:" + FreePorts.next();
    await()
        .atMost(Duration.ofSeconds(90))
        .ignoreExceptions()
        .untilAsserted(
            () -> {
              shortTimeoutServer.transferLeadership("n2").join();
              assertThatThrownBy(() -> shortTimeoutServer.addVoter("n3", address).join())
                  .hasMessageContaining("release 0.5.0");
              assertThatThrownBy(() -> shortTimeoutServer.updateAddress("n1", address).join())
                  .hasMessageContaining("release 0.5.0");
            });
    shortTimeoutServer.close();

    RaftServer removed = start(builder("n3", "n3").bootstrapWait(Duration.ofMinutes(1)));
    assertThatThrownBy(() -> execute(removed, "write")).hasMessageContaining("was removed");
  }

  @Test
  @Tag("long")
  void clientSessionsWaitForTheLastServerOfFormat2() throws IOException {
    ChildProcess old = startOld("0.5.0", "n1", "n1");
    RaftServer n2 = start(builder("n2", "n2").acceptClients());
    n2.transferLeadership("n1").join();
    RaftServer n3 = start(builder("n3", "n3").acceptClients());
    execute(n3, "under the old leader");
    n2.transferLeadership("n2").join();
    assertThat(sendLine(old, "under the new leader")).isEqualTo("done");
    String address = peers.split(",", -1)[1].substring("n2=".length());
    try (RaftClient client =
        RaftClient.builder(address).requestTimeout(Duration.ofSeconds(1)).build()) {
      await()
          .atMost(Duration.ofSeconds(90))
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> client.submit(new byte[1]).join())
                      .hasMessageContaining("release 0.6.0"));
    }
    n3.snapshot().join();
    n3.close();
    ChildProcess rolledBack = startOld("0.5.0", "n3", "n3");
    assertThat(sendLine(rolledBack, "count")).isEqualTo("2");
    rolledBack.kill();
    old.kill();
    RaftServer n1 = start(builder("n1", "n1"));
    execute(n1, "while a member is down");
    assertThat(format(n1)).isEqualTo(2);

    start(builder("n3", "n3"));
    try (RaftClient client =
        RaftClient.builder(address).requestTimeout(Duration.ofSeconds(90)).build()) {
      client.submit(new byte[1]).join();
    }
    assertThat(execute(n1, "count")).isEqualTo("4");
    n1.snapshot().join();
    n1.close();
    assertThatThrownBy(() -> startOld("0.5.0", "n1", "n1"))
        .hasMessageContaining("unknown to this release");
  }

  @Test
  void aClientSessionSurvivesARollingUpgradeFromThePreviousRelease() throws IOException {
    String release = Release.previous().name();
    ChildProcess old = startOld(release, "n1", "n1");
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
      ChildProcess rolledBack = startOld(release, "n3", "n3");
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

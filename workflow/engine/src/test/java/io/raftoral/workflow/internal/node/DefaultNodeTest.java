package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.proto.Roster;
import io.raftoral.transport.Security;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.RemoteClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.ChangeMember.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What a node without options does about its files, readiness, restores and bad requests. */
class DefaultNodeTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);

  @TempDir private Path directory;

  private static NodeBuilder node(Path data) {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(data)
        .register(ECHO);
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private static void assertEntriesArePrivate(Path data) throws IOException {
    try (Stream<Path> entries = Files.list(data)) {
      for (Path entry : entries.toList()) {
        assertThat(mode(entry)).as("%s", entry).endsWith("------");
      }
    }
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void whatANodeCreatesIsPrivateAndAnExistingDirectoryKeepsItsMode() throws IOException {
    Path volume = Files.createDirectory(directory.resolve("volume"));
    Files.setPosixFilePermissions(volume, PosixFilePermissions.fromString("rwxrwxr-x"));
    Path backup = directory.resolve("backup");
    try (RaftoralNode node = node(volume).start()) {
      node.client().start(ECHO, "a", "secret").result();
      node.client().addNode("n2", "127.0.0.1:1", false);
      node.client().backup(backup, false);
    }
    Path restored = directory.resolve("new/n1");
    node(restored).restoreId("first").restore(backup);

    assertThat(mode(volume)).isEqualTo("rwxrwxr-x");
    assertThat(mode(backup)).isEqualTo("rw-------");
    assertThat(mode(restored)).isEqualTo("rwx------");
    assertEntriesArePrivate(volume);
    assertEntriesArePrivate(restored);
  }

  @Test
  void aNodeIsReadyOnceItHasCaughtUpAndStaysReadyWithoutALeader() {
    try (TestCluster cluster = new TestCluster(directory, 2, ECHO)) {
      RaftoralNode first = cluster.start("n1");
      assertThat(first.isReady()).isFalse();
      RaftoralNode second = cluster.start("n2");
      await().atMost(Duration.ofMinutes(1)).until(() -> first.isReady() && second.isReady());

      second.close();
      await().atMost(Duration.ofMinutes(1)).until(() -> !first.health().caughtUp());
      assertThat(first.isReady()).isTrue();
      assertThat(second.isReady()).isFalse();
    }
  }

  @Test
  void aRestoreNeedsAnIdAndKeepsTheNameAndHolds() {
    Path backup = directory.resolve("backup");
    try (RaftoralNode node = node(directory.resolve("old")).cluster("shop").start()) {
      node.client().backup(backup, false);
    }
    NodeBuilder builder = node(directory.resolve("new"));
    assertThatThrownBy(() -> builder.restore(backup)).hasMessageContaining("restoreId");

    builder.restoreId("first").restore(backup);

    try (RaftoralNode node = builder.start()) {
      assertThat(node.client().clusterStatus(false).cluster()).isEqualTo("shop");
      assertThat(node.client().recovery().status().allHeld()).isTrue();
    }
  }

  @Test
  void aStaleCopyDoesNotRevertADrainOrAMove() {
    try (RaftoralNode node = node(directory).start();
        Requester stale =
            RemoteClient.requester(
                List.of(HostPort.parse("node", node.address())), "", Security.loopbackOnly())) {
      Deadline deadline = Deadline.after(Duration.ofMinutes(1));
      node.client().addNode("n2", "127.0.0.1:1", false);
      Map<Kind, Runnable> reverts =
          Map.of(
              Kind.DRAIN, () -> node.client().undrainNode("n2"),
              Kind.MOVE, () -> node.client().updateAddress("n2", "127.0.0.1:1"));
      reverts.forEach((kind, revert) -> {
        Roster seen = ((Answer.Members) stale.ask(new Request.AskMembers(true), deadline)).roster();
        Request change =
            new Request.ChangeMember(
                kind, "n2", "127.0.0.1:2", false, seen.latestId("n2"), seen.revision() + 1);
        assertThat(stale.ask(change, deadline)).isInstanceOf(Answer.Accepted.class);
        assertThat(stale.ask(change, deadline)).isInstanceOf(Answer.Accepted.class);
        revert.run();
        assertThatThrownBy(() -> stale.ask(change, deadline))
            .hasMessageContaining("changed after this request was made");
      });
    }
  }

  @Test
  void noRefusalRepeatsAHugeName() {
    String huge = "x".repeat(1_000_000);
    try (RaftoralNode node = node(directory).start();
        RaftoralClient client =
            RaftoralClient.connect(List.of(node.address()), Duration.ofMinutes(1))) {
      client.start(ECHO, "a", "").result();
      List<ThrowingCallable> requests =
          List.of(
              () -> client.start(huge, "b", "1"),
              () -> client.start("echo", huge, "1"),
              () -> client.describe(huge),
              () -> client.history(huge, ""),
              () -> client.history("a", huge),
              () -> client.list(RunFilter.ALL.withPageToken(huge)),
              () -> client.handle(huge).result(),
              () -> client.query("a", huge, "1"),
              () -> client.signal("a", "go", huge, "1"),
              () -> client.retryStep("a", huge),
              () -> client.restart(huge, 0),
              () -> client.pauseType(huge),
              () -> client.detachExporter(huge),
              () -> client.queues().put(huge, QueueLimits.NONE),
              () -> client.queues().pause(huge),
              () -> client.schedules().pause(huge),
              () ->
                  client
                      .schedules()
                      .put(
                          "s",
                          ScheduleTiming.every(Duration.ofDays(1)),
                          huge,
                          "1",
                          ScheduleOptions.DEFAULT));
      for (ThrowingCallable request : requests) {
        assertThatThrownBy(request)
            .isInstanceOf(RefusedException.class)
            .message()
            .hasSizeLessThan(5_000);
      }
    }
  }
}

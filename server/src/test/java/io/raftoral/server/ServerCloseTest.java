package io.raftoral.server;

import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that closing waits for the state machine, and that callbacks block neither each other nor
 * closing.
 */
class ServerCloseTest {
  @TempDir Path root;
  private final CompletableFuture<Boolean> entered = new CompletableFuture<>();
  private final CompletableFuture<Boolean> release =
      new CompletableFuture<Boolean>().orTimeout(2, TimeUnit.MINUTES);
  private final List<String> calls = new CopyOnWriteArrayList<>();

  private final class BlockingIn extends Journal {
    private final String method;

    BlockingIn(String method) {
      this.method = method;
    }

    private void call(String name) {
      if (name.equals(method)) {
        entered.complete(true);
        release.join();
        calls.add(name);
      }
    }

    @Override
    public byte[] apply(byte[] command) {
      call("apply");
      return super.apply(command);
    }

    @Override
    public byte[] query(byte[] query) {
      call("query");
      return super.query(query);
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      call("writeSnapshot");
      super.writeSnapshot(out);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      call("restore");
      super.restore(in);
    }
  }

  private static boolean isWaitingForWorkers(String server) {
    return Thread.getAllStackTraces().entrySet().stream()
        .filter(each -> each.getKey().getName().equals("raftoral-" + server + "-close"))
        .flatMap(each -> Arrays.stream(each.getValue()))
        .anyMatch(frame -> frame.getMethodName().equals("awaitTermination"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"apply", "query", "writeSnapshot", "restore"})
  @Tag("long")
  void closeWaitsForTheCallInProgressAndStartsNoOther(String method) throws InterruptedException {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer leader = servers.start("n1", builder -> builder.snapshotThresholdBytes(1024));
      if (method.equals("restore")) {
        TestServers.compactLog(leader);
      }
      List.of("a", "b", "c").forEach(command -> leader.submit(bytes(command)).join());
      leader.addLearner("closing", servers.address("closing")).join();
      RaftServer server =
          servers.start("closing", builder -> builder.stateMachine(new BlockingIn(method)));
      var ignored = server.read(new byte[0]).thenCompose(read -> server.snapshot());
      entered.join();

      Thread closer =
          Thread.ofPlatform()
              .start(() -> {
                server.close();
                calls.add("closed");
              });
      eventually().until(() -> !closer.isAlive() || isWaitingForWorkers("closing"));
      Thread secondCloser =
          Thread.ofPlatform()
              .start(() -> {
                server.close();
                calls.add("closed");
              });
      eventually()
          .until(() -> !secondCloser.isAlive() || secondCloser.getState() == Thread.State.WAITING);
      release.complete(true);
      closer.join();
      secondCloser.join();

      assertThat(calls).containsExactly(method, "closed", "closed");
      assertThat(servers.events).noneMatch(event -> event.contains("failed"));
      assertThat(contents(servers.start("closing"))).isEqualTo(contents(leader));
    }
  }

  @Test
  @Tag("long")
  void hungApplyIsReportedAndDoesNotPreventClosing() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server =
          servers.start("n1", builder -> builder.stateMachine(new BlockingIn("apply")));
      CompletableFuture<byte[]> pending = server.submit(bytes("a"));
      entered.join();
      server.close();
      assertThat(pending).isCompletedExceptionally();
      eventually()
          .until(
              () -> servers.events.stream().anyMatch(event -> event.contains("has not returned")));
      release.complete(true);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void callbacksAndTheStateMachineMayClose(boolean fromApply) {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server =
          servers.start(
              "n1",
              builder ->
                  builder.stateMachine(
                      new Journal() {
                        @Override
                        public byte[] apply(byte[] command) {
                          release.join();
                          if (fromApply) {
                            servers.get("n1").close();
                          }
                          return command;
                        }
                      }));
      CompletableFuture<?> closed = server.submit(bytes("a")).thenRun(server::close);
      release.complete(true);
      closed.join();
      assertThat(server.status().running()).isFalse();
      assertThat(servers.events).noneMatch(event -> event.contains("failed"));
    }
  }

  /** Requests succeed in the cluster of one, and time out in the cluster of three. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void blockedCallbacksDoNotStopOtherRequests(int size) {
    Duration timeout = Duration.ofMillis(size == 1 ? 30_000 : 200);
    Thread test = Thread.currentThread();
    try (TestServers servers = new TestServers(root, size);
        RaftClient client =
            RaftClient.builder(servers.address("n1")).requestTimeout(timeout).build()) {
      RaftServer server =
          servers.start("n1", builder -> builder.requestTimeout(timeout).acceptClients());
      List<CompletableFuture<?>> requests = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        for (CompletableFuture<?> request :
            List.of(
                server.submit(bytes("a")),
                server.read(new byte[0]),
                server.transferLeadership("n1"),
                client.submit(bytes("b")))) {
          requests.add(request);
          var ignored =
              request.handle(
                  (result, failure) -> test.equals(Thread.currentThread()) || release.join());
        }
      }
      eventually().until(() -> requests.stream().allMatch(CompletableFuture::isDone));
      assertThat(requests).allMatch(request -> request.isCompletedExceptionally() == (size == 3));
    } finally {
      release.complete(true);
    }
  }

  @Test
  void requestsEndWhileTheLastSnapshotIsWritten() throws InterruptedException {
    try (TestServers servers = new TestServers(root, 2)) {
      RaftServer peer = servers.start("n2", builder -> builder.bootstrapWait(Duration.ZERO));
      RaftServer server =
          servers.start(
              "n1",
              builder ->
                  builder
                      .stateMachine(new BlockingIn("writeSnapshot"))
                      .bootstrapWait(Duration.ZERO)
                      .snapshotOnClose(Duration.ofMinutes(5))
                      .requestTimeout(Duration.ofMillis(500)));
      eventually().until(() -> server.status().appliedIndex() > 0);
      peer.close();
      CompletableFuture<byte[]> withoutQuorum = server.submit(bytes("a"));

      Thread closer = Thread.ofPlatform().start(server::close);
      try {
        entered.join();
        CompletableFuture<byte[]> read = server.read(new byte[0]);
        List<CompletableFuture<?>> requests = List.of(withoutQuorum, read, server.promote("n2"));
        eventually()
            .until(() -> requests.stream().allMatch(CompletableFuture::isCompletedExceptionally));
        TestServers.assertNotApplied(read, NotAppliedException.Reason.STOPPED, "is closed");
      } finally {
        release.complete(true);
        closer.join();
      }
    }
  }
}

package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.Change;
import io.raftoral.workflow.ChangePage;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Watches on real nodes. */
@Timeout(300)
class WatchTest {
  private static final Duration WAIT = TestCluster.MAX_WAIT;

  /** Assigns the value of each signal, until one says "end". */
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.<String, String>of(
          "echo",
          1,
          String.class,
          String.class,
          (context, first) -> {
            ReplicatedVar<String> value = context.replicated("value", String.class, "");
            context.onSignal(
                "check",
                String.class,
                next ->
                    value.set(
                        context
                            .sideEffect("check", String.class, _ -> next)
                            .withTimeout(Duration.ofMinutes(10))
                            .call()));
            for (String next = first;
                !next.equals("end");
                next = context.receive("set", String.class)) {
              value.set(next);
            }
            return "";
          });

  @TempDir private Path directory;

  @Test
  @Tag("long")
  void manyWatchesSurviveAFailover() throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        TestCluster cluster = new TestCluster(directory, 3, ECHO).startAll();
        RaftoralClient client = cluster.remote()) {
      WorkflowHandle<String> run = client.start(ECHO, "w", "a");
      List<Future<List<String>>> seen = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        Stream<Change<String>> changes = run.watch("value", String.class, "");
        seen.add(threads.submit(() -> changes.map(Change::value).toList()));
      }
      run.signal("set", "b");
      cluster.kill(cluster.leader());
      List.of("b", "c", "end").forEach(value -> run.signal("set", value));
      for (Future<List<String>> values : seen) {
        assertThat(values.get()).containsExactly("a", "b", "b", "c");
      }
    }
  }

  @Test
  @Tag("long")
  void encryptedAndLargeValuesArriveWholeInBoundedPages() {
    AesGcm codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32]));
    PayloadStore store = PayloadStore.of(ObjectStore.directory(directory));
    List<String> values =
        List.of("secret", "x".repeat(2_000_000), "y".repeat(200_000), "z".repeat(200_000));
    try (TestCluster cluster = new TestCluster(directory, 1, ECHO)) {
      cluster.others = (_, node) -> node.valueCodec(codec).payloadStore(store);
      RaftoralClient local = cluster.startAll().leader().client();
      WorkflowHandle<String> run = local.start(ECHO, "w", values.getFirst());
      values.stream().skip(1).forEach(value -> run.signal("set", value));
      run.signal("set", "end");
      run.result(WAIT);
      try (RaftoralClient withKey =
              RaftoralClient.connect(ClientOptions.of(cluster.addresses()).withValueCodec(codec));
          RaftoralClient withoutKey = cluster.remote()) {
        for (RaftoralClient client : List.of(local, withKey)) {
          assertThat(client.handle("w").watch("value", String.class, "").map(Change::value))
              .isEqualTo(values);
          assertThat(client.changes("w", "value", "", WAIT).changes()).hasSize(1);
        }
        assertThatThrownBy(
                () -> withoutKey.handle("w").watch("value", String.class, "").findFirst())
            .isInstanceOf(PayloadException.class);
      }
    }
  }

  @Test
  @Tag("long")
  void everyNodeWaitsForAnEarlierSignalBeforeTheLastValueIsAccepted() {
    AesGcm codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32]));
    try (TestCluster cluster = new TestCluster(directory, 3, ECHO)) {
      cluster.others = (_, node) -> node.valueCodec(codec);
      cluster.startAll().leader().client().start(ECHO, "w", "");
      for (String address : cluster.addresses()) {
        try (RaftoralClient client =
            RaftoralClient.connect(ClientOptions.of(List.of(address)).withValueCodec(codec))) {
          var run = client.handle("w", String.class);
          // A busy machine may exceed the wait for earlier messages, but not in every series.
          Awaitility.await()
              .atMost(WAIT)
              .untilAsserted(() -> {
                for (int i = 0; i < 20; i++) {
                  run.signal(i % 2 == 0 ? "set" : "check", address + i);
                  assertThat(run.awaitValue("value", String.class, _ -> true, WAIT))
                      .isEqualTo(address + i);
                }
              });
        }
      }
    }
  }

  @Test
  void closingAStreamReleasesItsReader() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1, ECHO).startAll();
        RaftoralClient remote = cluster.remote()) {
      remote.start(ECHO, "w", "a");
      for (RaftoralClient client : List.of(remote, cluster.leader().client())) {
        Stream<Change<String>> changes = client.handle("w").watch("other", String.class, "");
        var reading = new FutureTask<>(() -> changes.toList().isEmpty() && !Thread.interrupted());
        Thread reader = Thread.ofPlatform().start(reading);
        Awaitility.await()
            .atMost(WAIT)
            .until(() -> reader.getState() == Thread.State.TIMED_WAITING);
        changes.close();
        assertThat(reading.get()).isTrue();
      }
    }
  }

  @Test
  @Tag("long")
  void aCursorIsRefusedAfterARestoreEvenOfTheSameBackup() {
    Path backup = directory.resolve("backup");
    List<String> cursors = new ArrayList<>();
    for (String name : List.of("original", "restored", "again")) {
      try (TestCluster cluster = new TestCluster(directory.resolve(name), 1, ECHO)) {
        if (!cursors.isEmpty()) {
          cluster.builder("n1").restoreId("test").restore(backup);
        }
        RaftoralClient client = cluster.startAll().leader().client();
        client.recovery().resumeExcept(List.of());
        WorkflowHandle<String> run = client.start(ECHO, "w", "a");
        run.awaitValue("value", String.class, "a"::equals, WAIT);
        if (cursors.isEmpty()) {
          client.backup(backup, false);
        }
        run.signal("set", name);
        run.awaitValue("value", String.class, name::equals, WAIT);
        for (String cursor : cursors) {
          assertThatThrownBy(() -> run.watch("value", String.class, cursor))
              .hasMessageContaining("restored from a backup");
        }
        ChangePage page = client.changes("w", "value", "", WAIT);
        assertThat(page.changes()).hasSize(2);
        cursors.add(page.cursor());
      }
    }
  }
}

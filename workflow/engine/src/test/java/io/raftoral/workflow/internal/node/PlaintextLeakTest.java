package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** An encrypting cluster leaks no plaintext into its files, logs or backups. */
@Isolated("reads what is written to System.err")
@Timeout(180)
class PlaintextLeakTest {
  /** A marker that occurs in every payload and nowhere else. */
  private static final String SECRET = "Zaphod7Beeblebrox";

  private static final ValueCodec CODEC =
      AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));

  record Person(String name, int round) {}

  /** An application exception with a message and a field. */
  static final class Declined extends Exception {
    private static final long serialVersionUID = 1L;
    final String holder;

    Declined(String holder) {
      super("the card of " + holder + " was declined");
      this.holder = holder;
    }
  }

  /** Uses every operation that stores a value. */
  private static final WorkflowType<Person, String> EVERYTHING =
      WorkflowType.<Person, String>of(
              "everything",
              1,
              Person.class,
              String.class,
              (context, person) -> {
                var seen = context.replicated("seen", String.class, "nobody but " + person.name());
                seen.set("first " + person.name());
                context.onUpdate(
                    "greet",
                    String.class,
                    String.class,
                    PlaintextLeakTest::check,
                    name -> "hello " + name);

                String charged =
                    context
                        .<String>sideEffect(
                            "charge",
                            String.class,
                            effect -> {
                              effect.progress().report("half of " + person.name());
                              if (effect.attempt() == 1) {
                                throw new Declined(person.name());
                              }
                              return "receipt for " + person.name();
                            })
                        .withTimeout(Duration.ofMinutes(10))
                        .withRecordedInput(person)
                        .withRetry(RetryPolicy.exponential(3, Duration.ofMillis(50)))
                        .call();
                seen.set(
                    charged
                        + context.<String>compute(
                            "draw", String.class, () -> "drawn " + person.name()));
                seen.set(
                    context
                        .all(List.of(() -> "left " + person.name(), () -> "right " + person.name()))
                        .toString());
                seen.set(context.receive("go", String.class));
                if (person.round() == 0) {
                  return context.continueAsNew(new Person(person.name(), 1));
                }
                String child =
                    context
                        .startChild(
                            WorkflowType.of("child", 1, String.class, String.class, (c, i) -> i),
                            context.workflowId() + "-c",
                            person.name())
                        .result();
                try {
                  var _ =
                      context
                          .<String>sideEffect(
                              "fail",
                              String.class,
                              effect -> {
                                throw new Declined(person.name());
                              })
                          .withTimeout(Duration.ofMinutes(10))
                          .withRetry(RetryPolicy.NONE)
                          .call();
                } catch (RuntimeException declined) {
                  seen.set(String.valueOf(declined.getCause()));
                }
                if (person.name().startsWith("bad")) {
                  throw new IllegalStateException(
                      "no place for " + person.name(), new Declined(person.name()));
                }
                return "done with " + child;
              })
          .withQuery("who", String.class, (run, none) -> run.input(Person.class).name());

  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of("child", 1, String.class, String.class, (context, input) -> input);

  @TempDir private Path directory;

  private static void check(String name) {
    if (name.startsWith("no")) {
      throw new IllegalArgumentException("not " + name);
    }
  }

  /** Wraps the exceptions of effects in its own, which are logged. */
  private static final class Wrapping implements WorkflowInterceptor {
    @Override
    public <T extends @Nullable Object> T effect(EffectContext effect, Callable<T> attempt) {
      try {
        return attempt.call();
      } catch (Exception failed) {
        throw new IllegalStateException(failed);
      }
    }
  }

  private TestCluster cluster(String name, @Nullable ValueCodec codec) {
    TestCluster cluster = new TestCluster(directory.resolve(name), 3, EVERYTHING, CHILD);
    cluster.others =
        (_, builder) ->
            (codec == null ? builder : builder.valueCodec(codec)).interceptor(new Wrapping());
    return cluster;
  }

  private static RaftoralClient client(TestCluster cluster, @Nullable ValueCodec codec) {
    return RaftoralClient.connect(
        ClientOptions.of(cluster.addresses())
            .withTimeout(TestCluster.MAX_WAIT)
            .withValueCodec(codec));
  }

  /** Exercises a cluster, and returns the locations that contain the secret in plaintext. */
  private List<String> findLeaks(String name, @Nullable ValueCodec codec) throws IOException {
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    List<String> leaks = new ArrayList<>();
    Path backup = directory.resolve(name + "-backup");
    try (TestCluster cluster = cluster(name, codec);
        RaftoralClient client = client(cluster.startAll(), codec)) {
      runSuccessfulWorkflow(client, "good");
      runFailingWorkflow(client);
      client
          .schedules()
          .create(
              "daily",
              ScheduleTiming.every(Duration.ofHours(1)),
              CHILD,
              "from " + SECRET,
              ScheduleOptions.DEFAULT);
      client.schedules().trigger("daily");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> client.schedules().describe("daily").started() == 1);
      assertThat(client.schedules().describe("daily").input()).contains(SECRET);
      client.restart("good", 2);
      client.handle("good").signal("go", "again " + SECRET);
      assertThat(client.handle("good", String.class).result()).isEqualTo("done with " + SECRET);
      var _ = client.backup(backup, false);
      cluster.nodes().forEach(cluster::stop);
    } finally {
      QueuedLog.awaitWritten();
      System.setErr(original);
    }
    if (log.toString(StandardCharsets.UTF_8).contains(SECRET)) {
      leaks.add("log");
      original.println(
          log.toString(StandardCharsets.UTF_8)
              .lines()
              .filter(line -> line.contains(SECRET))
              .limit(20)
              .toList());
    }
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file :
          files
              .filter(Files::isRegularFile)
              .filter(file -> file.startsWith(directory.resolve(name)) || file.equals(backup))
              .toList()) {
        if (new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).contains(SECRET)) {
          leaks.add(directory.relativize(file).toString());
        }
      }
    }
    return leaks;
  }

  private static void runSuccessfulWorkflow(RaftoralClient client, String id) {
    WorkflowHandle<String> run = client.start(EVERYTHING, id, new Person(SECRET, 0));
    assertThat(run.<String>update("greet", String.class, SECRET)).isEqualTo("hello " + SECRET);
    assertThatThrownBy(() -> run.<String>update("greet", String.class, "no " + SECRET))
        .hasMessageContaining("not no " + SECRET);
    assertThat(run.query("who", String.class)).isEqualTo(SECRET);
    run.signal("go", "go " + SECRET);
    run.signal("go", "once more " + SECRET);
    assertThat(run.result()).isEqualTo("done with " + SECRET);
    // A repeated start is now deduplicated by its ID and input.
    assertThat(client.start(EVERYTHING, id, new Person(SECRET, 0)).result())
        .isEqualTo("done with " + SECRET);
    assertThatThrownBy(() -> client.start(EVERYTHING, id, new Person("Trillian", 0)))
        .hasMessageContaining("with another input");
  }

  private static void runFailingWorkflow(RaftoralClient client) {
    WorkflowHandle<String> run = client.start(EVERYTHING, "bad", new Person("bad " + SECRET, 1));
    run.signal("go", SECRET);
    assertThatThrownBy(run::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("no place for bad " + SECRET)
        .hasStackTraceContaining("the card of bad " + SECRET);
    assertThat(client.describe("bad").failureTrace()).contains("the card of bad " + SECRET);
    assertThat(client.history("bad", "").entries())
        .extracting(HistoryEntry::value)
        .anyMatch(value -> value.contains(SECRET));
  }

  @Test
  @Tag("long")
  void aSecretIsInNoFileNorLogNorBackup() throws IOException {
    assertThat(findLeaks("open", null))
        .as("without encryption, the search finds the secret")
        .contains("log", "open-backup")
        .hasSizeGreaterThan(4);
    assertThat(findLeaks("secret", CODEC)).isEmpty();
  }

  private static final EncryptionKeys OLD_KEYS =
      EncryptionKeys.NONE.withEncrypting("k1", new byte[32]);
  private static final byte[] NEW_KEY = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16};

  private static final WorkflowType<String, String> WAITING =
      WorkflowType.of(
          "waiting",
          1,
          String.class,
          String.class,
          (context, name) -> {
            var got = context.replicated("got", String.class, "");
            for (int i = 0; i < 3; i++) {
              got.set(got.get() + context.receive("go", String.class) + name);
            }
            return got.get();
          });

  /** Nodes whose keys can be changed while they run. */
  private TestCluster clusterWithKeys(Map<String, EncryptionKeys> keys) {
    TestCluster cluster = new TestCluster(directory, 3, WAITING);
    cluster.others =
        (node, builder) ->
            builder.valueCodec(AesGcm.of(() -> keys.getOrDefault(node, EncryptionKeys.NONE)));
    return cluster;
  }

  @Test
  void aNewKeyCanBeRolledOutNodeByNode() {
    Map<String, EncryptionKeys> keys =
        new ConcurrentHashMap<>(Map.of("n1", OLD_KEYS, "n2", OLD_KEYS, "n3", OLD_KEYS));
    try (TestCluster cluster = clusterWithKeys(keys).startAll()) {
      WorkflowHandle<String> run = cluster.node("n1").client().start(WAITING, "w", "a");
      run.signal("go", "1");
      for (String node : List.of("n1", "n2", "n3")) {
        keys.put(node, OLD_KEYS.withDecrypting("k2", NEW_KEY));
      }
      String leader = cluster.leader().name();
      keys.put(leader, OLD_KEYS.withEncrypting("k2", NEW_KEY));
      run.signal("go", "2");
      // Equal inputs are deduplicated whichever key encrypted them.
      for (String node : List.of("n1", "n2", "n3")) {
        cluster.node(node).client().start(WAITING, "w", "a");
        assertThatThrownBy(() -> cluster.node(node).client().start(WAITING, "w", "b"))
            .hasMessageContaining("with another input");
      }
      cluster.kill(cluster.leader());
      cluster.leader().client().handle("w").signal("go", "3");
      assertThat(cluster.leader().client().handle("w", String.class).result()).isEqualTo("1a2a3a");
      assertThat(cluster.leader().client().describe("w").divergences()).isEmpty();
    }
  }

  @Test
  @Tag("long")
  void aNodeWithoutTheKeyWaitsForItAndTheWorkflowContinues() {
    Map<String, EncryptionKeys> keys =
        new ConcurrentHashMap<>(Map.of("n1", OLD_KEYS, "n2", OLD_KEYS, "n3", OLD_KEYS));
    try (TestCluster cluster = clusterWithKeys(keys).startAll()) {
      WorkflowHandle<String> run = cluster.leader().client().start(WAITING, "w", "a");
      String nodeWithoutKey = cluster.follower().name();
      keys.replaceAll(
          (node, old) -> node.equals(nodeWithoutKey) ? old : old.withEncrypting("k2", NEW_KEY));
      run.signal("go", "1");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(
              () -> cluster.leader().client().replicas("w").toString(),
              all -> all.contains("BLOCKED") && all.contains("encryption key k2 is missing"));
      run.signal("go", "2");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(
              () -> cluster.leader().client().describe("w").variables().containsValue("\"1a2a\""));
      keys.put(nodeWithoutKey, OLD_KEYS.withDecrypting("k2", NEW_KEY));
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(
              () -> cluster.leader().client().replicas("w").toString(),
              all -> !all.contains("BLOCKED"));
      run.signal("go", "3");
      assertThat(run.result()).isEqualTo("1a2a3a");
    }
  }

  @Test
  @Tag("long")
  void aClusterWithOpenRunsGetsItsCodecNodeByNode() {
    try (TestCluster cluster = new TestCluster(directory, 3, WAITING).startAll()) {
      cluster.leader().client().start(WAITING, "w", "a").signal("go", "1");
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() ->
              "\"1a\"".equals(cluster.leader().client().describe("w").variables().get("got")));
      for (ValueCodec codec :
          List.of(AesGcm.of(EncryptionKeys.NONE.withDecrypting("k1", new byte[32])), CODEC)) {
        cluster.others = (node, builder) -> builder.valueCodec(codec);
        for (String node : List.of("n1", "n2", "n3")) {
          cluster.stop(cluster.node(node));
          cluster.start(node);
          cluster.leader();
        }
      }
      RaftoralClient client = cluster.leader().client();
      assertThat(client.start(WAITING, "w", "a").id()).isEqualTo("w");
      client.handle("w").signal("go", "2");
      client.handle("w").signal("go", "3");
      assertThat(client.handle("w", String.class).result()).isEqualTo("1a2a3a");
      try (RaftoralClient clientWithoutCodec = client(cluster, null)) {
        // The request of a client without the codec is stored encrypted, but that client cannot
        // read the result.
        WorkflowHandle<String> run = clientWithoutCodec.start(WAITING, "x", "b");
        List.of("1", "2", "3").forEach(value -> run.signal("go", value));
        assertThat(client.handle("x", String.class).result()).isEqualTo("1b2b3b");
        assertThatThrownBy(run::result)
            .isInstanceOf(PayloadException.class)
            .hasMessageContaining("encrypted (key k1, 53 bytes)")
            .hasMessageContaining("value codec");
        assertThat(clientWithoutCodec.describe("x").variables())
            .containsEntry("got", "\"encrypted (key k1, 53 bytes)\"");
      }
    }
  }
}

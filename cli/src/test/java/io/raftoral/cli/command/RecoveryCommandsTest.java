package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.storage.DataDirectory;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code restore} and {@code recovery}, as an operator uses them. */
@Timeout(120)
class RecoveryCommandsTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);
  private static final WorkflowType<String, String> CHARGE =
      WorkflowType.of(
          "charge",
          1,
          String.class,
          String.class,
          (context, _) -> {
            String key =
                context
                    .sideEffect("charge", String.class, effect -> effect.operationKey())
                    .withTimeout(Duration.ofMinutes(1))
                    .call();
            context.replicated("key", String.class, "").set(key);
            return context.receive("end", String.class);
          });

  @TempDir private Path directory;

  private final List<String> ledger = new CopyOnWriteArrayList<>();

  private final WorkflowType<String, String> parallel =
      WorkflowType.of("parallel", 1, String.class, String.class, this::fork)
          .withOldRules(OldRules.THREADS);

  private final WorkflowType<String, String> order =
      WorkflowType.of("order", 1, String.class, String.class, this::order);

  private String order(WorkflowContext context, String id) {
    var state = context.replicated("state", String.class, "");
    state.set("waiting");
    try {
      context.receive("ship", String.class);
      context.sleep(Duration.ofMillis(1));
      book(context, id + " shipped");
    } catch (WorkflowCancelledException _) {
      state.set("cancelled");
      return context.shielded(
          () -> book(context, id + " refunded" + context.receive("refund", String.class)));
    }
    return "";
  }

  private final WorkflowType<String, String> payment =
      WorkflowType.of("payment", 1, String.class, String.class, this::pay);

  private String pay(WorkflowContext context, String id) {
    if (id.equals("parent")) {
      return context.startChild(order, "child", "child").result();
    }
    return context
        .sideEffect(
            "pay",
            String.class,
            effect -> {
              if (effect.attempt() == 1) {
                throw new IllegalStateException("unavailable");
              }
              return "paid";
            })
        .withTimeout(Duration.ofMinutes(1))
        .withRetry(RetryPolicy.exponential(2, Duration.ofHours(1)))
        .call();
  }

  private static void awaitActivity(RaftoralClient client, String id, String kind) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreException(RefusedException.class)
        .untilAsserted(() ->
            assertThat(client.describe(id).activities())
                .anyMatch(each -> each.kind().equals(kind)));
  }

  private static RunStatus awaitEnd(RaftoralClient client, String id) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> client.describe(id).summary().status(), RunStatus::ended);
  }

  private String fork(WorkflowContext context, String id) {
    Callable<String> done = () -> book(context, id + " kept");
    Callable<String> waiting = () -> book(context, id + " " + context.receive("go", String.class));
    Callable<String> both = () -> done.call() + waiting.call();
    Callable<String> never = () -> context.receive("never", String.class);
    Callable<String> sleeping =
        () -> {
          context.sleep(Duration.ofMillis(500));
          return "";
        };
    return String.valueOf(
        switch (id) {
          case "all" -> context.all(List.of(done, sleeping, waiting));
          case "limited" -> context.all(List.of(done, waiting, sleeping), 1);
          case "race" -> context.race(List.of(never, both));
          default -> context.all(List.of(sleeping, () -> context.race(List.of(both, never))));
        });
  }

  private String book(WorkflowContext context, String entry) {
    return context
        .sideEffect(
            "book",
            String.class,
            effect -> {
              ledger.add(entry);
              return effect.operationKey();
            })
        .withTimeout(Duration.ofMinutes(1))
        .call();
  }

  private RaftoralNode start(String data) {
    return builder(data).start();
  }

  private NodeBuilder builder(String data) {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve(data))
        .register(ECHO)
        .register(CHARGE)
        .register(parallel)
        .register(order)
        .register(payment);
  }

  private CommandResult restore(String data, String... flags) {
    return run(
        List.of(
            "restore",
            "--from=" + directory.resolve("backup"),
            "--id=n1",
            "--peers=n1=127.0.0.1:0",
            "--data=" + directory.resolve(data)),
        flags);
  }

  private static CommandResult recovery(RaftoralNode node, String command, String... rest) {
    return run(List.of("recovery", command, "--peers", node.address()), rest);
  }

  private static CommandResult run(List<String> first, String... rest) {
    return CommandResult.of(Stream.concat(first.stream(), Stream.of(rest)).toArray(String[]::new));
  }

  private RaftoralNode startHeld() {
    try (RaftoralNode node = start("old")) {
      node.client().backup(directory.resolve("backup"), false);
    }
    assertThat(restore("held", "--restore-id=1").exitCode()).isZero();
    return start("held");
  }

  @Test
  @Tag("long")
  void overdueWorkIsResumedOnlyOnRequest() throws IOException {
    try (RaftoralNode node = startHeld()) {
      node.client().start(ECHO, "late", "", StartOptions.DEFAULT.withTimeout(Duration.ofMillis(1)));
      node.client().start(ECHO, "early", "", StartOptions.DEFAULT.withTimeout(Duration.ofDays(1)));
      node.client()
          .schedules()
          .create(
              "s", ScheduleTiming.every(Duration.ofSeconds(1)), ECHO, "", ScheduleOptions.DEFAULT);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> recovery(node, "status").err().contains("schedule backfill s --from 2"));
      assertThat(recovery(node, "resume", "--all").err())
          .contains("\"late\"", "nothing was resumed")
          .doesNotContain("early");
      String except = "--except=" + Files.writeString(directory.resolve("ids"), "late\nearly");
      assertThat(recovery(node, "resume", except).err())
          .contains("backfill")
          .doesNotContain("\"late\"");
      assertThat(node.client().recovery().status().allHeld()).isTrue();

      assertThat(recovery(node, "resume", except, "--allow-overdue").exitCode()).isZero();
      assertThat(recovery(node, "resume", "early").exitCode()).isZero();
      assertThat(recovery(node, "resume", "late").exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(node.client().recovery().heldIds()).containsExactly("late");
    }
  }

  @Test
  @Tag("long")
  void messagesAccountForTheHoldAndTheStandby() throws IOException {
    try (RaftoralNode node = startHeld();
        RaftoralClient client =
            RaftoralClient.connect(List.of(node.address()), Duration.ofSeconds(3))) {
      node.client().start(ECHO, "a", "");
      // On a busy machine, the diagnosis can miss its own deadline.
      await()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.update("a", "note", "u", "1"))
                  .hasMessageContaining("held after a restore"));
      Files.delete(directory.resolve("backup"));
      node.client().backup(directory.resolve("backup"), false);
      assertThat(
              run(List.of(
                      "cluster",
                      "add",
                      "dr=127.0.0.1:" + FreePorts.next(),
                      "--learner",
                      "--peers",
                      node.address()))
                  .out())
          .contains("--standby");
    }
    CommandResult restored = restore("again", "--restore-id=2");
    assertThat(restored.err()).isEmpty();
    assertThat(restored.out()).contains("All workflows are held");
  }

  @Test
  @Tag("long")
  void heldWorkflowsAreResumedInSteps() throws IOException {
    try (RaftoralNode node = start("old")) {
      node.client().start(ECHO, "before", "").result();
      node.client().backup(directory.resolve("backup"), false);
    }
    assertThat(restore("held").err()).contains("--restore-id is required");
    assertThat(directory.resolve("held")).doesNotExist();
    assertThat(restore("held", "--restore-id=1", "--rejoin").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(restore("held", "--restore-id=1").err()).isEmpty();
    assertThat(restore("other", "--restore-id=2", "--hold").err()).isEmpty();
    assertThat(DataDirectory.readIdentity(directory.resolve("held")).origin())
        .isNotEqualTo(DataDirectory.readIdentity(directory.resolve("other")).origin());

    try (RaftoralNode node = start("held")) {
      WorkflowHandle<String> run = node.client().start(ECHO, "a", "done");
      Path ids = directory.resolve("ids");
      assertThat(recovery(node, "resume", "--help").out()).contains("--except");
      assertThat(recovery(node, "resume").exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(recovery(node, "resume", "--except=" + ids).err()).contains("nothing was resumed");
      assertThat(recovery(node, "resume", "a").err()).contains("all workflows are held");
      assertThat(recovery(node, "status").out()).contains("held workflows    all", "from run 2");

      Files.writeString(ids, "\uFEFFa\r\nb c\n\n");
      assertThat(recovery(node, "resume", "--except=" + ids).err())
          .contains("nothing was resumed", "line 1", "byte order mark");
      Files.writeString(ids, "a\r\nb c\n\n");
      assertThat(recovery(node, "resume", "--except=" + ids).out()).contains("held workflows    2");
      assertThat(recovery(node, "held").out().lines()).containsExactly("a", "b c");
      assertThat(CommandResult.of("workflow", "describe", "a", "--peers", node.address()).out())
          .contains("held after a restore");
      assertThat(recovery(node, "resume", "a", "typo").err())
          .contains("nothing was resumed", "typo");
      assertThat(recovery(node, "resume", "a").out()).contains("held workflows    1");
      assertThat(run.result()).isEqualTo("done");
      assertThat(recovery(node, "resume", "--all").out()).contains("held workflows    0");
      assertThat(recovery(node, "confirm-original-gone", "--json").out())
          .contains("\"originalGone\":true");
    }
  }

  @Test
  @Tag("long")
  void aFileResolvesOnlyTheWorkflowsThatItNamesUnambiguously() throws IOException {
    try (RaftoralNode node = startHeld()) {
      List<String> all = List.of("o-1", "o-2", "o-3", "o-4", "o-5", "o-6", "o-2 #2", "'o-4'");
      all.forEach(id -> node.client().start(ECHO, id, ""));
      node.client().recovery().resumeExcept(all);
      Path file = directory.resolve("ids");
      for (String ambiguous :
          List.of("o-1,o-2", "keep o-4", "o-1 duplicates o-2", "o-1 # keep its twin, o-2")) {
        Files.writeString(file, "o-3\n" + ambiguous);
        assertThat(recovery(node, "resolve", "--terminate", "--ids=" + file).err())
            .contains("nothing was resumed or resolved", "line 2");
      }
      assertThat(node.client().recovery().heldIds()).hasSameSizeAs(all);

      Files.writeString(file, "id\no-1\no-3\no-5\r\no-6\no-2 #2\n'o-4'");
      for (int repetition = 0; repetition < 2; repetition++) {
        assertThat(recovery(node, "resolve", "--terminate", "--ids=" + file).exitCode()).isZero();
        assertThat(node.client().recovery().heldIds()).containsExactly("o-2", "o-4");
      }
    }
  }

  @Test
  @Tag("long")
  void aStoredThreadsRunWithOpenBranchesIsResolvedWithoutRepeatingItsKeptSteps() {
    List<String> ids = List.of("all", "limited", "race", "nested");
    try (RaftoralNode node = start("old")) {
      ids.forEach(id -> node.client().start(parallel, id, id));
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              ids.stream()
                      .flatMap(node.client()::history)
                      .filter(entry -> entry.kind().equals("effect"))
                      .count()
                  == ids.size());
      node.client().backup(directory.resolve("backup"), false);
      assertThatThrownBy(() -> node.client().restart("all", 1)).hasMessageContaining("unjoined");
    }
    ledger.clear();
    assertThat(restore("held", "--restore-id=1").exitCode()).isZero();
    try (RaftoralNode node = start("held")) {
      RaftoralClient client = node.client();
      client.recovery().resumeExcept(ids);
      client.signal("race", "go", "processed", "\"skipped\"");
      for (String id : ids) {
        client.signal(id, "go", "resent", "\"lost\"");
        assertThat(
                recovery(node, "resolve", id.equals("race") ? "--skip=processed" : "--redo", id)
                    .out())
            .contains("resumed with new operation keys");
      }
      for (String id : ids) {
        var restarted = client.describe(id);
        assertThat(client.handle(id).result())
            .contains(
                id + "/" + restarted.previous() + "/", id + "/" + restarted.summary().run() + "/");
      }
      assertThat(ledger)
          .containsExactlyInAnyOrder("all lost", "limited lost", "race lost", "nested lost");
    }
  }

  @Test
  @Tag("long")
  void resolvingARunKeepsItsCancellation() {
    List<String> ids = List.of("control", "observed", "redo", "skip", "twice", "rewound");
    Duration maxWait = Duration.ofMinutes(1);
    try (RaftoralNode node = start("old")) {
      for (String id : ids) {
        var run = node.client().start(order, id, id);
        run.awaitValue("state", String.class, "waiting"::equals, maxWait);
        if (id.equals("observed")) {
          node.client().cancel(id, "unwanted", "cancel");
          run.awaitValue("state", String.class, "cancelled"::equals, maxWait);
        }
      }
      node.client().backup(directory.resolve("backup"), false);
    }
    assertThat(restore("held", "--restore-id=1").exitCode()).isZero();
    try (RaftoralNode node = start("held")) {
      RaftoralClient client = node.client();
      client.recovery().resumeExcept(ids);
      for (String id : ids) {
        if (!id.equals("control")) {
          client.cancel(id, "unwanted", "cancel");
        }
        List.of("ship", "refund", "note").forEach(name -> client.signal(id, name, name, "\"\""));
      }
      // An interrupted command has restarted this run already.
      client.restart("twice", client.describe("twice").summary().checkpoints());
      client.restart("rewound", 0);
      for (String id : ids) {
        assertThat(
                recovery(node, "resolve", id.equals("skip") ? "--skip=note" : "--redo", id).out())
            .contains("resumed with new operation keys");
        await().atMost(maxWait).until(() -> client.describe(id).summary().status().ended());
      }
      assertThat(ledger)
          .containsExactly(
              "control shipped",
              "observed refunded",
              "redo refunded",
              "skip refunded",
              "twice refunded",
              "rewound shipped");
    }
  }

  @Test
  @Tag("long")
  void resolvingARunKeepsTheDecisionsOfOperators() {
    List<String> ids = List.of("failed", "retried", "parent", "child");
    try (RaftoralNode node = start("old")) {
      for (String id : ids.subList(0, 3)) {
        node.client().start(payment, id, id);
        awaitActivity(node.client(), id, id.equals("parent") ? "child" : "retry");
      }
      // The parent waits for its child even before the child's start is committed.
      awaitActivity(node.client(), "child", "signal");
      node.client().backup(directory.resolve("backup"), false);
    }
    assertThat(restore("held", "--restore-id=1").exitCode()).isZero();
    try (RaftoralNode node = start("held")) {
      RaftoralClient client = node.client();
      client.recovery().resumeExcept(ids);
      client.failStep("failed", "pay");
      client.retryStep("retried", "pay");
      client.cancel("parent", "unwanted", "cancel");
      client.signal("child", "refund", "refund", "\"\"");

      ids.forEach(id -> assertThat(recovery(node, "resolve", "--redo", id).exitCode()).isZero());

      assertThat(awaitEnd(client, "parent")).isEqualTo(RunStatus.CANCELLED);
      assertThat(ledger).containsExactly("child refunded");
      assertThat(awaitEnd(client, "failed")).isEqualTo(RunStatus.FAILED);
      assertThat(awaitEnd(client, "retried")).isEqualTo(RunStatus.COMPLETED);
    }
  }

  @Test
  void resolvingARunKeepsAStartDelayThatHasNotBegun() {
    try (RaftoralNode node = builder("old").safeMode(true).start()) {
      StartOptions options = StartOptions.DEFAULT.withDelay(Duration.ofDays(7));
      node.client().start(order, "a", "a", options.withTimeout(Duration.ofMillis(1)));
      node.client().backup(directory.resolve("backup"), false);
    }
    assertThat(restore("held", "--restore-id=1").exitCode()).isZero();
    try (RaftoralNode node = start("held")) {
      node.client().recovery().resumeExcept(List.of("a"));

      assertThat(recovery(node, "resolve", "--redo", "a").exitCode()).isZero();

      awaitActivity(node.client(), "a", "timer");
      assertThat(node.client().describe("a").previous()).isPositive();
    }
  }

  @Test
  @Tag("long")
  void anUnknownOutcomeNamesTheRequestIdThatMakesARetrySafe() {
    try (RaftoralNode node = startHeld()) {
      List<String> start =
          List.of("workflow", "start", "echo", "a", "--input=null", "--update=note=1");
      List<String> update = List.of("workflow", "update", "a", "note", "--value=1");
      for (List<String> command : List.of(start, update)) {
        // A held run never answers. On a busy machine, the request may not even arrive in time.
        await()
            .atMost(Duration.ofSeconds(30))
            .untilAsserted(() -> {
              String error = run(command, "--timeout=300ms", "--peers", node.address()).err();
              assertThat(error).contains("--request-id ");
              assertThat(recovery(node, "messages", "a").out())
                  .contains(error.replaceFirst(".*--request-id ", "").strip());
            });
      }
    }
  }

  @Test
  @Tag("long")
  void numbersInIdsAndAfterOperationKeysHideNoLostStep() throws IOException {
    List<String> ids = List.of("a", "a/7", "b/2026/5", "r/2026/01/05 08:00", "a/1/1,x");
    List<String> kept;
    try (RaftoralNode node = start("old")) {
      kept =
          ids.stream()
              .map(id ->
                  node.client()
                      .start(CHARGE, id, "")
                      .awaitValue(
                          "key", String.class, key -> !key.isEmpty(), Duration.ofMinutes(1)))
              .toList();
      node.client().backup(directory.resolve("backup"), false);
    }
    assertThat(restore("held", "--restore-id=1").exitCode()).isZero();
    String cluster = kept.getFirst().split("/", 2)[0];
    try (RaftoralNode node = start("held")) {
      for (String suffix : List.of("", "/1", "/2/30", "/1-refund", ",12/31/2026")) {
        assertThat(reconcile(node, kept.stream(), suffix)).as(suffix).contains("\"lostSteps\":0");
        assertThat(reconcile(node, kept.stream().map(key -> key + "0"), suffix))
            .as(suffix)
            .contains(ids.stream().map(id -> '"' + id + '"').toList())
            .doesNotContain("\"b\"");
        assertThat(reconcile(node, Stream.of(cluster + "/new/9/1"), suffix))
            .as(suffix)
            .contains("\"lostSteps\":1", "[\"new\"]");
      }
      for (char separator : " ,;|'".toCharArray()) {
        String id = "new/2026/01/05" + separator + "08:00";
        assertThat(reconcile(node, Stream.of(cluster + "/" + id + "/9/1"), ""))
            .contains(id + "\"]");
      }
      assertThat(reconcile(node, Stream.of(cluster + "/new/2026/1 x/9/1"), ""))
          .contains("add \\\"new/2026/1 x\\\" and");
      // A lost child's ID can end in the number of an unrelated run.
      String child = "a/" + node.client().describe("b/2026/5").summary().run();
      assertThat(reconcile(node, Stream.of(cluster + "/" + child + "/9/1"), ""))
          .contains("\"lostSteps\":1", "[\"" + child + "\"]");
      assertThat(reconcile(node, Stream.of(cluster + "/new/9/8"), "/1"))
          .contains("[\"new/9\"]", "add \\\"new\\\" and");
    }
  }

  private String reconcile(RaftoralNode node, Stream<String> keys, String suffix)
      throws IOException {
    Path file =
        Files.write(
            directory.resolve("operations"), keys.map(key -> key + suffix + ",100").toList());
    return recovery(node, "reconcile", "--json", "--operations=" + file, "--out=" + directory)
        .out();
  }
}

package io.raftoral.cli.process;

import static io.raftoral.cli.process.DrillService.STANDBY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.benchmarks.load.ChildJvm;
import io.raftoral.benchmarks.load.ChildProcess;
import io.raftoral.cli.Main;
import io.raftoral.cli.command.CommandResult;
import io.raftoral.transactions.Transactions;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.instruction.InvokeInstruction;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the disaster recovery runbook of docs/backup.md with real processes and PostgreSQL, and
 * prints the data loss and the recovery time. {@code -Ddrill.megabytes=1000} adds that much state.
 */
@Timeout(1800)
class RecoveryDrillIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final int ACCOUNTS = 60;
  private static final int ORDERS_PER_PHASE = 40;

  /** How many orders wait for their signal at any time. */
  private static final int WAITING_ORDERS = 15;

  /** A message in a broker, which survives the disaster. */
  private record Message(String workflowId, String text, Instant acknowledged) {}

  /** The rows of the runbook's review table. */
  private enum Row {
    BUSINESS_KEYS,
    UNDO,
    SKIP,
    TERMINATE
  }

  @TempDir Path directory;

  private final DatabaseServer database = DatabaseServer.postgres();
  private final String url = database.url() + "?user=" + database.user();
  private final DrillService service = new DrillService(DrillService.postgres(url), "");
  private final Map<String, String> addresses = new HashMap<>();
  private final Map<String, ChildProcess> processes = new HashMap<>();
  private final List<Message> broker = new ArrayList<>();
  private final Map<String, List<String>> expectedLedger = new TreeMap<>();
  private int orders;

  @AfterEach
  void stop() {
    processes.values().forEach(ChildProcess::close);
    database.close();
  }

  @Test
  void recoversFromTheStandby() throws Exception {
    drill(true, ChildJvm.CLASS_PATH);
  }

  @Test
  void recoversFromAnOlderBackup() throws Exception {
    drill(false, ChildJvm.CLASS_PATH);
  }

  @Test
  void findsThePlantedBugThatReconciliationIgnoresUnknownRuns() throws IOException {
    String classPath = plantBug() + File.pathSeparator + ChildJvm.CLASS_PATH;
    assertThatThrownBy(() -> drill(false, classPath))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll("the ledger of", "\"charge\", \"charge\"");
  }

  private void drill(boolean fromStandby, String reconcilerClassPath) throws Exception {
    Instant disaster = runUntilDisaster(!fromStandby);
    if (fromStandby) {
      raftoral("backup --stale --out shop.backup --peers " + peers(List.of(STANDBY)));
    }
    kill(STANDBY);
    Instant backedUp = Instant.now();

    List<String> nodes = List.of("r1", "r2", "r3");
    List<ChildProcess> restores = new ArrayList<>();
    for (String node : nodes) {
      String restore =
          "restore --restore-id drill --from shop.backup --cluster shop --id %s --data %s --peers %s"
              .formatted(node, node, peers(nodes));
      restores.add(launch("restore-" + node, cli(restore)));
    }
    for (ChildProcess restore : restores) {
      awaitSuccess(restore);
    }
    Instant restored = Instant.now();
    for (String node : nodes) {
      startNode(node, peers(nodes));
    }
    service.exportProvider(directory.resolve("provider.csv"));
    String reconcile =
        "recovery reconcile --database %s --operations provider.csv --timeout 2m --peers %s"
            .formatted(url, peers(nodes));
    awaitSuccess(
        launch(
            "reconcile",
            ChildJvm.command(
                ChildJvm.quickStartFlags(256),
                reconcilerClassPath,
                Main.class.getName(),
                List.of(reconcile.split(" ")))));
    Set<String> reported = Set.copyOf(Files.readAllLines(directory.resolve("held.txt")));

    try (RaftoralClient client = connect(nodes)) {
      Instant stateTime = Objects.requireNonNull(client.recovery().status().stateTime());
      Map<String, List<String>> ledgerDuringHold = service.ledger();
      List<Message> rewound =
          broker.stream()
              .filter(each -> each.acknowledged().isAfter(stateTime.minusSeconds(1)))
              .toList();
      // New deposits overtake the lost ones, and would take their operation keys.
      for (int account = 0; account < ACCOUNTS; account++) {
        deposit(client, account, "new");
      }
      rewound.forEach(each -> send(client, each.workflowId(), each.text()));
      assertThat(service.ledger()).isEqualTo(ledgerDuringHold);
      raftoral("recovery resume --except held.txt --peers " + peers(nodes));
      client.start(service.filler, "first", "").result();
      System.out.printf(
          "Recovery of %d MB from %s: data loss %d ms, recovery time %d s (backup %d s, restore %d s), %d of %d workflows held%n",
          Files.size(directory.resolve("shop.backup")) / 1_000_000,
          fromStandby ? "the standby" : "an older backup",
          Duration.between(stateTime, disaster).toMillis(),
          Duration.between(disaster, Instant.now()).toSeconds(),
          Duration.between(disaster, backedUp).toSeconds(),
          Duration.between(backedUp, restored).toSeconds(),
          reported.size(),
          expectedLedger.size());

      finishUnreported(client, reported, ledgerDuringHold);
      assertThat(client.recovery().heldIds()).containsExactlyInAnyOrderElementsOf(reported);
      assertThat(reported.size())
          .isBetween(fromStandby ? 0 : 1, expectedLedger.size() - ORDERS_PER_PHASE);

      Map<String, Row> rows = review(reported, ledgerDuringHold);
      if (!fromStandby) {
        assertThat(rows.values()).contains(Row.values());
      }
      expectedLedger.keySet().stream()
          .filter(id -> rows.get(id) != Row.TERMINATE)
          .forEach(id -> client.handle(id, String.class).result());
      assertThat(service.query("SELECT node FROM ledger UNION SELECT node FROM provider"))
          .doesNotContain(STANDBY);
      expectedLedger.values().forEach(items -> items.sort(null));
      assertThat(service.ledger()).isEqualTo(expectedLedger);
      raftoral("recovery confirm-original-gone --peers " + peers(nodes));
    }
  }

  /** Returns when the three voters were killed. */
  private Instant runUntilDisaster(boolean takeBackup) throws Exception {
    service.createTables();
    List<String> nodes = List.of("n1", "n2", "n3");
    for (String node : nodes) {
      startNode(node, peers(nodes));
    }
    try (RaftoralClient client = connect(nodes)) {
      for (int account = 0; account < ACCOUNTS; account++) {
        client.start(service.account, "account-" + account, "");
      }
      raftoral("cluster add " + peers(List.of(STANDBY)) + " --learner --peers " + peers(nodes));
      startNode(STANDBY, address("n1"));
      fill(client, Integer.getInteger("drill.megabytes", 0));
      try (RaftoralClient standby = connect(List.of(STANDBY))) {
        standby.describe("account-0"); // A read waits until the node has caught up.
      }
      placeOrders(client, ORDERS_PER_PHASE);
      if (takeBackup) {
        ChildProcess backup =
            launch("backup", cli("backup --out shop.backup --peers " + peers(nodes)));
        while (Files.notExists(directory.resolve("shop.backup"))
            && orders < 10 * ORDERS_PER_PHASE) {
          placeOrders(client, 1);
        }
        awaitSuccess(backup);
      }
      placeOrders(client, ORDERS_PER_PHASE);
      // Signals all three before waiting for any, so that no majority outlives the disaster.
      for (String node : nodes) {
        ProcessHandle.of(Objects.requireNonNull(processes.get(node)).pid())
            .orElseThrow()
            .destroyForcibly();
      }
      Instant disaster = Instant.now();
      nodes.forEach(this::kill);
      return disaster;
    }
  }

  /** Adds finished runs with random inputs of 20 kB. */
  private void fill(RaftoralClient client, int megabytes) {
    Random random = new Random(1);
    byte[] bytes = new byte[15_000];
    for (int megabyte = 0; megabyte < megabytes; megabyte++) {
      List<CompletableFuture<?>> starts = new ArrayList<>();
      for (int run = 0; run < 50; run++) {
        random.nextBytes(bytes);
        starts.add(
            client.startAsync(
                service.filler, megabyte + "-" + run, Base64.getEncoder().encodeToString(bytes)));
      }
      starts.forEach(CompletableFuture::join);
    }
  }

  private void placeOrders(RaftoralClient client, int count) {
    for (int end = orders + count; orders < end; orders++) {
      String id = "order-" + orders;
      service.transactions.inTransaction(_ -> {
        service.transactions.start(service.order, id, "");
        return id;
      });
      expect(id, "approve");
      expect(id, "ship");
      expect("pay-" + id, "charge");
      deposit(client, orders % ACCOUNTS, "deposit-" + orders);
      if (orders >= WAITING_ORDERS) {
        send(client, "order-" + (orders - WAITING_ORDERS), "approve");
      }
    }
  }

  /** Checks that reported workflows execute nothing, while the others get an exact ledger. */
  private void finishUnreported(
      RaftoralClient client, Set<String> reported, Map<String, List<String>> ledgerDuringHold) {
    for (int order = orders - WAITING_ORDERS; order < orders; order++) {
      send(client, "order-" + order, "approve");
    }
    for (int account = 0; account < ACCOUNTS; account++) {
      send(client, "account-" + account, "close");
    }
    // An order and its payment wait for each other. Parents come first in this list.
    List<String> unaffected =
        expectedLedger.keySet().stream()
            .filter(id ->
                !reported.contains(id)
                    && !reported.contains("pay-" + id)
                    && !reported.contains(id.replace("pay-", "")))
            .toList();
    unaffected.forEach(id -> client.handle(id, String.class).result());
    Map<String, List<String>> ledger = service.ledger();
    for (String id : unaffected.reversed()) {
      assertThat(ledger.get(id))
          .as("the ledger of " + id)
          .containsExactlyInAnyOrderElementsOf(expectedLedger.get(id));
    }
    reported.forEach(id -> assertThat(ledger.get(id)).as(id).isEqualTo(ledgerDuringHold.get(id)));
  }

  /**
   * The operator's review. It ends with an exact ledger only if the report lists the exact keys.
   */
  private Map<String, Row> review(Set<String> reported, Map<String, List<String>> ledger)
      throws IOException {
    String report = Files.readString(directory.resolve("report.txt"));
    Map<String, Row> rows = new TreeMap<>();
    for (String id : reported) {
      List<String> done = ledger.getOrDefault(id, List.of());
      if (DrillService.usesBusinessKeys(id)) {
        rows.put(id, Row.BUSINESS_KEYS);
      } else if (id.matches(".*[123]")
          && ledger.getOrDefault(id.replace("pay-", ""), List.of()).contains("ship")) {
        rows.put(id, Row.TERMINATE);
      } else if (id.matches("account.*[123]")
          && done.size() % 2 == 0
          && report.contains("--skip REQUEST-ID " + id + "\n")) {
        rows.put(id, Row.SKIP);
        String pending = recovery("messages " + id);
        recovery(
            "resolve "
                + id
                + done.stream()
                    .filter(item -> pending.contains("request ID " + item + "\n"))
                    .map(item -> " --skip " + item)
                    .collect(Collectors.joining()));
      } else {
        rows.put(id, Row.UNDO);
        service.undo(id, directory.resolve("steps.jsonl"));
      }
    }
    recovery("resolve --terminate --ids " + idFile(rows, Set.of(Row.TERMINATE)));
    recovery("resolve --redo --ids " + idFile(rows, Set.of(Row.BUSINESS_KEYS, Row.UNDO)));
    return rows;
  }

  private Path idFile(Map<String, Row> rows, Set<Row> wanted) throws IOException {
    return Files.write(
        directory.resolve("ids.txt"),
        rows.keySet().stream().filter(id -> wanted.contains(rows.get(id))).toList());
  }

  private String recovery(String line) {
    CommandResult result =
        CommandResult.of(
            ("recovery " + line + " --timeout 2m --peers " + address("r1")).split(" "));
    assertThat(result.exitCode()).as("%s", result).isZero();
    return result.out();
  }

  private void deposit(RaftoralClient client, int account, String text) {
    expect("account-" + account, text);
    send(client, "account-" + account, text);
  }

  private void expect(String id, String item) {
    expectedLedger
        .computeIfAbsent(id, _ -> new ArrayList<>())
        .addAll(List.of(item, "paid " + item));
  }

  /** Retries, because the workflow's start may still be in the outbox. */
  private void send(RaftoralClient client, String id, String text) {
    await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsInstanceOf(RaftoralException.class)
        .untilAsserted(() -> client.handle(id, String.class).signal("message", text, text));
    broker.add(new Message(id, text, Instant.now()));
  }

  /** Returns a class path entry in which no step counts as that of a lost run. */
  private Path plantBug() throws IOException {
    ClassTransform bug =
        ClassTransform.transformingMethodBodies(
            method -> method.methodName().equalsString("checkSteps"),
            (code, element) -> {
              code.with(element);
              if (element instanceof InvokeInstruction call && call.name().equalsString("isLost")) {
                code.pop().iconst_0();
              }
            });
    Path folder = Files.createDirectories(directory.resolve("bug/io/raftoral/transactions"));
    try (InputStream in = Transactions.class.getResourceAsStream("RestoreReconciler.class")) {
      ClassFile files = ClassFile.of();
      Files.write(
          folder.resolve("RestoreReconciler.class"),
          files.transformClass(files.parse(Objects.requireNonNull(in).readAllBytes()), bug));
    }
    return directory.resolve("bug");
  }

  private String address(String node) {
    return addresses.computeIfAbsent(node, _ -> "127.0.0.1:" + FreePorts.next());
  }

  private String peers(List<String> nodes) {
    return nodes.stream().map(node -> node + "=" + address(node)).collect(Collectors.joining(","));
  }

  private RaftoralClient connect(List<String> nodes) {
    return RaftoralClient.connect(nodes.stream().map(this::address).toList(), TIMEOUT);
  }

  private void startNode(String node, String peers) throws IOException {
    launch(node, service(node, address(node), node, peers));
  }

  private void kill(String node) {
    Objects.requireNonNull(processes.get(node)).kill();
  }

  private List<String> service(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addFirst(url);
    return ChildJvm.command(
        ChildJvm.quickStartFlags(512), ChildJvm.CLASS_PATH, DrillService.class.getName(), all);
  }

  private static List<String> cli(String line) {
    // On a busy machine, a new JVM can miss the default timeout. Only restore contacts no node.
    String timeout = line.startsWith("restore") ? "" : " --timeout 2m";
    return ChildJvm.command(256, Main.class, List.of((line + timeout).split(" ")));
  }

  private void raftoral(String line) throws IOException, InterruptedException {
    awaitSuccess(launch("command-" + processes.size(), cli(line)));
  }

  private ChildProcess launch(String name, List<String> command) throws IOException {
    ChildProcess process =
        ChildProcess.start(
            name, directory, new ProcessBuilder(command).directory(directory.toFile()));
    processes.put(name, process);
    return process;
  }

  private static void awaitSuccess(ChildProcess process) throws InterruptedException {
    if (process.awaitExit(TIMEOUT) != 0) {
      throw process.failure("failed");
    }
  }
}

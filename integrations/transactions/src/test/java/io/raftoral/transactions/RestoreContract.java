package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.ProtocolRecovery;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores a cluster whose database has moved on, and reconciles the two. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class RestoreContract {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final AtomicInteger failingChecks = new AtomicInteger();
  private final AtomicInteger failingBookings = new AtomicInteger();

  private final WorkflowType<Integer, Integer> payment =
      WorkflowType.of("payment", 1, Integer.class, Integer.class, this::book);

  /** Books positive amounts itself and negative ones in a child, until it receives 0. */
  private final WorkflowType<Integer, Integer> account =
      WorkflowType.of(
          "account",
          1,
          Integer.class,
          Integer.class,
          (context, opening) -> {
            int balance = opening;
            var shown = context.replicated("balance", Integer.class, 0);
            for (int cents = context.receive("book", Integer.class);
                cents != 0;
                cents = context.receive("book", Integer.class)) {
              context
                  .sideEffect("check", Integer.class, effect -> failIfAnyLeft(failingChecks))
                  .withTimeout(Duration.ofMinutes(1))
                  .withRetry(RetryPolicy.exponential(20, Duration.ofMillis(1)))
                  .call();
              balance +=
                  cents > 0
                      ? book(context, cents)
                      : context.startChild(payment, "child", cents).result();
              shown.set(balance);
            }
            return balance;
          });

  private Path directory;
  private Database database;
  private Transactions transactions;
  private RaftoralNode node;
  private RaftoralClient client;
  private int clusters;
  private volatile boolean usesBusinessKeys;
  private @Nullable ValueCodec codec;

  abstract DataSource source();

  @BeforeEach
  void startCluster(@TempDir Path temporary) {
    directory = temporary;
    codec = null;
    usesBusinessKeys = false;
    failingChecks.set(0);
    failingBookings.set(0);
    database = new Database(source());
    for (String table :
        List.of(
            "raftoral_steps",
            "raftoral_starts",
            "raftoral_signals",
            "raftoral_sent_starts",
            "ledger")) {
      database.execute("DROP TABLE IF EXISTS " + table);
    }
    database.execute("CREATE TABLE ledger (cents int)");
    transactions = Transactions.of(source());
    transactions.createTables();
    start(builder("shop"));
  }

  @AfterEach
  void stopCluster() {
    node.close();
  }

  @Test
  void aNewDepositDoesNotTakeTheKeyOfALostOne() {
    open("touched", "a b/ü%+");
    deposit("a b/ü%+", 1, 1);
    backUp();
    deposit("touched", 100, 100);
    restore();
    signal("touched", 7);

    RecoveryReport report = reconcileAndResume("touched");
    assertThat(report.warnings()).isEmpty();
    deposit("a b/ü%+", 2, 3);
    assertThat(client.history("touched")).isEmpty();

    // A restart keeps the lost deposit in the ledger, and gives the new one a fresh key.
    client.restart("touched", 0);
    client.recovery().resume(List.of("touched"));
    until(() -> booked() == 110);
  }

  @Test
  void aLostChildDoesNotChargeAgain() {
    open("parent", "other");
    backUp();
    deposit("parent", -5, -5);
    restore();
    signal("parent", -5);

    reconcileAndResume("child");
    until(() -> client.history("parent").anyMatch(entry -> entry.name().equals("child")));
    deposit("other", 100, 100);
    assertThat(client.history("child")).isEmpty();
    assertThat(booked()).isEqualTo(95);
  }

  @Test
  void workflowsWithIrreversibleStepsContinueWithBusinessKeys() {
    open("parent");
    backUp();
    deposit("parent", 100, 100);
    deposit("parent", -5, 95);
    restore();
    RecoveryReport report = reconcileAndResume("child", "parent");

    usesBusinessKeys = true;
    report.lostSteps().values().stream()
        .flatMap(List::stream)
        .forEach(key ->
            database.execute("DELETE FROM raftoral_steps WHERE operation_key = '" + key + "'"));
    List.of(7, 100, -5, 0).forEach(cents -> signal("parent", cents));
    client.recovery().resume(report.workflowIds());
    assertThat(client.handle("parent", Integer.class).result()).isEqualTo(102);
    assertThat(booked()).isEqualTo(102);
  }

  @Test
  void aChargeWhosePositionWouldShiftIsHeld() {
    open("retried", "other");
    backUp();
    failingChecks.set(1);
    deposit("retried", 5, 5);
    restore();
    signal("retried", 5);

    reconcileAndResume("retried");
    deposit("other", 100, 100);
    assertThat(booked()).isEqualTo(105);
  }

  @Test
  void aRetriedStepIsLostOnlyIfItSucceededAfterTheBackupEvenWithoutTheKeys() {
    node.close();
    codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    start(builder("shop"));
    open("before", "after");
    failingBookings.set(2);
    deposit("before", 1, 1);
    failingBookings.set(Integer.MAX_VALUE);
    signal("after", 2);
    until(() -> client.history("after").anyMatch(entry -> entry.name().equals("step")));
    backUp();
    failingBookings.set(0);
    until(() -> booked() == 3);
    restore();

    try (RaftoralClient withoutKeys = RaftoralClient.connect(List.of(node.address()), TIMEOUT)) {
      assertThat(transactions.reconcile(withoutKeys).workflowIds()).containsExactly("after");
    }
    reconcileAndResume("after");
  }

  @Test
  void aRunThatWasRestartedDuringTheHoldIsStillReported() {
    open("restarted");
    backUp();
    deposit("restarted", 5, 5);
    restore();
    client.restart("restarted", 0);
    reconcileAndResume("restarted");
  }

  @Test
  void lostOutboxStartsAndSignalsAreResentOnce() {
    dispatch(payment, "expired", StartOptions.DEFAULT);
    client.handle("expired", Integer.class).result();
    client.delete("expired");
    open("signalled");
    failingChecks.set(Integer.MAX_VALUE);
    dispatch(account, "signalled", StartOptions.DEFAULT.withSignal("book", 1));
    backUp();
    dispatch(account, "signalled", StartOptions.DEFAULT.withSignal("book", 10));
    for (int order = 0; order < 70; order++) {
      enqueue(account, "order-" + order, StartOptions.DEFAULT);
    }
    dispatch(payment, "paid", StartOptions.DEFAULT);
    client.handle("paid", Integer.class).result();
    restore();
    failingChecks.set(0);

    assertThat(reconcileAndResume("paid").resentStarts()).isEqualTo(73);
    assertThat(client.describe("order-69").summary().endedAt()).isNull();
    assertThatThrownBy(() -> client.describe("expired")).hasMessageContaining("expired");
    signal("signalled", 0);
    assertThat(client.handle("signalled", Integer.class).result()).isEqualTo(11);
  }

  @Test
  void outboxSignalsKeepTheirOrderThroughARestore() {
    open("w");
    backUp();
    enqueueDeposits(1, 6);
    try (var _ = transactions.dispatch(client)) {
      until(() -> database.number("SELECT count(*) FROM raftoral_starts") == 0 && booked() == 21);
    }
    restore();
    enqueueDeposits(7, 29);
    drainOutbox();
    // A dispatcher has sent this row, but not deleted it yet.
    enqueueDeposits(30, 30);
    database.execute("UPDATE raftoral_starts SET id = 'in-flight'");
    client.signal("w", "book", "in-flight", "30");
    transactions.reconcile(client);
    signal("w", 31);
    reconcileAndResume("w");

    assertThat(((ProtocolRecovery) client.recovery()).pendingMessages("w"))
        .map(message -> Integer.valueOf(message.getValue()))
        .hasSize(31)
        .isSorted();
    assertThat(
            database.number(
                "SELECT count(*) FROM raftoral_steps JOIN raftoral_sent_starts ON request_id = id WHERE step_name = 'step'"))
        .isEqualTo(6);
  }

  /** This program also passes on release 0.6.0. */
  @Test
  void theOutboxDrainsDuringTheHold() {
    open("w");
    backUp();
    failingChecks.set(Integer.MAX_VALUE);
    dispatch(account, "w", StartOptions.DEFAULT.withSignal("book", 1));
    restore();
    failingChecks.set(0);

    dispatch(account, "w", StartOptions.DEFAULT.withSignal("book", 10));
    RecoveryReport report = transactions.reconcile(client);
    dispatch(account, "w", StartOptions.DEFAULT.withSignal("book", 100));
    client.recovery().resumeExcept(report.workflowIds());

    signal("w", 0);
    assertThat(client.handle("w", Integer.class).result()).isEqualTo(111);
    assertThat(report.warnings()).noneMatch(warning -> warning.contains("signal"));
  }

  @Test
  void aSignalThatBothTheOutboxAndTheApplicationResendArrivesOnce() {
    open("w");
    backUp();
    dispatch(account, "w", StartOptions.DEFAULT.withSignal("book", 5).withRequestId("payment"));
    restore();

    transactions.reconcile(client);
    client.signal("w", "book", "payment", "5");

    assertThat(((ProtocolRecovery) client.recovery()).pendingMessages("w")).hasSize(1);
  }

  private void dispatchSignal(String id, int cents) {
    transactions.inTransaction(_ -> {
      transactions.signal(id, "book", String.valueOf(cents));
      return id;
    });
    drainOutbox();
  }

  @Test
  void lostPlainSignalsAreResentOnceAndInOrder() {
    open("w");
    dispatchSignal("w", 1);
    until(() -> "1".equals(client.describe("w").variables().get("balance")));
    backUp();
    dispatchSignal("w", 2);
    open("lost");
    dispatchSignal("lost", 5);
    restore();
    dispatchSignal("w", 3);

    transactions.reconcile(client);
    RecoveryReport report = transactions.reconcile(client);

    assertThat(((ProtocolRecovery) client.recovery()).pendingMessages("w"))
        .map(message -> message.getValue())
        .containsExactly("2", "3");
    assertThat(report.lostStarts()).containsOnlyKeys("lost");
  }

  private void enqueueDeposits(int first, int last) {
    for (int cents = first; cents <= last; cents++) {
      StartOptions deposit = StartOptions.DEFAULT.withSignal("book", cents);
      enqueue(account, "w", cents % 7 == 0 ? deposit.withRequestId("deposit-" + cents) : deposit);
    }
  }

  @Test
  void stepsFromBeforeMigration4AreReported() {
    open("w");
    backUp();
    deposit("w", 1, 1);
    database.execute("UPDATE raftoral_steps SET step_name = NULL, request_id = NULL");
    restore();
    reconcileAndResume("w");
  }

  @Test
  void aLostStartThatReusedAnIdIsReported() {
    open("open-in-backup", "other-type");
    backUp();
    dispatch(account, "started-twice", StartOptions.DEFAULT);
    for (String id : List.of("open-in-backup", "other-type", "started-twice")) {
      client.handle(id, Integer.class).terminate("done");
      dispatch(
          id.equals("other-type") ? payment : account,
          id,
          StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED));
    }
    restore();
    assertThat(reconcileAndResume("open-in-backup", "other-type", "started-twice").lostStarts())
        .hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPendingStartThatAHeldRunAbsorbsIsReported(boolean sentBeforeReconciliation) {
    StartOptions reuse = StartOptions.DEFAULT.withIdReuse(IdReuse.IF_ENDED);
    open("ended", "reopened");
    client.terminate("ended", "done");
    dispatch(account, "started-before", reuse);
    backUp();
    dispatch(account, "lost", reuse);
    List.of("lost", "reopened").forEach(id -> client.terminate(id, "done"));
    List.of("ended", "lost", "new", "reopened").forEach(id -> enqueue(account, id, reuse));
    restore();
    if (sentBeforeReconciliation) {
      drainOutbox();
    }

    assertThat(reconcileAndResume("lost", "reopened").lostStarts()).hasSize(2);
  }

  @Test
  void thePurgeKeepsTheEvidenceOfHeldWorkflows() {
    backUp();
    dispatch(payment, "paid", StartOptions.DEFAULT);
    client.handle("paid", Integer.class).result();
    restore();
    database.execute(
        "UPDATE raftoral_steps SET recorded_ms = 1, run_ended_ms = 1",
        "UPDATE raftoral_sent_starts SET sent_ms = 1");

    assertThat(transactions.purgeSteps(client, Instant.now())).isZero();
    reconcileAndResume("paid");
    assertThat(transactions.purgeSteps(client, Instant.now())).isZero();
    assertThat(database.number("SELECT count(*) FROM raftoral_sent_starts")).isOne();

    client.recovery().resume(List.of("paid"));
    dispatch(account, "recent", StartOptions.DEFAULT);
    assertThat(transactions.purgeSteps(client, Instant.now())).isOne();
    assertThat(database.number("SELECT count(*) FROM raftoral_sent_starts")).isOne();
  }

  @Test
  void aReportWithoutEvidenceSaysSo() {
    backUp();
    dispatch(payment, "paid", StartOptions.DEFAULT);
    client.handle("paid", Integer.class).result();
    assertThatThrownBy(() -> transactions.reconcile(client)).hasMessageContaining("--hold");
    restoreAs("renamed");
    assertThat(transactions.reconcile(client).resentStarts()).isZero();

    database.execute("DROP TABLE raftoral_sent_starts");
    assertThat(transactions.reconcile(client).warnings())
        .satisfiesExactly(
            steps -> assertThat(steps).contains("no step of cluster renamed"),
            starts -> assertThat(starts).contains("migration 3"));
  }

  private int book(WorkflowContext context, int cents) {
    return context
        .sideEffect(
            "step",
            Integer.class,
            effect ->
                transactions.<Integer, RuntimeException>once(
                    Integer.class,
                    connection -> {
                      String earlier = "SELECT count(*) FROM ledger WHERE cents = " + cents;
                      if (!usesBusinessKeys || Database.read(connection, earlier) == 0) {
                        Database.update(connection, "INSERT INTO ledger VALUES (" + cents + ")");
                      }
                      return cents + failIfAnyLeft(failingBookings);
                    }))
        .withTimeout(Duration.ofMinutes(1))
        .withRetry(RetryPolicy.exponential(20, Duration.ofMillis(1)))
        .call();
  }

  private static int failIfAnyLeft(AtomicInteger failures) {
    if (failures.getAndDecrement() > 0) {
      throw new IllegalStateException("try again");
    }
    return 0;
  }

  private NodeBuilder builder(String cluster) {
    NodeBuilder builder =
        Raftoral.node("n1")
            .cluster(cluster)
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .electionTimeout(Duration.ofMillis(100))
            .dataDir(directory.resolve("data-" + clusters++))
            .clientTimeout(TIMEOUT)
            .register(account)
            .register(payment);
    return codec == null ? builder : builder.valueCodec(codec);
  }

  private void start(NodeBuilder builder) {
    node = builder.start();
    client = node.client();
    until(() -> !client.clusterStatus(false).clusterId().isEmpty());
  }

  private void backUp() {
    client.backup(directory.resolve("backup"), false);
  }

  private void restore() {
    restoreAs("shop");
  }

  private void restoreAs(String cluster) {
    node.close();
    NodeBuilder builder = builder(cluster);
    builder.restoreId("test").restore(directory.resolve("backup"));
    start(builder);
  }

  private RecoveryReport reconcileAndResume(String... expectedIds) {
    RecoveryReport report = transactions.reconcile(client);
    assertThat(report.workflowIds()).containsExactly(expectedIds);
    assertThat(transactions.reconcile(client)).as("a repeated call").isEqualTo(report);
    client.recovery().resumeExcept(report.workflowIds());
    return report;
  }

  private void open(String... ids) {
    for (String id : ids) {
      client.start(account, id, 0);
    }
  }

  private void signal(String id, int cents) {
    client.handle(id, Integer.class).signal("book", cents);
  }

  private void deposit(String id, int cents, int balance) {
    signal(id, cents);
    until(() -> String.valueOf(balance).equals(client.describe(id).variables().get("balance")));
  }

  private void enqueue(WorkflowType<Integer, Integer> type, String id, StartOptions options) {
    transactions.inTransaction(connection -> {
      transactions.with(options).start(type, id, 0);
      return id;
    });
  }

  private void dispatch(WorkflowType<Integer, Integer> type, String id, StartOptions options) {
    enqueue(type, id, options);
    drainOutbox();
  }

  private void drainOutbox() {
    StartDispatcher dispatcher = transactions.dispatch(client);
    try (dispatcher) {
      until(() -> database.number("SELECT count(*) FROM raftoral_starts") == 0);
      until(() -> database.number("SELECT count(*) FROM raftoral_signals") == 0);
    }
  }

  private long booked() {
    return database.number("SELECT sum(cents) FROM ledger");
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(10)).until(condition);
  }
}

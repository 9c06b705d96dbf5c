package io.raftoral.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.access.AccessRole;
import io.raftoral.workflow.internal.access.Caller;
import io.raftoral.workflow.internal.access.Permission;
import io.raftoral.workflow.internal.payload.Payloads;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the guarantees of transactional workflow starts on every database.
 *
 * <p>A transaction records a start in the outbox table {@code raftoral_starts}, and a {@link
 * StartDispatcher} sends it to the cluster after the commit. Each subclass supplies one database.
 */
@Timeout(120)
@TestInstance(
    TestInstance.Lifecycle.PER_CLASS) // classes run side by side, each with a node of its own
abstract class StartsContract {
  record Order(String id, int cents) {}

  /** A workflow class, for starts by method reference. */
  @DistributedWorkflow
  public static class Checkout {
    public String run(Order order) {
      return order.id() + " " + order.cents() + " " + Workflow.headers();
    }
  }

  /** A workflow class, for signals by method reference. */
  @DistributedWorkflow
  public static class Account {
    private int balance;

    public void run(String owner) {
      Workflow.await(() -> balance < 0);
    }

    @Signal
    public void deposit(int cents) {
      balance += cents;
    }

    @Query
    public int balance() {
      return balance;
    }
  }

  private static final WorkflowType<Integer, Integer> DOUBLE =
      WorkflowType.of("double", 1, Integer.class, Integer.class, (context, number) -> 2 * number);

  private static final WorkflowType<String, String> AWAITS_SIGNAL =
      WorkflowType.of(
          "patient",
          1,
          String.class,
          String.class,
          (context, text) -> text + context.receive("word", String.class));

  /** Returns the numbers that it has received before a negative one. */
  private static final WorkflowType<String, String> COLLECT =
      WorkflowType.of(
          "collect",
          1,
          String.class,
          String.class,
          (context, _) -> {
            List<Integer> numbers = new ArrayList<>();
            for (int next = context.receive("number", Integer.class);
                next >= 0;
                next = context.receive("number", Integer.class)) {
              numbers.add(next);
            }
            return numbers.toString();
          });

  /** The instance that the workflows' steps use. */
  private @Nullable Transactions stepTransactions;

  private final WorkflowType<String, Integer> threeStepWorkflow =
      WorkflowType.of(
          "steps",
          1,
          String.class,
          Integer.class,
          (context, wait) -> {
            int sum = 0;
            for (int i = 0; i < 3; i++) {
              sum +=
                  context
                      .sideEffect(
                          "step",
                          Integer.class,
                          effect ->
                              Objects.requireNonNull(stepTransactions)
                                  .once(Integer.class, connection -> 1))
                      .withTimeout(Duration.ofMinutes(1))
                      .call();
            }
            if (!wait.isEmpty()) {
              context.receive("end", String.class);
            }
            return sum;
          });

  private RaftoralNode node;
  private RaftoralClient client;

  private Database database;
  private Transactions transactions;

  abstract DataSource source();

  @BeforeAll
  void startNode(@TempDir Path directory) {
    node =
        Raftoral.node("n1")
            .cluster("starts")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .electionTimeout(Duration.ofMillis(100))
            .register(Checkout.class)
            .register(Account.class)
            .register(DOUBLE)
            .register(COLLECT)
            .register(AWAITS_SIGNAL)
            .register(threeStepWorkflow)
            .start();
    client = node.client();
  }

  @AfterAll
  void stopNode() {
    node.close();
  }

  @BeforeEach
  void createTables() {
    database = new Database(source());
    transactions = Transactions.of(source());
    transactions.createTables();
    stepTransactions = transactions;
    database.execute(
        "DELETE FROM raftoral_steps",
        "DELETE FROM raftoral_starts",
        "DELETE FROM raftoral_signals",
        "DROP TABLE IF EXISTS orders",
        "CREATE TABLE orders (id varchar(100))");
  }

  private void insertOrderAndStartCheckout(Connection connection, String id) throws SQLException {
    Database.update(connection, "INSERT INTO orders VALUES ('" + id + "')");
    transactions.start(Checkout::run, id, new Order(id, 5));
  }

  private Set<String> ids(String prefix) {
    return client.stream(RunFilter.ALL)
        .map(run -> run.workflowId())
        .filter(id -> id.startsWith(prefix))
        .collect(Collectors.toSet());
  }

  private void awaitAllSent() {
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() ->
            database.number(
                    "SELECT (SELECT count(*) FROM raftoral_starts) + count(*) FROM raftoral_signals")
                == 0);
  }

  @Test
  void aWorkflowStartsIfAndOnlyIfItsTransactionCommits() {
    try (StartDispatcher dispatcher = transactions.dispatch(client)) {
      assertThatThrownBy(() ->
              transactions.inTransaction(connection -> {
                insertOrderAndStartCheckout(connection, "iff-no");
                throw new IllegalArgumentException("no such customer");
              }))
          .hasMessage("no such customer");
      transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
        insertOrderAndStartCheckout(connection, "iff-yes");
        return null;
      });
      awaitAllSent();
      assertThat(dispatcher.counts().failed()).isZero();
    }
    assertThat(ids("iff-")).containsExactly("iff-yes");
    assertThat(client.handle("iff-yes", String.class).result()).isEqualTo("iff-yes 5 {}");
    assertThat(database.number("SELECT count(*) FROM orders")).isEqualTo(1);
  }

  @Test
  void aStartCommittedJustBeforeACrashIsDispatchedByAnotherNode() {
    transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
      insertOrderAndStartCheckout(connection, "died");
      return null;
    });
    assertThat(ids("died")).isEmpty();
    try (StartDispatcher another = Transactions.of(source()).dispatch(client)) {
      awaitAllSent();
      assertThat(another.counts().failed()).isZero();
    }
    assertThat(ids("died")).containsExactly("died");
  }

  @Test
  void severalNodesShareManyStarts() {
    Set<String> expectedIds =
        IntStream.range(0, 350).mapToObj(number -> "many-" + number).collect(Collectors.toSet());
    try (StartDispatcher one = transactions.dispatch(client);
        StartDispatcher two = Transactions.of(source()).dispatch(client)) {
      expectedIds.forEach(id ->
          transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
            insertOrderAndStartCheckout(connection, id);
            return null;
          }));
      awaitAllSent();
      assertThat(one.counts().failed() + two.counts().failed()).isZero();
    }
    assertThat(ids("many-")).isEqualTo(expectedIds);
    assertThat(client.stream(RunFilter.ALL).filter(run -> run.workflowId().startsWith("many-")))
        .hasSize(350);
  }

  @Test
  void aPermanentlyRejectedStartStaysVisibleUntilItIsRetried() {
    client.start(DOUBLE, "taken", 3).result();
    // Without a dispatcher, the writer knows no node that could refuse the start.
    transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
      transactions.start(DOUBLE, "taken", 4);
      transactions.start(DOUBLE, "free", 4);
      return null;
    });
    try (StartDispatcher dispatcher = transactions.dispatch(client)) {
      MeterRegistry registry = new SimpleMeterRegistry();
      new StartMetrics(dispatcher).bindTo(registry);
      await().until(() -> registry.get("raftoral.transactions.starts.failed").gauge().value() == 1);
      assertThat(dispatcher.counts()).isEqualTo(new StartCounts(0, 1, Duration.ZERO));
      assertThat(transactions.failedStarts())
          .singleElement()
          .satisfies(failed -> {
            assertThat(failed.workflowId()).isEqualTo("taken");
            assertThat(failed.problem()).contains("taken");
          });
      assertThat(transactions.retryFailedStarts("free")).isZero();
      database.execute("UPDATE raftoral_starts SET input = '3'");
      assertThat(transactions.retryFailedStarts("taken")).isEqualTo(1);
      awaitAllSent();
    }
    assertThat(client.handle("free", Integer.class).result()).isEqualTo(8);
  }

  @Test
  void aStartWaitsForItsTypeToBeRegistered() {
    try (StartDispatcher dispatcher = transactions.dispatch(client)) {
      transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
        transactions.start("of-tomorrow", "early", "{}");
        return null;
      });
      await().until(() -> database.number("SELECT count(problem) FROM raftoral_starts") == 1);
      assertThat(transactions.failedStarts()).isEmpty();
      assertThat(dispatcher.counts().failed()).isZero();
    }
  }

  @Test
  void aDeniedStartIsSentOnceTheRoleIsGranted() {
    AtomicBoolean granted = new AtomicBoolean();
    Caller reader = new Caller("shop", "certificate", Set.of(AccessRole.READER), null);
    ClientInterceptor roles =
        new ClientInterceptor() {
          @Override
          public <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next) {
            if (call.operation().equals("start") && !granted.get()) {
              throw new RefusedException(
                  RefusedException.Code.BAD_REQUEST, reader.denial(Permission.START));
            }
            return next.get();
          }
        };
    try (RaftoralClient limited =
            RaftoralClient.connect(
                ClientOptions.of(List.of(node.address())).withInterceptor(roles));
        StartDispatcher _ = transactions.dispatch(limited)) {
      transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
        transactions.start(DOUBLE, "denied", 4);
        return null;
      });
      await().until(() -> database.number("SELECT count(problem) FROM raftoral_starts") == 1);
      assertThat(transactions.failedStarts()).isEmpty();
      granted.set(true);
      awaitAllSent();
    }
    assertThat(client.handle("denied", Integer.class).result()).isEqualTo(8);
  }

  @Test
  void aStartWaitsForItsQueueToBeCreated() {
    try (StartDispatcher dispatcher = transactions.dispatch(client)) {
      transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
        transactions.with(StartOptions.DEFAULT.withQueue("of-tomorrow")).start(DOUBLE, "queued", 4);
        return null;
      });
      await().until(() -> database.number("SELECT count(problem) FROM raftoral_starts") == 1);
      assertThat(transactions.failedStarts()).isEmpty();
      client.queues().declare("of-tomorrow", QueueLimits.atMost(1));
      awaitAllSent();
      assertThat(dispatcher.counts().failed()).isZero();
    }
    assertThat(client.handle("queued", Integer.class).result()).isEqualTo(8);
  }

  @Test
  void aStartFailsIfItsQueueIsNeverCreatedOrItsDeduplicationKeyIsInUse() {
    client.queues().put("carts", QueueLimits.atMost(1));
    client.queues().pause("carts");
    StartOptions deduplicatedStart =
        StartOptions.DEFAULT.withQueue(QueueEntry.in("carts").withDeduplicationKey("cart-7"));
    client.with(deduplicatedStart).start(DOUBLE, "cart-first", 1);
    transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
      transactions.with(deduplicatedStart).start(DOUBLE, "cart-second", 1);
      transactions.with(StartOptions.DEFAULT.withQueue("never")).start(DOUBLE, "cart-lost", 1);
      return null;
    });
    database.execute("UPDATE raftoral_starts SET created_ms = 0 WHERE workflow_id = 'cart-lost'");
    try (StartDispatcher _ = transactions.dispatch(client)) {
      await().until(() -> transactions.failedStarts().size() == 2);
    }
    assertThat(transactions.failedStarts())
        .anyMatch(failed ->
            failed.workflowId().equals("cart-second")
                && failed.problem().contains("deduplication key"))
        .anyMatch(failed ->
            failed.workflowId().equals("cart-lost") && failed.problem().contains("no queue"));
  }

  @Test
  void aStartThatThisReleaseCannotReadDoesNotHoldUpTheOthers() {
    StartOptions limited = StartOptions.DEFAULT.withTimeout(Duration.ofMinutes(1));
    transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
      transactions.with(limited).start(DOUBLE, "of-later", 1);
      return null;
    });
    database.execute("UPDATE raftoral_starts SET options = '{\"idReuse\":\"LATER\"}'");
    transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
      transactions.start(DOUBLE, "of-now", 2);
      return null;
    });
    try (StartDispatcher dispatcher = transactions.dispatch(client)) {
      await().until(() -> ids("of-").equals(Set.of("of-now")));
      await()
          .until(() ->
              database.number("SELECT count(*) FROM raftoral_starts WHERE problem IS NOT NULL")
                  == 1);
      assertThat(dispatcher.counts().failed()).isZero();
    }
  }

  @Test
  void startOptionsArePreserved() {
    client.start(AWAITS_SIGNAL, "patient", "a ").signal("word", "first");
    assertThat(client.handle("patient", String.class).result()).isEqualTo("a first");
    StartOptions reuseOptions =
        StartOptions.DEFAULT
            .withIdReuse(IdReuse.IF_ENDED)
            .withSignal("word", "second")
            .withTimeout(Duration.ofHours(1));
    try (StartDispatcher dispatcher = transactions.dispatch(client)) {
      transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
        transactions.with(reuseOptions).start(AWAITS_SIGNAL, "patient", "a ");
        transactions
            .with(StartOptions.DEFAULT.withHeader("tenant", "blue"))
            .start(Checkout::run, "blue", new Order("b", 1));
        return null;
      });
      awaitAllSent();
      assertThat(dispatcher.counts().failed()).isZero();
    }
    assertThat(client.handle("patient", String.class).result()).isEqualTo("a second");
    assertThat(client.handle("blue", String.class).result()).isEqualTo("b 1 {tenant=blue}");
  }

  @Test
  void aSignalAboveTheLimitIsLeftToTheCluster() {
    String word = "x".repeat(200);
    Transactions limited = transactions.withMaxPayloadBytes(100);
    limited.<@Nullable Void, RuntimeException>inTransaction(connection -> {
      limited
          .joining(connection)
          .with(StartOptions.DEFAULT.withSignal("word", word))
          .start(AWAITS_SIGNAL, "large", "a");
      return null;
    });
    try (StartDispatcher _ = transactions.dispatch(client)) {
      awaitAllSent();
    }
    assertThat(client.handle("large", String.class).result()).isEqualTo("a" + word);
  }

  @Test
  void startsCanJoinApplicationManagedTransactions() throws SQLException {
    try (StartDispatcher dispatcher = transactions.dispatch(client);
        Connection connection = source().getConnection()) {
      assertThatThrownBy(() -> transactions.joining(connection).start(DOUBLE, "own", 1))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("setAutoCommit(false)");
      connection.setAutoCommit(false);
      transactions.joining(connection).start(DOUBLE, "own-no", 1);
      connection.rollback();
      transactions.joining(connection).start(DOUBLE, "own-yes", 1);
      connection.commit();
      awaitAllSent();
      assertThat(dispatcher.counts().failed()).isZero();
    }
    assertThat(ids("own")).containsExactly("own-yes");
  }

  @Test
  void aStepStartsWorkflowsOnceWithItsRows() {
    for (int run = 0; run < 2; run++) {
      EffectContext effect =
          new EffectContext(
              "o-1",
              "ship",
              1,
              "k",
              "starts/step/1/" + this,
              1,
              "n1",
              EffectProgress.NONE,
              "",
              Map.of(),
              true,
              EffectCounts.NONE);
      transactions.<@Nullable Void, RuntimeException>step(
          effect,
          Void.class,
          connection -> {
            insertOrderAndStartCheckout(connection, "step-1");
            return null;
          });
    }
    assertThat(database.number("SELECT count(*) FROM raftoral_starts")).isEqualTo(1);
  }

  @Test
  void anInvalidStartFailsInTheTransaction() {
    assertThatThrownBy(() -> transactions.start(DOUBLE, "x", 1))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining(" is not in a ");
    assertThatThrownBy(() -> transactions.start(DOUBLE, "", 1))
        .isInstanceOf(ConfigurationException.class);
    assertThatThrownBy(() ->
            transactions.inTransaction(connection -> {
              transactions.start(AWAITS_SIGNAL, "long", "x".repeat(1 << 20));
              return 1;
            }))
        .isInstanceOf(LimitExceededException.class);
  }

  @Test
  void stepsArePurgedIfTheirRunEndedBeforeTheOldestBackup() {
    client.start(threeStepWorkflow, "over/1", "").result();
    client.start(threeStepWorkflow, "open", "wait");
    await().until(() -> database.number("SELECT count(*) FROM raftoral_steps") == 6);
    database.execute(
        "INSERT INTO raftoral_steps (operation_key, outcome, recorded_ms) VALUES ('other-1f/over/1/1/1', '1', 1)");
    assertThat(transactions.purgeSteps(client, Instant.now()))
        .as("the steps were recorded too recently")
        .isZero();
    database.execute("UPDATE raftoral_steps SET recorded_ms = 1");
    assertThat(transactions.purgeSteps(client, Instant.now()))
        .as("the run ended too recently")
        .isZero();
    assertThat(
            database.number("SELECT count(*) FROM raftoral_steps WHERE run_ended_ms IS NOT NULL"))
        .isEqualTo(3);
    database.execute(
        "UPDATE raftoral_steps SET run_ended_ms = 100000 WHERE run_ended_ms IS NOT NULL");
    assertThat(transactions.purgeSteps(client, Instant.ofEpochMilli(99_999)))
        .as("the run is still open in the oldest backup")
        .isZero();
    assertThat(transactions.purgeSteps(client, Instant.now())).isEqualTo(3);
    assertThat(
            database.number(
                "SELECT count(*) FROM raftoral_steps WHERE operation_key LIKE '%/open/%'"))
        .isEqualTo(3);
    client.handle("open").signal("end", "now");
  }

  private static StartOptions signal(int number) {
    return StartOptions.DEFAULT.withSignal("number", number);
  }

  private void enqueue(String id, List<StartOptions> starts) {
    transactions.inTransaction(_ -> {
      starts.forEach(each -> transactions.with(each).start(COLLECT, id, ""));
      return true;
    });
  }

  private String dispatchAndCollect(String id) {
    try (StartDispatcher _ = transactions.dispatch(client)) {
      awaitAllSent();
    }
    client.handle(id).signal("number", -1);
    return client.handle(id, String.class).result();
  }

  @Test
  void signalsOfOneMillisecondKeepTheirOrderAcrossBatches() {
    List<Integer> numbers = IntStream.range(0, 45).boxed().toList();
    enqueue("ordered", numbers.stream().map(StartsContract::signal).toList());
    // PostgreSQL moves an updated row, as it may put a new one in the space of a deleted one.
    database.execute(
        "UPDATE raftoral_starts SET created_ms = 1, due_ms = 1 WHERE options LIKE '%3%'",
        "UPDATE raftoral_starts SET created_ms = 1, due_ms = 1 WHERE due_ms > 1");

    assertThat(dispatchAndCollect("ordered")).isEqualTo(numbers.toString());
  }

  private void commit(Runnable calls) {
    transactions.inTransaction(_ -> {
      calls.run();
      return true;
    });
  }

  @Test
  void aPostponedRowHoldsTheLaterOnesOfItsWorkflowOnly() {
    enqueue("postponed", List.of(signal(1).withQueue("late")));
    try (StartDispatcher _ = transactions.dispatch(client)) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> database.number("SELECT count(problem) FROM raftoral_starts") == 1);
      enqueue("postponed", List.of(signal(2)));
      commit(() -> transactions.signal("postponed", "number", "3"));
      commit(() -> transactions.start(DOUBLE, "unrelated", 1));
      assertThat(client.handle("unrelated", Integer.class).result()).isEqualTo(2);
      assertThat(ids("postponed")).isEmpty();
      client.queues().declare("late", QueueLimits.atMost(1));
    }
    assertThat(dispatchAndCollect("postponed")).isEqualTo("[1, 2, 3]");
  }

  @Test
  void aRowThatAnotherDispatcherHoldsIsNotOvertaken() throws SQLException {
    enqueue("held", List.of(signal(1)));
    try (Connection other = source().getConnection()) {
      other.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      other.setAutoCommit(false);
      assertThat(StartTable.due(other, StartOutbox.Filter.ALL, 20, Long.MAX_VALUE)).hasSize(1);
      enqueue("held", List.of(signal(2)));
      commit(() -> transactions.signal("held", "number", "3"));
      try (StartDispatcher _ = transactions.dispatch(client)) {
        commit(() -> transactions.start(DOUBLE, "after-held", 1));
        assertThat(client.handle("after-held", Integer.class).result()).isEqualTo(2);
      }
      assertThat(ids("held")).isEmpty();
      other.rollback();
    }
    assertThat(dispatchAndCollect("held")).isEqualTo("[1, 2, 3]");
  }

  @Test
  void competingDispatchersKeepEachWorkflowsOrderWhateverTheWritersClocks() {
    List<String> workflows = List.of("race-a", "race-b", "race-c");
    List<Integer> numbers = IntStream.range(0, 50).boxed().toList();
    Random random = new Random(1);
    for (int number : numbers) {
      for (String id : workflows) {
        if (number == 0 || random.nextBoolean()) {
          enqueue(id, List.of(signal(number)));
        } else {
          commit(() -> transactions.signal(id, "number", String.valueOf(number)));
        }
      }
    }
    database.execute("UPDATE raftoral_signals SET created_ms = created_ms - 60000, due_ms = 1");
    try (StartDispatcher _ = Transactions.of(source()).dispatch(client);
        StartDispatcher _ = Transactions.of(source()).dispatch(client)) {
      assertThat(workflows).map(this::dispatchAndCollect).containsOnly(numbers.toString());
    }
  }

  private static StartOptions keyed(String queue, String key) {
    return StartOptions.DEFAULT.withQueue(QueueEntry.in(queue).withKey(key));
  }

  private List<String> idsInOrderOfAcceptance(String prefix) {
    return client.stream(RunFilter.ALL)
        .filter(run -> run.workflowId().startsWith(prefix))
        .sorted(Comparator.comparingLong(RunSummary::run))
        .map(RunSummary::workflowId)
        .toList();
  }

  @Test
  void startsWithOneConcurrencyKeyKeepTheirOrderAndPassAFailedOne() {
    client.queues().declare("keyed", QueueLimits.atMost(1));
    client.queues().pause("keyed");
    client.start(DOUBLE, "keyed-taken", 1);
    enqueue("keyed-taken", List.of(keyed("keyed", "a")));
    List<String> ids = new ArrayList<>();
    Random random = new Random(1);
    for (int i = 0; i < 50; i++) {
      String key = random.nextBoolean() ? "a" : "b";
      String id = "keyed-" + key + i;
      ids.add(id);
      if (random.nextInt(4) == 0) {
        commit(() -> transactions.signal(id, "number", "1"));
      }
      enqueue(id, Collections.nCopies(random.nextInt(1, 3), keyed("keyed", key)));
    }
    try (StartDispatcher _ = transactions.dispatch(client);
        StartDispatcher _ = Transactions.of(source()).dispatch(client)) {
      await().atMost(Duration.ofMinutes(1)).until(() -> ids("keyed-").containsAll(ids));
      assertThat(transactions.discardFailedStarts("keyed-taken")).isEqualTo(1);
      awaitAllSent();
    }
    for (String prefix : List.of("keyed-a", "keyed-b")) {
      assertThat(idsInOrderOfAcceptance(prefix))
          .isEqualTo(ids.stream().filter(id -> id.startsWith(prefix)).toList());
    }
  }

  @Test
  void aPostponedStartHoldsOnlyThoseWithItsQueueAndKeyAndTheirSignals() {
    client.queues().declare("line", QueueLimits.atMost(10));
    client.queues().declare("other-line", QueueLimits.atMost(10));
    enqueue("line-1", List.of(keyed("line", "a")));
    database.execute("UPDATE raftoral_starts SET due_ms = due_ms + 3600000");
    commit(() -> transactions.signal("line-2", "number", "7"));
    database.execute("UPDATE raftoral_signals SET created_ms = 1");
    enqueue("line-2", List.of(keyed("line", "a")));
    enqueue("line-3", List.of(keyed("line", "a")));
    enqueue("beside-1", List.of(keyed("line", "b")));
    enqueue("beside-2", List.of(keyed("other-line", "a")));
    enqueue("beside-3", List.of(keyed("line", "")));
    try (StartDispatcher _ = transactions.dispatch(client)) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> database.number("SELECT count(*) FROM raftoral_starts") <= 3);
      assertThat(ids("beside-")).hasSize(3);
      assertThat(ids("line-")).isEmpty();
      database.execute("UPDATE raftoral_starts SET due_ms = 1");
      awaitAllSent();
    }
    assertThat(idsInOrderOfAcceptance("line-")).containsExactly("line-1", "line-2", "line-3");
    assertThat(dispatchAndCollect("line-2")).isEqualTo("[7]");
  }

  @Test
  void aRowThatHasFailedHoldsNoLaterOneAndCanBeDiscarded() {
    client.start(COLLECT, "failed-row", "");
    commit(() -> transactions.start(COLLECT, "failed-row", "another input"));
    commit(() -> transactions.signal("failed-row", "number", "1"));
    commit(() -> transactions.signal("failed-row", "number", "-1"));
    try (StartDispatcher _ = transactions.dispatch(client)) {
      assertThat(client.handle("failed-row", String.class).result()).isEqualTo("[1]");
      commit(() -> transactions.signal("failed-row", "number", "2"));
      await().atMost(Duration.ofMinutes(1)).until(() -> transactions.failedStarts().size() == 2);
    }
    assertThat(transactions.failedStarts())
        .map(FailedStart::workflowType)
        .containsExactlyInAnyOrder("collect", "");
    assertThat(transactions.discardFailedStarts("failed-row")).isEqualTo(2);
    assertThat(transactions.failedStarts()).isEmpty();
  }

  @Test
  void aSignalIsSentIfItsTransactionCommitsAndOncePerRequestId() {
    var account = client.start(Account::run, "account", "ann");
    WorkflowStarts webhook = transactions.with(StartOptions.DEFAULT.withRequestId("event-1"));
    try (StartDispatcher _ = transactions.dispatch(client)) {
      assertThatThrownBy(() ->
              commit(() -> {
                transactions.signal(Account::deposit, "account", 100);
                throw new IllegalArgumentException("rolled back");
              }))
          .hasMessage("rolled back");
      for (int delivery = 1; delivery <= 10; delivery++) {
        commit(() -> webhook.signal(Account::deposit, "account", 10));
        commit(() -> transactions.signal(Account::deposit, "account", 1));
        assertThat(account.query(Account::balance)).isEqualTo(10 + delivery);
      }
    }
    assertThat(database.number("SELECT count(*) FROM raftoral_starts")).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSignalWaitsForTheStartThatFollowsIt(boolean throughOutbox) {
    String id = "early-" + throughOutbox;
    try (StartDispatcher _ = transactions.dispatch(client)) {
      commit(() -> transactions.signal(id, "number", "1"));
      commit(() -> transactions.signal(id, "number", "2"));
      if (throughOutbox) {
        commit(() -> transactions.start(COLLECT, id, ""));
      } else {
        client.start(COLLECT, id, "");
      }
    }
    assertThat(dispatchAndCollect(id)).isEqualTo("[1, 2]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOldSignalDoesNotFailWhileItsStartIsPending(boolean isStartPostponed) {
    String id = "outage-" + isStartPostponed;
    commit(() -> transactions.signal(id, "number", "1"));
    commit(() -> transactions.signal(id, "number", "2"));
    enqueue(id, List.of(isStartPostponed ? signal(0).withQueue(id) : signal(0)));
    database.execute("UPDATE raftoral_signals SET created_ms = created_ms - 3600000");
    if (isStartPostponed) {
      try (StartDispatcher _ = transactions.dispatch(client)) {
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> database.number("SELECT count(problem) FROM raftoral_starts") == 1);
      }
      assertThat(transactions.failedStarts()).isEmpty();
      client.queues().declare(id, QueueLimits.atMost(1));
      database.execute("UPDATE raftoral_signals SET due_ms = 1");
    }
    assertThat(dispatchAndCollect(id)).isEqualTo("[0, 1, 2]");
  }

  @ParameterizedTest
  @CsvSource({"2,false", "45,false", "45,true"})
  void postponedSignalsDoNotDelayTheirStart(int count, boolean isRunning) {
    String id = "awaited-" + count + "-" + isRunning;
    if (isRunning) {
      client.start(COLLECT, id, "");
    }
    List<Integer> numbers = new ArrayList<>(IntStream.range(0, count).boxed().toList());
    commit(() -> numbers.forEach(each -> transactions.signal(id, "number", each.toString())));
    database.execute(
        "UPDATE raftoral_signals SET due_ms = due_ms + 3600000 WHERE options LIKE '%\"signalJson\":\"0\"%'");
    assertThat(database.number("SELECT max(due_ms - created_ms) FROM raftoral_signals"))
        .isPositive();
    enqueue(id, List.of(signal(99)));
    numbers.add(isRunning ? count : 0, 99);
    assertThat(dispatchAndCollect(id)).isEqualTo(numbers.toString());
  }

  @Test
  void aPendingStartMayBeRepeatedWithItsSetInAnotherOrder() {
    commit(() -> transactions.start("tagged", "tags", "{\"tags\":[\"a\",\"b\"]}"));
    commit(() -> transactions.start("tagged", "tags", "{\"tags\":[\"b\",\"a\"]}"));
    assertThatThrownBy(
            () -> commit(() -> transactions.start("tagged", "tags", "{\"tags\":[\"a\",\"c\"]}")))
        .hasMessageContaining("another type or input");
  }

  @Test
  void aRequestAfterTheCommitFindsTheWorkflowOnEveryInstance() {
    Transactions otherInstance = Transactions.of(source());
    try (StartDispatcher _ = transactions.dispatch(client)) {
      for (int i = 0; i < 20; i++) {
        String id = "immediate-" + i;
        Transactions writer = i % 2 == 0 ? transactions : otherInstance;
        writer.inTransaction(_ -> {
          writer.start(Account::run, id, "ann");
          return true;
        });
        assertThat(client.find(Account.class, id).query(Account::balance)).isZero();
      }
      assertThatThrownBy(() -> client.describe("never-started"))
          .isInstanceOfSatisfying(
              RefusedException.class,
              e -> assertThat(e.code()).isEqualTo(RefusedException.Code.UNKNOWN_WORKFLOW));
    }
  }

  @Test
  void aRequestIsRetryableWhileItsWorkflowsStartCannotBeSent() {
    try (RaftoralClient impatient =
            RaftoralClient.connect(
                ClientOptions.of(List.of(node.address())).withTimeout(Duration.ofMillis(300)));
        StartDispatcher _ = transactions.dispatch(impatient)) {
      enqueue("unsendable", List.of(StartOptions.DEFAULT.withQueue("absent")));
      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThatThrownBy(() -> impatient.describe("unsendable"))
                  .hasMessageContaining("still in the outbox")
                  .matches(e -> e instanceof RefusedException refused && refused.retryable()));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aUsedIdIsRefusedInTheTransactionUnlessTheStartIsIdentical(boolean isPending) {
    String id = "used-" + isPending;
    commit(() -> transactions.start(Checkout::run, id, new Order(id, 5)));
    try (StartDispatcher _ = isPending ? null : transactions.dispatch(client)) {
      if (!isPending) {
        awaitAllSent();
      }
      for (Runnable start :
          List.<Runnable>of(
              () -> transactions.start(Checkout::run, id, new Order(id, 6)),
              () -> transactions.start(DOUBLE, id, 5))) {
        assertThatThrownBy(() -> commit(start))
            .isInstanceOfSatisfying(
                RefusedException.class,
                e -> assertThat(e.code()).isEqualTo(RefusedException.Code.ID_IN_USE));
      }
      commit(() -> transactions.start("Checkout", id, "{\"cents\": 5, \"id\": \"" + id + "\"}"));
    }
    try (StartDispatcher _ = transactions.dispatch(client)) {
      awaitAllSent();
    }
    assertThat(client.handle(id, String.class).result()).isEqualTo(id + " 5 {}");
  }

  @Test
  void aRequestIdTakesEffectOncePerWorkflow() {
    StartOptions first = signal(1).withRequestId("payment-1");
    StartOptions second = signal(2).withRequestId("ü".repeat(128));
    client.start(COLLECT, "paid-a", "", second);
    enqueue("paid-a", List.of(first, first, second));
    enqueue("paid-b", List.of(first));
    enqueue("paid-b", List.of(first));

    assertThat(dispatchAndCollect("paid-a")).isEqualTo("[2, 1]");
    assertThat(dispatchAndCollect("paid-b")).isEqualTo("[1]");
  }

  @Test
  void aRequestIdThatAClientCouldNotSendIsStillAccepted() {
    enqueue(
        "odd-ids",
        List.of(
            signal(1).withRequestId(""),
            signal(2).withRequestId(""),
            signal(3).withRequestId("x".repeat(300))));

    assertThat(dispatchAndCollect("odd-ids")).isEqualTo("[1, 2, 3]");
  }

  /** The stored options as release 0.7.0 reads them. Do not update them. */
  record Options070(
      @Nullable Long timeoutMs,
      IdReuse idReuse,
      String signal,
      String signalJson,
      Map<String, String> headers,
      long delayMs,
      @Nullable QueueEntry queue) {}

  /** An older node ignores the header with the request ID. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRowTakesEffectOnceIfAnOlderDispatcherSendsItAndCrashes(boolean toOlderNode) {
    String id = "mixed-" + toOlderNode;
    enqueue(id, List.of(signal(1).withRequestId("payment-1"), signal(2)));
    for (StartTable.Row row :
        transactions.inTransaction(
            connection -> StartTable.due(connection, StartOutbox.Filter.ALL, 20, Long.MAX_VALUE))) {
      Options070 stored =
          (Options070)
              Objects.requireNonNull(
                  Payloads.ofRequests()
                      .decode(
                          "options",
                          Options070.class,
                          String.valueOf(row.storedOptions()).getBytes(UTF_8)));
      client.start(
          COLLECT,
          id,
          "",
          StartOptions.DEFAULT
              .withSignalJson(stored.signal(), stored.signalJson())
              .withHeaders(toOlderNode ? Map.of() : stored.headers())
              .withRequestId(row.id()));
    }

    assertThat(dispatchAndCollect(id)).isEqualTo("[1, 2]");
    assertThat(client.describe(id).headers()).isEmpty();
  }

  @Test
  void aStartWithARequestIdMayUseAllHeaders() {
    StartOptions options = signal(1).withRequestId("payment");
    for (int i = 0; i < StartOptions.MAX_HEADERS; i++) {
      options = options.withHeader("h" + i, "v");
    }
    enqueue("headers", List.of(options));

    assertThat(dispatchAndCollect("headers")).isEqualTo("[1]");
  }

  @Test
  void theMetersOfAFailingDispatcherShowTheBacklogOrThatItIsUnknown() {
    AtomicBoolean down = new AtomicBoolean();
    DataSource failing =
        new FaultySource(
            source(),
            () -> {
              if (down.get()) {
                throw new IllegalStateException("the database is down");
              }
            });
    MeterRegistry registry = new SimpleMeterRegistry();
    Callable<Double> waiting =
        () -> registry.get("raftoral.transactions.starts.waiting").gauge().value();
    enqueue("backlog", List.of(StartOptions.DEFAULT));
    database.execute("ALTER TABLE raftoral_sent_starts RENAME COLUMN run_number TO broken");
    try (StartDispatcher dispatcher = Transactions.of(failing).dispatch(client)) {
      new StartMetrics(dispatcher).bindTo(registry);
      await().atMost(Duration.ofMinutes(1)).until(waiting, count -> count == 1);

      down.set(true);
      await().atMost(Duration.ofMinutes(1)).until(waiting, count -> count.isNaN());
      Duration oldest = dispatcher.counts().oldest();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> dispatcher.counts().oldest().compareTo(oldest) > 0);

      down.set(false);
      await().atMost(Duration.ofMinutes(1)).until(waiting, count -> count == 1);
    } finally {
      database.execute("ALTER TABLE raftoral_sent_starts RENAME COLUMN broken TO run_number");
    }
  }

  @Test
  void theDispatcherSurvivesATemporaryLackOfMemory() {
    transactions.<@Nullable Void, RuntimeException>inTransaction(connection -> {
      insertOrderAndStartCheckout(connection, "memory");
      return null;
    });
    // The first error hits a batch, and the second the count that follows it.
    AtomicInteger errors = new AtomicInteger(2);
    Thread caller = Thread.currentThread();
    DataSource faulty =
        new FaultySource(
            source(),
            () -> {
              if (!Thread.currentThread().equals(caller) && errors.getAndDecrement() > 0) {
                throw new OutOfMemoryError("injected");
              }
            });
    try (StartDispatcher dispatcher = Transactions.of(faulty).dispatch(client)) {
      await().atMost(Duration.ofSeconds(20)).until(() -> !ids("memory").isEmpty());
      assertThat(dispatcher.counts().failed()).isZero();
    }
  }
}

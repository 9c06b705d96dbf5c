package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.PayloadException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the guarantees of transactional steps ({@code Transactions.once}) on every database. */
@Timeout(120)
abstract class OnceContract {
  record Receipt(String order, int cents) {}

  static final class SoldOut extends Exception {
    private static final long serialVersionUID = 1L;

    SoldOut(String what) {
      super(what + " is sold out");
    }
  }

  private static final AtomicInteger KEYS = new AtomicInteger();

  private final AtomicInteger bodyExecutions = new AtomicInteger();
  private ExecutorService threads;
  private Database database;
  private FaultySource source;
  private Transactions transactions;

  /** Returns the database that this class's tests share. */
  abstract DataSource source();

  @BeforeEach
  void createTables() {
    threads = Executors.newCachedThreadPool();
    bodyExecutions.set(0);
    source = new FaultySource(source());
    database = new Database(source());
    transactions = Transactions.of(source);
    transactions.createTables();
    database.execute(
        "DROP TABLE IF EXISTS payments",
        "DROP TABLE IF EXISTS accounts",
        "CREATE TABLE payments (order_id varchar(100), cents int)",
        "CREATE TABLE accounts (name varchar(10) PRIMARY KEY, cents int)",
        "INSERT INTO accounts VALUES ('ann', 1000), ('bob', 1000)");
  }

  @AfterEach
  void stopThreads() {
    threads.shutdownNow();
  }

  private static String newKey() {
    return "shop-9f3c/o-1/17/" + KEYS.incrementAndGet();
  }

  /** Returns the context of a new execution of the side effect with this key. */
  private EffectContext effect(String operationKey) {
    return effect(operationKey, mayHaveBegun(operationKey));
  }

  static EffectContext effect(String operationKey, boolean mayHaveBegun) {
    return new EffectContext(
        "o-1",
        "book",
        1,
        operationKey,
        operationKey,
        1,
        "n1",
        EffectProgress.NONE,
        "shop",
        Map.of(),
        mayHaveBegun,
        EffectCounts.NONE);
  }

  /**
   * Returns whether the engine would report that an execution with this key may already have begun.
   */
  boolean mayHaveBegun(String operationKey) {
    return true;
  }

  private Receipt book(String key) {
    return transactions.step(effect(key), Receipt.class, this::pay);
  }

  private Receipt pay(Connection connection) throws SQLException {
    int body = bodyExecutions.incrementAndGet();
    Database.update(connection, "INSERT INTO payments VALUES ('o-1', 500)");
    return new Receipt("o-1 of body " + body, 500);
  }

  private long payments() {
    return database.number("SELECT count(*) FROM payments");
  }

  @Test
  void aRepeatedStepReturnsTheRecordedOutcomeWithoutRunning() {
    String key = newKey();
    assertThat(book(key)).isEqualTo(new Receipt("o-1 of body 1", 500));
    assertThat(book(key)).isEqualTo(new Receipt("o-1 of body 1", 500));
    assertThat(payments()).isEqualTo(1);
    assertThat(bodyExecutions).hasValue(1);
    assertThat(book(newKey())).isEqualTo(new Receipt("o-1 of body 2", 500));
  }

  @Test
  void keysThatDifferInCaseAccentsOrSpacesAreDifferentSteps() {
    String end = newKey();
    List<String> keys =
        List.of(
            "a/O ", "a/o ", "a/ö ", "a/o", "a/o%20", "a/o+", "a/\u0000", "a/" + "ö".repeat(128));
    for (String each : keys) {
      book(each + end);
    }
    assertThat(payments()).isEqualTo(keys.size());
  }

  @Test
  void outcomesMayBeNullOrLarge() {
    String nullOutcomeKey = newKey();
    assertThat(
            transactions.<@Nullable Void, RuntimeException>step(
                effect(nullOutcomeKey), Void.class, connection -> null))
        .isNull();
    assertThat(
            transactions.<@Nullable Void, RuntimeException>step(
                effect(nullOutcomeKey), Void.class, connection -> fail()))
        .isNull();
    String key = newKey();
    String text = "päckchen 📦 \u0000 ".repeat(40_000);
    transactions.step(effect(key), String.class, connection -> text);
    assertThat(
            transactions.<String, RuntimeException>step(
                effect(key), String.class, connection -> fail()))
        .isEqualTo(text);
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // never returns
  private static <T> T fail() {
    throw new AssertionError("ran though its outcome is recorded");
  }

  @Test
  void anExceptionFromTheBodyRollsBackAndIsNotRecorded() throws SoldOut {
    String key = newKey();
    assertThatThrownBy(() ->
            transactions.step(
                effect(key),
                Receipt.class,
                connection -> {
                  pay(connection);
                  throw new SoldOut("pen");
                }))
        .isInstanceOf(SoldOut.class);
    assertThat(payments()).isZero();
    book(key);
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aDatabaseErrorKeepsItsMessage() {
    assertThatThrownBy(() ->
            transactions.<Receipt, RuntimeException>step(
                effect(newKey()),
                Receipt.class,
                connection -> {
                  pay(connection);
                  Database.update(connection, "INSERT INTO accounts VALUES ('ann', 0)");
                  return new Receipt("", 0);
                }))
        .isInstanceOf(TransactionFailedException.class)
        .hasMessageStartingWith("the transaction of effect book of workflow \"o-1\" has failed: ")
        .hasRootCauseInstanceOf(SQLException.class);
    assertThat(payments()).isZero();
  }

  @Test
  void aSecondTransactionalStepInOneSideEffectIsRejected() {
    EffectContext effect = effect(newKey());
    transactions.step(effect, Receipt.class, this::pay);
    assertThatThrownBy(() -> transactions.step(effect, Receipt.class, this::pay))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("a second one would have the same operation key");
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aStepOutsideASideEffectIsRejected() {
    assertThatThrownBy(() -> transactions.once(Receipt.class, this::pay))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("no side effect runs on thread");
    assertThat(bodyExecutions).hasValue(0);
  }

  @Test
  void oneOfTwoConcurrentExecutionsWaits() throws Exception {
    String key = newKey();
    CountDownLatch firstBodyEntered = new CountDownLatch(1);
    CountDownLatch secondStarted = new CountDownLatch(1);
    Future<Receipt> first =
        threads.submit(() ->
            transactions.<Receipt, InterruptedException>step(
                effect(key),
                Receipt.class,
                connection -> {
                  firstBodyEntered.countDown();
                  secondStarted.await(60, TimeUnit.SECONDS);
                  return pay(connection);
                }));
    firstBodyEntered.await(60, TimeUnit.SECONDS);
    Future<Receipt> second =
        threads.submit(() -> {
          secondStarted.countDown();
          return book(key);
        });
    assertThat(second.get()).isEqualTo(first.get());
    assertThat(payments()).isEqualTo(1);
  }

  /**
   * Checks that a step waits for another node's execution of it, despite short database timeouts
   * and a short retry period.
   */
  final void waitsForAnotherNodeBeyondTimeouts(DataSource sourceWithShortTimeouts)
      throws Exception {
    String key = newKey();
    CountDownLatch firstBodyEntered = new CountDownLatch(1);
    CountDownLatch connectionRequests = new CountDownLatch(5);
    Future<Receipt> first =
        threads.submit(() ->
            transactions.<Receipt, InterruptedException>step(
                effect(key),
                Receipt.class,
                connection -> {
                  firstBodyEntered.countDown();
                  connectionRequests.await(60, TimeUnit.SECONDS);
                  return pay(connection);
                }));
    firstBodyEntered.await(60, TimeUnit.SECONDS);
    Transactions withShortRetryTimeout =
        Transactions.of(new FaultySource(sourceWithShortTimeouts, connectionRequests::countDown))
            .withPatience(Duration.ofMillis(100));
    assertThat(withShortRetryTimeout.step(effect(key), Receipt.class, this::pay))
        .isEqualTo(first.get());
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void theWaitingNodeRunsTheBodyIfTheFirstOneFails() throws Exception {
    String key = newKey();
    List<Future<Receipt>> receipts = new ArrayList<>();
    AtomicInteger order = new AtomicInteger();
    for (int i = 0; i < 5; i++) {
      receipts.add(
          threads.submit(() ->
              transactions.<Receipt, RuntimeException>step(
                  effect(key),
                  Receipt.class,
                  connection -> {
                    Receipt receipt = pay(connection);
                    if (order.incrementAndGet() == 1) {
                      throw new IllegalArgumentException("the first one fails");
                    }
                    return receipt;
                  })));
    }
    int failures = 0;
    Set<Receipt> distinctReceipts = new HashSet<>();
    for (Future<Receipt> each : receipts) {
      try {
        distinctReceipts.add(each.get());
      } catch (ExecutionException failed) {
        assertThat(failed).hasRootCauseMessage("the first one fails");
        failures++;
      }
    }
    assertThat(failures).isEqualTo(1);
    assertThat(distinctReceipts).hasSize(1);
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aCommitWhoseResponseIsLostCountsAsCommitted() {
    source.atNextCommit(FaultySource.Fault.ANSWER_LOST);
    assertThat(book(newKey())).isEqualTo(new Receipt("o-1 of body 1", 500));
    assertThat(bodyExecutions).hasValue(1);
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aCommitThatNeverReachedTheDatabaseIsRetried() {
    source.atNextCommit(FaultySource.Fault.REQUEST_LOST);
    assertThat(book(newKey())).isEqualTo(new Receipt("o-1 of body 2", 500));
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aLostCommitResponseIsResolvedEvenWithoutRetries() {
    source.atNextCommit(FaultySource.Fault.ANSWER_LOST);
    Transactions noRetries = transactions.withPatience(Duration.ZERO);
    assertThat(noRetries.step(effect(newKey()), Receipt.class, this::pay))
        .isEqualTo(new Receipt("o-1 of body 1", 500));
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aCommitThatCannotBeResolvedIsReportedAsInDoubt() {
    String key = newKey();
    source.atNextCommit(FaultySource.Fault.ANSWER_LOST);
    assertThatThrownBy(() ->
            transactions
                .withPatience(Duration.ofMillis(50))
                .step(
                    effect(key),
                    Receipt.class,
                    connection -> {
                      source.nextAreDead(Integer.MAX_VALUE);
                      return pay(connection);
                    }))
        .isInstanceOf(TransactionFailedException.class)
        .hasMessageContaining("may have committed");
    source.nextAreDead(0);
    assertThat(book(key)).isEqualTo(new Receipt("o-1 of body 1", 500));
  }

  @Test
  void anInterruptBeforeTheCommitRollsBack() {
    Future<Receipt> step =
        threads.submit(() ->
            transactions.<Receipt, RuntimeException>step(
                effect(newKey()),
                Receipt.class,
                connection -> {
                  Receipt receipt = pay(connection);
                  Thread.currentThread().interrupt();
                  return receipt;
                }));
    assertThatThrownBy(step::get).hasMessageContaining("interrupted before the commit");
    assertThat(payments()).isZero();
  }

  @Test
  void aStepCannotRaiseItsIsolationLevelFromTheBody() {
    TransactionBody<Receipt, RuntimeException> serializable =
        connection -> {
          connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
          return pay(connection);
        };
    assertThatThrownBy(() -> transactions.step(effect(newKey()), Receipt.class, serializable))
        .hasMessageContaining("withIsolation");
    transactions
        .withIsolation(Connection.TRANSACTION_SERIALIZABLE)
        .step(effect(newKey()), Receipt.class, serializable);
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aTransactionWhoseBodyCatchesADeadlockFails() throws Exception {
    CyclicBarrier bothHoldFirstLock = new CyclicBarrier(2);
    List<Future<Receipt>> both = new ArrayList<>();
    for (List<String> names : List.of(List.of("ann", "bob"), List.of("bob", "ann"))) {
      TransactionBody<Receipt, Exception> body =
          connection -> {
            Receipt receipt = pay(connection);
            Database.update(
                connection,
                "UPDATE accounts SET cents = 0 WHERE name = '" + names.getFirst() + "'");
            bothHoldFirstLock.await(60, TimeUnit.SECONDS);
            try (PreparedStatement second =
                connection.prepareStatement("UPDATE accounts SET cents = 0 WHERE name = ?")) {
              second.setString(1, names.getLast());
              second.executeUpdate();
            } catch (SQLException deadlock) {
              return new Receipt("caught " + deadlock.getSQLState(), 0);
            }
            return receipt;
          };
      both.add(threads.submit(() -> transactions.inTransaction(body)));
    }
    int committed = 0;
    for (Future<Receipt> each : both) {
      try {
        assertThat(each.get().order()).doesNotStartWith("caught 40");
        committed++;
      } catch (ExecutionException failed) {
        assertThat(failed)
            .hasCauseInstanceOf(TransactionFailedException.class)
            .hasMessageContaining("nothing was committed");
      }
    }
    assertThat(payments()).isEqualTo(committed);
  }

  @Test
  void deadPooledConnectionsAreSkipped() {
    source.nextAreDead(5);
    book(newKey());
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void retriesAgainstAnUnavailableDatabaseAreBounded() {
    source.nextAreDead(Integer.MAX_VALUE);
    Transactions withShortRetryTimeout = transactions.withPatience(Duration.ofMillis(50));
    assertThatThrownBy(() -> withShortRetryTimeout.step(effect(newKey()), Receipt.class, this::pay))
        .isInstanceOf(TransactionFailedException.class)
        .hasMessageContaining("connection reset before it was used");
  }

  @Test
  void anInterruptedEffectDoesNotTryAgain() throws Exception {
    source.nextAreDead(Integer.MAX_VALUE);
    CountDownLatch runs = new CountDownLatch(1);
    Future<?> step =
        threads.submit(() -> {
          runs.countDown();
          return book(newKey());
        });
    runs.await();
    threads.shutdownNow();
    assertThatThrownBy(step::get).hasCauseInstanceOf(TransactionFailedException.class);
  }

  @Test
  void deadlocksAreRetried() throws Exception {
    CyclicBarrier bothHoldFirstLock = new CyclicBarrier(2);
    Future<Integer> annToBob = threads.submit(transfer("ann", "bob", bothHoldFirstLock));
    Future<Integer> bobToAnn = threads.submit(transfer("bob", "ann", bothHoldFirstLock));
    assertThat(annToBob.get() + bobToAnn.get())
        .as("total executions of both transfers")
        .isGreaterThan(2);
    assertThat(database.number("SELECT sum(cents) FROM accounts WHERE cents = 1000"))
        .isEqualTo(2000);
    assertThat(payments()).isEqualTo(2);
  }

  private Callable<Integer> transfer(String from, String to, CyclicBarrier bothHoldFirstLock) {
    AtomicInteger runs = new AtomicInteger();
    return () ->
        transactions.<Integer, Exception>step(
            effect(newKey()),
            Integer.class,
            connection -> {
              int run = runs.incrementAndGet();
              Database.update(
                  connection, "UPDATE accounts SET cents = cents - 10 WHERE name = '" + from + "'");
              if (run == 1) {
                bothHoldFirstLock.await(60, TimeUnit.SECONDS);
              }
              Database.update(
                  connection, "UPDATE accounts SET cents = cents + 10 WHERE name = '" + to + "'");
              pay(connection);
              return run;
            });
  }

  @Test
  void serializationFailuresAreRetried() throws Exception {
    Transactions strict = transactions.withIsolation(Connection.TRANSACTION_SERIALIZABLE);
    CyclicBarrier allHaveRead = new CyclicBarrier(4);
    List<Future<Integer>> steps = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      AtomicInteger runs = new AtomicInteger();
      steps.add(
          threads.submit(() ->
              strict.<Integer, Exception>step(
                  effect(newKey()),
                  Integer.class,
                  connection -> {
                    long cents =
                        Database.read(connection, "SELECT cents FROM accounts WHERE name = 'ann'");
                    if (runs.incrementAndGet() == 1) {
                      allHaveRead.await(60, TimeUnit.SECONDS);
                    }
                    Database.update(
                        connection,
                        "UPDATE accounts SET cents = " + (cents + 1) + " WHERE name = 'ann'");
                    return runs.get();
                  })));
    }
    int runs = 0;
    for (Future<Integer> each : steps) {
      runs += each.get();
    }
    assertThat(runs).isGreaterThan(4);
    assertThat(database.number("SELECT cents FROM accounts WHERE name = 'ann'")).isEqualTo(1004);
  }

  @Test
  void aBodyCannotEndItsTransaction() {
    for (TransactionBody<@Nullable Void, RuntimeException> end :
        List.<TransactionBody<@Nullable Void, RuntimeException>>of(
            connection -> {
              connection.commit();
              return null;
            },
            connection -> {
              connection.rollback();
              return null;
            },
            connection -> {
              connection.setAutoCommit(true);
              return null;
            },
            connection -> {
              Database.update(connection, "ROLLBACK");
              return null;
            },
            connection -> {
              connection.prepareStatement(" commit ").execute();
              return null;
            })) {
      assertThatThrownBy(() ->
              transactions.step(
                  effect(newKey()),
                  Void.class,
                  connection -> {
                    pay(connection);
                    return end.run(connection);
                  }))
          .hasMessageContaining("is refused here: the transaction commits when its body returns");
    }
    assertThat(payments()).isZero();
  }

  /**
   * Simulates a deadlock that the body ignores: in MariaDB, its next statement begins a new
   * transaction.
   */
  @Test
  void writesAfterARawRollbackInTheBodyAreRolledBackToo() {
    String key = newKey();
    assertThatThrownBy(() ->
            transactions.<Receipt, RuntimeException>step(
                effect(key),
                Receipt.class,
                connection -> {
                  pay(connection);
                  Database.update(connection.unwrap(Connection.class), "ROLLBACK");
                  return pay(connection);
                }))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("ended before its body returned");
    assertThat(payments()).isZero();
    book(key);
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aBodyThatFailsAfterARawCommitIsNotRunAgain() {
    String key = newKey();
    assertThatThrownBy(() ->
            transactions.<Receipt, RuntimeException>step(
                effect(key),
                Receipt.class,
                connection -> {
                  pay(connection);
                  Database.update(connection.unwrap(Connection.class), "COMMIT");
                  throw new IllegalArgumentException("half done");
                }))
        .hasMessage("half done");
    assertThatThrownBy(() -> book(key))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("repair them");
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void aBodyMayCloseItsConnectionAndUseSavepoints() {
    transactions.<Receipt, RuntimeException>step(
        effect(newKey()),
        Receipt.class,
        connection -> {
          connection.setAutoCommit(false);
          var before = connection.setSavepoint();
          pay(connection);
          connection.rollback(before);
          try (connection) {
            return pay(connection);
          }
        });
    assertThat(payments()).isEqualTo(1);
  }

  @Test
  void outcomesThatCannotBeRecordedRollBack() {
    Transactions withSmallLimit = transactions.withMaxPayloadBytes(20);
    assertThatThrownBy(() -> withSmallLimit.step(effect(newKey()), Receipt.class, this::pay))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("nothing was committed");
    assertThatThrownBy(() ->
            transactions.<Object, RuntimeException>step(
                effect(newKey()),
                Thread.class,
                connection -> {
                  pay(connection);
                  return Thread.currentThread();
                }))
        .isInstanceOf(PayloadException.class);
    assertThat(payments()).isZero();
  }

  @Test
  void connectionsAreReturnedWithTheirOriginalSettings() throws SQLException {
    try (Connection pooledConnection = source().getConnection()) {
      List<Integer> levels = new ArrayList<>();
      int before = pooledConnection.getTransactionIsolation();
      DataSource pool = new OneConnection(pooledConnection);
      Transactions strict =
          Transactions.of(pool).withIsolation(Connection.TRANSACTION_SERIALIZABLE);
      strict.<@Nullable Void, RuntimeException>step(
          effect(newKey()),
          Void.class,
          connection -> {
            levels.add(connection.getTransactionIsolation());
            assertThat(connection.getAutoCommit()).isFalse();
            return null;
          });
      assertThat(levels).containsExactly(Connection.TRANSACTION_SERIALIZABLE);
      assertThat(pooledConnection.getTransactionIsolation()).isEqualTo(before);
      assertThat(pooledConnection.getAutoCommit()).isTrue();
      pooledConnection.setAutoCommit(false);
      Transactions.of(pool).step(effect(newKey()), Receipt.class, this::pay);
      assertThat(pooledConnection.getAutoCommit()).isFalse();
      assertThat(payments()).isEqualTo(1);
    }
  }

  @Test
  void aNestedTransactionIsRejected() {
    assertThatThrownBy(() ->
            transactions.inTransaction(
                connection -> transactions.step(effect(newKey()), Receipt.class, this::pay)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("already in a transaction");
    assertThat(payments()).isZero();
  }

  record Booking(String code, int cents) {}

  record Renamed(String reference, int cents) {}

  record Aliased(@JsonAlias("code") String reference, int cents) {}

  record Extended(String code, int cents, @Nullable String note) {}

  record Reduced(int cents) {}

  @Test
  void aStoredResultMayGainOrLosePropertiesButNotRenameThem() {
    String key = newKey();
    transactions.step(effect(key), Booking.class, _ -> new Booking("b", 5));
    Function<Class<?>, Object> readAs =
        type -> transactions.step(effect(key, true), type, _ -> "executed again");

    assertThat(readAs.apply(Aliased.class)).isEqualTo(new Aliased("b", 5));
    assertThat(readAs.apply(Extended.class)).isEqualTo(new Extended("b", 5, null));
    assertThat(readAs.apply(Reduced.class)).isEqualTo(new Reduced(5));
    assertThatThrownBy(() -> readAs.apply(Renamed.class))
        .hasMessageContaining("@JsonAlias(\"code\")");
  }
}

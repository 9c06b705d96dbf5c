package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the {@link OnceContract} tests on PostgreSQL for steps that the engine knows to be executing
 * for the first time. Such a step runs its body first, and inserts its key together with the
 * commit.
 */
class PostgresFirstExecutionTest extends PostgresOnceTest {
  private final Set<String> begunKeys = ConcurrentHashMap.newKeySet();
  private Transactions transactions;

  @BeforeEach
  void open() {
    transactions = Transactions.of(source());
  }

  @Override
  boolean mayHaveBegun(String operationKey) {
    return !begunKeys.add(operationKey);
  }

  private String book(String key, String order) {
    return book(key, order, false);
  }

  private String book(String key, String order, boolean mayHaveBegun) {
    return transactions.<String, RuntimeException>step(
        effect(key, mayHaveBegun),
        String.class,
        connection -> {
          Database.update(connection, "INSERT INTO accounts VALUES ('" + order + "', 5)");
          return order;
        });
  }

  /**
   * A restored cluster repeats the steps that followed the backup, and considers them first
   * executions.
   */
  @Test
  void aClusterThatWasRestoredFromAnOlderBackupIsGivenTheRecordedOutcome() {
    String key = "shop/restored/1/" + System.nanoTime();
    assertThat(book(key, "eve")).isEqualTo("eve");
    assertThat(book(key, "joe")).as("the body runs, and is rolled back").isEqualTo("eve");
    assertThat(book(key, "eve"))
        .as("the body fails on the row that its first execution inserted")
        .isEqualTo("eve");
    assertThat(new Database(source()).number("SELECT count(*) FROM accounts")).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFirstExecutionThatIsOvertakenIsGivenTheOtherOnesOutcome(boolean fails) {
    String key = "shop/overtaken/1/" + fails;
    String outcome =
        transactions.<String, RuntimeException>step(
            effect(key, false),
            String.class,
            connection -> {
              Database.update(connection, "INSERT INTO accounts VALUES ('eve', 5)");
              CompletableFuture.runAsync(() -> book(key, "joe", true)).join();
              if (fails) {
                throw new IllegalArgumentException("the first one fails");
              }
              return "eve";
            });
    assertThat(outcome).isEqualTo("joe");
    assertThat(new Database(source()).number("SELECT count(*) FROM accounts")).isEqualTo(3);
  }

  // These inherited tests do not apply: they need the key to be inserted first, or a separate
  // commit request that can be lost.

  @Override
  void theWaitingNodeRunsTheBodyIfTheFirstOneFails() {}

  @Override
  void waitingForAnotherNodeOutlastsTheStatementTimeout() {}

  @Override
  void writesAfterARawRollbackInTheBodyAreRolledBackToo() {}

  @Override
  void aBodyThatFailsAfterARawCommitIsNotRunAgain() {}

  @Override
  void aCommitThatNeverReachedTheDatabaseIsRetried() {}
}

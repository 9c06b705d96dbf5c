package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A transactional step waits out a codec outage within one attempt of its side effect, and commits
 * once.
 */
@Timeout(60)
class StepCodecOutageTest {
  private static final ValueCodec WORKING_CODEC =
      AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
  private static final WorkflowType<String, String> OTHER_WORKFLOW =
      WorkflowType.of("other", 1, String.class, String.class, (context, input) -> input);

  @TempDir private Path directory;
  private final AtomicInteger encodeFailures = new AtomicInteger();
  private final AtomicInteger decodeFailures = new AtomicInteger();
  private final AtomicInteger attempts = new AtomicInteger();
  private final AtomicInteger transactionBodyCalls = new AtomicInteger();
  private Database database;
  private Transactions transactions;

  /** Fails as often as the counters say, and always for the value "poison". */
  private final class FlakyCodec implements ValueCodec {
    @Override
    public Encoded encode(byte[] value) {
      if (encodeFailures.getAndDecrement() > 0
          || new String(value, StandardCharsets.UTF_8).contains("poison")) {
        throw new IllegalStateException("the vault is down");
      }
      return WORKING_CODEC.encode(value);
    }

    @Override
    public byte[] decode(Encoded value) {
      if (decodeFailures.getAndDecrement() > 0) {
        throw new IllegalStateException("the vault is down");
      }
      return WORKING_CODEC.decode(value);
    }

    @Override
    public byte[] digest(byte[] value) {
      return WORKING_CODEC.digest(value);
    }
  }

  @BeforeEach
  void createTables() throws SQLException {
    database = new Database(H2OnceTest.database("outage-" + directory.getFileName()));
    // Disable database retries, to show that their time limit does not apply to the codec.
    transactions =
        Transactions.of(database.source())
            .withValueCodec(new FlakyCodec())
            .withPatience(Duration.ZERO);
    transactions.createTables();
    try (Connection connection = database.source().getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE bookings (n INT)");
    }
  }

  private String book(Connection connection, int failuresFromNow) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("INSERT INTO bookings VALUES (1)");
    }
    if (transactionBodyCalls.incrementAndGet() == 1 && failuresFromNow > 0) {
      encodeFailures.set(failuresFromNow);
    }
    return "booked";
  }

  private String run(int maxAttempts, Duration timeout, EffectBody<String> effect) {
    WorkflowType<String, String> type =
        WorkflowType.of(
            "booking",
            1,
            String.class,
            String.class,
            (context, input) ->
                context
                    .sideEffect(
                        "book",
                        String.class,
                        call -> {
                          attempts.incrementAndGet();
                          return effect.run(call);
                        })
                    .withRetry(RetryPolicy.exponential(maxAttempts, Duration.ofMillis(1)))
                    .withTimeout(timeout)
                    .call());
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(type)
            .start()) {
      return node.client().start(type, "b", "").result();
    }
  }

  private void assertBookedOnce(int maxAttempts, EffectBody<String> effect) {
    assertThat(run(maxAttempts, Duration.ofMinutes(1), effect)).isEqualTo("booked");
    assertThat(attempts).hasValue(maxAttempts);
    assertThat(database.number("SELECT count(*) FROM bookings")).isEqualTo(1);
    assertThat(
            database.number(
                "SELECT count(*) FROM raftoral_steps WHERE outcome LIKE 'encrypted(k1:%'"))
        .isEqualTo(1);
  }

  @Test
  void aStepDoesNotBeginDuringAnOutage() {
    encodeFailures.set(5);
    assertBookedOnce(
        1, effect -> transactions.once(String.class, connection -> book(connection, 0)));
    assertThat(transactionBodyCalls).hasValue(1);
  }

  @Test
  void anOutageThatBeginsInTheTransactionRollsItBackAndIsWaitedOut() {
    assertBookedOnce(
        1, effect -> transactions.once(String.class, connection -> book(connection, 5)));
    assertThat(transactionBodyCalls).hasValue(2);
  }

  @Test
  void aWorkflowStartInTheBodyIsRecordedOnce() {
    assertBookedOnce(
        1,
        effect ->
            transactions.once(
                String.class,
                connection -> {
                  String outcome = book(connection, 5);
                  transactions.start(OTHER_WORKFLOW, "other", "input");
                  return outcome;
                }));
    assertThat(database.number("SELECT count(*) FROM raftoral_starts")).isEqualTo(1);
  }

  @Test
  void aCommittedOutcomeIsReturnedOnceItCanBeDecrypted() {
    assertBookedOnce(
        2,
        effect -> {
          String outcome = transactions.once(String.class, connection -> book(connection, 0));
          if (attempts.get() == 1) {
            decodeFailures.set(5);
            throw new IllegalStateException("fails after the commit");
          }
          return outcome;
        });
    assertThat(transactionBodyCalls).hasValue(1);
  }

  @Test
  void theTimeoutOfTheSideEffectEndsTheWait() {
    encodeFailures.set(Integer.MAX_VALUE);
    assertThatThrownBy(() ->
            run(
                1,
                Duration.ofMillis(200),
                effect -> transactions.once(String.class, connection -> book(connection, 0))))
        .isInstanceOf(WorkflowFailedException.class);
    assertThat(transactionBodyCalls).hasValue(0);
  }

  @Test
  void aValueThatAWorkingCodecRejectsFailsTheAttempt() {
    assertThatThrownBy(() ->
            run(
                1,
                Duration.ofMinutes(1),
                effect ->
                    transactions.once(String.class, connection -> book(connection, 0) + "poison")))
        .hasMessageContaining("cannot be encrypted");
    assertThat(database.number("SELECT count(*) FROM bookings")).isZero();
  }
}

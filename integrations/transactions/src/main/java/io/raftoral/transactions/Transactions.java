package io.raftoral.transactions;

import io.raftoral.transactions.jdbc.Dialects;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StartSignal;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.base.AttemptKeySource;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.payload.DecodingLoss;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.support.CommitGuard;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects workflows to transactions in the application's database. {@link #once} commits a side
 * effect's database changes exactly once. {@code start(…)} is a transactional outbox: it starts a
 * workflow if and only if the current transaction commits. Instances are thread-safe, so one per
 * database is enough.
 *
 * <pre>{@code
 * @SideEffect(timeout = "10s")
 * private Receipt book(Order order) {
 *   return transactions.once(Receipt.class, connection -> { … insert, update …; return receipt; });
 * }
 * }</pre>
 *
 * <p>Requires its own tables. This package contains five migrations per database: {@code
 * postgresql.sql}, and {@code postgresql-2.sql} to {@code postgresql-5.sql}, and likewise for
 * {@code mariadb} and {@code h2}. The database must make commits durable before it acknowledges
 * them.
 */
public final class Transactions extends WorkflowStarts {
  /**
   * The default time for which a transaction is retried after deadlocks or lost connections: 30
   * seconds.
   */
  public static final Duration DEFAULT_PATIENCE = Duration.ofSeconds(30);

  /**
   * The default size limit for a step result or workflow input, in bytes of JSON: 1 MiB, the same
   * as a node's default limit.
   */
  public static final int DEFAULT_MAX_PAYLOAD_BYTES = 1 << 20;

  static final Logger LOG = LoggerFactory.getLogger(Transactions.class);

  private static final int MAX_CLUSTER_NAME = 256;

  /**
   * The least time for which a cancellation or timeout waits for a commit, even if the retry
   * timeout is shorter.
   */
  private static final Duration MIN_COMMIT_GRACE = DEFAULT_PATIENCE;

  private final DataSource database;
  private final TransactionScope scope;
  private final Duration retryTimeout;

  private final int maxPayloadBytes;

  private final Envelopes envelopes;
  private final StartOutbox outbox;

  private final AtomicBoolean mayRollBackOnTimeout = new AtomicBoolean(true);

  private Transactions(
      DataSource database,
      TransactionScope scope,
      Duration retryTimeout,
      int maxPayloadBytes,
      StartOutbox outbox,
      Envelopes envelopes) {
    this.outbox = outbox;
    this.database = database;
    this.scope = scope;
    this.retryTimeout = retryTimeout;
    this.maxPayloadBytes = maxPayloadBytes;
    this.envelopes = envelopes;
  }

  /**
   * Creates an instance that runs plain JDBC transactions, each on its own connection from the data
   * source.
   */
  public static Transactions of(DataSource database) {
    return of(database, new DataSourceScope(database, DataSourceScope.AS_CONFIGURED));
  }

  /**
   * Creates an instance whose transactions on the given database are managed by a {@link
   * TransactionScope}, such as that of a framework.
   */
  public static Transactions of(DataSource database, TransactionScope scope) {
    return new Transactions(
        database,
        scope,
        DEFAULT_PATIENCE,
        DEFAULT_MAX_PAYLOAD_BYTES,
        new StartOutbox(ClusterIdentity.UNKNOWN),
        Envelopes.NONE);
  }

  /**
   * Returns a copy whose transactions run at an isolation level, such as {@link
   * Connection#TRANSACTION_SERIALIZABLE}. The default is the level of the database's connections.
   *
   * @throws ConfigurationException if a custom {@link TransactionScope} does not support this
   */
  public Transactions withIsolation(int level) {
    return new Transactions(
        database, scope.withIsolation(level), retryTimeout, maxPayloadBytes, outbox, envelopes);
  }

  /**
   * Returns a copy whose workflow starts belong to the named cluster. Without this, the name is
   * taken from the client passed to {@link #dispatch}, and any cluster that shares the table may
   * take a start recorded before that call.
   *
   * @param name the cluster's name, of 1 to 256 characters
   */
  public Transactions withCluster(String name) {
    if (name.isBlank() || name.length() > MAX_CLUSTER_NAME) {
      throw new ConfigurationException(
          "a cluster name must have 1 to "
              + MAX_CLUSTER_NAME
              + " characters, but is \""
              + name
              + "\"");
    }
    return new Transactions(
        database,
        scope,
        retryTimeout,
        maxPayloadBytes,
        new StartOutbox(new ClusterIdentity(name, "")),
        envelopes);
  }

  /**
   * Returns a copy that retries a transaction for up to the given time after a deadlock, a
   * serialization failure or a lost connection. The default is {@link #DEFAULT_PATIENCE}.
   */
  public Transactions withPatience(Duration changed) {
    if (changed.isNegative()) {
      throw new ConfigurationException("patience must not be negative, but is " + changed);
    }
    return new Transactions(database, scope, changed, maxPayloadBytes, outbox, envelopes);
  }

  /**
   * Returns a copy with the given size limit for step results, inputs and signals. A larger start
   * signal only logs a warning. Use the same value as for {@code NodeBuilder.maxPayloadBytes}.
   */
  public Transactions withMaxPayloadBytes(int changed) {
    return new Transactions(database, scope, retryTimeout, changed, outbox, envelopes);
  }

  /**
   * Returns a copy that encrypts the step results and workflow inputs in its tables, as {@code
   * NodeBuilder.valueCodec} does for the values in the cluster.
   */
  public Transactions withValueCodec(ValueCodec codec) {
    return new Transactions(
        database, scope, retryTimeout, maxPayloadBytes, outbox, Envelopes.of(codec));
  }

  /**
   * Runs a transactional step: a database transaction that commits exactly once for the current
   * side effect. The body's changes commit together with its result, which is stored under the side
   * effect's operation key. If an earlier attempt on any node has committed that key, this method
   * returns the stored result and does not run the body. If another attempt's transaction is in
   * progress, this method waits for it to end.
   *
   * <p>After a deadlock, a serialization failure or a lost connection, the body is retried for up
   * to the time set by {@link #withPatience}. It should therefore only read and write this
   * database. Any other exception rolls the transaction back and propagates to the caller. The
   * exception is not stored, so the side effect's next attempt runs the body again.
   *
   * <p>If the {@linkplain #withValueCodec value codec} is unavailable, the transaction is rolled
   * back. This method then waits for the codec, for as long as the side effect may run, and runs
   * the body again.
   *
   * <p>A cancellation or timeout rolls the transaction back unless its commit has begun; then the
   * workflow waits for the commit. If the commit or an after-commit hook throws, this method checks
   * by the key whether the transaction committed, and returns the result if so.
   *
   * <p>A statement that waits for a lock is cancelled too with the PostgreSQL, MariaDB and MySQL
   * drivers; with others, it waits until the lock timeout. Behind PgBouncer, this needs PostgreSQL
   * 14, and misses the transactions that were open at the first timeout unless you set {@code
   * client_connection_check_interval}.
   *
   * <p>A stored result with a renamed or incompatible property blocks the run until a build can
   * read it. An at-most-once step then needs a verifier.
   *
   * @param type the class of the result
   * @throws IllegalStateException if called outside a side effect, in a read-only one, on a thread
   *     that is already in a transaction, or a second time in one side effect, which would reuse
   *     the key
   * @throws LimitExceededException if the result exceeds the size limit; the transaction is rolled
   *     back
   * @throws io.raftoral.workflow.PayloadException if the result cannot be serialized as JSON; the
   *     transaction is rolled back
   * @throws TransactionFailedException if the database rejects the transaction
   */
  public <T extends @Nullable Object, E extends Exception> T once(
      Class<? super T> type, TransactionBody<T, E> body) throws E {
    return step(effect(), type, body);
  }

  /**
   * Runs a transactional step whose result has a generic type, such as a list of items. See {@link
   * #once(Class, TransactionBody)}.
   */
  public <T extends @Nullable Object, E extends Exception> T once(
      TypeRef<T> type, TransactionBody<T, E> body) throws E {
    return step(effect(), type.type(), body);
  }

  /** The body of a transactional step that has no result. */
  @FunctionalInterface
  public interface Statements<E extends Exception> {
    /** See {@link TransactionBody#run}. */
    void run(Connection connection) throws SQLException, E;
  }

  /** Runs a transactional step that has no result. See {@link #once(Class, TransactionBody)}. */
  public <E extends Exception> void once(Statements<E> body) throws E {
    this.<@Nullable Void, E>step(
        effect(),
        Void.class,
        connection -> {
          body.run(connection);
          return null;
        });
  }

  private static EffectContext effect() {
    try {
      return Workflow.effect();
    } catch (IllegalStateException outside) {
      throw new IllegalStateException(
          "no side effect runs on thread "
              + Thread.currentThread().getName()
              + ", so once(…) has no operation key to commit with: call"
              + " it in a side effect, on the thread that runs it; inTransaction(…) needs no key",
          outside);
    }
  }

  /** Runs the transactional step of a side effect execution. */
  <T extends @Nullable Object, E extends Exception> T step(
      EffectContext effect, Type type, TransactionBody<T, E> body) throws E {
    String name = "effect " + effect.effect() + " of workflow \"" + effect.workflowId() + "\"";
    if (effect.progress() instanceof CommitGuard guard && guard.isReadOnly()) {
      throw new IllegalStateException(name + CommitGuard.READ_WITH_COMMIT);
    }
    ValueCodec ofNode = effect.progress() instanceof CommitGuard guard ? guard.valueCodec() : null;
    if (!envelopes.areSecret() && ofNode != null) {
      // A node resumes its runs before dispatch(…) can refuse this instance.
      return withValueCodec(ofNode).step(effect, type, body);
    }
    if (!EffectUses.isFirst(effect, database)) {
      throw new IllegalStateException(
          name
              + " has already run its transaction: a second one would have the same operation key and return the first one's outcome;"
              + " merge them, or use two side effects");
    }
    if (effect.progress() instanceof AttemptKeySource source) {
      source.onKeyStored();
    }
    String key = StepKey.ofCurrentStep(effect.operationKey());
    CodecWait codec = new CodecWait(envelopes, name);
    codec.awaitEncryption();
    RetryWindow retries = new RetryWindow(retryTimeout);
    // Only a first execution on plain JDBC may insert its key last, in one request with the COMMIT.
    // A framework may still flush writes at commit, so it must do the commit itself.
    boolean nextInsertsKeyFirst = effect.mayHaveBegun() || !(scope instanceof DataSourceScope);
    while (true) {
      boolean insertsKeyFirst = nextInsertsKeyFirst;
      nextInsertsKeyFirst = true;
      try {
        return attempt(effect, insertsKeyFirst, key, name, type, body);
      } catch (CommitResolution.InDoubt unknown) {
        throw new TransactionFailedException(
            "the transaction of "
                + name
                + " may have committed: its commit failed, and the database did not confirm the outcome within "
                + retryTimeout
                + "; the effect's next attempt resolves it: "
                + unknown.getMessage(),
            unknown.getCause());
      } catch (KeyAlreadyCommitted duplicate) {
        StepTable.Step step = find(key, name, retries);
        if (step != null) {
          return recordedOutcome(effect, step, name, type);
        }
      } catch (KeyInUse keyInUse) {
        // Waiting for another node's transaction is not a failure, so restart the retry deadline.
        retries = new RetryWindow(retryTimeout);
        if (!retries.pause()) {
          throw transactionFailure("the transaction of " + name, keyInUse.timeout);
        }
      } catch (SQLException failed) {
        if (shouldGiveUp(failed, retries) && (insertsKeyFirst || !isRecorded(key))) {
          throw transactionFailure("the transaction of " + name, failed);
        }
      } catch (Exception failed) {
        if (CodecWait.isEncryptionFailure(failed) && codec.awaitEncryption()) {
          retries = new RetryWindow(retryTimeout);
        } else if (shouldGiveUp(failed, retries) && (insertsKeyFirst || !isRecorded(key))) {
          throw failed;
        }
      }
    }
  }

  /** Runs one transaction of a step, and resolves its commit if that throws. */
  private <T extends @Nullable Object, E extends Exception> T attempt(
      EffectContext effect,
      boolean insertsKeyFirst,
      String key,
      String name,
      Type type,
      TransactionBody<T, E> body)
      throws SQLException, E {
    try (StepCommit commit =
        new StepCommit(
            effect,
            name,
            retryTimeout.compareTo(MIN_COMMIT_GRACE) > 0 ? retryTimeout : MIN_COMMIT_GRACE)) {
      try {
        T outcome =
            scope.inTransaction(
                StatementCanceller.<T, E>around(
                    connection ->
                        insertsKeyFirst || !Dialects.isPostgres(connection)
                            ? runInsertingKeyFirst(connection, commit, key, name, type, body)
                            : runInsertingKeyLast(connection, commit, key, name, type, body),
                    commit::hasBegun));
        commit.succeeded();
        return outcome;
      } catch (Exception failed) {
        StepTable.Step step =
            commit.hasBegun() ? CommitResolution.resolve(scope, key, retryTimeout) : null;
        if (step == null) {
          throw failed;
        }
        commit.succeeded();
        if (!(failed instanceof KeyAlreadyCommitted)) {
          // An exception's message may quote values, which stay out of the log when they are
          // encrypted.
          LOG.warn(
              "the transaction of {} has committed, although its commit or an after-commit hook threw {}",
              name,
              failed.getClass().getName(),
              envelopes.equals(Envelopes.NONE) ? failed : null);
        }
        return recordedOutcome(effect, step, name, type);
      }
    }
  }

  /**
   * Returns true if the failure cannot be retried. Otherwise waits for the backoff and returns
   * false.
   */
  private boolean shouldGiveUp(Exception failed, RetryWindow retries) {
    return !isTransient(failed) || !retries.pause();
  }

  /**
   * Whether a seemingly new step is already committed, which happens after restoring an older
   * backup.
   */
  private boolean isRecorded(String key) {
    try {
      return scope.inTransaction(connection -> StepTable.find(connection, key)) != null;
    } catch (SQLException | RuntimeException unknown) {
      return false;
    }
  }

  /**
   * Runs a step's first execution. Inserting the key last saves two round trips and a row version.
   */
  private <T extends @Nullable Object, E extends Exception> T runInsertingKeyLast(
      Connection connection,
      StepCommit commit,
      String key,
      String name,
      Type type,
      TransactionBody<T, E> body)
      throws SQLException, E {
    T outcome = body.run(BodyConnection.ofStep(connection));
    String sealed = envelopes.seal(json("the outcome of " + name, type, outcome));
    commit.begin();
    if (!StepTable.commit(connection, key, commit, sealed)) {
      throw new KeyAlreadyCommitted();
    }
    return outcome;
  }

  /** Inserts the step's key first, which blocks while another transaction holds it. */
  private <T extends @Nullable Object, E extends Exception> T runInsertingKeyFirst(
      Connection connection,
      StepCommit commit,
      String key,
      String name,
      Type type,
      TransactionBody<T, E> body)
      throws SQLException, E {
    try {
      if (!StepTable.claim(connection, key)) {
        throw new KeyAlreadyCommitted();
      }
    } catch (SQLException refused) {
      if (SqlFailures.isTimeout(refused)) {
        throw new KeyInUse(refused);
      }
      throw refused;
    }
    T outcome = body.run(BodyConnection.ofStep(connection));
    String json = json("the outcome of " + name, type, outcome);
    if (!StepTable.complete(connection, key, commit, envelopes.seal(json))) {
      throw new IllegalStateException(
          "the transaction of "
              + name
              + " ended before its body returned: the body continued after a deadlock, or ended it with its own"
              + " statement; its later changes were rolled back");
    }
    commit.begin();
    return outcome;
  }

  private String json(String what, Type type, @Nullable Object value) {
    return checkSize(
        what, Payloads.text(Payloads.ofRequests().trusted().encode(what, type, value)));
  }

  /** Checks and inserts a start, or a signal if the type is empty. */
  private void insert(
      Connection connection, String type, String id, String input, StartOptions options)
      throws SQLException {
    if (!type.isEmpty() && options.idReuse() == IdReuse.NEVER) {
      StartConflicts.check(connection, outbox, envelopes, type, id, input);
    }
    StartTable.insert(connection, outbox, type, id, input, options, envelopes);
  }

  private static String describe(String type, String id) {
    return (type.isEmpty() ? "the signal to" : "the start of") + " workflow \"" + id + "\"";
  }

  private void checkSizes(String type, String id, String input, StartOptions options) {
    checkSize("the input of workflow \"" + id + "\"", input);
    StartSignal signal = options.signal();
    if (signal == null) {
      return;
    }
    if (type.isEmpty()) {
      checkSize(describe(type, id), StartTable.json(signal));
    } else if (StartTable.json(signal).getBytes(StandardCharsets.UTF_8).length > maxPayloadBytes) {
      // Only a warning, because the cluster may accept it.
      LOG.warn(
          "the value of signal {} for workflow \"{}\" exceeds the limit of {} bytes (withMaxPayloadBytes)."
              + " Unless the cluster has a higher limit or a payload store, the start will end in failedStarts()",
          signal.name(),
          id,
          maxPayloadBytes);
    }
  }

  private String checkSize(String what, String json) {
    int bytes =
        json.length() > maxPayloadBytes
            ? json.length()
            : json.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > maxPayloadBytes) {
      throw new LimitExceededException(
          what
              + " has "
              + bytes
              + " bytes, but the limit is "
              + maxPayloadBytes
              + ": store large data in your own tables; nothing was committed");
    }
    return json;
  }

  /** The step that has committed with a key; null if the row is gone by now. */
  private StepTable.@Nullable Step find(String key, String name, RetryWindow retries) {
    while (true) {
      try {
        return scope.inTransaction(connection -> StepTable.find(connection, key));
      } catch (SQLException | RuntimeException failed) {
        if (!isTransient(failed) || !retries.pause()) {
          throw transactionFailure("the transaction of " + name, failed);
        }
      }
    }
  }

  @SuppressWarnings({
    "unchecked",
    "NullAway",
    "TypeParameterUnusedInFormals"
  }) // the result was recorded with this type
  private <T extends @Nullable Object> T recordedOutcome(
      EffectContext effect, StepTable.Step step, String name, Type type) {
    String outcome = step.outcome();
    if (outcome == null) {
      throw new IllegalStateException(
          "the body of "
              + name
              + " ended its own transaction and then failed, so some of its rows are committed: repair them, and"
              + " delete its row in raftoral_steps to run it again");
    }
    String what = "the recorded outcome of " + name;
    byte[] json =
        new CodecWait(envelopes, name).decrypt(what, outcome.getBytes(StandardCharsets.UTF_8));
    Payloads payloads = Payloads.ofRequests().trusted();
    // The step has committed, so its run must neither fail nor compensate.
    CommitGuard guard = effect.progress() instanceof CommitGuard engine ? engine : CommitGuard.NONE;
    Object value;
    try {
      value = payloads.decode(what, type, json);
    } catch (PayloadException undecodable) {
      // Released programs may catch this exception, and find the result elsewhere.
      guard.reportUnreadableResult(String.valueOf(undecodable.getMessage()), true);
      throw undecodable;
    }
    String loss =
        DecodingLoss.find(new TypedValue(payloads, type, value), json, DecodingLoss.ALL_DECLARED);
    if (loss != null) {
      guard.reportUnreadableResult(loss, false);
      throw new PayloadException(
          what + " cannot be read, although its transaction has committed: " + loss);
    }
    return (T) value;
  }

  private boolean isTransient(Exception failure) {
    return SqlFailures.isTransient(failure)
        || scope.mayPass(failure)
        || CodecWait.isEncryptionFailure(failure);
  }

  private static TransactionFailedException transactionFailure(String what, Exception failed) {
    String advice =
        SqlFailures.isMissingTable(failed) || SqlFailures.isMissingColumn(failed)
            ? "; if a table raftoral_… or one of its columns is missing, run the migrations 1, 2, 4 and 5 of the artifact raftoral-transactions, or call createTables()"
            : "";
    return new TransactionFailedException(
        what + " has failed: " + failed.getMessage() + advice, failed);
  }

  /**
   * Runs a body in an ordinary transaction, without retries or deduplication. Use it outside side
   * effects, for example in a request handler that stores an order and calls {@code start(…)} for
   * its workflow.
   *
   * <p>An exception from an after-commit hook propagates although the transaction has committed.
   *
   * @throws TransactionFailedException if the database rejects the transaction, or rolled it back
   *     after an error that the body caught; after a lost connection, the transaction may
   *     nevertheless have committed
   * @throws OutcomeUnknownException on MariaDB and MySQL, if a statement that bypassed the body's
   *     connection has ended the transaction; the later changes are rolled back
   */
  public <T extends @Nullable Object, E extends Exception> T inTransaction(
      TransactionBody<T, E> body) throws E {
    try {
      return scope.inTransaction(
          StatementCanceller.<T, E>around(
              connection -> BodyConnection.runChecked(connection, mayRollBackOnTimeout, body)));
    } catch (SQLException failed) {
      throw transactionFailure("a transaction", failed);
    }
  }

  /**
   * Creates or upgrades the tables. Meant for tests and prototypes; a service normally runs the SQL
   * files with its own migrations.
   */
  public void createTables() {
    try (Connection connection = database.getConnection()) {
      // Probing for a missing table would abort an open PostgreSQL transaction.
      boolean autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(true);
      try {
        Tables.create(connection);
      } finally {
        connection.setAutoCommit(autoCommit);
      }
    } catch (SQLException failed) {
      throw new TransactionFailedException(
          "the tables for transactions cannot be created: " + failed.getMessage(), failed);
    }
  }

  /**
   * Returns an object that starts workflows as part of a transaction that the application manages
   * itself on the given connection. The workflows start if and only if that transaction commits,
   * and are sent to the cluster within a second of the commit.
   */
  public WorkflowStarts joining(Connection connection) {
    return new WorkflowStarts() {
      @Override
      void record(String type, String id, String input, StartOptions options) {
        checkSizes(type, id, input, options);
        try {
          if (connection.getAutoCommit()) {
            throw new IllegalStateException(
                describe(type, id)
                    + " would commit outside of a transaction: call setAutoCommit(false) on its connection first");
          }
          insert(connection, type, id, input, options);
        } catch (SQLException failed) {
          throw transactionFailure(describe(type, id), failed);
        }
        outbox.onWrite(id);
      }
    };
  }

  @Override
  void record(String type, String id, String input, StartOptions options) {
    checkSizes(type, id, input, options);
    try {
      scope.<@Nullable Void, RuntimeException>join(connection -> {
        insert(BodyConnection.checked(connection), type, id, input, options);
        return null;
      });
    } catch (SQLException failed) {
      throw transactionFailure(describe(type, id), failed);
    }
    scope.afterCommit(() -> outbox.onWrite(id));
  }

  /**
   * Starts a dispatcher that sends committed workflow starts from the outbox to a cluster until it
   * is closed. Run one on every node of the service: each start is sent by one dispatcher, and by
   * another if that one fails.
   *
   * <p>The dispatcher takes the starts of the client's cluster and those that name no cluster.
   * Unless {@link #withCluster} was used, this call waits up to five seconds for the cluster's
   * name.
   *
   * <p>The client's own requests about a workflow then wait for that workflow's committed rows.
   * With the client of a simulated cluster, the simulator runs the dispatcher.
   *
   * <p>A request waits for all of those rows if this process wrote one, and otherwise only if the
   * workflow does not exist yet. It does not wait if the database has no connection for it within
   * two seconds.
   *
   * @param client the client to send starts with; closing the dispatcher does not close it
   * @throws ConfigurationException if the tables lack a required migration, or if the client has a
   *     value codec and this instance has none
   */
  public StartDispatcher dispatch(RaftoralClient client) {
    if (!envelopes.areSecret()
        && client instanceof ProtocolClient own
        && own.envelopes().areSecret()) {
      throw new ConfigurationException(
          "the cluster has a value codec, but these Transactions would store inputs and signals unencrypted in the database:"
              + " call withValueCodec. With Spring Boot, declare the ValueCodec as a bean, and not in a NodeBuilderCustomizer");
    }
    try (Connection connection = database.getConnection()) {
      Tables.check(connection);
    } catch (SQLException unavailable) {
      // A service may start before its database. The dispatcher reports the failure, and retries.
      LOG.debug("the tables cannot be checked: {}", Texts.traceWithoutPasswords(unavailable));
    }
    return new StartDispatcher(database, client, outbox);
  }

  StartOutbox outbox() {
    return outbox;
  }

  /** Returns up to 1,000 starts and signals that the cluster has rejected, newest first. */
  public List<FailedStart> failedStarts() {
    return query(
        "failed starts",
        connection -> StartTable.failed(connection, StartOutbox.visible(outbox.cluster())));
  }

  /**
   * Queues the failed starts and signals of a workflow ID to be sent again, and returns their
   * number. Call it after fixing the cause of the rejection.
   */
  public int retryFailedStarts(String workflowId) {
    int retriedCount =
        query(
            "failed starts",
            connection -> StartTable.retry(connection, failedRows(workflowId), outbox.nowMs()));
    outbox.onWrite(workflowId);
    return retriedCount;
  }

  /** Deletes the failed starts and signals of a workflow ID, and returns their number. */
  public int discardFailedStarts(String workflowId) {
    return query(
        "failed starts", connection -> StartTable.delete(connection, failedRows(workflowId)));
  }

  private StartOutbox.Filter failedRows(String workflowId) {
    return StartOutbox.visible(outbox.cluster())
        .failed()
        .and("workflow_id = ?", List.of(workflowId));
  }

  /**
   * Deletes the stored results of transactional steps that can no longer be repeated. Call it
   * periodically.
   *
   * <p>A step is deleted if its run ended at least an hour ago and before the oldest cluster backup
   * that may still be restored, because a restored cluster repeats steps with the same keys. Steps
   * of other clusters are kept, even if those clusters have the same name, and so are those of held
   * workflows. Starts that were sent before that backup are deleted too.
   *
   * <p>The rows of failed steps that can still be retried are kept.
   *
   * @param oldestBackup when the oldest such backup was taken, or the current time if there are no
   *     backups
   * @return the number of steps deleted
   */
  public long purgeSteps(RaftoralClient client, Instant oldestBackup) {
    try {
      TransactionScope plain = new DataSourceScope(database, DataSourceScope.AS_CONFIGURED);
      return ScopedValue.where(OutboxGate.BYPASS, true)
          .call(new StepPurge(plain, client, oldestBackup)::run);
    } catch (SQLException failed) {
      throw transactionFailure("the purge of steps", failed);
    }
  }

  /**
   * Compares a restored cluster with this database. Resends the outbox starts that the restore has
   * lost, and reports the workflows with committed steps that the cluster does not know. Pass
   * {@link RecoveryReport#workflowIds} to {@link
   * io.raftoral.workflow.ClusterRecovery#resumeExcept}. The command {@code raftoral recovery
   * reconcile} does the same, and writes a detailed report.
   *
   * <p>Stop the original cluster first. The call is safe to repeat until workflows are resumed. It
   * cannot detect side effects other than {@link #once}, or lost messages.
   *
   * <p>The report's keys are percent-encoded, as in {@code raftoral_steps}.
   *
   * @throws IllegalStateException unless the cluster holds all workflows
   */
  public RecoveryReport reconcile(RaftoralClient client) {
    try {
      RestoreReconciler reconciler = new RestoreReconciler(client);
      var _ =
          ScopedValue.where(OutboxGate.BYPASS, true)
              .call(() -> reconciler.reconcile(database::getConnection));
      RecoveryReport report = reconciler.finish();
      report.warnings().forEach(warning -> LOG.warn("{}", warning));
      return report;
    } catch (SQLException failed) {
      throw transactionFailure("the reconciliation", failed);
    }
  }

  private <T> T query(String what, TransactionBody<T, RuntimeException> body) {
    try {
      return new DataSourceScope(database, DataSourceScope.AS_CONFIGURED).inTransaction(body);
    } catch (SQLException failed) {
      throw transactionFailure(what, failed);
    }
  }

  /** Rolls back after a duplicate key, which aborts the transaction in some databases. */
  private static final class KeyAlreadyCommitted extends RuntimeException {
    private static final long serialVersionUID = 1L;

    KeyAlreadyCommitted() {
      super("", null, false, false);
    }
  }

  /** Rolls back after a timeout while waiting for another transaction with the same key. */
  private static final class KeyInUse extends RuntimeException {
    private static final long serialVersionUID = 1L;
    private final SQLException timeout;

    KeyInUse(SQLException timeout) {
      super("", timeout, false, false);
      this.timeout = timeout;
    }
  }
}

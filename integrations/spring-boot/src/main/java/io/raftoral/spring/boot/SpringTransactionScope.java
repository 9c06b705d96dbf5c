package io.raftoral.spring.boot;

import io.raftoral.transactions.TransactionBody;
import io.raftoral.transactions.TransactionFailedException;
import io.raftoral.transactions.TransactionScope;
import io.raftoral.transactions.jdbc.Dialects;
import io.raftoral.workflow.ConfigurationException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A {@link TransactionScope} backed by a Spring transaction manager, so that {@code JdbcClient},
 * repositories and {@code @Transactional} services participate in its transactions.
 *
 * <p>An application with a single database gets an auto-configured {@code Transactions} bean that
 * uses this scope. With several databases, create one for each: {@code Transactions.of(database,
 * new SpringTransactionScope(manager, database))}.
 *
 * <p>A {@code Transactions} bean gets a dispatcher and meters if it is primary, or names {@code
 * raftoral.cluster} with {@code withCluster}. One that names no cluster also gets them if no bean
 * is primary and there is a single {@code RaftoralClient} bean. Any other causes a warning at
 * startup.
 */
public final class SpringTransactionScope implements TransactionScope {
  private final PlatformTransactionManager manager;
  private final DataSource database;
  private final int isolation;

  /**
   * Whether the database is PostgreSQL; null until the first transaction with an explicit isolation
   * level.
   */
  private volatile @Nullable Boolean postgres;

  /**
   * Creates a scope that begins transactions with {@code manager}, which must manage the given data
   * source.
   */
  public SpringTransactionScope(PlatformTransactionManager manager, DataSource database) {
    this(manager, database, TransactionDefinition.ISOLATION_DEFAULT);
  }

  private SpringTransactionScope(
      PlatformTransactionManager manager, DataSource database, int isolation) {
    this.manager = manager;
    this.database = target(database);
    this.isolation = isolation;
    SpringCommitPhase.track(manager);
  }

  @Override
  public TransactionScope withIsolation(int level) {
    if (Arrays.stream(Isolation.values()).noneMatch(each -> each.value() == level)) {
      throw new ConfigurationException(
          "isolation level "
              + level
              + " is not supported: use a TRANSACTION_ constant of java.sql.Connection");
    }
    return new SpringTransactionScope(manager, database, level);
  }

  /** Returns the data source under which transaction managers bind their connections. */
  static DataSource target(DataSource database) {
    return database instanceof TransactionAwareDataSourceProxy proxy
        ? Objects.requireNonNull(proxy.getTargetDataSource())
        : database;
  }

  @Override
  public <T extends @Nullable Object, E extends Exception> T inTransaction(
      TransactionBody<T, E> body) throws SQLException, E {
    if (TransactionSynchronizationManager.isActualTransactionActive()) {
      throw new IllegalStateException(
          "this thread is already in a Spring transaction, which may still roll back: call this outside of @Transactional methods;"
              + " @Transactional methods that the body calls join its transaction");
    }
    // Spring would set the level on the session, which PgBouncer shares with other clients.
    boolean setPerTransaction =
        isolation != TransactionDefinition.ISOLATION_DEFAULT && isPostgres();
    TransactionTemplate template = new TransactionTemplate(manager);
    if (!setPerTransaction) {
      template.setIsolationLevel(isolation);
    }
    try {
      return execute(
          template,
          status -> {
            Connection connection = current();
            if (setPerTransaction) {
              Dialects.setLocalIsolation(connection, isolation);
              TransactionSynchronizationManager.setCurrentTransactionIsolationLevel(isolation);
            }
            OwnTransactionMarker marker = new OwnTransactionMarker(connection);
            TransactionSynchronizationManager.registerSynchronization(marker);
            T result = body.run(connection);
            if (marker.isolationFailure != null) {
              throw marker.isolationFailure;
            }
            return requireCommittable(status, result);
          });
    } catch (CheckedExceptionWrapper thrown) {
      throw SpringTransactionScope.<E>sneakyThrow(thrown.getCause());
    }
  }

  private boolean isPostgres() throws SQLException {
    Boolean cachedResult = postgres;
    if (cachedResult == null) {
      try (Connection connection = database.getConnection()) {
        cachedResult = Dialects.isPostgres(connection);
      }
      postgres = cachedResult;
    }
    return cachedResult;
  }

  /**
   * Marks a transaction that this class has begun. Spring suspends the mark while a method runs in
   * another transaction.
   */
  private static final class OwnTransactionMarker implements TransactionSynchronization {
    private final Connection connection;

    /** Fails the transaction even if the body catches it. */
    private @Nullable ConfigurationException isolationFailure;

    OwnTransactionMarker(Connection connection) {
      this.connection = connection;
    }
  }

  /**
   * Throws if {@code method} has joined a transaction of this class whose isolation level is lower
   * than {@code level}.
   */
  static void requireIsolation(int level, String method) {
    OwnTransactionMarker marker = synchronization(OwnTransactionMarker.class);
    if (marker == null || SpringCommitPhase.hasEnded()) {
      return;
    }
    int actual;
    try {
      actual = marker.connection.getTransactionIsolation();
    } catch (SQLException failed) {
      throw new TransactionFailedException(
          "the isolation level for " + method + " cannot be checked: " + failed.getMessage(),
          failed);
    }
    if (actual < level) {
      marker.isolationFailure =
          new ConfigurationException(
              method
                  + " requires isolation level "
                  + Dialects.isolationName(level)
                  + ", but joins a transaction at "
                  + Dialects.isolationName(actual)
                  + ": use Transactions.withIsolation(…) or set raftoral.transactions.isolation");
      throw marker.isolationFailure;
    }
  }

  private static <S extends TransactionSynchronization> @Nullable S synchronization(Class<S> type) {
    return TransactionSynchronizationManager.isSynchronizationActive()
        ? TransactionSynchronizationManager.getSynchronizations().stream()
            .filter(type::isInstance)
            .map(type::cast)
            .findFirst()
            .orElse(null)
        : null;
  }

  /** A callback that may throw anything. */
  private interface Callback<T extends @Nullable Object> {
    T run(TransactionStatus status) throws Exception;
  }

  @SuppressWarnings("NullAway") // returns what the body does
  private static <T extends @Nullable Object> T execute(
      TransactionTemplate template, Callback<T> callback) {
    return template.execute(status -> {
      try {
        return callback.run(status);
      } catch (RuntimeException unchecked) {
        throw unchecked;
      } catch (Exception checked) {
        throw new CheckedExceptionWrapper(checked);
      }
    });
  }

  /**
   * Throws if the transaction is rollback-only because of a caught exception. Spring would roll it
   * back silently.
   */
  private static <T extends @Nullable Object> T requireCommittable(
      TransactionStatus status, T result) {
    if (status.isRollbackOnly()) {
      throw new UnexpectedRollbackException(
          "the transaction was marked rollback-only, by a service whose exception was caught or by setRollbackOnly()");
    }
    return result;
  }

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the body's own exception
  private static <E extends Exception> E sneakyThrow(Throwable thrown) throws E {
    throw (E) thrown;
  }

  /** Takes a checked exception through Spring's template, which rolls back. */
  private static final class CheckedExceptionWrapper extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Exception cause;

    CheckedExceptionWrapper(Exception cause) {
      super(null, cause, false, false);
      this.cause = cause;
    }

    @Override
    public synchronized Exception getCause() {
      return cause;
    }
  }

  @Override
  public Connection current() {
    if (TransactionSynchronizationManager.isActualTransactionActive()) {
      if (TransactionSynchronizationManager.getResource(database)
          instanceof ConnectionHolder holder) {
        return holder.getConnection();
      }
      throw new IllegalStateException(
          "the Spring transaction does not belong to this database, so the rows would not commit atomically: the transaction manager must use"
              + " the same DataSource, such as a JdbcTransactionManager or a JpaTransactionManager");
    }
    throw new IllegalStateException(
        "thread "
            + Thread.currentThread().getName()
            + " is not in a Spring transaction: call this in a @Transactional method");
  }

  @Override
  public <T extends @Nullable Object, E extends Exception> T join(TransactionBody<T, E> statements)
      throws SQLException, E {
    Connection connection = current();
    if (SpringCommitPhase.hasEnded()) {
      T result = statements.run(connection);
      if (!connection.getAutoCommit()) {
        Dialects.checkNotAborted(connection);
        connection.commit();
      }
      return result;
    }
    // Spring keeps synchronizations in a set, so repeated joins register this check only once.
    TransactionSynchronizationManager.registerSynchronization(new AbortCheck(connection));
    return TransactionScope.super.join(statements);
  }

  /** Fails the commit of a transaction that the database would silently roll back. */
  private record AbortCheck(Connection connection) implements TransactionSynchronization {
    @Override
    public void beforeCommit(boolean readOnly) {
      try {
        Dialects.checkNotAborted(connection);
      } catch (SQLException failed) {
        throw new TransactionFailedException(
            "a transaction that starts a workflow has failed: " + failed.getMessage(), failed);
      }
    }
  }

  @Override
  public void afterCommit(Runnable action) {
    if (TransactionSynchronizationManager.isActualTransactionActive()
        && SpringCommitPhase.hasEnded()) {
      action.run();
    } else {
      TransactionSynchronizationManager.registerSynchronization(new AfterCommit(action));
    }
  }

  private record AfterCommit(Runnable action) implements TransactionSynchronization {
    @Override
    public void afterCommit() {
      action.run();
    }
  }

  /** Returns whether Spring classifies a failure as transient, so that a retry may succeed. */
  @Override
  public boolean mayPass(Throwable failure) {
    // Spring chooses this exception from the driver's exception class, but MariaDB's driver also
    // uses that class for permanent errors. The SQL state decides instead.
    if (failure instanceof TransientDataAccessResourceException
        && failure.getCause() instanceof SQLException) {
      return false;
    }
    return failure instanceof TransientDataAccessException
        || failure instanceof RecoverableDataAccessException;
  }
}

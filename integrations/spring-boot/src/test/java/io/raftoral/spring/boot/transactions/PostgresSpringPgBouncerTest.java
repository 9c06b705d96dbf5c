package io.raftoral.spring.boot.transactions;

import io.raftoral.transport.testing.DatabaseServer;

/**
 * Runs the shared Spring transaction tests on PostgreSQL behind PgBouncer, with a {@code
 * JdbcTransactionManager} and auto-commit off.
 */
class PostgresSpringPgBouncerTest extends SpringDatabaseContract {
  PostgresSpringPgBouncerTest() {
    super(WITHOUT_JPA, AUTO_COMMIT_OFF);
  }

  @Override
  DatabaseServer startServer() {
    return closedLater(DatabaseServer.postgres()).pgBouncer(14);
  }
}

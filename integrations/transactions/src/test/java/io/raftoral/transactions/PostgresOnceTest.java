package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;

class PostgresOnceTest extends ServerOnceContract {
  PostgresOnceTest() {
    super(DatabaseServer.postgres());
  }

  @Override
  String terminateSql(long number) {
    return "SELECT pg_terminate_backend(" + number + ")";
  }

  @Override
  String connectionIdQuery() {
    return "SELECT pg_backend_pid()";
  }

  @Override
  String statementTimeoutSql(int ms) {
    return "ALTER ROLE postgres SET statement_timeout = " + ms;
  }

  @Override
  String runningUpdatesQuery() {
    return "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'UPDATE accounts%'";
  }
}

package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;

class PostgresOnceTest extends ServerOnceContract {
  PostgresOnceTest() {
    super(DatabaseServer.postgres());
  }

  @Override
  String cut(long number) {
    return "SELECT pg_terminate_backend(" + number + ")";
  }

  @Override
  String ownNumber() {
    return "SELECT pg_backend_pid()";
  }

  @Override
  String timeLimit(int ms) {
    return "ALTER ROLE postgres SET statement_timeout = " + ms;
  }
}

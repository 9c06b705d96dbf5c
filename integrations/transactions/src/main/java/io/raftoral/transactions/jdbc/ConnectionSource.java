package io.raftoral.transactions.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/** Opens connections, from a data source or directly from a driver. */
@FunctionalInterface
public interface ConnectionSource {
  /** Returns a connection, which the caller closes. */
  Connection getConnection() throws SQLException;
}

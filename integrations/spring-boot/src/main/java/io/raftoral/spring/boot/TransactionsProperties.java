package io.raftoral.spring.boot;

import java.sql.Connection;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings below {@code raftoral.transactions}.
 *
 * @param createTables whether the tables of raftoral-transactions are created and upgraded at startup
 * @param isolation the isolation level of transactions that once and inTransaction begin
 */
@ConfigurationProperties("raftoral.transactions")
record TransactionsProperties(@DefaultValue("false") boolean createTables, @DefaultValue("default") IsolationLevel isolation) {
  /** Mirrors Spring's {@code Isolation}: this record is also loaded in applications without spring-tx. */
  enum IsolationLevel {
    DEFAULT(-1),
    READ_UNCOMMITTED(Connection.TRANSACTION_READ_UNCOMMITTED),
    READ_COMMITTED(Connection.TRANSACTION_READ_COMMITTED),
    REPEATABLE_READ(Connection.TRANSACTION_REPEATABLE_READ),
    SERIALIZABLE(Connection.TRANSACTION_SERIALIZABLE);

    private final int value;

    IsolationLevel(int value) {
      this.value = value;
    }

    int value() {
      return value;
    }
  }
}

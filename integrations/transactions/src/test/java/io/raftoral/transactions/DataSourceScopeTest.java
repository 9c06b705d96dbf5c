package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DataSourceScopeTest {
  /** H2 ignores {@code abort}, so its transaction is still open after the failed rollback. */
  @ParameterizedTest
  @ValueSource(strings = {"none", "sql", "same", "unchecked", "memory"})
  void aFailedTransactionIsClosedUncommittedEvenIfItsRollbackFails(String fault)
      throws SQLException {
    Database database = new Database(H2OnceTest.database("rollback-" + fault));
    database.execute("CREATE TABLE orders (id int)");
    SQLException failure = new SQLException("the body failed");
    Connection physical = database.source().getConnection();
    Connection faulty =
        (Connection)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) ->
                    switch (method.getName().equals("rollback") ? fault : "none") {
                      case "sql" -> throw new SQLException("injected");
                      case "same" -> throw failure;
                      case "unchecked" -> throw new IllegalStateException("injected");
                      case "memory" -> throw new OutOfMemoryError("injected");
                      default -> method.invoke(physical, arguments);
                    });
    DataSourceScope scope = new DataSourceScope(() -> faulty, DataSourceScope.AS_CONFIGURED);

    assertThatThrownBy(() ->
            scope.inTransaction(connection -> {
              Database.update(connection, "INSERT INTO orders VALUES (1)");
              throw failure;
            }))
        .isSameAs(failure);

    assertThat(physical.isClosed()).isTrue();
    assertThat(database.number("SELECT count(*) FROM orders")).isZero();
  }
}

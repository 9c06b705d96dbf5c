package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RaftoralClient;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.sql.DriverManager;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** The log says why the outbox cannot be read, but does not quote the database's credentials. */
@Isolated
class DispatcherErrorsTest {
  private static final String URL = "jdbc:absent://127.0.0.1/shop?password=hunter2";

  @Test
  void aMissingDriverIsLoggedWithoutItsUrl() {
    DataSource database = proxy(DataSource.class, (_, _, _) -> DriverManager.getConnection(URL));
    RaftoralClient unreachable =
        proxy(
            RaftoralClient.class,
            (_, _, _) -> {
              throw new IllegalStateException("unreachable");
            });
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try (var _ = Transactions.of(database).dispatch(unreachable)) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> log.toString(StandardCharsets.UTF_8).contains("cannot be counted"));
    } finally {
      System.setErr(original);
    }

    assertThat(log.toString(StandardCharsets.UTF_8))
        .contains("cannot be read", "No suitable driver found for jdbc:absent:")
        .doesNotContain("hunter2");
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            DispatcherErrorsTest.class.getClassLoader(), new Class<?>[] {type}, handler));
  }
}

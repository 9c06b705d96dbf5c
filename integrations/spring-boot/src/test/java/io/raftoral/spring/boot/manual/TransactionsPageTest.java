package io.raftoral.spring.boot.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.spring.boot.SpringTransactionScope;
import io.raftoral.spring.boot.manual.TransactionsPage.Checkout;
import io.raftoral.spring.boot.manual.TransactionsPage.Order;
import io.raftoral.spring.boot.manual.TransactionsPage.Payments;
import io.raftoral.spring.boot.manual.TransactionsPage.Receipt;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowFailedException;
import java.nio.file.Path;
import java.time.Duration;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** Runs the Spring step of docs/transactions.md. */
class TransactionsPageTest {
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  @Test
  void aConstraintViolationFailsTheRun(@TempDir Path directory) {
    JdbcDataSource source = new JdbcDataSource();
    source.setURL("jdbc:h2:mem:manual;DB_CLOSE_DELAY=-1");
    Transactions transactions =
        Transactions.of(
            source, new SpringTransactionScope(new JdbcTransactionManager(source), source));
    transactions.createTables();
    JdbcClient jdbc = JdbcClient.create(source);
    jdbc.sql("DROP TABLE IF EXISTS payments").update();
    jdbc.sql("CREATE TABLE payments (order_id varchar(100) PRIMARY KEY, cents int)").update();
    Payments payments =
        order -> {
          jdbc.sql("INSERT INTO payments VALUES (?, ?)").params(order.id(), order.cents()).update();
          return new Receipt(order.id(), order.cents());
        };

    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(Checkout.class, transactions, payments)
            .start()) {
      RaftoralClient client = node.client();
      client.start(Checkout::run, "first", new Order("42", 1999)).result(DEADLINE);
      var second = client.start(Checkout::run, "second", new Order("42", 500));
      assertThatThrownBy(() -> second.result(DEADLINE))
          .isInstanceOf(WorkflowFailedException.class)
          .hasMessageContaining("DuplicateKeyException");
    }
    assertThat(jdbc.sql("SELECT cents FROM payments").query(Integer.class).list())
        .containsExactly(1999);
  }
}

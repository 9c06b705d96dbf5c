package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.spring.boot.books.BooksService;
import io.raftoral.spring.boot.books.Payments;
import io.raftoral.spring.boot.books.Refund;
import io.raftoral.spring.boot.books.Shop;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.WorkflowFailedException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests that transactional steps ({@code Transactions.once}) and workflow starts share a Spring
 * transaction with JPA and {@code JdbcClient}.
 */
@SpringBootTest(
    classes = BooksService.class,
    properties = {
      "raftoral.cluster=books",
      "raftoral.limits.payload=2KB",
      "spring.datasource.url=jdbc:h2:mem:books",
      "spring.jpa.hibernate.ddl-auto=create",
      "raftoral.transactions.create-tables=true"
    })
@DirtiesContext // closes the node before its directory is deleted
class TransactionsTest {
  @TempDir private static Path directory;

  @Autowired private RaftoralClient client;
  @Autowired private Transactions transactions;
  @Autowired private Shop shop;
  @Autowired private Payments payments;
  @Autowired private JdbcClient jdbc;
  @Autowired private PlatformTransactionManager manager;

  @DynamicPropertySource
  static void overrideProperties(DynamicPropertyRegistry properties) {
    properties.add("raftoral.data-dir", () -> directory.resolve("data"));
    properties.add("raftoral.peers.n1", () -> "127.0.0.1:0");
  }

  @BeforeEach
  void createOrders() {
    jdbc.sql(
            "CREATE TABLE IF NOT EXISTS orders (id varchar(100) PRIMARY KEY, cents int, paid int DEFAULT 0)")
        .update();
  }

  private int queryInt(String query) {
    return jdbc.sql(query).query(Integer.class).single();
  }

  @Test
  void aTransactionalServiceStartsAWorkflowWhoseStepCommitsWithJpaAndJdbc() {
    assertThatThrownBy(() -> shop.order("no", -1)).isInstanceOf(IllegalArgumentException.class);
    shop.order("yes", 500);
    await().until(() -> queryInt("SELECT count(*) FROM raftoral_starts") == 0);
    assertThat(client.handle("yes", String.class).result()).isEqualTo("paid 500");
    assertThat(client.stream(RunFilter.ALL).map(run -> run.workflowId()))
        .contains("yes")
        .doesNotContain("no");
    assertThat(payments.findById("yes").orElseThrow().cents()).isEqualTo(500);
    assertThat(queryInt("SELECT paid FROM orders WHERE id = 'yes'")).isEqualTo(1);
    assertThat(
            queryInt(
                "SELECT count(*) FROM raftoral_steps WHERE operation_key LIKE '%/yes/%' AND outcome = '500'"))
        .isEqualTo(1);
  }

  @Test
  void aCaughtServiceExceptionRollsBackTheStepAndRecordsNothing() {
    shop.order("unlucky", 13);
    await().until(() -> queryInt("SELECT count(*) FROM raftoral_starts") == 0);
    assertThatThrownBy(() -> client.handle("unlucky", String.class).result())
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining("marked rollback-only");
    assertThat(payments.existsById("unlucky")).isFalse();
    assertThat(
            queryInt("SELECT count(*) FROM raftoral_steps WHERE operation_key LIKE '%/unlucky/%'"))
        .isZero();
  }

  private void commit(Runnable calls) {
    new TransactionTemplate(manager).executeWithoutResult(_ -> calls.run());
  }

  @Test
  void theNodesPayloadLimitApplies() {
    assertThatThrownBy(() -> commit(() -> transactions.start(Refund::run, "big", "x".repeat(3000))))
        .hasMessageContaining("the limit is 2048");
  }

  @Test
  @Tag("long")
  void aRejectedRowDegradesTheHealthUntilItIsDiscarded(@Autowired RaftoralHealthIndicator health) {
    client.start(Refund::run, "ended", "ended").result();
    commit(() -> transactions.signal("ended", "late", "null"));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> String.valueOf(health.health()).contains("failed-starts"));
    assertThat(health.health().getStatus().getCode()).isEqualTo("DEGRADED");
    assertThat(transactions.discardFailedStarts("ended")).isOne();
  }

  @Test
  void aTransactionNestedInASpringTransactionIsRejected() {
    assertThatThrownBy(() ->
            new TransactionTemplate(manager)
                .execute(status -> transactions.inTransaction(connection -> connection.isClosed())))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("outside of @Transactional methods");
    assertThatThrownBy(() -> transactions.start("any", "id", "{}"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("call this in a @Transactional method");
  }

  @Test
  void eachAttemptOfABeansSideEffectHasItsOwnTransaction() {
    assertThat(client.start(Refund::run, "refund", "refund").result()).isEqualTo(2);
    assertThat(queryInt("SELECT cents FROM orders WHERE id = 'refund'")).isEqualTo(2);
  }
}

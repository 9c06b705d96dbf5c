package io.raftoral.spring.boot.test.billing;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transactions.Transactions;
import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.WorkflowSchedule;
import java.time.Duration;
import java.time.ZoneOffset;
import javax.sql.DataSource;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Bills subscriptions every 30 days, and closes its books every night. */
@SpringBootApplication
@EnableTransactionManagement
public class Billing {
  /** The service's HTTP API. */
  @RestController
  @RequestMapping("/subscriptions/{id}")
  public static class Subscriptions {
    private final Transactions transactions;
    private final RaftoralClient client;

    Subscriptions(Transactions transactions, RaftoralClient client) {
      this.transactions = transactions;
      this.client = client;
    }

    @Transactional
    @PutMapping
    public void subscribe(@PathVariable String id, @RequestParam int cents) {
      transactions.start(Subscription::run, id, cents);
    }

    @Transactional
    @PostMapping("/price")
    public void changePrice(
        @PathVariable String id, @RequestParam String eventId, @RequestParam int cents) {
      transactions
          .with(StartOptions.DEFAULT.withRequestId(eventId))
          .signal(Subscription::changePrice, id, cents);
    }

    @GetMapping("/price")
    public String price(@PathVariable String id) {
      return String.valueOf(client.find(Subscription.class, id).query(Subscription::price));
    }
  }

  /** Writes an invoice every 30 days. */
  @DistributedWorkflow
  public static class Subscription {
    private final Transactions transactions;
    private final JdbcClient jdbc;
    private int price;

    Subscription(Transactions transactions, JdbcClient jdbc) {
      this.transactions = transactions;
      this.jdbc = jdbc;
    }

    public void run(int cents) {
      price = cents;
      while (price > 0) {
        Workflow.sleep(Duration.ofDays(30));
        invoice(price);
      }
    }

    @Signal
    public void changePrice(int cents) {
      price = cents;
    }

    @Query
    public int price() {
      return price;
    }

    @SideEffect(timeout = "1m")
    private void invoice(int cents) {
      transactions.once(_ -> {
        jdbc.sql("INSERT INTO invoices VALUES (?)").param(cents).update();
        transactions.start(Entry::run, Workflow.operationKey(), "mail");
      });
    }
  }

  /** Adds a row to the journal. */
  @DistributedWorkflow
  public static class Entry {
    private final Transactions transactions;
    private final JdbcClient jdbc;

    Entry(Transactions transactions, JdbcClient jdbc) {
      this.transactions = transactions;
      this.jdbc = jdbc;
    }

    public void run(String kind) {
      add(kind);
    }

    @SideEffect(timeout = "1m")
    private void add(String kind) {
      transactions.once(_ -> jdbc.sql("INSERT INTO entries VALUES (?)").param(kind).update());
    }
  }

  /** Adds a row to the journal every Monday. */
  @DistributedWorkflow
  @WorkflowSchedule(cron = "0 6 * * MON", zone = "UTC")
  public static class Report {
    public void run() {
      Workflow.startChild(Entry::run, Workflow.id() + "/entry", "report").result();
    }
  }

  @Bean
  ApplicationRunner closeNightly(Schedules schedules) {
    return _ ->
        schedules.put(
            "close",
            ScheduleTiming.cron("0 2 * * *", ZoneOffset.UTC),
            Entry::run,
            "close",
            ScheduleOptions.DEFAULT);
  }

  @Bean
  DatabaseServer server() {
    return DatabaseServer.postgres();
  }

  @Bean
  DataSource database(DatabaseServer server) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(server.url());
    pool.setUsername(server.user());
    return pool;
  }

  @Bean
  JdbcTransactionManager transactionManager(DataSource database) {
    return new JdbcTransactionManager(database);
  }

  @Bean
  JdbcClient jdbc(DataSource database) {
    JdbcClient jdbc = JdbcClient.create(database);
    jdbc.sql("CREATE TABLE invoices (cents int); CREATE TABLE entries (kind text)").update();
    return jdbc;
  }
}

package com.example.boot3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** The meters and transactions of a node on Spring Boot 3.5. */
@Timeout(120)
class NodeIntegrationsIT {
  @EnableAutoConfiguration
  static class Service {}

  @TempDir private Path directory;

  private ConfigurableApplicationContext start() {
    return new SpringApplicationBuilder(Service.class)
        .initializers(
            context ->
                context
                    .getBeanFactory()
                    .registerSingleton(
                        "pay",
                        WorkflowType.of(
                            "pay",
                            1,
                            String.class,
                            Integer.class,
                            (workflow, id) ->
                                workflow
                                    .sideEffect(
                                        "insert",
                                        Integer.class,
                                        effect ->
                                            context
                                                .getBean(Transactions.class)
                                                .once(
                                                    Integer.class,
                                                    connection ->
                                                        context
                                                            .getBean(JdbcTemplate.class)
                                                            .update(
                                                                "insert into payments values (?)",
                                                                id)))
                                    .withTimeout(Duration.ofMinutes(1))
                                    .call())))
        .properties(
            "spring.config.name=none",
            "spring.application.name=books",
            "raftoral.node=n1",
            "raftoral.peers.n1=127.0.0.1:0",
            "raftoral.data-dir=" + directory,
            "raftoral.transactions.create-tables=true")
        .run();
  }

  @Test
  void theApplicationsRegistryHasEveryMeterOfTheNodeBean() {
    try (var service = start()) {
      MeterRegistry own = new SimpleMeterRegistry();
      new RaftoralMetrics(service.getBean(RaftoralNode.class)).bindTo(own);

      assertThat(names(own))
          .hasSizeGreaterThan(50)
          .isSubsetOf(names(service.getBean(MeterRegistry.class)));
    }
  }

  @Test
  void onlyACommittedStartRunsItsTransactionalStep() {
    try (var service = start()) {
      JdbcTemplate database = service.getBean(JdbcTemplate.class);
      database.execute("create table payments (id varchar(20))");
      for (String id : List.of("rolled-back", "committed")) {
        service
            .getBean(TransactionTemplate.class)
            .executeWithoutResult(
                status -> {
                  service.getBean(Transactions.class).start("pay", id, '"' + id + '"');
                  if (id.equals("rolled-back")) {
                    status.setRollbackOnly();
                  }
                });
      }

      await()
          .forever()
          .until(
              () -> database.queryForList("select id from payments", String.class),
              List.of("committed")::equals);
      assertThat(service.getBean(RaftoralClient.class).handle("committed", Integer.class).result())
          .isOne();
    }
  }

  private static List<String> names(MeterRegistry registry) {
    return registry.getMeters().stream().map(each -> each.getId().getName()).distinct().toList();
  }
}

package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;

class ExportPropertiesIT {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, text) -> text);

  @TempDir private Path directory;

  private ApplicationContextRunner application() {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(RaftoralAutoConfiguration.class, SslAutoConfiguration.class))
        .withPropertyValues(
            "spring.application.name=shop",
            "raftoral.node=n1",
            "raftoral.peers.n1=127.0.0.1:0",
            "raftoral.data-dir=" + directory.resolve("n1"),
            "raftoral.export.jdbc.enabled=true")
        .withBean("echo", WorkflowType.class, () -> ECHO);
  }

  @Test
  void propertiesAndBeansAddExporters() {
    try (DatabaseServer postgres = DatabaseServer.postgres()) {
      PGSimpleDataSource database = new PGSimpleDataSource();
      database.setUrl(postgres.url());
      database.setUser(postgres.user());
      List<FinishedRun> exportedRuns = new CopyOnWriteArrayList<>();
      application()
          .withPropertyValues(
              "raftoral.export.jdbc.create-table=true",
              "raftoral.export.json-lines.directory=" + directory)
          .withBean(DataSource.class, () -> database)
          .withBean("audit", HistoryExporter.class, () -> exportedRuns::addAll)
          .run(context -> {
            RaftoralClient client = context.getBean(RaftoralClient.class);
            client.start(ECHO, "e", "hello").result();
            // Deleting a run waits until every exporter has exported it.
            assertThat(client.delete("e")).isTrue();
            assertThat(exportedRuns).extracting(FinishedRun::workflowId).containsOnly("e");
            assertThat(ObjectStore.directory(directory).list("runs/", "", 9)).hasSize(1);
            assertThat(
                    new JdbcTemplate(database)
                        .queryForList("SELECT workflow_id FROM raftoral_runs", String.class))
                .containsExactly("e");
          });
    }
  }

  @Test
  void theJdbcExporterNeedsADataSource() {
    application()
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasStackTraceContaining("needs a single or primary DataSource"));
  }
}

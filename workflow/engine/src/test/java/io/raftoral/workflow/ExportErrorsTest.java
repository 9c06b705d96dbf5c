package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.client.ProtocolClient;
import io.raftoral.workflow.export.JdbcExporter;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Callers learn why an export fails, but not the database's credentials. */
@Tag("long")
class ExportErrorsTest {
  private static final String URL = "jdbc:absent://127.0.0.1/runs; password=hunter2";

  @Test
  void aMissingDriverIsReportedWithoutItsUrl(@TempDir Path data) {
    DataSource database =
        (DataSource)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (_, _, _) -> DriverManager.getConnection(URL));
    var echo = WorkflowType.of("echo", 1, String.class, String.class, (_, in) -> in).withEdition(2);
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .exporter("jdbc", JdbcExporter.of(database))
            .register(echo)
            .start()) {
      assertThat(node.client().start(echo, "w", "x").result()).isEqualTo("x");

      String status =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(
                  () -> node.client().clusterStatus(false).toString(),
                  text -> text.contains("No suitable driver"));
      assertThat(status).contains("jdbc:absent:").doesNotContain("hunter2");
      assertThatThrownBy(() -> ((ProtocolClient) node.client()).exported("w", 0).describe("w"))
          .hasMessageContaining("jdbc:absent:")
          .hasMessageNotContaining("hunter2");
    }
  }
}

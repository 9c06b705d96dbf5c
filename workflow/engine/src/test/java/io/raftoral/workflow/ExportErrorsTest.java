package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.export.JdbcExporter;
import io.raftoral.workflow.internal.client.ProtocolClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Callers and the log learn why an export fails, but not the database's credentials. */
@Tag("long")
@Isolated
class ExportErrorsTest {
  private static final String URL = "jdbc:absent://127.0.0.1/runs; password=hunter2";

  private static Connection connect(boolean isPooled) throws SQLException {
    try {
      return DriverManager.getConnection(URL);
    } catch (SQLException failed) {
      failed.addSuppressed(new UnknownHostException("shop:hunter2@db"));
      failed.initCause(new IOException("cannot parse {user=shop, password=hunter2}"));
      if (isPooled) {
        throw new IllegalStateException(failed);
      }
      throw failed;
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMissingDriverIsReportedWithoutItsUrl(boolean isPooled, @TempDir Path data) {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      failToExport(isPooled, data);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> log.toString(StandardCharsets.UTF_8).contains("cannot export"));
    } finally {
      System.setErr(original);
    }
    assertThat(log.toString(StandardCharsets.UTF_8))
        .contains("Caused by: java.io.IOException", "shop:…@db")
        .doesNotContain("hunter2");
  }

  private void failToExport(boolean isPooled, Path data) {
    DataSource database =
        (DataSource)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (_, _, _) -> connect(isPooled));
    var echo = WorkflowType.of("echo", 1, String.class, String.class, (_, in) -> in);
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

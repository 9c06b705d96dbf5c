package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** A customizer sets the value codec after the other beans have been created. */
class CustomizedCodecTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);
  private static final ValueCodec CODEC =
      AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32]));

  @TempDir private Path directory;

  private ApplicationContextRunner application() {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                SslAutoConfiguration.class,
                RaftoralAutoConfiguration.class,
                RaftoralTransactionsAutoConfiguration.class))
        .withPropertyValues(
            "raftoral.cluster=shop",
            "raftoral.node=n1",
            "raftoral.peers.n1=127.0.0.1:0",
            "raftoral.data-dir=" + directory,
            "raftoral.transactions.create-tables=true")
        .withBean(NodeBuilderCustomizer.class, () -> node -> node.register(ECHO).valueCodec(CODEC));
  }

  @Test
  void theClientDecrypts() {
    application()
        .run(context ->
            assertThat(context.getBean(RaftoralClient.class).start(ECHO, "e", "x").result())
                .isEqualTo("x"));
  }

  @Test
  void startupFailsIfTheTablesWouldBeUnencrypted() {
    DataSource database = new DriverManagerDataSource("jdbc:h2:mem:customized;DB_CLOSE_DELAY=-1");
    application()
        .withBean(DataSource.class, () -> database)
        .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(database))
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasStackTraceContaining("declare the ValueCodec as a bean"));
  }
}

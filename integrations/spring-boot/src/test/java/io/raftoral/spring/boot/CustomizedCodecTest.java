package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** A customizer sets the value codec after the other beans have been created. */
@Isolated
@ExtendWith(OutputCaptureExtension.class)
class CustomizedCodecTest {
  @Test
  void theClientDecryptsAndUnencryptedTablesAreReported(
      @TempDir Path directory, CapturedOutput log) {
    var echo = WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);
    var codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k", new byte[32]));
    DataSource database = new DriverManagerDataSource("jdbc:h2:mem:customized;DB_CLOSE_DELAY=-1");
    new ApplicationContextRunner()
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
        .withBean(DataSource.class, () -> database)
        .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(database))
        .withBean(NodeBuilderCustomizer.class, () -> node -> node.register(echo).valueCodec(codec))
        .run(context -> {
          assertThat(context.getBean(RaftoralClient.class).start(echo, "e", "x").result())
              .isEqualTo("x");
          Awaitility.await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> log.getAll().contains("unencrypted in the database"));
        });
  }
}

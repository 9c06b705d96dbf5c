package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class SingleSettingTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);

  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(SslAutoConfiguration.class, RaftoralAutoConfiguration.class))
          .withBean(WorkflowType.class, () -> ECHO);

  @Test
  @Tag("long")
  void aDataDirectoryIsEnough(@TempDir Path directory) {
    application
        .withPropertyValues("raftoral.data-dir=" + directory)
        .run(context ->
            assertThat(context.getBean(RaftoralClient.class).start(ECHO, "e", "x").result())
                .isEqualTo("x"));
  }

  @Test
  void theDirectoryIsNeverGuessed() {
    application.run(context ->
        assertThat(context)
            .getFailure()
            .rootCause()
            .hasMessageStartingWith("raftoral.data-dir is not set"));
  }

  @Test
  void aPartialConfigurationNamesEverythingThatIsMissing() {
    application
        .withPropertyValues("raftoral.listen=127.0.0.1:0")
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasMessageContainingAll(
                    "raftoral.node is not set",
                    "raftoral.peers is not set",
                    "raftoral.cluster is not set",
                    "raftoral.data-dir is not set"));
  }
}

package io.raftoral.spring.boot.test.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.spring.boot.NodeBuilderCustomizer;
import io.raftoral.spring.boot.test.WorkflowTest;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunFilter;
import java.nio.file.Path;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** A node on a directory that the application has chosen may have real runs. */
@WorkflowTest
@MockitoBean(types = Bank.class)
@DirtiesContext // closes the node before its directory is deleted
class ForeignDataTest {
  @TempDir private static Path directory;
  @Autowired private RaftoralClient client;

  @TestConfiguration
  static class OwnDirectory {
    @Bean
    NodeBuilderCustomizer ownDirectory() {
      return node -> node.dataDir(directory);
    }
  }

  @RepeatedTest(2)
  void itsRunsAreNotReset(RepetitionInfo repetition) {
    client.start(Reminder::run, "r" + repetition.getCurrentRepetition(), "o-1", 30);

    assertThat(client.stream(RunFilter.ALL)).hasSize(repetition.getCurrentRepetition());
  }
}

package io.raftoral.spring.ai.builders;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.spring.ai.RaftoralAiAutoConfiguration;
import io.raftoral.spring.boot.RaftoralAutoConfiguration;
import io.raftoral.spring.boot.WorkflowArgumentCustomizer;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Update;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

class BuilderScopeTest {
  /** Puts the data of its run into the builder. */
  @DistributedWorkflow
  public static class Adviser {
    private final ChatClient chat;
    @Replicated private boolean done;

    public Adviser(ChatClient.Builder builder) {
      chat = builder.defaultSystem("account of " + Workflow.id()).build();
    }

    public void run() {
      Workflow.await(() -> done);
    }

    @Update
    public String ask() {
      return String.valueOf(chat.prompt().call().content());
    }
  }

  @AutoConfiguration(after = RaftoralAiAutoConfiguration.class)
  static class LaterCustomizer {
    @Bean
    WorkflowArgumentCustomizer question() {
      return (_, _, bean) -> ((ChatClient.Builder) bean).defaultUser("?");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"prototype", "singleton"})
  void eachRunGetsItsOwnBuilder(String scope, @TempDir Path directory) {
    ChatModel echo =
        prompt ->
            new ChatResponse(List.of(new Generation(new AssistantMessage(prompt.getContents()))));
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                SslAutoConfiguration.class,
                RaftoralAutoConfiguration.class,
                RaftoralAiAutoConfiguration.class,
                LaterCustomizer.class))
        .withPropertyValues(
            "raftoral.cluster=bank",
            "raftoral.node=n1",
            "raftoral.peers.n1=127.0.0.1:0",
            "raftoral.data-dir=" + directory,
            "raftoral.workflows.packages=" + getClass().getPackageName())
        .withBean(
            ChatClient.Builder.class, () -> ChatClient.builder(echo), bean -> bean.setScope(scope))
        .run(context -> {
          RaftoralClient client = context.getBean(RaftoralClient.class);
          for (String user : List.of("ada", "bob", "ada")) {
            String answer = client.start(Adviser::run, user).update(Adviser::ask);
            assertThat(answer).isEqualTo("account of " + user + "?");
          }
          assertThat(client.history("ada"))
              .filteredOn(entry -> entry.kind().equals("effect"))
              .hasSize(2);
        });
  }
}

package io.raftoral.langchain4j;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.memory.ChatMemory;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.ChatModel;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Registration refuses the injected objects that LangChain4j would use on every node. */
class InjectedPartsTest {
  interface Assistant {
    String answer(String question);
  }

  @DistributedWorkflow
  public static class SharedMemory {
    private final Assistant assistant;

    public SharedMemory(ChatModel model, ChatMemory memory) {
      assistant =
          DurableServices.DEFAULT.builder(Assistant.class, model).chatMemory(memory).build();
    }

    public String run(String question) {
      return assistant.answer(question);
    }
  }

  @DistributedWorkflow
  public static class SharedInAField {
    private final ChatModel model;
    private final ChatMemory memory;

    public SharedInAField(ChatModel model, ChatMemory memory) {
      this.model = DurableServices.DEFAULT.model(model);
      this.memory = memory;
    }

    public String run(String question) {
      memory.add(UserMessage.from(question));
      return DurableServices.DEFAULT.builder(Assistant.class, model).build().answer(question);
    }
  }

  @DistributedWorkflow
  public static class PlainModel {
    private final Assistant assistant;

    public PlainModel(ChatModel model, ChatMemory unused) {
      assistant = DurableServices.DEFAULT.builder(Assistant.class, model).chatModel(model).build();
    }

    public String run(String question) {
      return assistant.answer(question);
    }
  }

  @DistributedWorkflow
  public static class Archiving {
    private final ChatModel model;
    private final ChatMemory archive;

    public Archiving(ChatModel model, ChatMemory archive) {
      this.model = model;
      this.archive = archive;
    }

    public void run(String question) {
      archive(question);
    }

    @SideEffect(timeout = "1m")
    void archive(String question) {
      archive.add(UserMessage.from(model.chat(question)));
    }
  }

  private static void register(Class<?> workflow) {
    var _ =
        Raftoral.node("n1")
            .register(workflow, new ChatModel() {}, MessageWindowChatMemory.withMaxMessages(20));
  }

  @ParameterizedTest
  @ValueSource(classes = {SharedMemory.class, SharedInAField.class})
  void anInjectedMemoryIsRefused(Class<?> workflow) {
    assertThatThrownBy(() -> register(workflow))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContainingAll("an injected ChatMemory", "create the memory in the constructor");
  }

  @Test
  void aModelThatIsNotAdaptedIsRefused() {
    assertThatThrownBy(() -> register(PlainModel.class))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContainingAll("an injected ChatModel", "DurableServices.model");
  }

  @Test
  void aSideEffectMayUseBoth() {
    assertThatCode(() -> register(Archiving.class)).doesNotThrowAnyException();
  }
}

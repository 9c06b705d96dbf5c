package io.raftoral.spring.ai;

import io.raftoral.spring.boot.WorkflowArgumentCustomizer;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PerRun;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.tool.ToolCallbackProvider;
import org.springframework.util.ClassUtils;

/**
 * Wraps the Spring AI beans that are injected into workflow constructors. Other beans still get the
 * originals.
 */
@SuppressWarnings("removal") // ChatMemory
final class ChatArguments implements WorkflowArgumentCustomizer {
  private final DurableChat durable;

  ChatArguments(DurableChat durable) {
    this.durable = durable;
  }

  @Override
  public Object customize(Class<?> workflow, Class<?> parameter, Object bean) {
    Object argument =
        switch (bean) {
          case ChatClient.Builder builder -> durable.builder(builder);
          case ChatClient client -> durable.builder(client.mutate()).build();
          case ChatModel model -> durable.model(model);
          case ChatMemory memory -> durable.memory(memory);
          case ToolCallbackProvider tools when parameter == ToolCallbackProvider.class ->
              DurableChat.tools(tools);
          default -> bean;
        };
    if (!ClassUtils.isAssignableValue(parameter, argument)) {
      throw new ConfigurationException(
          "workflow class "
              + workflow.getName()
              + " takes a "
              + parameter.getSimpleName()
              + ", which would call its provider on every node: inject"
              + " a ChatClient.Builder, ChatClient, ChatModel or ChatMemory, with a @Qualifier if there are several");
    }
    if (argument instanceof RunChatMemory memory) {
      return new PerRun<>(ChatMemory.class, memory::forCurrentRun);
    }
    // Constructors change their builder, and an application's own builder bean may be a singleton.
    return bean instanceof ChatClient.Builder builder ? durable.clients(builder.clone()) : argument;
  }
}

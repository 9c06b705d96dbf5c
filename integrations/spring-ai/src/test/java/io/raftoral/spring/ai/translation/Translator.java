package io.raftoral.spring.ai.translation;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.observation.ChatModelObservationContext;
import org.springframework.ai.chat.prompt.Prompt;
import org.springframework.ai.openai.OpenAiChatModel;
import org.springframework.ai.tool.annotation.Tool;
import org.springframework.stereotype.Component;

/**
 * A tool that calls a model and does not depend on Raftoral. Its {@code way} argument selects how
 * it makes the call, for {@link OtherBeansModelCallsTest}.
 */
@Component
@SuppressWarnings("removal") // ChatMemory
public class Translator {
  static final String QUESTION = "translate";

  private final ChatClient chat;
  private final OpenAiChatModel model;
  private final ObservationRegistry observations;

  Translator(ChatClient.Builder chat, OpenAiChatModel model, ObservationRegistry observations) {
    this.chat = chat.build();
    this.model = model;
    this.observations = observations;
  }

  @Tool(description = "Translates")
  String translate(String way) {
    return String.valueOf(
        switch (way) {
          case "client" -> chat.prompt(QUESTION).call().content();
          case "model" -> model.call(QUESTION);
          case "own client" -> ChatClient.create(model).prompt(QUESTION).call().content();
          case "stream" -> chat.prompt(QUESTION).stream().content().blockLast();
          // This advisor takes the request to another thread.
          case "stream with memory" ->
              chat
                  .prompt(QUESTION)
                  .advisors(
                      MessageChatMemoryAdvisor.builder(MessageWindowChatMemory.builder().build())
                          .build())
                  .advisors(with -> with.param(ChatMemory.CONVERSATION_ID, "c"))
                  .stream()
                  .content()
                  .blockLast();
          // Simulates a stream whose thread is delayed between the last chunk and the end of the
          // observation.
          case "observed late" -> {
            ChatModelObservationContext call =
                ChatModelObservationContext.builder()
                    .prompt(new Prompt(QUESTION))
                    .provider("openai")
                    .build();
            Observation.start("gen_ai.client.operation", () -> call, observations);
            call.setResponse(
                new ChatResponse(List.of(new Generation(new AssistantMessage("oui")))));
            yield "oui";
          }
          case "and fails" -> throw new IllegalStateException(model.call(QUESTION));
          default -> {
            for (int i = 0; i < 10; i++) {
              model.call(QUESTION);
            }
            yield "never";
          }
        });
  }
}

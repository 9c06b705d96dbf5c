package io.raftoral.spring.ai.translation;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.rag.advisor.RetrievalAugmentationAdvisor;

/**
 * A workflow that delegates translation to another bean. Its input selects where the model is
 * called, and {@code "aloud"} streams the response.
 */
@DistributedWorkflow
public class Writer {
  private final ChatClient chat;
  private final Translator translator;
  private final RetrievalAugmentationAdvisor documents;

  public Writer(
      ChatClient.Builder chat, Translator translator, RetrievalAugmentationAdvisor documents) {
    this.chat = chat.build();
    this.translator = translator;
    this.documents = documents;
  }

  public String run(String way) {
    return String.valueOf(
        switch (way) {
          case "in an effect" -> translate();
          case "in an advisor" ->
              chat.prompt(Translator.QUESTION).advisors(documents).call().content();
          case "aloud" -> chat.prompt("client").tools(translator).stream().content().blockLast();
          default -> chat.prompt(way).tools(translator).call().content();
        });
  }

  @SideEffect(timeout = "1m")
  String translate() {
    chat.prompt(Translator.QUESTION).stream().content().blockLast();
    return translator.translate("client") + chat.prompt(Translator.QUESTION).call().content();
  }
}

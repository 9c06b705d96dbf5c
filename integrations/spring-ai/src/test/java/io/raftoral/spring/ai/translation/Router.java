package io.raftoral.spring.ai.translation;

import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.Map;
import java.util.Objects;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.beans.factory.annotation.Value;

/** A workflow that selects a model by its bean name, and has a primitive setting. */
@DistributedWorkflow
public class Router {
  private final Map<String, ChatModel> models;
  private final int copies;

  public Router(Map<String, ChatModel> models, @Value("${copies:2}") int copies) {
    this.models = models;
    this.copies = copies;
  }

  public String run(boolean inSideEffect) {
    return (inSideEffect ? askDurably() : ask()).repeat(copies);
  }

  @SideEffect(timeout = "1m")
  String askDurably() {
    return ask();
  }

  private String ask() {
    return String.valueOf(Objects.requireNonNull(models.get("openAiChatModel")).call("yes"));
  }
}

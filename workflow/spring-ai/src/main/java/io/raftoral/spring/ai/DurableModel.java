package io.raftoral.spring.ai;

import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.Workflow;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.prompt.ChatOptions;
import org.springframework.ai.chat.prompt.Prompt;
import reactor.core.publisher.Flux;

/** A model whose answers are recorded where workflow code asks it, and which is the plain one everywhere else. */
final class DurableModel implements ChatModel {
  private final ProviderModel model;
  private final ModelCalls calls;

  DurableModel(ChatModel model, ModelCalls calls) {
    this.model = ProviderModel.of(model);
    this.calls = calls;
  }

  ProviderModel provider() {
    return model;
  }

  private Prompt restored(Prompt prompt) {
    return RecordedResponses.restored(prompt, calls.media());
  }

  private static boolean counts() {
    return Workflow.isEffect() && !ModelCalls.areCountedByCaller();
  }

  @Override
  public ChatResponse call(Prompt prompt) {
    if (ModelCalls.areRecorded()) {
      return RecordedResponses.read(calls.ask(ModelStep.news(prompt), () -> RecordedResponses.write(model.call(restored(prompt)))));
    }
    return counts() ? ModelStep.counted(calls, () -> model.call(restored(prompt))) : model.plain().call(prompt);
  }

  @Override
  public Flux<ChatResponse> stream(Prompt prompt) {
    return Flux.defer(
        () -> {
          if (ModelCalls.areRecorded()) {
            return Flux.just(
                RecordedResponses.read(
                    calls.askAloud(ModelStep.news(prompt), said -> RecordedResponses.write(ModelStep.whole(model.stream(restored(prompt)), said)))));
          }
          return counts() ? ModelStep.countedStream(calls, model.stream(restored(prompt))) : model.plain().stream(prompt);
        });
  }

  @Override
  public ChatOptions getOptions() {
    return model.getOptions();
  }
}

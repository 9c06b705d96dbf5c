package io.raftoral.spring.ai;

import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.Workflow;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.prompt.ChatOptions;
import org.springframework.ai.chat.prompt.Prompt;
import reactor.core.publisher.Flux;

/** A model whose responses are recorded when workflow code calls it. Other calls are delegated. */
final class DurableModel implements ChatModel {
  private final ProviderModel model;
  private final ModelCalls calls;

  DurableModel(ChatModel model, ModelCalls calls) {
    this.model = ProviderModel.of(model, calls.timeout());
    this.calls = calls;
  }

  ProviderModel provider() {
    return model;
  }

  private Prompt restored(Prompt prompt) {
    return RecordedResponses.restored(prompt, calls.media());
  }

  /** Returns a prompt whose options name the model that is called, for pricing. */
  private Prompt withModelName(Prompt prompt) {
    boolean named = prompt.getOptions() != null && prompt.getOptions().getModel() != null;
    return named ? prompt : new Prompt(prompt.getInstructions(), model.getOptions());
  }

  private static boolean counts() {
    return Workflow.isEffect() && !ModelCalls.areCountedByCaller();
  }

  @Override
  public ChatResponse call(Prompt prompt) {
    if (ModelCalls.areRecorded()) {
      return RecordedResponses.read(
          calls.ask(
              ModelStep.newMessages(prompt),
              () ->
                  RecordedResponses.writeComplete(
                      model.call(restored(prompt)), withModelName(prompt), false)));
    }
    return counts()
        ? ModelStep.counted(calls, withModelName(prompt), () -> model.call(restored(prompt)))
        : model.plain().call(prompt);
  }

  @Override
  public Flux<ChatResponse> stream(Prompt prompt) {
    return Flux.defer(
        () -> {
          if (ModelCalls.areRecorded()) {
            return Flux.just(
                RecordedResponses.read(
                    calls.askAloud(
                        ModelStep.newMessages(prompt),
                        said ->
                            RecordedResponses.writeComplete(
                                ModelStep.whole(model.stream(restored(prompt)), said),
                                withModelName(prompt),
                                true))));
          }
          return counts()
              ? ModelStep.countedStream(
                  calls, withModelName(prompt), model.stream(restored(prompt)))
              : model.plain().stream(prompt);
        });
  }

  @Override
  public ChatOptions getOptions() {
    return model.getOptions();
  }
}

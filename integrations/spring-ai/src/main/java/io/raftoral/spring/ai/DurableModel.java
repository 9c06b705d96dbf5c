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

  private Prompt resolveMedia(Prompt prompt) {
    return RecordedResponses.restored(prompt, calls.media());
  }

  /** Returns a prompt whose options name the model that is called, and have its token limit. */
  private Prompt withModelName(Prompt prompt) {
    boolean hasModelName = prompt.getOptions() != null && prompt.getOptions().getModel() != null;
    if (hasModelName) {
      return prompt;
    }
    Integer limit = prompt.getOptions() == null ? null : prompt.getOptions().getMaxTokens();
    ChatOptions options = model.getOptions();
    return new Prompt(
        prompt.getInstructions(),
        limit == null ? options : options.mutate().maxTokens(limit).build());
  }

  private static boolean shouldCountUsage() {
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
                      model.call(resolveMedia(prompt)), withModelName(prompt), false)));
    }
    return shouldCountUsage()
        ? ModelStep.counted(calls, withModelName(prompt), () -> model.call(resolveMedia(prompt)))
        : model.plain().call(prompt);
  }

  @Override
  public Flux<ChatResponse> stream(Prompt prompt) {
    return Flux.defer(() -> {
      if (ModelCalls.areRecorded()) {
        return Flux.just(
            RecordedResponses.read(
                calls.askAloud(
                    ModelStep.newMessages(prompt),
                    chunkConsumer ->
                        RecordedResponses.writeComplete(
                            ModelStep.awaitFullResponse(
                                model.stream(resolveMedia(prompt)), chunkConsumer),
                            withModelName(prompt),
                            true))));
      }
      return shouldCountUsage()
          ? ModelStep.countedStream(
              calls, withModelName(prompt), model.stream(resolveMedia(prompt)))
          : model.plain().stream(prompt);
    });
  }

  @Override
  public ChatOptions getOptions() {
    return model.getOptions();
  }
}

package io.raftoral.spring.ai;

import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ModelInput;
import io.raftoral.workflow.Workflow;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.client.ChatClientRequest;
import org.springframework.ai.chat.client.ChatClientResponse;
import org.springframework.ai.chat.client.advisor.api.CallAdvisor;
import org.springframework.ai.chat.client.advisor.api.CallAdvisorChain;
import org.springframework.ai.chat.client.advisor.api.StreamAdvisor;
import org.springframework.ai.chat.client.advisor.api.StreamAdvisorChain;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.MessageType;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.prompt.Prompt;
import reactor.core.publisher.Flux;

/**
 * The advisor that runs the rest of the chain as a recorded side effect. Earlier advisors are
 * workflow code, which every node executes.
 */
final class ModelStep implements CallAdvisor, StreamAdvisor {
  /**
   * Places this advisor just before those with order {@link DurableChat#RECORDED}, which therefore
   * run inside the side effect.
   */
  static final int ORDER = DurableChat.RECORDED - 1;

  /**
   * The context key for a streamed request's original chain, because copies made for blocking calls
   * cannot stream.
   */
  static final String STREAM_CHAIN_KEY = "raftoral.aloud";

  private final ModelCalls calls;

  ModelStep(ModelCalls calls) {
    this.calls = calls;
  }

  @Override
  public ChatClientResponse adviseCall(ChatClientRequest request, CallAdvisorChain chain) {
    if (!ModelCalls.areRecorded()) {
      WorkflowBoundary.checkThread(request, "the model");
      if (!Workflow.isEffect()) {
        return chain.nextCall(request);
      }
      Consumer<ModelAnswer> usageRecorder = calls.askIn(Workflow.effect());
      ChatClientResponse response = chain.nextCall(resolveMedia(request));
      countComplete(requireResponse(response), request.prompt(), false, usageRecorder);
      return response;
    }
    Prompt prompt = request.prompt();
    Set<String> offeredTools = WorkflowTool.offered(prompt.getOptions());
    // A call consumes its advisor chain, so each attempt needs its own copy.
    ModelCalls.StreamedCall call =
        request.context().get(STREAM_CHAIN_KEY) instanceof StreamAdvisorChain streaming
            ? chunkConsumer ->
                RecordedResponses.writeComplete(
                    awaitFullResponse(
                        responses(
                            streaming.copy((StreamAdvisor) this).nextStream(resolveMedia(request))),
                        chunkConsumer),
                    prompt,
                    true)
            : chunkConsumer ->
                RecordedResponses.writeComplete(
                    requireResponse(chain.copy(this).nextCall(resolveMedia(request))),
                    prompt,
                    false);
    ChatResponse response = RecordedResponses.read(calls.askAloud(newMessages(prompt), call));
    for (Generation each : response.getResults()) {
      each.getOutput()
          .getToolCalls()
          .forEach(toolCall -> WorkflowTool.check(toolCall.name(), offeredTools));
    }
    return ChatClientResponse.builder().chatResponse(response).context(request.context()).build();
  }

  private ChatClientRequest resolveMedia(ChatClientRequest request) {
    return request
        .mutate()
        .prompt(RecordedResponses.restored(request.prompt(), calls.media()))
        .build();
  }

  private static Flux<ChatResponse> responses(Flux<ChatClientResponse> parts) {
    return parts.mapNotNull(ChatClientResponse::chatResponse);
  }

  /** Blocks until a streamed response is complete. */
  static ChatResponse awaitFullResponse(Flux<ChatResponse> parts, Consumer<String> chunkConsumer) {
    AnswerParts aggregator = new AnswerParts();
    parts
        .doOnNext(part -> {
          aggregator.add(part);
          if (part.getResult() != null && part.getResult().getOutput().getText() != null) {
            chunkConsumer.accept(part.getResult().getOutput().getText());
          }
        })
        .blockLast();
    return aggregator.whole();
  }

  @Override
  public Flux<ChatClientResponse> adviseStream(
      ChatClientRequest request, StreamAdvisorChain chain) {
    WorkflowBoundary.checkThread(request, "the model");
    if (!Workflow.isEffect()) {
      return chain.nextStream(request);
    }
    Consumer<ModelAnswer> usageRecorder = calls.askIn(Workflow.effect());
    return countOnCompletion(
        chain.nextStream(resolveMedia(request)),
        ChatClientResponse::chatResponse,
        request.prompt(),
        usageRecorder);
  }

  /** Calls the model inside an application's side effect, and counts the usage. */
  static ChatResponse counted(ModelCalls calls, Prompt prompt, Supplier<ChatResponse> call) {
    Consumer<ModelAnswer> usageRecorder = calls.askIn(Workflow.effect());
    ChatResponse response = call.get();
    countComplete(response, prompt, false, usageRecorder);
    return response;
  }

  /** Like {@link #counted}, for a streamed response. */
  static Flux<ChatResponse> countedStream(
      ModelCalls calls, Prompt prompt, Flux<ChatResponse> parts) {
    return countOnCompletion(parts, part -> part, prompt, calls.askIn(Workflow.effect()));
  }

  private static <T> Flux<T> countOnCompletion(
      Flux<T> parts,
      Function<T, @Nullable ChatResponse> response,
      Prompt prompt,
      Consumer<ModelAnswer> usageRecorder) {
    return Flux.defer(() -> {
      AnswerParts aggregator = new AnswerParts();
      return parts
          .doOnNext(part -> aggregator.add(response.apply(part)))
          .doOnComplete(() -> countComplete(aggregator.whole(), prompt, true, usageRecorder));
    });
  }

  /** Fails a truncated response, which counts against the budgets only if it reported its usage. */
  private static void countComplete(
      ChatResponse response, Prompt prompt, boolean streamed, Consumer<ModelAnswer> usageRecorder) {
    ModelAnswer answer = RecordedResponses.write(response, prompt);
    if (answer.tokens().equals(ModelAnswer.Tokens.NONE)) {
      usageRecorder.accept(RecordedResponses.requireComplete(answer, prompt, streamed));
    } else {
      usageRecorder.accept(answer);
      RecordedResponses.requireComplete(answer, prompt, streamed);
    }
  }

  private static ChatResponse requireResponse(ChatClientResponse response) {
    ChatResponse answer = response.chatResponse();
    if (answer == null) {
      throw new IllegalStateException("the model returned no response");
    }
    return answer;
  }

  /** Returns the messages since the model's last response, for display. */
  static List<ModelInput> newMessages(Prompt prompt) {
    List<ModelInput> newMessages = new ArrayList<>();
    for (Message each : prompt.getInstructions()) {
      if (each.getMessageType() == MessageType.ASSISTANT) {
        newMessages.clear();
      } else if (each instanceof ToolResponseMessage tools) {
        tools
            .getResponses()
            .forEach(response ->
                newMessages.add(
                    ModelInput.ofTool(
                        response.name(),
                        response.id(),
                        Objects.requireNonNullElse(response.responseData(), ""))));
      } else {
        newMessages.add(
            ModelInput.of(
                each.getMessageType().getValue(), Objects.requireNonNullElse(each.getText(), "")));
      }
    }
    return newMessages;
  }

  @Override
  public String getName() {
    return "Raftoral model step";
  }

  @Override
  public int getOrder() {
    return ORDER;
  }
}

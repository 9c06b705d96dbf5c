package io.raftoral.spring.ai;

import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ModelInput;
import io.raftoral.agents.UnusableAnswerException;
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
  /** Leaves room for advisors that are to be a part of the side effect. */
  static final int ORDER = DurableChat.RECORDED - 1;

  /**
   * The context key for a streamed request's original chain, because copies made for blocking calls
   * cannot stream.
   */
  static final String ALOUD = "raftoral.aloud";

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
      Consumer<ModelAnswer> counts = calls.askIn(Workflow.effect());
      ChatClientResponse response = chain.nextCall(restored(request));
      counts.accept(RecordedResponses.write(answered(response), request.prompt()));
      return response;
    }
    Prompt prompt = request.prompt();
    Set<String> offered = WorkflowTool.offered(prompt.getOptions());
    // A chain is used up by a call, and there may be several attempts.
    ModelCalls.StreamedCall call =
        request.context().get(ALOUD) instanceof StreamAdvisorChain streaming
            ? said ->
                RecordedResponses.writeComplete(
                    whole(
                        responses(
                            streaming.copy((StreamAdvisor) this).nextStream(restored(request))),
                        said),
                    prompt,
                    true)
            : said ->
                RecordedResponses.writeComplete(
                    answered(chain.copy(this).nextCall(restored(request))), prompt, false);
    ChatResponse response = RecordedResponses.read(calls.askAloud(newMessages(prompt), call));
    for (Generation each : response.getResults()) {
      each.getOutput().getToolCalls().forEach(wanted -> WorkflowTool.check(wanted.name(), offered));
    }
    return ChatClientResponse.builder().chatResponse(response).context(request.context()).build();
  }

  private ChatClientRequest restored(ChatClientRequest request) {
    return request
        .mutate()
        .prompt(RecordedResponses.restored(request.prompt(), calls.media()))
        .build();
  }

  private static Flux<ChatResponse> responses(Flux<ChatClientResponse> parts) {
    return parts.mapNotNull(ChatClientResponse::chatResponse);
  }

  /** Blocks until a streamed response is complete. */
  static ChatResponse whole(Flux<ChatResponse> parts, Consumer<String> said) {
    AnswerParts all = new AnswerParts();
    parts
        .doOnNext(
            part -> {
              all.add(part);
              if (part.getResult() != null && part.getResult().getOutput().getText() != null) {
                said.accept(part.getResult().getOutput().getText());
              }
            })
        .blockLast();
    return all.whole();
  }

  @Override
  public Flux<ChatClientResponse> adviseStream(
      ChatClientRequest request, StreamAdvisorChain chain) {
    WorkflowBoundary.checkThread(request, "the model");
    if (!Workflow.isEffect()) {
      return chain.nextStream(request);
    }
    Consumer<ModelAnswer> counts = calls.askIn(Workflow.effect());
    return counting(
        chain.nextStream(restored(request)),
        ChatClientResponse::chatResponse,
        request.prompt(),
        counts);
  }

  /** Calls the model inside an application's side effect, and counts the usage. */
  static ChatResponse counted(ModelCalls calls, Prompt prompt, Supplier<ChatResponse> call) {
    Consumer<ModelAnswer> counts = calls.askIn(Workflow.effect());
    ChatResponse response = call.get();
    counts.accept(RecordedResponses.write(response, prompt));
    return response;
  }

  /** Like {@link #counted}, for a streamed response. */
  static Flux<ChatResponse> countedStream(
      ModelCalls calls, Prompt prompt, Flux<ChatResponse> parts) {
    return counting(parts, part -> part, prompt, calls.askIn(Workflow.effect()));
  }

  private static <T> Flux<T> counting(
      Flux<T> parts,
      Function<T, @Nullable ChatResponse> response,
      Prompt prompt,
      Consumer<ModelAnswer> counts) {
    return Flux.defer(
        () -> {
          AnswerParts all = new AnswerParts();
          return parts
              .doOnNext(part -> all.add(response.apply(part)))
              .doOnComplete(
                  () -> countStreamed(RecordedResponses.write(all.whole(), prompt), counts));
        });
  }

  /** Fails a truncated stream, which counts against the budgets only if it reported its usage. */
  private static void countStreamed(ModelAnswer answer, Consumer<ModelAnswer> counts) {
    if (answer.tokens().equals(ModelAnswer.Tokens.NONE)) {
      counts.accept(UnusableAnswerException.requireComplete(answer, true));
    } else {
      counts.accept(answer);
      UnusableAnswerException.requireComplete(answer, true);
    }
  }

  private static ChatResponse answered(ChatClientResponse response) {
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
            .forEach(
                response ->
                    newMessages.add(
                        ModelInput.ofTool(
                            response.name(), response.id(), response.responseData())));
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

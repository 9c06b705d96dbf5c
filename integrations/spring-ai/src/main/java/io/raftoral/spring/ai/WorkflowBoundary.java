package io.raftoral.spring.ai;

import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.Workflow;
import java.lang.reflect.Field;
import java.util.List;
import java.util.regex.Pattern;
import org.springframework.ai.chat.client.ChatClientRequest;
import org.springframework.ai.chat.client.ChatClientResponse;
import org.springframework.ai.chat.client.advisor.api.Advisor;
import org.springframework.ai.chat.client.advisor.api.CallAdvisor;
import org.springframework.ai.chat.client.advisor.api.CallAdvisorChain;
import org.springframework.ai.chat.client.advisor.api.MemoryAdvisor;
import org.springframework.ai.chat.client.advisor.api.StreamAdvisor;
import org.springframework.ai.chat.client.advisor.api.StreamAdvisorChain;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.prompt.ChatOptions;
import org.springframework.ai.model.tool.ToolCallingChatOptions;
import org.springframework.core.Ordered;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Flux;

/**
 * The first advisor in the chain. In a workflow it adapts the tools and rejects nondeterministic
 * advisors. Elsewhere it does nothing.
 */
@SuppressWarnings("removal") // ChatMemory
final class WorkflowBoundary implements CallAdvisor, StreamAdvisor {
  /** Marks requests from workflow code, which must stay on the workflow's thread. */
  private static final String WORKFLOW_ID_KEY = "raftoral.workflow";

  /** Marks clients that were made for workflows. */
  static final String OWNED = "raftoral.owned";

  /** Matches the dependencies of advisors that retrieve documents. */
  private static final Pattern RETRIEVAL =
      Pattern.compile("org\\.springframework\\.ai\\.(vectorstore|rag)\\..*");

  private final DurableChat durable;

  WorkflowBoundary(DurableChat durable) {
    this.durable = durable;
  }

  @Override
  public ChatClientResponse adviseCall(ChatClientRequest request, CallAdvisorChain chain) {
    if (!ModelCalls.areRecorded()) {
      checkOwner(request);
      return chain.nextCall(isolateMemory(request, chain.getCallAdvisors()));
    }
    chain.getCallAdvisors().forEach(WorkflowBoundary::check);
    ChatClientRequest.Builder workflowRequest =
        withTools(request).mutate().context(WORKFLOW_ID_KEY, Workflow.id());
    if (durable.aloud() && chain instanceof StreamAdvisorChain) {
      workflowRequest.context(ModelStep.STREAM_CHAIN_KEY, chain);
    }
    return chain.nextCall(workflowRequest.build());
  }

  /**
   * Workflow code receives the response as one element, once it is recorded. Raftoral clients can
   * follow it earlier with {@code AnswerStream}.
   */
  @Override
  public Flux<ChatClientResponse> adviseStream(
      ChatClientRequest request, StreamAdvisorChain chain) {
    if (!ModelCalls.areRecorded()) {
      checkOwner(request);
      return chain.nextStream(isolateMemory(request, chain.getStreamAdvisors()));
    }
    return chain instanceof CallAdvisorChain callChain
        ? Flux.just(
            adviseCall(
                request.mutate().context(ModelStep.STREAM_CHAIN_KEY, chain).build(),
                callChain.copy(this)))
        : Flux.error(
            new IllegalStateException(
                "this advisor chain supports only streaming, which workflow code cannot use: use call()"));
  }

  /** Keeps a side effect's prompt out of the conversations of other runs. */
  private static ChatClientRequest isolateMemory(
      ChatClientRequest request, List<? extends Advisor> advisors) {
    Object conversation = request.context().get(ChatMemory.CONVERSATION_ID);
    for (Advisor advisor : advisors) {
      if (conversation != null
          && advisor instanceof MemoryAdvisor
          && advisor.getOrder() < ModelStep.ORDER) {
        Field field = ReflectionUtils.findField(advisor.getClass(), null, ChatMemory.class);
        if (field != null && value(field, advisor) instanceof RunChatMemory memory) {
          return request
              .mutate()
              .context(ChatMemory.CONVERSATION_ID, memory.isolate(conversation.toString()))
              .build();
        }
      }
    }
    return request;
  }

  private ChatClientRequest withTools(ChatClientRequest request) {
    ChatOptions options = request.prompt().getOptions();
    if (!(options instanceof ToolCallingChatOptions tools)
        || tools.getToolCallbacks() == null
        || tools.getToolCallbacks().isEmpty()) {
      return request;
    }
    ToolCallingChatOptions adaptedOptions =
        tools
            .mutate()
            .toolCallbacks(
                tools.getToolCallbacks().stream()
                    .map(each -> WorkflowTool.of(each, durable))
                    .toList())
            .build();
    return request
        .mutate()
        .prompt(request.prompt().mutate().chatOptions(adaptedOptions).build())
        .build();
  }

  /** Rejects the use of a workflow's client outside the workflow's thread. */
  private static void checkOwner(ChatClientRequest request) {
    if (request.context().containsKey(OWNED) && !Workflow.isEffect()) {
      throw wrongThreadError("the ChatClient of a workflow");
    }
  }

  static void checkThread(ChatClientRequest request, String what) {
    if (request.context().get(WORKFLOW_ID_KEY) instanceof String id && !Workflow.isEffect()) {
      throw wrongThreadError(what + " of workflow " + id);
    }
  }

  static IllegalStateException wrongThreadError(String what) {
    return new IllegalStateException(
        what
            + " was called on thread "
            + Thread.currentThread().getName()
            + ", which is not a workflow thread: it would be called on every node,"
            + " and nothing would be recorded. Use call() in place of subscribers and schedulers, give advisors an executor that runs on"
            + " the caller's thread, such as Runnable::run, or move the whole call into a @SideEffect method");
  }

  /**
   * Rejects nondeterministic advisors. A shared memory would receive each message from every node
   * and every replay, and a vector store may return different results on each node.
   */
  private static void check(Advisor advisor) {
    if (advisor.getOrder() >= ModelStep.ORDER) {
      return;
    }
    for (Class<?> type = advisor.getClass();
        type != null && type != Object.class;
        type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (advisor instanceof MemoryAdvisor
            && ChatMemory.class.isAssignableFrom(field.getType())
            && !(value(field, advisor) instanceof RunChatMemory)) {
          throw new IllegalStateException(
              advisor.getName()
                  + " keeps messages in a ChatMemory that all runs and nodes share: inject the ChatMemory into the"
                  + " workflow's constructor, or use DurableChat.memory(), and create the advisor there, so that each run has its own");
        }
        if (RETRIEVAL.matcher(field.getType().getName()).matches()) {
          throw new IllegalStateException(
              advisor.getName()
                  + " calls a "
                  + field.getType().getSimpleName()
                  + ", and would do so on every node: give it"
                  + " order(DurableChat.RECORDED), so that it runs once, inside the recorded model call");
        }
      }
    }
  }

  private static Object value(Field field, Object target) {
    try {
      field.setAccessible(true);
      return field.get(target);
    } catch (IllegalAccessException | RuntimeException inaccessible) {
      return target;
    }
  }

  @Override
  public String getName() {
    return "Raftoral workflow boundary";
  }

  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }
}

package io.raftoral.spring.ai;

import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.StoredText;
import io.raftoral.agents.ToolCalls;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.internal.weave.Twin;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.ai.chat.model.ToolContext;
import org.springframework.ai.chat.prompt.ChatOptions;
import org.springframework.ai.model.tool.ToolCallingChatOptions;
import org.springframework.ai.tool.ToolCallback;
import org.springframework.ai.tool.definition.ToolDefinition;
import org.springframework.ai.tool.execution.ToolExecutionException;
import org.springframework.ai.tool.metadata.ToolMetadata;
import org.springframework.ai.tool.method.MethodToolCallback;
import tools.jackson.databind.json.JsonMapper;

/**
 * Adapts a Spring AI tool for calls from a workflow. A tool that is a method of the workflow class
 * runs as workflow code, so it may wait and call side effects. Any other tool runs as a side
 * effect.
 */
final class WorkflowTool implements ToolCallback {
  private final ToolCallback tool;
  private final DurableChat durable;
  private final boolean isWorkflowCode;

  private WorkflowTool(ToolCallback tool, DurableChat durable) {
    this.tool = tool;
    this.durable = durable;
    isWorkflowCode = tool instanceof MethodToolCallback method && isWoven(method);
  }

  static ToolCallback of(ToolCallback tool, DurableChat durable) {
    return tool instanceof WorkflowTool ? tool : new WorkflowTool(tool, durable);
  }

  /**
   * The names of the tools that a model may call in a workflow.
   *
   * @throws IllegalStateException if one was added by an advisor: it would run on every node
   */
  @SuppressWarnings("MixedMutabilityReturnType")
  static Set<String> offered(@Nullable ChatOptions options) {
    if (!(options instanceof ToolCallingChatOptions tools) || tools.getToolCallbacks() == null) {
      return Set.of();
    }
    Set<String> names = new HashSet<>();
    for (ToolCallback each : tools.getToolCallbacks()) {
      String name = each.getToolDefinition().name();
      if (!(each instanceof WorkflowTool)) {
        throw new IllegalStateException(
            "an advisor has added tool "
                + name
                + ", which would run on every node: register it on the prompt or the ChatClient.Builder");
      }
      names.add(name);
    }
    return names;
  }

  /**
   * Rejects a call to a tool that the model was not offered. Spring AI would look for that tool
   * among the application's beans, and call it on every node.
   */
  static void check(String requestedTool, Set<String> offered) {
    if (!offered.contains(requestedTool)) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalStateException(
          "the model wants tool "
              + requestedTool
              + " to be called, which it was not offered; it was offered "
              + offered);
    }
  }

  /**
   * Whether a tool's class is instrumented as workflow code, either in place ("woven") or as a
   * generated copy ("twin").
   */
  private static boolean isWoven(MethodToolCallback method) {
    Object object = field(method, "toolObject");
    return object != null && Twin.isWoven(object.getClass());
  }

  private static @Nullable Object field(MethodToolCallback method, String name) {
    try {
      Field field = MethodToolCallback.class.getDeclaredField(name);
      field.setAccessible(true);
      return field.get(method);
    } catch (ReflectiveOperationException | RuntimeException changed) {
      throw new IllegalStateException(
          "this release of Spring AI does not expose the target object of tool "
              + method.getToolDefinition().name()
              + ": use a version listed in docs/agents.md",
          changed);
    }
  }

  @Override
  public ToolDefinition getToolDefinition() {
    return tool.getToolDefinition();
  }

  @Override
  public ToolMetadata getToolMetadata() {
    return tool.getToolMetadata();
  }

  @Override
  public String call(String input) {
    return call(input, null);
  }

  @Override
  public String call(String input, @Nullable ToolContext context) {
    String name = getToolDefinition().name();
    if (!ModelCalls.areRecorded()) {
      throw WorkflowBoundary.wrongThreadError("tool " + name);
    }
    return isWorkflowCode
        ? callAsWorkflowCode(input, context)
        : callAsSideEffect(name, input, context);
  }

  /**
   * Calls the tool as workflow code. Spring AI passes a tool's exceptions to the model, so errors
   * that end the run must bypass it.
   */
  private String callAsWorkflowCode(String input, @Nullable ToolContext context) {
    try {
      return forModel(tool.call(input, context));
    } catch (ToolExecutionException failed) {
      ToolCalls.throwIfNotForModel(failed.getCause());
      switch (failed.getCause()) {
        case Error error -> throw error;
        case WorkflowCancelledException cancelled -> throw cancelled;
        case OutcomeUnknownException unknown -> throw unknown;
        case null, default -> {
          String message = String.valueOf(failed.getMessage());
          throw LargeMedia.escaped(message).equals(message)
              ? failed
              : failureForModel(message, failed);
        }
      }
    }
  }

  /**
   * Passes a stored text to the model as its content instead of as JSON. Other tool output is never
   * treated as a reference.
   */
  private String forModel(String result) {
    boolean isStored =
        field((MethodToolCallback) tool, "toolMethod") instanceof Method method
            && method.getReturnType() == StoredText.class;
    StoredText stored = isStored ? JsonMapper.shared().readValue(result, StoredText.class) : null;
    return stored == null ? LargeMedia.escaped(result) : stored.reference();
  }

  private String callAsSideEffect(String name, String input, @Nullable ToolContext context) {
    try {
      return (String)
          durable
              .tools()
              .call(
                  name,
                  input,
                  durable.models().media(),
                  () -> Objects.requireNonNullElse(tool.call(input, context), ""));
    } catch (SideEffectFailedException failed) {
      ToolCalls.throwIfNotForModel(failed);
      // Follow Spring AI's own rule: a tool's unchecked exceptions are passed to the model, and all
      // others are thrown to the caller.
      if (failed.is(ToolExecutionException.class)
          && failed.getCause() instanceof RecordedException recorded
          && recorded.getCause() instanceof RecordedException thrown
          && !thrown.isA(RuntimeException.class)) {
        throw failed;
      }
      throw failureForModel(failed.failureMessage(), failed);
    }
  }

  private ToolExecutionException failureForModel(String message, Throwable cause) {
    return new ToolExecutionException(
        getToolDefinition(), new ToolFailedException(LargeMedia.escaped(message), cause));
  }

  /** A tool failure that is passed to the model. */
  private static final class ToolFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ToolFailedException(String message, Throwable cause) {
      super(message, cause);
    }
  }
}

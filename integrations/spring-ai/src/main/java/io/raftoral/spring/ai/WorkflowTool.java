package io.raftoral.spring.ai;

import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.StoredText;
import io.raftoral.agents.ToolCalls;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.weave.Twin;
import io.raftoral.workflow.weave.WovenClass;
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
 * A tool as a workflow calls it. Methods of the workflow class are workflow code: they may wait,
 * and call side effects. All others are side effects themselves.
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
   * Spring AI would look for other tools among the application's beans, and call them on every
   * node.
   */
  static void check(String wanted, Set<String> offered) {
    if (!offered.contains(wanted)) {
      // The wording is fixed: workflow code may store this message, and replays must reproduce it.
      throw new IllegalStateException(
          "the model wants tool "
              + wanted
              + " to be called, which it was not offered; it was offered "
              + offered);
    }
  }

  /** Whether a tool is a method of the workflow's own object, or of one that belongs to it. */
  private static boolean isWoven(MethodToolCallback method) {
    Object object = field(method, "toolObject");
    return object != null
        && (object.getClass().isAnnotationPresent(WovenClass.class)
            || Twin.original(object.getClass()) != object.getClass());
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
      throw WorkflowBoundary.elsewhere("tool " + name);
    }
    return isWorkflowCode ? here(input, context) : elsewhere(name, input, context);
  }

  /**
   * Calls the tool as workflow code. Spring AI passes a tool's exceptions to the model, so errors
   * that end the run must bypass it.
   */
  private String here(String input, @Nullable ToolContext context) {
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
          throw LargeMedia.escaped(message).equals(message) ? failed : told(message, failed);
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

  private String elsewhere(String name, String input, @Nullable ToolContext context) {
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
      // As Spring AI does with the tool itself: unchecked exceptions are for the model, and others
      // for the caller.
      if (failed.is(ToolExecutionException.class)
          && failed.getCause() instanceof RecordedException recorded
          && recorded.getCause() instanceof RecordedException thrown
          && !thrown.isA(RuntimeException.class)) {
        throw failed;
      }
      throw told(failed.failureMessage(), failed);
    }
  }

  private ToolExecutionException told(String message, Throwable cause) {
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

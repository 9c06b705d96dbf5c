package io.raftoral.langchain4j;

import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.data.message.Content;
import dev.langchain4j.data.message.TextContent;
import dev.langchain4j.data.message.ToolExecutionResultMessage;
import dev.langchain4j.exception.ToolExecutionException;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.service.tool.ToolExecutionResult;
import dev.langchain4j.service.tool.ToolExecutor;
import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.MediaException;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.StoredText;
import io.raftoral.agents.ToolCalls;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.weave.Twin;
import java.util.List;

/**
 * Adapts a LangChain4j tool for calls from a workflow. A tool that is a method of the workflow
 * class runs as workflow code, so it may wait and call side effects. Any other tool runs as a side
 * effect.
 */
final class ServiceTool implements ToolExecutor {
  private static final String MARK = "raftoral";

  private final ToolExecutor tool;
  private final DurableServices durable;
  private final boolean isWorkflowCode;

  ServiceTool(ToolExecutor tool, Object object, DurableServices durable) {
    this.tool = tool;
    this.durable = durable;
    Class<?> type = object.getClass();
    // A workflow class is instrumented either in place ("woven") or as a generated copy ("twin").
    isWorkflowCode = Twin.isWoven(type);
  }

  /** Marks a tool as adapted for workflows. The marker is not sent to the model. */
  static ToolSpecification marked(ToolSpecification plain) {
    return plain.toBuilder().addMetadata(MARK, true).build();
  }

  /** Rejects unmarked tools, which would run on every node. */
  static void check(List<ToolSpecification> specifications) {
    for (ToolSpecification each : specifications) {
      if (!Boolean.TRUE.equals(each.metadata().get(MARK))) {
        throw new IllegalStateException(
            "tool "
                + each.name()
                + " would run on every node: pass its object to DurableServices.builder, or use DurableServices.tools"
                + " or DurableServices.provider");
      }
    }
  }

  /** Thrown if a tool, tool provider or model is called outside the workflow's thread. */
  static final class ElsewhereException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    ElsewhereException(String what) {
      super(
          what
              + " of a workflow was called on thread "
              + Thread.currentThread().getName()
              + ", which is not a workflow thread: it would be called on"
              + " every node, and nothing would be recorded. Use synchronous return types and do not execute tools concurrently,"
              + " or move the whole call into a @SideEffect method");
    }
  }

  @Override
  public String execute(ToolExecutionRequest request, Object memoryId) {
    return executeWithContext(request, InvocationContext.builder().chatMemoryId(memoryId).build())
        .resultText();
  }

  @Override
  public ToolExecutionResult executeWithContext(
      ToolExecutionRequest request, InvocationContext context) {
    if (Workflow.isEffect()) {
      return forModel(tool.executeWithContext(request, context));
    }
    if (!ModelCalls.areRecorded()) {
      throw new ElsewhereException("tool " + request.name());
    }
    try {
      return executeInWorkflow(request, context);
    } catch (OutcomeUnknownException | MediaException | ToolExecutionException failed) {
      UnknownOutcomes.remember(request, failed);
      throw failed;
    }
  }

  private ToolExecutionResult executeInWorkflow(
      ToolExecutionRequest request, InvocationContext context) {
    if (isWorkflowCode) {
      try {
        return forModel(tool.executeWithContext(request, context));
      } catch (ToolExecutionException failed) {
        // Errors that end the run must not be passed to the model.
        if (failed.getCause() instanceof Error error) {
          throw error;
        }
        String message = String.valueOf(failed.getMessage());
        throw LargeMedia.escaped(message).equals(message)
            ? failed
            : new ToolExecutionException(LargeMedia.escaped(message));
      }
    }
    try {
      return read(
          durable
              .tools()
              .call(
                  request.name(),
                  request.arguments(),
                  durable.models().media(),
                  () -> write(tool.executeWithContext(request, context))));
    } catch (SideEffectFailedException failed) {
      ToolCalls.throwIfNotForModel(failed);
      throw new ToolExecutionException(LargeMedia.escaped(failed.failureMessage()));
    }
  }

  /**
   * Passes a stored text to the model as its content instead of as JSON. Other tool output is never
   * treated as a reference.
   */
  private ToolExecutionResult forModel(ToolExecutionResult result) {
    if (isWorkflowCode && result.result() instanceof StoredText stored) {
      return ToolExecutionResult.builder().result(stored).resultText(stored.reference()).build();
    }
    List<Content> escaped = result.resultContents().stream().map(ServiceTool::escaped).toList();
    return escaped.equals(result.resultContents())
        ? result
        : ToolExecutionResult.builder()
            .isError(result.isError())
            .result(result.result())
            .resultContents(escaped)
            .build();
  }

  private static Content escaped(Content content) {
    return content instanceof TextContent text
        ? TextContent.from(LargeMedia.escaped(text.text()))
        : content;
  }

  /** Converts a result to a string or, if it has images or several parts, to a message. */
  private static Object write(ToolExecutionResult result) {
    List<Content> contents = result.resultContents();
    return contents.size() == 1 && contents.getFirst() instanceof TextContent only
        ? only.text()
        : MessageMedia.plain(ToolExecutionResultMessage.builder().contents(contents).build());
  }

  private static ToolExecutionResult read(Object plain) {
    return plain instanceof String text
        ? ToolExecutionResult.builder().resultText(text).build()
        : ToolExecutionResult.builder()
            .resultContents(((ToolExecutionResultMessage) MessageMedia.message(plain)).contents())
            .build();
  }
}

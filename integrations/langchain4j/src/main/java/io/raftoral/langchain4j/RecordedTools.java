package io.raftoral.langchain4j;

import dev.langchain4j.agent.tool.ReturnBehavior;
import dev.langchain4j.agent.tool.ToolExecutionRequest;
import dev.langchain4j.agent.tool.ToolSpecification;
import dev.langchain4j.invocation.InvocationContext;
import dev.langchain4j.service.tool.AiServiceTool;
import dev.langchain4j.service.tool.ToolExecutionResult;
import dev.langchain4j.service.tool.ToolExecutor;
import dev.langchain4j.service.tool.ToolProvider;
import dev.langchain4j.service.tool.ToolProviderRequest;
import dev.langchain4j.service.tool.ToolProviderResult;
import io.raftoral.agents.ModelCalls;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.base.LibraryStep;
import java.util.List;

/**
 * Records the tool list of a remote provider, such as an MCP server. Only the run's owner then
 * needs the server, and a replay sees the same tools.
 */
final class RecordedTools implements ToolProvider {
  private static final String EFFECT = "tools";

  private final ToolProvider provider;
  private final DurableServices durable;

  /** The recorded tool list. */
  record Offer(List<Offered> tools) {}

  /** A tool, with its specification as the library writes it. */
  record Offered(String specification, ReturnBehavior behavior) {}

  RecordedTools(ToolProvider provider, DurableServices durable) {
    this.provider = provider;
    this.durable = durable;
  }

  @Override
  public ToolProviderResult provideTools(ToolProviderRequest request) {
    if (Workflow.isEffect()) {
      return provider.provideTools(request);
    }
    if (!ModelCalls.areRecorded()) {
      throw new ServiceTool.ElsewhereException("a ToolProvider");
    }
    Offer offer =
        Workflow.context()
            .<Offer>sideEffect(
                EFFECT,
                Offer.class,
                (EffectBody<Offer> & LibraryStep.Harmless) attempt -> listTools(request))
            .withRetry(durable.models().retry())
            .withTimeout(durable.models().timeout())
            .call();
    ToolExecutor executor = new ServiceTool(new Lookup(request), this, durable);
    ToolProviderResult.Builder tools = ToolProviderResult.builder();
    offer
        .tools()
        .forEach(each ->
            tools.add(
                ServiceTool.marked(ToolSpecification.fromJson(each.specification())),
                executor,
                each.behavior()));
    return tools.build();
  }

  private Offer listTools(ToolProviderRequest request) {
    ToolProviderResult providedTools = provider.provideTools(request);
    return new Offer(
        providedTools == null
            ? List.of()
            : providedTools.aiServiceTools().stream()
                .map(each -> new Offered(each.toolSpecification().toJson(), each.returnBehavior()))
                .toList());
  }

  @Override
  public boolean isDynamic() {
    return provider.isDynamic();
  }

  /**
   * Looks up a tool in the provider at call time, inside the tool's side effect. That may be on a
   * different node than the one that listed the tools.
   */
  private final class Lookup implements ToolExecutor {
    private final ToolProviderRequest providerRequest;

    Lookup(ToolProviderRequest providerRequest) {
      this.providerRequest = providerRequest;
    }

    @Override
    public String execute(ToolExecutionRequest request, Object memoryId) {
      return findExecutor(request.name()).execute(request, memoryId);
    }

    @Override
    public ToolExecutionResult executeWithContext(
        ToolExecutionRequest request, InvocationContext context) {
      return findExecutor(request.name()).executeWithContext(request, context);
    }

    private ToolExecutor findExecutor(String name) {
      ToolProviderResult currentTools = provider.provideTools(providerRequest);
      return (currentTools == null ? List.<AiServiceTool>of() : currentTools.aiServiceTools())
          .stream()
              .filter(each -> each.name().equals(name))
              .findFirst()
              .orElseThrow(() ->
                  new IllegalStateException(
                      "tool " + name + " is no longer offered, and was not called"))
              .toolExecutor();
    }
  }
}

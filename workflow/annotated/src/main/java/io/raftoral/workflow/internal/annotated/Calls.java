package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.RunClient;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.TypedRun;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowRun;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.lint.scan.Finding;
import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.weave.HandlerMethod;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Implements client calls for annotated workflow classes on top of the plain API, which identifies
 * workflows and handlers by name instead of by class or method reference.
 */
public final class Calls implements AnnotatedClasses {
  /** For the service loader. */
  public Calls() {}

  @Override
  public WorkflowType<?, ?> type(
      Class<?> workflow, boolean weave, LintPolicy lint, Object... dependencies) {

    return Registration.of(workflow, weave, lint, dependencies);
  }

  @Override
  public void checkValues(WorkflowType<?, ?> type, LintPolicy lint) {
    PlainValues.check(type, lint);
  }

  /**
   * Returns the suspected causes of a replay divergence in a test: the determinism lint's findings
   * for the workflow, whether it is annotated or plain.
   */
  public static List<String> suspects(WorkflowType<?, ?> type) {
    return type.code() instanceof AnnotatedCode code
        ? RegistrationLint.findings(code.type()).stream().map(Finding::message).toList()
        : RegistrationLint.findings(type).stream().map(Finding::plainMessage).toList();
  }

  @Override
  public <W> WorkflowRun<W> start(
      RunClient client, Class<W> type, String id, @Nullable Object... input) {
    WorkflowClass workflow = WorkflowClass.of(type);
    return new Run<>(client, workflow, startPlain(client, workflow, id, input));
  }

  @Override
  public <W, R extends @Nullable Object> TypedRun<W, R> start(
      RunClient client, Serializable entry, String id, @Nullable Object... input) {
    WorkflowClass workflow = Reference.of(entry).entry();
    return new Typed<>(client, workflow, startPlain(client, workflow, id, input));
  }

  @Override
  public <W> CompletableFuture<WorkflowRun<W>> startAsync(
      RunClient client, Class<W> type, String id, @Nullable Object... input) {
    WorkflowClass workflow = WorkflowClass.of(type);
    PlainStart start = plain(workflow, input);
    return Futures.map(
        client.startAsync(start.type(), id, start.input()),
        handle -> new Run<>(client, workflow, handle));
  }

  @Override
  public <W, R extends @Nullable Object> CompletableFuture<TypedRun<W, R>> startAsync(
      RunClient client, Serializable entry, String id, @Nullable Object... input) {
    WorkflowClass workflow = Reference.of(entry).entry();
    PlainStart start = plain(workflow, input);
    return Futures.map(
        client.startAsync(start.type(), id, start.input()),
        handle -> new Typed<>(client, workflow, handle));
  }

  @Override
  public <W> WorkflowRun<W> find(RunClient client, Class<W> type, String id) {
    WorkflowClass workflow = WorkflowClass.of(type);
    return new Run<>(
        client, workflow, client.handle(id, TypeRef.of(workflow.returned().plainType())));
  }

  @Override
  public PlainHandler handler(Serializable method, String kind) {
    return Reference.of(method).handler(HandlerMethod.Kind.valueOf(kind));
  }

  @Override
  public PlainStart plain(Serializable entry, @Nullable Object... input) {
    return plain(Reference.of(entry).entry(), input);
  }

  @SuppressWarnings("NullAway") // a workflow without parameters has no input
  private static PlainStart plain(WorkflowClass workflow, @Nullable Object... input) {
    Object encoded = workflow.arguments().encode(input);
    return new PlainStart(
        workflow.plain((context, ignored) -> {
          throw new IllegalStateException("a client does not execute workflows");
        }),
        encoded);
  }

  private static WorkflowHandle<?> startPlain(
      RunClient client, WorkflowClass workflow, String id, @Nullable Object... input) {
    PlainStart start = plain(workflow, input);
    return client.start(start.type(), id, start.input());
  }

  /** A handle whose result type is inferred from a method reference. */
  private record Typed<W, R extends @Nullable Object>(
      RunClient client, WorkflowClass workflow, WorkflowHandle<?> plain)
      implements TypedRun<W, R>, ForwardingHandle<R>, RunCalls<W> {
    @Override
    public String id() {
      return plain.id();
    }
  }

  /** A handle whose result type the caller supplies. */
  private record Run<W>(RunClient client, WorkflowClass workflow, WorkflowHandle<?> plain)
      implements WorkflowRun<W>, RunCalls<W>, ForwardingWatchable {
    @Override
    public void cancel(String reason, String requestId) {
      plain.cancel(reason, requestId);
    }

    @Override
    public String id() {
      return plain.id();
    }

    @Override
    @SuppressWarnings({
      "unchecked",
      "NullAway",
      "TypeParameterUnusedInFormals"
    }) // the cast is checked where the caller assigns the result
    public <R extends @Nullable Object> R result() {
      return (R) plain.result();
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway", "TypeParameterUnusedInFormals"}) // see result()
    public <R extends @Nullable Object> R result(Duration timeout) {
      return (R) plain.result(timeout);
    }

    @Override
    @SuppressWarnings("unchecked") // checked where the value is used
    public <R extends @Nullable Object> CompletableFuture<R> resultAsync(Duration timeout) {
      return (CompletableFuture<R>) plain.resultAsync(timeout);
    }

    @Override
    public RunDescription describe() {
      return plain.describe();
    }
  }
}

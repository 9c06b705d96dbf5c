package io.raftoral.simulation.differential;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Workflow operations on Raftoral's plain API. */
final class RaftoralFlow implements Flow {
  private final WorkflowContext context;
  private final WorkflowType<String, String> type;
  private final ExternalService service;
  private final ReplicatedVar<String> state;

  RaftoralFlow(
      WorkflowContext context, WorkflowType<String, String> type, ExternalService service) {
    this.context = context;
    this.type = type;
    this.service = service;
    state = context.replicated("state", String.class, "");
    onSignal("append", this::append);
    onUpdate("add", this::append);
  }

  @Override
  public String id() {
    return context.workflowId();
  }

  @Override
  public String state() {
    return state.get();
  }

  @Override
  public String append(String text) {
    return state.update(before -> before + text);
  }

  @Override
  public String call(String name, int attempts) {
    Effect<String> call =
        context
            .<String>sideEffect("call", String.class, each -> service.call(name, each.attempt()))
            .withTimeout(Duration.ofMinutes(10))
            .withRetry(RetryPolicy.exponential(attempts, Duration.ofHours(1)));
    // With this declaration, a cancelled saga stops the retries of its step, as Temporal does.
    return (name.endsWith("in doubt") ? call : call.rejectsLateRequests()).call();
  }

  @Override
  public void sleep(Duration duration) {
    context.sleep(duration);
  }

  @Override
  public void await(BooleanSupplier condition) {
    context.await(condition);
  }

  @Override
  public boolean await(BooleanSupplier condition, int hours) {
    return context.await(condition, Duration.ofHours(hours));
  }

  @Override
  public String receive(String signal) {
    return context.receive(signal, String.class);
  }

  @Override
  public void onSignal(String name, Consumer<String> handler) {
    context.onSignal(name, String.class, handler);
  }

  @Override
  public void onUpdate(String name, UnaryOperator<String> handler) {
    context.<String, String>onUpdate(
        name,
        String.class,
        String.class,
        value -> {
          if (value.isEmpty()) {
            fail();
          }
        },
        handler);
  }

  @Override
  public List<String> all(List<Supplier<String>> branches) {
    return context.all(branches, Supplier::get);
  }

  @Override
  public String race(List<Supplier<String>> branches) {
    return context.race(branches.stream().<Callable<String>>map(branch -> branch::get).toList());
  }

  @Override
  public String saga(Runnable compensation, Supplier<String> steps) {
    return context.saga(saga -> {
      saga.compensateWith(compensation::run);
      return steps.get();
    });
  }

  @Override
  public void cleanUp(Runnable code) {
    context.shielded(code::run);
  }

  @Override
  public Child child(String id, @Nullable ParentClosePolicy policy) {
    ChildWorkflow<String> child =
        policy == null
            ? context.startChild(type, id, "")
            : context.startChild(type, id, "", policy);
    return new Child() {

      @Override
      public String result() {
        return child.result();
      }

      @Override
      public void signal(String name, String value) {
        child.signal(name, value);
      }

      @Override
      public void cancel() {
        child.cancel("by its parent");
      }
    };
  }

  @Override
  public void signal(String id, String name, String value) {
    context.signal(id, name, value);
  }

  @Override
  public void cancel(String id) {
    context.cancel(id, "by another workflow");
  }

  @Override
  public String continueAsNew(String input) {
    return context.continueAsNew(input);
  }

  @Override
  public String fail() {
    throw new IllegalStateException(ExternalService.DECLINED);
  }

  @Override
  public String attempt(Supplier<String> code) {
    try {
      return code.get();
    } catch (RuntimeException thrown) {
      return classify(thrown);
    }
  }

  static String classify(RuntimeException thrown) {
    return switch (thrown) {
      case WorkflowCancelledException _ -> "cancelled";
      case WorkflowFailedException ended when ended.status() != RunStatus.FAILED ->
          ended.status().name().toLowerCase(Locale.ROOT);
      case RefusedException refused
          when refused.code() == RefusedException.Code.RUN_ENDED
              || refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW ->
          "refused";
      default -> ExternalService.failed(thrown);
    };
  }
}

package io.raftoral.simulation.differential;

import io.raftoral.workflow.ParentClosePolicy;
import io.temporal.activity.ActivityOptions;
import io.temporal.client.WorkflowNotFoundException;
import io.temporal.common.RetryOptions;
import io.temporal.failure.ApplicationFailure;
import io.temporal.failure.CanceledFailure;
import io.temporal.failure.TerminatedFailure;
import io.temporal.workflow.Async;
import io.temporal.workflow.CancellationScope;
import io.temporal.workflow.ChildWorkflowOptions;
import io.temporal.workflow.ChildWorkflowStub;
import io.temporal.workflow.CompletablePromise;
import io.temporal.workflow.Promise;
import io.temporal.workflow.Saga;
import io.temporal.workflow.Workflow;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Workflow operations on Temporal's Java SDK, with its default options wherever it has any. */
final class TemporalFlow implements Flow, TemporalEngine.ScenarioWorkflow {
  private final Scenario scenario;
  private final Map<String, Consumer<String>> signals = new HashMap<>();
  private final Map<String, UnaryOperator<String>> updates = new HashMap<>();
  private final Map<String, Deque<String>> unhandled = new HashMap<>();
  private String state = "";
  private boolean started;

  TemporalFlow(Scenario scenario) {
    this.scenario = scenario;
    onSignal("append", this::append);
    onUpdate("add", this::append);
  }

  @Override
  public String run(String input) {
    started = true;
    return scenario.program(id()).run(this, input);
  }

  @Override
  public void handleSignal(String name, String value) {
    // The program registers its own handlers when it starts.
    if (!started && !signals.containsKey(name)) {
      Workflow.await(() -> started);
    }
    signals.getOrDefault(name, inbox(name)::add).accept(value);
  }

  @Override
  public void validateUpdate(String name, String value) {
    if (value.isEmpty()) {
      fail();
    }
  }

  @Override
  public String handleUpdate(String name, String value) {
    if (!updates.containsKey(name)) {
      Workflow.await(() -> started);
    }
    return Objects.requireNonNull(updates.get(name)).apply(value);
  }

  private Deque<String> inbox(String name) {
    return unhandled.computeIfAbsent(name, _ -> new ArrayDeque<>());
  }

  @Override
  public String id() {
    return Workflow.getInfo().getWorkflowId();
  }

  @Override
  public String state() {
    return state;
  }

  @Override
  public String append(String text) {
    state += text;
    return state;
  }

  @Override
  public String call(String name, int attempts) {
    RetryOptions retry =
        RetryOptions.newBuilder()
            .setMaximumAttempts(attempts)
            .setInitialInterval(Duration.ofHours(1))
            .build();
    ActivityOptions options =
        ActivityOptions.newBuilder()
            .setStartToCloseTimeout(Duration.ofMinutes(10))
            .setRetryOptions(retry)
            .build();
    return Workflow.newUntypedActivityStub(options).execute("call", String.class, name);
  }

  @Override
  public void sleep(Duration duration) {
    Workflow.sleep(duration);
  }

  @Override
  public void await(BooleanSupplier condition) {
    Workflow.await(condition::getAsBoolean);
  }

  @Override
  public boolean await(BooleanSupplier condition, int hours) {
    return Workflow.await(Duration.ofHours(hours), condition::getAsBoolean);
  }

  @Override
  public String receive(String signal) {
    Deque<String> inbox = inbox(signal);
    Workflow.await(() -> !inbox.isEmpty());
    return inbox.remove();
  }

  @Override
  public void onSignal(String name, Consumer<String> handler) {
    signals.put(name, handler);
  }

  @Override
  public void onUpdate(String name, UnaryOperator<String> handler) {
    updates.put(name, handler);
  }

  @Override
  public List<String> all(List<Supplier<String>> branches) {
    return fork(
        branches,
        promises -> {
          Promise.allOf(promises).get();
          return promises.stream().map(Promise::get).toList();
        });
  }

  @Override
  public String race(List<Supplier<String>> branches) {
    return fork(branches, promises -> Promise.anyOf(promises).get());
  }

  /** Structured concurrency: after the join, cancels the remaining branches and waits for them. */
  private static <T> T fork(
      List<Supplier<String>> branches, Function<List<Promise<String>>, T> join) {
    // As in Raftoral, cancelled code starts no branches.
    CancellationScope.throwCanceled();
    List<Promise<String>> promises = new ArrayList<>();
    CancellationScope scope =
        Workflow.newCancellationScope(
            () -> branches.forEach(branch -> promises.add(Async.function(branch::get))));
    scope.run();
    try {
      return join.apply(promises);
    } finally {
      scope.cancel();
      promises.forEach(Promise::getFailure);
    }
  }

  @Override
  public String saga(Runnable compensation, Supplier<String> steps) {
    Saga saga = new Saga(new Saga.Options.Builder().setContinueWithError(true).build());
    saga.addCompensation(compensation::run);
    try {
      return steps.get();
    } catch (RuntimeException failed) {
      cleanUp(saga::compensate);
      throw failed;
    }
  }

  @Override
  public void cleanUp(Runnable code) {
    Workflow.newDetachedCancellationScope(code).run();
  }

  @Override
  public Child child(String id, @Nullable ParentClosePolicy policy) {
    ChildWorkflowOptions.Builder options = ChildWorkflowOptions.newBuilder().setWorkflowId(id);
    if (policy != null) {
      options.setParentClosePolicy(
          io.temporal.api.enums.v1.ParentClosePolicy.valueOf("PARENT_CLOSE_POLICY_" + policy));
    }
    ChildWorkflowStub stub =
        Workflow.newUntypedChildWorkflowStub(TemporalEngine.TYPE, options.build());
    CompletablePromise<String> result = Workflow.newPromise();
    CancellationScope scope =
        Workflow.newCancellationScope(
            () -> result.completeFrom(stub.executeAsync(String.class, "")));
    scope.run();
    stub.getExecution().get();
    return new Child() {

      @Override
      public String result() {
        // A branch that loses a race stops waiting for a child that was started outside it.
        CancellationScope caller = CancellationScope.current();
        Promise.anyOf(result, caller.getCancellationRequest()).getFailure();
        if (!result.isCompleted() && !scope.isCancelRequested()) {
          CancellationScope.throwCanceled();
        }
        return result.get();
      }

      @Override
      public void signal(String name, String value) {
        stub.signal(TemporalEngine.SIGNAL, name, value);
      }

      @Override
      public void cancel() {
        scope.cancel();
      }
    };
  }

  @Override
  public void signal(String id, String name, String value) {
    Workflow.newUntypedExternalWorkflowStub(id).signal(TemporalEngine.SIGNAL, name, value);
  }

  @Override
  public void cancel(String id) {
    Workflow.newUntypedExternalWorkflowStub(id).cancel();
  }

  @Override
  public String continueAsNew(String input) {
    Workflow.continueAsNew(input);
    throw new AssertionError("continueAsNew returned");
  }

  @Override
  public String fail() {
    throw ApplicationFailure.newFailure(ExternalService.DECLINED, "Declined");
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
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      switch (cause) {
        case CanceledFailure _ -> {
          return "cancelled";
        }
        case TerminatedFailure _ -> {
          return "terminated";
        }
        case WorkflowNotFoundException _ -> {
          return "refused";
        }
        case ApplicationFailure failure when failure.getType().endsWith("_NOT_FOUND") -> {
          return "refused";
        }
        default -> {}
      }
    }
    return ExternalService.failed(thrown);
  }
}

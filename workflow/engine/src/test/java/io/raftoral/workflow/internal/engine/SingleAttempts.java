package io.raftoral.workflow.internal.engine;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.support.SignalTypes;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;

/**
 * Gives the side effects of a test's workflow a time limit that never expires and, unless they
 * state otherwise, a single attempt that a cancellation interrupts. {@code StepDefaultsTest} covers
 * the default options.
 */
record SingleAttempts<I, O>(WorkflowCode<I, O> code) implements WorkflowCode<I, O> {
  static <I, O> WorkflowType<I, O> of(WorkflowType<I, O> type) {
    if (type.code() instanceof SingleAttempts || type.code() instanceof SignalTypes) {
      return type;
    }
    return new WorkflowType<>(
            type.name(),
            type.version(),
            type.inputClass(),
            type.resultClass(),
            new SingleAttempts<>(type.code()),
            type.standby(),
            type.queries(),
            type.inputType(),
            type.resultType(),
            type.runsOn(),
            type.searchable(),
            type.suspendOn())
        .withOldRules(type.oldRules());
  }

  /** Returns the code that the test wrote, which identifies its build. */
  static WorkflowCode<?, ?> unwrapped(WorkflowType<?, ?> type) {
    return type.code() instanceof SingleAttempts<?, ?> wrapper ? wrapper.code : type.code();
  }

  @Override
  public O run(WorkflowContext context, I input) throws Exception {
    InvocationHandler handler =
        (_, method, arguments) -> {
          try {
            Object result = method.invoke(context, arguments);
            return method.getName().equals("sideEffect")
                ? ((Effect<?>) result)
                    .withHeartbeatTimeout(Duration.ofDays(365))
                    .withRetry(RetryPolicy.NONE)
                    .withFinishOnCancel(false)
                : result;
          } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
          }
        };
    Class<?>[] interfaces = {WorkflowContext.class};
    return code.run(
        (WorkflowContext) Proxy.newProxyInstance(getClass().getClassLoader(), interfaces, handler),
        input);
  }
}

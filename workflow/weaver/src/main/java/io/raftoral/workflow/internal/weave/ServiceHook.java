package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.RecordedRule;
import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Called by the code that {@link ServiceCalls} inserts. Not for use by applications. */
public final class ServiceHook {
  /** The names of the side effects that a workflow class declares or inherits. */
  private static final ClassValue<Set<String>> STEP_NAMES =
      new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
          Set<String> names = new HashSet<>();
          for (Method method : type.getDeclaredMethods()) {
            SideEffect step = method.getAnnotation(SideEffect.class);
            if (step != null) {
              names.add(step.name().isEmpty() ? method.getName() : step.name());
            }
          }
          Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
              .forEach(parent -> names.addAll(get(parent)));
          return names;
        }
      };

  private ServiceHook() {}

  /** Whether a call of a service's side effect is a durable step on this thread. */
  public static boolean isStep(String effect, boolean atMostOnce) {
    RunOfFormat run = currentRun();
    return run != null
        && (run.has(RecordedRule.SERVICE_STEPS)
            || run.recordsServiceCall(effect, atMostOnce, isOwnStep(run, effect)));
  }

  private static boolean isOwnStep(RunOfFormat run, String effect) {
    Object workflow = run.workflowObject();
    return workflow != null && STEP_NAMES.get(Twin.original(workflow.getClass())).contains(effect);
  }

  /**
   * Like {@link #isStep}, for a call with Kotlin's default arguments. If the lint was suppressed,
   * release 0.6.0 made such a call without recording it.
   */
  public static boolean isStepAfterDefaults(String effect, boolean atMostOnce) {
    RunOfFormat run = currentRun();
    return run != null
        && isStep(effect, atMostOnce)
        && (run.has(RecordedRule.DEFAULT_ARGUMENT_STEPS) || !run.hasSkipped(effect, atMostOnce));
  }

  /** Reports a call that every replica executes, if workflow code makes it. */
  public static void onPlainCall(String effect) {
    RunOfFormat run = currentRun();
    if (run != null) {
      run.report(
          "@SideEffect "
              + effect
              + " belongs to a service, so this edition 1 run calls it on every node and in every replay."
              + " New runs record the call as a step");
    }
  }

  private static @Nullable RunOfFormat currentRun() {
    return Workflow.isRunning()
            && !Workflow.isEffect()
            && Workflow.context() instanceof RunOfFormat run
        ? run
        : null;
  }
}

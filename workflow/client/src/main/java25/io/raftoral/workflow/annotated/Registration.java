package io.raftoral.workflow.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.base.EditionFeature;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassSource;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.scan.LostValues;
import io.raftoral.workflow.payload.Payloads;
import io.raftoral.workflow.weave.Effects;
import io.raftoral.workflow.weave.ServiceCalls;
import io.raftoral.workflow.weave.Twin;
import io.raftoral.workflow.weave.WovenClass;
import io.raftoral.workflow.wire.Format;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;

/**
 * Validates an annotated class, and creates its workflow type. The type runs the <em>woven</em>
 * class, whose bytecode is rewritten to record side effects and assignments to replicated fields;
 * see {@link Twin} and {@link AnnotatedCode}.
 */
public final class Registration {
  private Registration() {}

  /**
   * Returns the workflow type of a class.
   *
   * @param weave whether to weave a class that was not woven at build time
   * @param lint the policy for nondeterministic code
   * @param dependencies the constructor arguments, which all runs share unless they are {@link
   *     io.raftoral.workflow.PerRun}
   * @throws ConfigurationException listing all problems, if the class is not a valid workflow
   */
  public static WorkflowType<?, ?> of(
      Class<?> type, boolean weave, LintPolicy lint, Object... dependencies) {
    WorkflowClass workflow = WorkflowClass.of(type);
    Set<Type> payloads = PayloadChecks.check(workflow);
    RegistrationLint.check(type, lint);
    if (!weave && !type.isAnnotationPresent(WovenClass.class)) {
      throw new ConfigurationException(
          "workflow class "
              + type.getName()
              + " was not woven at build time, and weaving at registration is switched"
              + " off: run io.raftoral.workflow.weave.WeaveMain on its directory of classes after compiling"
              + " (docs/annotations.md), or remove weaveAtRegistration(false)");
    }
    Class<?> woven = Twin.of(type);
    Effects.check(woven);
    RegistrationLint.checkValues(type, payloads, lint);
    boolean checksWrites =
        EditionFeature.UNRECORDED_STATE_BLOCKS.isIn(
            type.getAnnotation(DistributedWorkflow.class).edition());
    WorkflowObject objects =
        new WorkflowObject(
            type, woven, dependencies, checksWrites ? RegistrationLint.ownedState(type) : Set.of());
    AnnotatedCode code = new AnnotatedCode(workflow, objects);
    WorkflowType<Object, Object> plain = workflow.plain(code);
    if (EditionFeature.WOVEN_SERVICE_CALLS.isIn(3)) {
      checkServices(type, dependencies);
    }
    return code.withQueries(plain);
  }

  private static void checkServices(Class<?> type, Object[] dependencies) {
    for (Method effect : ServiceCalls.check(type)) {
      checkResult(effect);
      Arrays.stream(dependencies)
          .filter(effect.getDeclaringClass()::isInstance)
          .forEach(
              service -> {
                checkOverrides(effect, service);
                RegistrationLint.checkResult(effect, service.getClass());
              });
    }
  }

  /** Rejects options on an implementation, because those of the declared type apply. */
  private static void checkOverrides(Method effect, Object service) {
    for (Class<?> each = service.getClass();
        each != null && effect.getDeclaringClass().isAssignableFrom(each);
        each = each.getSuperclass()) {
      SideEffectDefaults defaults = each.getAnnotation(SideEffectDefaults.class);
      boolean hasOtherDefaults =
          defaults != null
              && !defaults.equals(
                  effect.getDeclaringClass().getAnnotation(SideEffectDefaults.class));
      for (Method method : each.getDeclaredMethods()) {
        SideEffect options = method.getAnnotation(SideEffect.class);
        if (method.getName().equals(effect.getName())
            && Arrays.equals(method.getParameterTypes(), effect.getParameterTypes())
            && (hasOtherDefaults
                || options != null && !options.equals(effect.getAnnotation(SideEffect.class)))) {
          throw new ConfigurationException(
              String.format(
                  Locale.ROOT,
                  "the options of @SideEffect %s.%s would be ignored, because the workflow calls it through %s: move them there",
                  each.getSimpleName(),
                  effect.getName(),
                  effect.getDeclaringClass().getSimpleName()));
        }
      }
    }
  }

  private static void checkResult(Method effect) {
    Type result = effect.getGenericReturnType();
    // Only the service's class at run time binds a type variable.
    boolean isKnown =
        result instanceof Class<?> || effect.getDeclaringClass().getTypeParameters().length == 0;
    if (result == void.class || !isKnown) {
      return;
    }
    ClassIndex index = new ClassIndex(ClassSource.of(effect.getDeclaringClass().getClassLoader()));
    String unsupported = LostValues.problem(index, PlainValues.signature(result));
    String problem =
        unsupported == null ? Payloads.of(Format.NEWEST).roundTrip(result) : unsupported;
    if (!problem.isEmpty()) {
      throw new ConfigurationException(
          "the result of @SideEffect "
              + effect.getDeclaringClass().getSimpleName()
              + "."
              + effect.getName()
              + " does not survive a JSON round trip: "
              + problem);
    }
  }
}

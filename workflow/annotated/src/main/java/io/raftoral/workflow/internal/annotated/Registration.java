package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.lint.scan.LostValues;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.support.ClassSource;
import io.raftoral.workflow.internal.weave.Effects;
import io.raftoral.workflow.internal.weave.ServiceCalls;
import io.raftoral.workflow.internal.weave.Twin;
import io.raftoral.workflow.internal.weave.WovenClass;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Rule;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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
    Set<Type> payloads = RegistrationLint.checkPayloads(workflow, lint);
    RegistrationLint.check(type, lint);
    if (!weave && !type.isAnnotationPresent(WovenClass.class)) {
      throw new ConfigurationException(
          "workflow class "
              + type.getName()
              + " was not woven at build time, and weaving at registration is switched"
              + " off: run io.raftoral.workflow.weave.WeaveMain on its directory of classes after compiling"
              + " (docs/annotations.md), or remove weaveAtRegistration(false)");
    }
    if (Twin.isWovenInPart(type)) {
      String problem =
          "Another workflow class has woven "
              + type.getName()
              + " only in part, so side effects in its superclasses may run on every node. Register "
              + type.getName()
              + " first; if that adds a step, deploy it as a new version";
      RegistrationLint.report(type, Rule.IO, List.of(problem), lint);
    }
    Class<?> woven = Twin.of(type);
    Effects.check(woven);
    RegistrationLint.checkValues(type, payloads, lint);
    WorkflowObject objects =
        new WorkflowObject(type, woven, dependencies, RegistrationLint.ownedState(type));
    AnnotatedCode code = new AnnotatedCode(workflow, objects);
    WorkflowType<Object, Object> plain = workflow.plain(code);
    checkServices(type, dependencies, lint);
    return code.withQueries(plain);
  }

  private static void checkServices(Class<?> type, Object[] dependencies, LintPolicy policy) {
    List<String> lostResults = new ArrayList<>();
    List<String> ignoredOptions = new ArrayList<>();
    for (Method effect : ServiceCalls.check(type)) {
      checkResult(effect, lostResults);
      for (Object service : dependencies) {
        if (effect.getDeclaringClass().isInstance(service)) {
          checkOverrides(effect, service, ignoredOptions);
          RegistrationLint.checkResult(effect, service.getClass());
        }
      }
    }
    RegistrationLint.report(type, Rule.VALUE, lostResults, policy);
    RegistrationLint.report(type, Rule.IO, ignoredOptions, policy);
  }

  /** Finds options on an implementation, although those of the declared type apply. */
  private static void checkOverrides(Method effect, Object service, List<String> problems) {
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
          problems.add(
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

  private static void checkResult(Method effect, List<String> problems) {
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
      problems.add(
          "the result of @SideEffect "
              + effect.getDeclaringClass().getSimpleName()
              + "."
              + effect.getName()
              + " does not survive a JSON round trip: "
              + problem);
    }
  }
}

package io.raftoral.workflow.internal.weave;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.internal.bytecode.Annotated;
import io.raftoral.workflow.internal.bytecode.ClassIndex;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import io.raftoral.workflow.internal.support.ClassSource;
import java.lang.classfile.Annotation;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Combines a loaded method's {@link SideEffect} with the {@link SideEffectDefaults} of its class.
 */
final class MergedOptions {
  private MergedOptions() {}

  /** Returns the options that apply. Use only the attributes of the result, not its equality. */
  static SideEffect of(Method effect) {
    SideEffect own = effect.getAnnotation(SideEffect.class);
    SideEffectDefaults defaults =
        effect.getDeclaringClass().getAnnotation(SideEffectDefaults.class);
    if (defaults == null) {
      return own;
    }
    Map<String, Method> inherited = new HashMap<>();
    for (Method attribute : SideEffectDefaults.class.getDeclaredMethods()) {
      inherited.put(attribute.getName(), attribute);
    }
    inherited.keySet().removeAll(writtenElements(effect, false));
    inherited.keySet().removeAll(Set.of("notOn", "notExecutedOn"));
    return (SideEffect)
        Proxy.newProxyInstance(
            SideEffect.class.getClassLoader(),
            new Class<?>[] {SideEffect.class},
            (_, attribute, arguments) -> {
              Method fromClass = inherited.get(attribute.getName());
              return fromClass == null
                  ? attribute.invoke(own, arguments)
                  : fromClass.invoke(defaults);
            });
  }

  /** Returns the exceptions that the method and its class list, apart from the policy's. */
  static List<Class<? extends Throwable>> exceptions(
      Method effect,
      Function<SideEffect, Class<? extends Throwable>[]> ofMethod,
      Function<SideEffectDefaults, Class<? extends Throwable>[]> ofClass) {
    List<Class<? extends Throwable>> listed =
        new ArrayList<>(List.of(ofMethod.apply(effect.getAnnotation(SideEffect.class))));
    SideEffectDefaults defaults =
        effect.getDeclaringClass().getAnnotation(SideEffectDefaults.class);
    if (defaults != null) {
      listed.addAll(List.of(ofClass.apply(defaults)));
    }
    return List.copyOf(listed);
  }

  /** Returns the names of the options that the method or its class states. */
  static Set<String> stated(Method effect) {
    return writtenElements(effect, true);
  }

  /** Reads the class file, because reflection cannot tell an omitted attribute from its default. */
  private static Set<String> writtenElements(Method effect, boolean withDefaults) {
    Class<?> owner = effect.getDeclaringClass();
    String name = ApplicationFrames.withOriginalNames(owner.getName());
    MethodType type = MethodType.methodType(effect.getReturnType(), effect.getParameterTypes());
    ClassIndex index = new ClassIndex(ClassSource.of(owner.getClassLoader()));
    ClassIndex.Declared declared =
        index.resolve(
            name.replace('.', '/'),
            effect.getName(),
            ApplicationFrames.withOriginalNames(type.toMethodDescriptorString()));
    Annotation written =
        declared == null
            ? null
            : Annotated.sideEffect(
                withDefaults ? index.lineage(declared.owner()) : List.of(), declared.method());
    if (written == null) {
      throw new ConfigurationException(
          withDefaults
              ? "the default options of side effects need the class file of "
                  + name
                  + ", which its class loader does not provide"
              : "@SideEffectDefaults needs the class file of "
                  + name
                  + ", which its class loader does not provide: set the options on each method");
    }
    return written.elements().stream()
        .map(each -> each.name().stringValue())
        .collect(Collectors.toSet());
  }
}

package io.raftoral.workflow.weave;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.base.ApplicationFrames;
import io.raftoral.workflow.bytecode.Annotated;
import io.raftoral.workflow.bytecode.ClassIndex;
import io.raftoral.workflow.bytecode.ClassSource;
import java.lang.classfile.Annotation;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;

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
    asWritten(effect).elements().forEach(each -> inherited.remove(each.name().stringValue()));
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

  /** Reads the class file, because reflection cannot tell an omitted attribute from its default. */
  private static Annotation asWritten(Method effect) {
    Class<?> owner = effect.getDeclaringClass();
    String name = ApplicationFrames.withOriginalNames(owner.getName());
    MethodType type = MethodType.methodType(effect.getReturnType(), effect.getParameterTypes());
    ClassIndex.Declared declared =
        new ClassIndex(ClassSource.of(owner.getClassLoader()))
            .resolve(
                name.replace('.', '/'),
                effect.getName(),
                ApplicationFrames.withOriginalNames(type.toMethodDescriptorString()));
    Annotation written = declared == null ? null : Annotated.find(declared.method(), "SideEffect");
    if (written == null) {
      throw new ConfigurationException(
          "@SideEffectDefaults needs the class file of "
              + name
              + ", which its class loader does not provide: set the options on each method");
    }
    return written;
  }
}

package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.TaskBody;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.TypeRef;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Adapts one {@link TaskHandler} method to a task type and its body. */
final class TaskMethod implements TaskBody<@Nullable Object, @Nullable Object> {
  private final Object bean;
  private final String description;
  private final Method invocable;
  private final Class<?>[] parameters;
  private final TaskType<@Nullable Object, @Nullable Object> type;

  /**
   * Validates a method.
   *
   * @param targetClass the bean's class behind any proxy
   * @throws ConfigurationException if the method cannot handle a task
   */
  TaskMethod(String task, Object bean, Class<?> targetClass, Method method) {
    this.bean = bean;
    description = "@TaskHandler " + ClassUtils.getQualifiedMethodName(method, targetClass);
    parameters = method.getParameterTypes();
    List<Type> inputs =
        Arrays.stream(method.getGenericParameterTypes())
            .filter(each -> each != EffectContext.class)
            .toList();
    if (inputs.size() > 1) {
      throw invalid(
          "has "
              + inputs.size()
              + " input parameters, but a task has one input: combine them in a record");
    }
    if (isAsynchronous(method.getReturnType())) {
      throw invalid(
          "returns "
              + method.getReturnType().getSimpleName()
              + ": wait for the result, and return the value");
    }
    if (AopUtils.isCglibProxy(bean) && Modifier.isFinal(method.getModifiers())) {
      throw invalid("is final, so the bean's proxy cannot delegate to it: remove the modifier");
    }
    try {
      invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
      // A handler without an input parameter ignores whatever input the workflow passes.
      type =
          TaskType.of(
              task,
              resolve(inputs.isEmpty() ? Object.class : inputs.getFirst(), targetClass),
              resolve(method.getGenericReturnType(), targetClass));
    } catch (IllegalStateException | ConfigurationException rejected) {
      throw new ConfigurationException(description + ": " + rejected.getMessage(), rejected);
    }
    ReflectionUtils.makeAccessible(invocable);
  }

  private static boolean isAsynchronous(Class<?> result) {
    return Future.class.isAssignableFrom(result)
        || CompletionStage.class.isAssignableFrom(result)
        || ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null;
  }

  private static TypeRef<@Nullable Object> resolve(Type declared, Class<?> targetClass) {
    return TypeRef.of(
        declared == void.class
            ? Void.class
            : GenericTypeResolver.resolveType(declared, targetClass));
  }

  private ConfigurationException invalid(String problem) {
    return new ConfigurationException(description + " " + problem);
  }

  TaskType<@Nullable Object, @Nullable Object> type() {
    return type;
  }

  @Override
  public @Nullable Object run(@Nullable Object input, EffectContext effect) throws Exception {
    @Nullable Object[] arguments = new Object[parameters.length];
    for (int i = 0; i < parameters.length; i++) {
      arguments[i] = parameters[i] == EffectContext.class ? effect : input;
    }
    try {
      return invocable.invoke(bean, arguments);
    } catch (InvocationTargetException thrown) {
      // Retry policies match the handler's own exception type.
      ReflectionUtils.rethrowException(thrown.getTargetException());
      throw thrown;
    }
  }

  @Override
  public String toString() {
    return description;
  }
}

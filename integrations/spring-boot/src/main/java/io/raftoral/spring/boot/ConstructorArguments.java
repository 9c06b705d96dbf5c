package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.PerRun;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.annotation.AutowiredAnnotationBeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;

/**
 * Resolves the constructor arguments of workflow classes by Spring's injection rules. Raftoral
 * creates one workflow object per run and replica. All share the same arguments, except for
 * prototype beans and those that a customizer replaces with a {@link PerRun}.
 */
final class ConstructorArguments {
  private static final Set<String> INJECTION_ANNOTATIONS =
      Set.of(
          "org.springframework.beans.factory.annotation.Autowired",
          "org.springframework.beans.factory.annotation.Value",
          "jakarta.inject.Inject",
          "jakarta.annotation.Resource");

  private final ConfigurableListableBeanFactory beans;

  ConstructorArguments(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  /**
   * The arguments for a workflow class.
   *
   * @throws ConfigurationException if it uses field or method injection
   * @throws org.springframework.beans.BeansException if there is no bean for a parameter
   */
  Object[] of(Class<?> workflow) {
    refuseInjection(workflow);
    Constructor<?> constructor = constructor(workflow);
    Object[] arguments = new Object[constructor.getParameterCount()];
    for (int i = 0; i < arguments.length; i++) {
      DependencyDescriptor parameter =
          new DependencyDescriptor(new MethodParameter(constructor, i), true);
      Set<String> names = new LinkedHashSet<>();
      Object dependency = beans.resolveDependency(parameter, workflow.getName(), names, null);
      if (dependency == null) {
        throw new ConfigurationException(
            "workflow class "
                + workflow.getName()
                + ": there is no bean for parameter "
                + (i + 1)
                + " of its constructor; use ObjectProvider<"
                + constructor.getParameterTypes()[i].getSimpleName()
                + "> if the bean is optional");
      }
      boolean isPrototype =
          names.size() == 1
              && names.stream()
                  .allMatch(each -> beans.containsBean(each) && beans.isPrototype(each));
      Class<?> type = constructor.getParameterTypes()[i];
      arguments[i] =
          isPrototype
              ? perRun(
                  type,
                  () ->
                      customize(
                          workflow,
                          type,
                          Objects.requireNonNull(
                              beans.resolveDependency(parameter, workflow.getName()))))
              : customize(workflow, type, dependency);
    }
    return arguments;
  }

  private static <T> PerRun<T> perRun(Class<T> type, Supplier<?> source) {
    return new PerRun<>(
        type,
        () -> {
          Object argument = source.get();
          return type.cast(
              argument instanceof PerRun<?> nested ? nested.supplier().get() : argument);
        });
  }

  /** Applies the argument customizers. Those after a {@link PerRun} see each of its objects. */
  private Object customize(Class<?> workflow, Class<?> parameter, Object bean) {
    Class<?> boxed = ClassUtils.resolvePrimitiveIfNecessary(parameter);
    Object argument = bean;
    for (WorkflowArgumentCustomizer each :
        beans.getBeanProvider(WorkflowArgumentCustomizer.class).orderedStream().toList()) {
      argument =
          argument instanceof PerRun<?> source
              ? perRun(boxed, () -> each.customize(workflow, parameter, source.supplier().get()))
              : each.customize(workflow, parameter, argument);
    }
    return argument instanceof PerRun<?> source ? perRun(boxed, source.supplier()) : argument;
  }

  private static Constructor<?> constructor(Class<?> workflow) {
    AutowiredAnnotationBeanPostProcessor rules = new AutowiredAnnotationBeanPostProcessor();
    Constructor<?> @Nullable [] candidates =
        rules.determineCandidateConstructors(workflow, workflow.getName());
    return candidates != null && candidates.length == 1
        ? candidates[0]
        : BeanUtils.getResolvableConstructor(workflow);
  }

  /** Rejects field and method injection, which would leave nulls until a run fails on them. */
  private static void refuseInjection(Class<?> workflow) {
    List<String> problems = new ArrayList<>();
    for (Class<?> each = workflow;
        each != null && each != Object.class;
        each = each.getSuperclass()) {
      for (Field field : each.getDeclaredFields()) {
        if (isInjected(field)) {
          problems.add(
              "field "
                  + field.getName()
                  + ": inject a "
                  + field.getType().getSimpleName()
                  + " through the constructor");
        }
      }
      for (Method method : each.getDeclaredMethods()) {
        if (isInjected(method)) {
          problems.add(
              "method " + method.getName() + ": inject its arguments through the constructor");
        }
      }
    }
    if (!problems.isEmpty()) {
      throw new ConfigurationException(
          "workflow class "
              + workflow.getName()
              + " is not a bean, and supports only"
              + " constructor injection:\n  - "
              + String.join("\n  - ", problems));
    }
  }

  private static boolean isInjected(AnnotatedElement member) {
    return MergedAnnotations.from(member).stream()
        .anyMatch(each -> INJECTION_ANNOTATIONS.contains(each.getType().getName()));
  }
}

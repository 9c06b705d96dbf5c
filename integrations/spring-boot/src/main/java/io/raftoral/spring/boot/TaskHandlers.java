package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Worker;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;

/**
 * The application's {@link TaskHandler} methods, for registration on a worker of a real or a
 * simulated cluster.
 */
public final class TaskHandlers {
  private static final Logger LOG = LoggerFactory.getLogger(TaskHandlers.class);

  private final ConfigurableListableBeanFactory beans;

  TaskHandlers(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  /**
   * Registers all handlers on a worker, creating their beans if they are lazy.
   *
   * @return the sorted names of their tasks; empty if the application has no handlers
   * @throws ConfigurationException if a method is invalid, or two methods handle the same task
   */
  public List<String> registerOn(Worker.Builder worker) {
    Map<String, TaskMethod> methods = find();
    methods.values().forEach(method -> worker.handle(method.type(), method));
    return List.copyOf(methods.keySet());
  }

  /** Returns whether the application has no handlers. */
  public boolean isEmpty() {
    return find().isEmpty();
  }

  private Map<String, TaskMethod> find() {
    Map<String, TaskMethod> methods = new TreeMap<>();
    for (String name : beans.getBeanNamesForType(Object.class)) {
      Class<?> target = ScopedProxyUtils.isScopedTarget(name) ? null : targetClass(name);
      if (target == null || annotatedMethods(target).isEmpty()) {
        continue;
      }
      Object bean = beans.getBean(name);
      annotatedMethods(target)
          .forEach((method, annotation) -> {
            TaskMethod handler = new TaskMethod(annotation.value(), bean, target, method);
            TaskMethod existingHandler = methods.putIfAbsent(annotation.value(), handler);
            if (existingHandler != null) {
              throw new ConfigurationException(
                  "task "
                      + annotation.value()
                      + " has two handlers, "
                      + existingHandler
                      + " and "
                      + handler
                      + ": remove one");
            }
          });
    }
    return methods;
  }

  private @Nullable Class<?> targetClass(String name) {
    Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
    Object singleton = beans.getSingleton(name);
    // Spring does not record the target of a proxy that the application created itself.
    if (type != null && singleton != null && type.isInstance(singleton)) {
      type = AopProxyUtils.ultimateTargetClass(singleton);
    }
    return type == null ? null : ClassUtils.getUserClass(type);
  }

  private static Map<Method, TaskHandler> annotatedMethods(Class<?> type) {
    if (!AnnotationUtils.isCandidateClass(type, TaskHandler.class)) {
      return Map.of();
    }
    try {
      return MethodIntrospector.selectMethods(
          type,
          (MethodIntrospector.MetadataLookup<TaskHandler>)
              method -> AnnotatedElementUtils.findMergedAnnotation(method, TaskHandler.class));
    } catch (IllegalStateException | LinkageError unresolvable) {
      // A library's bean may have methods whose optional dependencies are missing. That must not
      // stop the application.
      LOG.debug("Cannot inspect {} for @TaskHandler methods", type.getName(), unresolvable);
      return Map.of();
    }
  }
}

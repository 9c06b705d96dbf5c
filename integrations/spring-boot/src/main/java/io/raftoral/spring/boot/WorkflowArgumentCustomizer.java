package io.raftoral.spring.boot;

/**
 * A callback bean that can replace the beans that are injected into the constructors of workflow
 * classes, for example with workflow-aware wrappers. Any number of beans may implement it. The rest
 * of the application still receives the original beans.
 */
@FunctionalInterface
public interface WorkflowArgumentCustomizer {
  /**
   * Returns the object to inject into a workflow class: either the bean itself or a replacement of
   * the parameter's type.
   *
   * @param workflow the workflow class
   * @param parameter the declared type of the constructor parameter
   * @param bean the bean that Spring resolved for the parameter
   * @throws io.raftoral.workflow.ConfigurationException if workflows cannot use this bean and the
   *     constructor must declare another type
   */
  Object customize(Class<?> workflow, Class<?> parameter, Object bean);
}

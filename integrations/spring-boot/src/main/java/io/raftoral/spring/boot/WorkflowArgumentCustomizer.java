package io.raftoral.spring.boot;

/**
 * Changes what constructors of workflow classes are given, for beans that have to know that a workflow uses them. Any number of beans may
 * implement it; the application itself is given what it always was.
 */
@FunctionalInterface
public interface WorkflowArgumentCustomizer {
  /**
   * What a workflow class gets in place of a bean: another object of the parameter's type, or the bean itself.
   *
   * @param workflow the class
   * @param parameter the type that its constructor declares
   * @param bean as Spring has found it
   * @throws io.raftoral.workflow.ConfigurationException if the workflow has to ask for something else
   */
  Object customize(Class<?> workflow, Class<?> parameter, Object bean);
}

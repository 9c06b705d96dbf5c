package io.raftoral.spring.boot.test;

import org.springframework.boot.test.context.filter.annotation.StandardAnnotationCustomizableTypeExcludeFilter;

/** Leaves out the application's components, as {@link WorkflowTest} says. Made by Spring. */
final class WorkflowTypeExcludeFilter extends StandardAnnotationCustomizableTypeExcludeFilter<WorkflowTest> {
  WorkflowTypeExcludeFilter(Class<?> testClass) {
    super(testClass);
  }
}

package io.raftoral.spring.boot.test;

import org.springframework.boot.test.context.filter.annotation.StandardAnnotationCustomizableTypeExcludeFilter;

/**
 * Excludes the application's components from scanning, according to the filters of {@link
 * WorkflowTest}. Spring instantiates this class by reflection.
 */
final class WorkflowTypeExcludeFilter
    extends StandardAnnotationCustomizableTypeExcludeFilter<WorkflowTest> {
  WorkflowTypeExcludeFilter(Class<?> testClass) {
    super(testClass);
  }
}

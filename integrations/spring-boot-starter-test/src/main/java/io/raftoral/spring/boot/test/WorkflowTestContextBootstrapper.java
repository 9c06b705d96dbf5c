package io.raftoral.spring.boot.test;

import org.springframework.boot.test.autoconfigure.TestSliceTestContextBootstrapper;

/** Finds the application, and the properties of {@link WorkflowTest}. */
final class WorkflowTestContextBootstrapper extends TestSliceTestContextBootstrapper<WorkflowTest> {}

package io.raftoral.spring.boot.test;

import org.springframework.boot.test.autoconfigure.TestSliceTestContextBootstrapper;

/**
 * Bootstraps the Spring test context of a {@link WorkflowTest}: finds the application's
 * configuration class and applies the annotation's properties.
 */
final class WorkflowTestContextBootstrapper
    extends TestSliceTestContextBootstrapper<WorkflowTest> {}

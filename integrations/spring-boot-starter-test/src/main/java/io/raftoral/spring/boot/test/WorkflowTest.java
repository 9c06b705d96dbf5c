package io.raftoral.spring.boot.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.autoconfigure.OverrideAutoConfiguration;
import org.springframework.boot.test.context.filter.annotation.TypeExcludeFilters;
import org.springframework.context.annotation.ComponentScan.Filter;
import org.springframework.core.annotation.AliasFor;
import org.springframework.test.context.BootstrapWith;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * Annotates a test slice that loads only the application's workflows, a single node and its client.
 * The node is configured as by {@link AutoConfigureRaftoral}.
 *
 * <p>The application's other beans are not loaded. Supply the constructor dependencies of workflows
 * with {@code @MockitoBean}, {@code @Import} or {@link #includeFilters}.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@BootstrapWith(WorkflowTestContextBootstrapper.class)
@ExtendWith(SpringExtension.class)
@OverrideAutoConfiguration(enabled = false)
@TypeExcludeFilters(WorkflowTypeExcludeFilter.class)
@AutoConfigureRaftoral
@ImportAutoConfiguration
public @interface WorkflowTest {
  /** Properties to add to the Spring environment, in the form {@code name=value}. */
  String[] properties() default {};

  /** Whether to exclude the application's components unless an include filter matches them. */
  boolean useDefaultFilters() default true;

  /** Filters that select components to load although the slice would exclude them. */
  Filter[] includeFilters() default {};

  /** Filters that select components to exclude from the application context. */
  Filter[] excludeFilters() default {};

  /**
   * Whether all runs of the test node are terminated and deleted before each test, so that tests
   * can reuse workflow IDs. Schedules and queues stay.
   */
  @AliasFor(annotation = AutoConfigureRaftoral.class)
  boolean resetRuns() default true;

  /**
   * Whether a {@code SimulatedCluster} parameter gets the workflow and client interceptor beans, as
   * the node does.
   */
  @AliasFor(annotation = AutoConfigureRaftoral.class)
  boolean simulateInterceptors() default true;

  /**
   * Whether a parameter of type {@code SimulatedCluster.Builder} receives the builder of the
   * application's simulated cluster, to which a test can add a fault plan. A jqwik property with
   * such a parameter also gets the beans of its class injected.
   */
  @AliasFor(annotation = AutoConfigureRaftoral.class)
  boolean injectBuilder() default false;
}

package io.raftoral.spring.boot.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Configures a single-node cluster for a {@code @SpringBootTest}. The node uses a free port and its
 * own data directory, and ignores the application's properties for peers, addresses and
 * certificates.
 *
 * <p>A test method may also declare a parameter of type {@link
 * io.raftoral.simulation.junit.SimulatedCluster}. It receives a three-node cluster that runs in
 * virtual time with the application's workflows, beans, queues and schedules. During the test, the
 * application's client and outbox use that cluster instead of the node. See also {@link
 * #injectBuilder}.
 *
 * <p>The node has no TLS, so it ignores {@code raftoral.access-file}, unless the application has a
 * {@code NodeBuilderCustomizer} and no SSL bundle. The JSON Lines export uses a temporary
 * directory, unless the test's own properties, resources or {@code @ActiveProfiles} file set a
 * location. The JDBC export writes to the test's {@code DataSource}, if there is one. {@code
 * HistoryExporter} beans stay active.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith({RunReset.class, SimulatedClusterParameter.class})
public @interface AutoConfigureRaftoral {
  /**
   * Whether all runs of the test node are terminated and deleted before each test, so that tests
   * can reuse workflow IDs. Schedules and queues stay.
   */
  boolean resetRuns() default true;

  /**
   * Whether a {@code SimulatedCluster} parameter gets the workflow and client interceptor beans, as
   * the node does.
   */
  boolean simulateInterceptors() default true;

  /**
   * Whether a parameter of type {@code SimulatedCluster.Builder} receives the builder of the
   * application's simulated cluster, to which a test can add a fault plan. A jqwik property with
   * such a parameter also gets the beans of its class injected.
   */
  boolean injectBuilder() default false;
}

package io.raftoral.spring.boot;

import io.micrometer.observation.ObservationRegistry;
import io.raftoral.workflow.tracing.RaftoralTraces;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Auto-configures tracing of workflows through the application's {@link ObservationRegistry}. */
@AutoConfiguration(
    afterName =
        "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration")
@ConditionalOnClass(ObservationRegistry.class)
@ConditionalOnBean(ObservationRegistry.class)
@ConditionalOnBooleanProperty(name = "raftoral.enabled", matchIfMissing = true)
public final class RaftoralTracingAutoConfiguration {

  /** Nodes and clients pick up this bean as an interceptor. */
  @Bean
  @ConditionalOnMissingBean
  RaftoralTraces raftoralTraces(ObservationRegistry registry) {
    return new RaftoralTraces(registry);
  }
}

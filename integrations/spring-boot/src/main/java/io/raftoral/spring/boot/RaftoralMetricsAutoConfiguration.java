package io.raftoral.spring.boot;

import io.micrometer.core.instrument.MeterRegistry;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configures the node's metrics, which are bound to the application's meter registry once the
 * node has started.
 */
@AutoConfiguration(
    after = RaftoralAutoConfiguration.class,
    afterName =
        "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration")
@ConditionalOnClass(MeterRegistry.class)
@ConditionalOnBean({MeterRegistry.class, NodeLifecycle.class})
public final class RaftoralMetricsAutoConfiguration {

  @Bean
  Binding raftoralMetrics(NodeLifecycle node, MeterRegistry registry) {
    return new Binding(node, registry);
  }

  /** Binds the meters once the node is running. They stay registered until the process exits. */
  static final class Binding implements SmartLifecycle {
    private final NodeLifecycle node;
    private final MeterRegistry registry;
    private volatile boolean running;

    Binding(NodeLifecycle node, MeterRegistry registry) {
      this.node = node;
      this.registry = registry;
    }

    @Override
    public void start() {
      new RaftoralMetrics(node.node()).bindTo(registry);
      running = true;
    }

    @Override
    public void stop() {
      running = false;
    }

    @Override
    public boolean isRunning() {
      return running;
    }

    @Override
    public int getPhase() {
      return NodeLifecycle.PHASE + 1;
    }
  }
}

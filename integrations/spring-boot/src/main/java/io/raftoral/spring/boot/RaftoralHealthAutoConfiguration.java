package io.raftoral.spring.boot;

import io.raftoral.workflow.RaftoralNode;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Auto-configures the node's health indicator, and includes the node or worker in the application's
 * readiness and liveness probes.
 */
@AutoConfiguration(
    after = {RaftoralAutoConfiguration.class, ApplicationAvailabilityAutoConfiguration.class},
    beforeName = {
      "org.springframework.boot.health.autoconfigure.application.AvailabilityHealthContributorAutoConfiguration",
      "org.springframework.boot.health.autoconfigure.actuate.endpoint.AvailabilityProbesAutoConfiguration"
    })
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnEnabledHealthIndicator("raftoral")
public final class RaftoralHealthAutoConfiguration {

  @Bean
  @ConditionalOnBean(RaftoralNode.class)
  @ConditionalOnMissingBean(name = "raftoralHealthIndicator")
  RaftoralHealthIndicator raftoralHealthIndicator(
      RaftoralNode node, ObjectProvider<HealthProblems> others) {
    return new RaftoralHealthIndicator(node, others);
  }

  @Bean
  @ConditionalOnBean({ApplicationAvailability.class, RaftoralNode.class})
  @ConditionalOnMissingBean(name = "readinessStateHealthIndicator")
  NodeReadiness readinessStateHealthIndicator(
      ApplicationAvailability availability, RaftoralNode node, RaftoralProperties properties) {
    return new NodeReadiness(availability, node, properties.health().maxApplyLag());
  }

  @Bean
  @ConditionalOnBean({ApplicationAvailability.class, RaftoralNode.class})
  @ConditionalOnMissingBean(name = "livenessStateHealthIndicator")
  NodeLiveness livenessStateHealthIndicator(
      ApplicationAvailability availability, RaftoralNode node) {
    return new NodeLiveness(availability, node);
  }

  /** Configuration for client mode. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnProperty(name = "raftoral.mode", havingValue = "client")
  static class ClientHealthConfiguration {
    @Bean
    @ConditionalOnBean({ApplicationAvailability.class, WorkerLifecycle.class})
    @ConditionalOnMissingBean(name = "readinessStateHealthIndicator", value = RaftoralNode.class)
    WorkerReadiness readinessStateHealthIndicator(
        ApplicationAvailability availability, WorkerLifecycle worker) {
      return new WorkerReadiness(availability, worker);
    }
  }
}

package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.RaftoralNode;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

/**
 * Shows the node in {@code /actuator/health}: down if it cannot execute workflows, degraded if it
 * has any other problem.
 */
final class RaftoralHealthIndicator extends AbstractHealthIndicator {
  /**
   * Boot ignores a status that it does not know when it aggregates, so the application as a whole
   * stays up.
   */
  private static final Status DEGRADED = new Status("DEGRADED");

  private final RaftoralNode node;
  private final Iterable<HealthProblems> others;

  RaftoralHealthIndicator(RaftoralNode node, Iterable<HealthProblems> others) {
    super("Raftoral health check failed");
    this.node = node;
    this.others = others;
  }

  @Override
  protected void doHealthCheck(Health.Builder builder) {
    NodeHealth health = node.health();
    String failure = health.failure();
    String leader = health.leader();
    Map<String, String> problems = new TreeMap<>();
    health.problems().forEach(problem -> problems.put(problem.kind(), problem.message()));
    others.forEach(each -> problems.putAll(each.problems()));
    builder.status(!health.available() ? Status.DOWN : problems.isEmpty() ? Status.UP : DEGRADED);
    if (failure != null) {
      builder.withDetail("failure", failure);
    }
    if (!problems.isEmpty()) {
      builder.withDetail("problems", problems);
    }
    builder
        .withDetail("role", health.leads() ? "leader" : "follower")
        .withDetail("leader", leader == null ? "none" : leader)
        .withDetail("term", health.term())
        .withDetail("appliedIndex", health.appliedIndex())
        .withDetail("applyLag", health.applyLag())
        .withDetail("openRuns", health.openRuns())
        .withDetail("blockedRuns", health.blockedRuns())
        .withDetail("stuckRuns", health.stuckRuns());
  }
}

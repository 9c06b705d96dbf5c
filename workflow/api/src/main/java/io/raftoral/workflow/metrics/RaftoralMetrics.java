package io.raftoral.workflow.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.internal.spi.Providers;

/**
 * Binds a node's metrics to a Micrometer registry: {@code new
 * RaftoralMetrics(node).bindTo(registry)}. Every meter has the tags {@code cluster} and {@code
 * node}. Measurements are cached for half a second, so that the values of one scrape are
 * consistent.
 */
public final class RaftoralMetrics implements MeterBinder {
  private final MeterBinder meters;

  /**
   * Creates the metrics of one node.
   *
   * @throws IllegalArgumentException if the node was not created by {@code
   *     Raftoral.node(...).start()}
   */
  public RaftoralMetrics(RaftoralNode node) {
    meters = Providers.nodes().meters(node);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    meters.bindTo(registry);
  }
}

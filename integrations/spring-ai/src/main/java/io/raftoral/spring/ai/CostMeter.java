package io.raftoral.spring.ai;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.raftoral.agents.ModelAnswer;
import java.util.function.Consumer;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Meters the cost of model calls, for which OpenTelemetry defines no metric. The registry is
 * resolved lazily, because other meters depend on the node.
 */
final class CostMeter implements Consumer<ModelAnswer> {
  static final String NAME = "raftoral.ai.cost";

  private final ObjectProvider<MeterRegistry> registry;

  CostMeter(ObjectProvider<MeterRegistry> registry) {
    this.registry = registry;
  }

  @Override
  public void accept(ModelAnswer answer) {
    ModelAnswer.Cost cost = answer.cost();
    if (cost != null) {
      registry.ifAvailable(meters ->
          Counter.builder(NAME)
              .description("Cost of model calls made by workflows")
              .tag("gen_ai.response.model", answer.model())
              .tag("currency", cost.currency())
              .register(meters)
              .increment(cost.amount().doubleValue()));
    }
  }
}

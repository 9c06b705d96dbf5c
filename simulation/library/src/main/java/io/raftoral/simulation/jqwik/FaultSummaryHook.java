package io.raftoral.simulation.jqwik;

import io.raftoral.simulation.faults.FaultSummary;
import io.raftoral.simulation.junit.FaultPlan;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** Reports what the plans of a passing property struck. jqwik loads it as a service. */
public final class FaultSummaryHook implements AroundPropertyHook {
  /** For the service loader. */
  public FaultSummaryHook() {}

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  @Override
  public boolean appliesTo(Optional<AnnotatedElement> element) {
    return element.orElse(null) instanceof Method property
        && List.of(property.getParameterTypes()).contains(FaultPlan.class);
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) throws Exception {
    FaultSummary summary = new FaultSummary();
    PropertyExecutionResult result = summary.collect(property::execute);
    if (result.status() == PropertyExecutionResult.Status.SUCCESSFUL && !summary.isEmpty()) {
      context.reporter().publishValue("[" + context.extendedLabel() + "] faults", "" + summary);
    }
    return result;
  }
}

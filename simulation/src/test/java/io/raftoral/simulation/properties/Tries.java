package io.raftoral.simulation.properties;

import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Sets the number of tries from {@code -Draftoral.tries=N} (default 100). An expensive property
 * that declares its own number is scaled by the same factor. With the system property, each run
 * uses a random seed; without it, as in the build, the seed is fixed.
 */
final class Tries implements AroundPropertyHook {
  private static final String TRIES = "raftoral.tries";
  private static final int DEFAULT_TRIES = 100;

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext property, PropertyExecutor execution) {
    if (System.getProperty(TRIES) == null) {
      property.attributes().setSeed("1");
    }
    long requestedTries = Integer.getInteger(TRIES, DEFAULT_TRIES);
    long tries =
        property.attributes().tries().orElse(DEFAULT_TRIES) * requestedTries / DEFAULT_TRIES;
    property.attributes().setTries(Math.clamp(tries, 1, Integer.MAX_VALUE));
    return execution.execute();
  }

  /** Applies the hook to every property of the annotated class. */
  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.DIRECT_DESCENDANTS;
  }
}

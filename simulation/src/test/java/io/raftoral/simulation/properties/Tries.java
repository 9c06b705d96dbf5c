package io.raftoral.simulation.properties;

import java.util.List;
import java.util.concurrent.TimeUnit;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;

/**
 * Sets the number of tries from {@code -Draftoral.tries=N} (default 100). An expensive property
 * that declares its own number is scaled by the same factor. With the system property, each run
 * uses a random seed; without it, as in the build, the seed is fixed. A slow property prints its
 * progress.
 */
final class Tries implements AroundPropertyHook, AroundTryHook {
  private static final String TRIES = "raftoral.tries";
  private static final int DEFAULT_TRIES = 100;
  private static final long PROGRESS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

  private long finishedTries;
  private long lastOutputNanos;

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
    finishedTries = 0;
    lastOutputNanos = System.nanoTime();
    return execution.execute();
  }

  @Override
  public TryExecutionResult aroundTry(
      TryLifecycleContext context, TryExecutor execution, List<Object> parameters) {
    TryExecutionResult result = execution.execute(parameters);
    finishedTries++;
    if (System.nanoTime() - lastOutputNanos > PROGRESS_INTERVAL_NANOS) {
      lastOutputNanos = System.nanoTime();
      System.out.println(
          context.targetMethod().getName() + ": " + finishedTries + " clusters so far");
    }
    return result;
  }

  /** Applies the hook to every property of the annotated class. */
  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.DIRECT_DESCENDANTS;
  }
}

package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.SimRuntime;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * A dependency that lives in a process's memory, such as a cache or a singleton bean. Each
 * simulated node gets its own instance, and a new one after every crash. An ordinary dependency is
 * shared by all nodes and survives crashes, like a remote service.
 *
 * <pre>{@code
 * ProcessLocal<Carts> carts = ProcessLocal.of(Carts::new);
 * VirtualCluster.of(3).register(Checkout.class, carts, bank).register(Refund.class, carts)
 * }</pre>
 *
 * <p>Pass it to {@code register} or {@code deploy} in place of a constructor argument. Workflows
 * that get the same {@code ProcessLocal} share one instance in each process.
 *
 * @param <T> the dependency's type
 */
public final class ProcessLocal<T> {
  private final Supplier<? extends T> factory;

  private ProcessLocal(Supplier<? extends T> factory) {
    this.factory = factory;
  }

  /**
   * Returns a dependency whose instances the factory creates. Registration also calls the factory,
   * to check the workflow's constructor.
   */
  public static <T> ProcessLocal<T> of(Supplier<? extends T> factory) {
    return new ProcessLocal<>(Objects.requireNonNull(factory, "factory"));
  }

  /**
   * Returns the instance of the node or worker that executes the calling side effect or task. Use
   * it where there is no constructor, as in the plain API.
   *
   * @throws IllegalStateException if the caller is not a side effect or task of a simulated cluster
   */
  public T get() {
    SimRuntime process = SimRuntime.ofEffect();
    if (process == null) {
      throw new IllegalStateException(
          "only a simulated node or worker has an instance of a ProcessLocal: call get() in a side"
              + " effect or task, outside of SimulatedCall");
    }
    return in(process);
  }

  @SuppressWarnings("unchecked") // only this method stores a value under this key
  T in(SimRuntime process) {
    Object instance = process.memory().get(this);
    if (instance == null) {
      // Not computeIfAbsent, because the factory may get another ProcessLocal.
      instance = create();
      process.memory().put(this, instance);
    }
    return (T) instance;
  }

  T create() {
    return Objects.requireNonNull(factory.get(), "the factory of a ProcessLocal returned null");
  }
}

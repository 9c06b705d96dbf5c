package io.raftoral.spring.boot.test;

import io.raftoral.simulation.junit.SimulatedCluster;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.LifecycleContext;
import net.jqwik.api.lifecycle.ParameterResolutionContext;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.lifecycle.ResolveParameterHook;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;
import org.springframework.test.context.TestContextManager;

/**
 * Connects jqwik, which ignores JUnit's extensions, to the Spring context of a test class with
 * {@link AutoConfigureRaftoral#injectBuilder}. Only jqwik loads the hook. It is nested because a
 * service must be public, but is not API.
 */
final class JqwikSupport {
  /** Runs the hook before the test's {@code BeforeProperty} and {@code BeforeTry} methods. */
  private static final int PROXIMITY = -20;

  private JqwikSupport() {}

  /** Injects a property's beans, and resolves its {@link SimulatedCluster.Builder} parameter. */
  public static final class Hook
      implements AroundPropertyHook, AroundTryHook, ResolveParameterHook {
    /** For the service loader. */
    public Hook() {}

    @Override
    public PropagationMode propagateTo() {
      return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public int aroundPropertyProximity() {
      return PROXIMITY;
    }

    @Override
    public int aroundTryProximity() {
      return PROXIMITY;
    }

    @Override
    public PropertyExecutionResult aroundProperty(
        PropertyLifecycleContext context, PropertyExecutor property) throws Exception {
      for (Object instance : context.testInstances()) {
        if (takesBuilder(context.targetMethod())
            && SimulatedClusterParameter.injectsBuilder(instance.getClass())) {
          new TestContextManager(instance.getClass()).prepareTestInstance(instance);
        }
      }
      return property.execute();
    }

    /** Resets mocks between tries, as Spring does between tests. */
    @Override
    public TryExecutionResult aroundTry(
        TryLifecycleContext context, TryExecutor aTry, List<Object> parameters) throws Exception {
      Method property = context.targetMethod();
      if (!takesBuilder(property)
          || !SimulatedClusterParameter.injectsBuilder(context.containerClass())) {
        return aTry.execute(parameters);
      }
      TestContextManager spring = new TestContextManager(context.containerClass());
      spring.beforeTestMethod(context.testInstance(), property);
      TryExecutionResult result = aTry.execute(parameters);
      spring.afterTestMethod(context.testInstance(), property, result.throwable().orElse(null));
      return result;
    }

    @Override
    public Optional<ParameterSupplier> resolve(
        ParameterResolutionContext parameter, LifecycleContext context) {
      return context
          .optionalContainerClass()
          .filter(_ -> parameter.typeUsage().isOfType(SimulatedCluster.Builder.class))
          .filter(SimulatedClusterParameter::injectsBuilder)
          .map(test ->
              _ ->
                  SimulatedClusterParameter.builder(
                      new TestContextManager(test).getTestContext().getApplicationContext(), test));
    }
  }

  /**
   * Other properties are left alone. Their context may not load without JUnit's callbacks, or
   * another jqwik extension may already manage it.
   */
  private static boolean takesBuilder(Method property) {
    return List.of(property.getParameterTypes()).contains(SimulatedCluster.Builder.class);
  }
}

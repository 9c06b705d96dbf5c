package io.raftoral.spring.boot.test;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.boot.RaftoralProperties;
import io.raftoral.spring.boot.TaskHandlers;
import io.raftoral.spring.boot.Workflows;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.ProtocolClient;
import java.util.Arrays;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.springframework.context.ApplicationContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * Opens a simulated cluster for test methods that ask for one. A test shares it with its {@code
 * BeforeEach} and {@code AfterEach} methods. Several parameters of one method get a cluster each,
 * and the application uses the first.
 */
final class SimulatedClusterParameter
    implements ParameterResolver, BeforeEachCallback, AfterEachCallback {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(SimulatedClusterParameter.class);
  private static final int NODES = 3;

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == SimulatedCluster.class
        || type == SimulatedCluster.Builder.class && injectsBuilder(context.getRequiredTestClass());
  }

  /** This is opt-in, because a test may have its own resolver for that type. */
  static boolean injectsBuilder(Class<?> test) {
    AutoConfigureRaftoral options =
        TestContextAnnotationUtils.findMergedAnnotation(test, AutoConfigureRaftoral.class);
    return options != null && options.injectBuilder();
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    if (parameter.getParameter().getType() == SimulatedCluster.Builder.class) {
      return builder(context);
    }
    ExtensionContext.Store store = context.getStore(NAMESPACE);
    // A constructor or a BeforeAll method has the class's store, which all of its tests can read.
    if (context.getTestMethod().isEmpty()) {
      if (store.remove(parameter.getParameter()) instanceof SimulatedCluster ofEarlierInstance) {
        ofEarlierInstance.close();
      }
      SimulatedCluster cluster = open(context);
      store.put(parameter.getParameter(), cluster);
      return cluster;
    }
    long ordinal =
        Arrays.stream(
                parameter.getDeclaringExecutable().getParameterTypes(), 0, parameter.getIndex())
            .filter(SimulatedCluster.class::equals)
            .count();
    SimulatedCluster cluster = store.get(ordinal, SimulatedCluster.class);
    if (cluster == null) {
      cluster = open(context);
      store.put(ordinal, cluster);
    }
    return cluster;
  }

  /** Opens the test's cluster early, so that its {@code BeforeEach} methods reach it too. */
  @Override
  public void beforeEach(ExtensionContext context) {
    Class<?>[] parameters = context.getRequiredTestMethod().getParameterTypes();
    if (Arrays.asList(parameters).contains(SimulatedCluster.class)) {
      context.getStore(NAMESPACE).put(0L, open(context));
    }
  }

  private static SimulatedCluster open(ExtensionContext context) {
    return builder(context).build().open();
  }

  private static SimulatedCluster.Builder builder(ExtensionContext context) {
    return builder(SpringExtension.getApplicationContext(context), context.getRequiredTestClass());
  }

  /** Returns a builder whose clusters become the cluster of a test's context. */
  static SimulatedCluster.Builder builder(ApplicationContext beans, Class<?> test) {
    WorkflowType<?, ?>[] types =
        beans.getBean(Workflows.class).types().toArray(WorkflowType<?, ?>[]::new);
    SimulatedCluster.Builder builder = SimulatedCluster.of(NODES).register(types);
    TaskHandlers handlers = beans.getBean(TaskHandlers.class);
    if (!handlers.isEmpty()) {
      builder.worker(handlers::registerOn);
    }
    builder.attach(cluster -> SimulatedApplication.connect(beans, List.of(types), cluster));
    beans.getBeanProvider(PayloadStore.class).ifAvailable(builder::payloadStore);
    ValueCodec codec =
        TestNodeCustomizer.clientOfTestNode(beans) instanceof ProtocolClient client
            ? client.envelopes().codec()
            : null;
    if (codec != null) {
      builder.valueCodec(codec);
    }
    if (beans.getBeanNamesForType(DataSource.class).length > 0) {
      builder.effectsMayBlock();
    }
    beans
        .getBean(RaftoralProperties.class)
        .queues()
        .forEach((name, queue) -> builder.queue(name, queue.limits()));
    AutoConfigureRaftoral options =
        TestContextAnnotationUtils.findMergedAnnotation(test, AutoConfigureRaftoral.class);
    if (options != null && options.simulateInterceptors()) {
      beans
          .getBeanProvider(WorkflowInterceptor.class)
          .orderedStream()
          .forEach(builder::interceptor);
      beans
          .getBeanProvider(ClientInterceptor.class)
          .orderedStream()
          .forEach(builder::clientInterceptor);
    }
    return builder;
  }

  /** Fails the test if an invariant was violated or a workflow diverged. */
  @Override
  public void afterEach(ExtensionContext context) {
    ExtensionContext.Store store = context.getStore(NAMESPACE);
    for (long ordinal = 0; store.remove(ordinal) instanceof SimulatedCluster cluster; ordinal++) {
      cluster.close();
    }
  }
}

package io.raftoral.simulation.junit;

import io.raftoral.simulation.cluster.SimCluster;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that gives each test a fresh {@link VirtualCluster}.
 *
 * <pre>{@code
 * @RegisterExtension
 * final SimulatedCluster cluster = SimulatedCluster.of(3).register(ReminderWorkflow.TYPE).build();
 *
 * @Test
 * void remindsAfterAMonthThoughEveryNodeDiesInBetween() {
 *   SimulatedRun<String> run = cluster.start(ReminderWorkflow.TYPE, "r1", "call mum");
 *   cluster.advance(Duration.ofDays(29));
 *   cluster.restartAll();
 *   assertThat(run.result()).isEqualTo("reminded");
 * }
 * }</pre>
 */
public final class SimulatedCluster extends VirtualCluster
    implements BeforeEachCallback, AfterEachCallback {
  private SimulatedCluster(Builder settings) {
    super(settings);
  }

  /** Returns a builder for a cluster with the given number of nodes, from 1 to 9. */
  public static Builder of(int nodes) {
    return VirtualCluster.of(nodes);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    open();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    close();
  }

  @Override
  public SimulatedCluster open() {
    super.open();
    return this;
  }

  /** The requests and assertions of a test; see {@link Builder#run}. */
  @FunctionalInterface
  public interface Workload {
    /** Runs the test on an open cluster. */
    void run(VirtualCluster cluster) throws Exception;
  }

  /**
   * A builder for a simulated cluster, obtained from {@link SimulatedCluster#of} or {@link
   * VirtualCluster#of}.
   */
  public static final class Builder {
    private static final Instant LATEST_START = Instant.parse("9000-01-01T00:00:00Z");

    final int nodes;
    final List<WorkflowType<?, ?>> types = new ArrayList<>();
    long seed = 1;
    NodeListener listener = NodeListener.NONE;
    EngineThreads.Kind threads = EngineThreads.Kind.best();
    Owners owners = Owners.LEADER;
    final List<WorkflowInterceptor> interceptors = new ArrayList<>();
    final List<ClientInterceptor> clientInterceptors = new ArrayList<>();
    final List<Consumer<Worker.Builder>> workers = new ArrayList<>();
    @Nullable ValueCodec valueCodec;
    @Nullable PayloadStore payloadStore;
    Runnable reset = () -> {};
    final List<Function<VirtualCluster, ? extends AutoCloseable>> attachments = new ArrayList<>();
    boolean failOnInPlaceMutation;
    final ProcessTypes processTypes = new ProcessTypes();
    final Map<String, QueueLimits> queues = new LinkedHashMap<>();
    @Nullable Instant start;
    @Nullable FaultPlan faults;

    // For Raftoral's own tests, which simulate older releases and restores.
    UnaryOperator<EngineConfig> engineConfig = config -> config;
    Consumer<SimCluster> beforeStart = cluster -> {};

    Builder(int nodes) {
      this.nodes = nodes;
    }

    /** Registers workflows on every node. */
    public Builder register(WorkflowType<?, ?>... workflows) {
      Arrays.asList(workflows).forEach(this::add);
      return this;
    }

    private void add(WorkflowType<?, ?> type) {
      if (types.stream()
          .anyMatch(each -> each.name().equals(type.name()) && each.version() == type.version())) {
        throw new ConfigurationException(
            "workflow type " + type.name() + " version " + type.version() + " is registered twice");
      }
      types.add(type);
    }

    /**
     * Registers a workflow class on every node. As in production, its bytecode is woven, and it is
     * rejected if it is not deterministic.
     *
     * @param dependencies the arguments of its constructor. All nodes share them, and they survive
     *     crashes, except for a {@link ProcessLocal}
     */
    public Builder register(Class<?> workflow, Object... dependencies) {
      add(processTypes.register(workflow, dependencies));
      return this;
    }

    /**
     * Adds a worker process that starts with the cluster, and is replaced whenever it is killed. To
     * start and close a worker during a test, use {@code cluster.client().worker()} instead.
     *
     * @param configuration registers the worker's tasks, as in {@code worker ->
     *     worker.handle(RENDER, body)}
     */
    public Builder worker(Consumer<Worker.Builder> configuration) {
      workers.add(configuration);
      return this;
    }

    /** Sets the random seed, which determines the order of simulated events. The default is 1. */
    public Builder seed(long newSeed) {
      seed = newSeed;
      return this;
    }

    /**
     * Sets the virtual time at which the nodes start. The default is 2026-01-01T00:00:00Z. Opening
     * the cluster takes about a second of virtual time.
     *
     * @throws IllegalArgumentException unless the time is after 1970 began, and before the year
     *     9000
     */
    public Builder startingAt(Instant time) {
      if (!time.isAfter(Instant.EPOCH) || !time.isBefore(LATEST_START)) {
        throw new IllegalArgumentException(
            "a simulated cluster starts between the years 1970 and 9000, not at " + time);
      }
      start = time;
      return this;
    }

    /** Declares a queue whenever a cluster is opened, also by {@link EveryStep}. */
    public Builder queue(String name, QueueLimits limits) {
      queues.put(name, limits);
      return this;
    }

    /**
     * Sets the faults that {@link #run} injects. The clusters that {@link EveryStep} opens have
     * only their own faults.
     */
    public Builder faults(FaultPlan plan) {
      faults = Objects.requireNonNull(plan, "plan");
      return this;
    }

    /**
     * Opens a cluster, passes it to a test, and closes it. Without a plan, the test's exception
     * propagates unchanged, even if it is checked.
     *
     * <p>Under a {@linkplain #faults plan}, Raftoral logs nothing. Calls of {@link
     * VirtualCluster#client()} and of its handles may fail, whereas {@code cluster.start} and its
     * handles retry. Waiting for a result also waits until the faults that have begun are over.
     *
     * @throws AssertionError if the test fails under a plan. The message has the plan, the steps
     *     and faults in order, and the path of an HTML timeline in {@code target/fault-timelines},
     *     or in Gradle's {@code build}. The test's own exception is the cause
     */
    public void run(Workload test) {
      new VirtualCluster(this).run(test);
    }

    /** Sets a listener for events on all nodes. */
    public Builder listener(NodeListener newListener) {
      listener = newListener;
      return this;
    }

    /**
     * Sets which nodes execute workflows, as {@code NodeBuilder.owners} does. With {@link
     * Owners#EVERY_NODE}, opening the cluster waits until each node owns its share, and {@link
     * SimulatedCluster#owner} returns the node that executes a given workflow.
     */
    public Builder owners(Owners policy) {
      owners = policy;
      return this;
    }

    /**
     * Adds an interceptor for workflow code and side effects on all nodes. The first one added is
     * outermost.
     */
    public Builder interceptor(WorkflowInterceptor interceptor) {
      interceptors.add(interceptor);
      return this;
    }

    /**
     * Adds an interceptor for the calls of {@link SimulatedCluster#client()}. The first one added
     * is outermost.
     */
    public Builder clientInterceptor(ClientInterceptor interceptor) {
      clientInterceptors.add(interceptor);
      return this;
    }

    /**
     * Sets the codec that encrypts values on all nodes, as {@code NodeBuilder.valueCodec} does. The
     * cluster's clients use it too.
     */
    public Builder valueCodec(ValueCodec codec) {
      valueCodec = codec;
      return this;
    }

    /**
     * Sets the payload store of all nodes, clients and workers, as {@code NodeBuilder.payloadStore}
     * does.
     */
    public Builder payloadStore(PayloadStore store) {
      payloadStore = store;
      return this;
    }

    /**
     * Sets an action that runs before each cluster is opened, for example to reset a fake service.
     * It also runs for each cluster that {@link EveryStep} opens.
     */
    public Builder reset(Runnable action) {
      reset = action;
      return this;
    }

    /**
     * Connects a part of the application to each cluster that is opened, and closes it before the
     * cluster. Example: {@code cluster -> transactions.dispatch(cluster.client())}.
     */
    public Builder attach(Function<VirtualCluster, ? extends AutoCloseable> part) {
      attachments.add(part);
      return this;
    }

    /**
     * Allows side effects to block on other threads. The simulation is then slower and no longer
     * repeatable.
     */
    public Builder effectsMayBlock() {
      threads = EngineThreads.Kind.HANDED_OVER;
      return this;
    }

    /**
     * Fails the test if workflow code waits while a replicated value differs from its last
     * assignment. By default, that only logs a warning.
     */
    public Builder failOnInPlaceMutation() {
      failOnInPlaceMutation = true;
      return this;
    }

    /**
     * Creates the cluster as a JUnit extension. It is opened before each test, or by calling {@link
     * SimulatedCluster#open()}.
     */
    public SimulatedCluster build() {
      return new SimulatedCluster(this);
    }

    /**
     * Creates and opens a cluster for use without JUnit, and returns it once it has a leader. The
     * caller must close it.
     */
    public VirtualCluster open() {
      return new VirtualCluster(this).open();
    }
  }
}

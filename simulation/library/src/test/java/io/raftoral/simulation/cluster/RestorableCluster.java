package io.raftoral.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.workflow.EngineSetup;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.SimWorker;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.assertj.core.util.introspection.FieldSupport;

/** A simulated cluster of three voters and a spare node, which may start from a backup. */
final class RestorableCluster implements EngineSetup, Requester {
  private static final long MAX_CATCH_UP_MS = 200;
  static final int SPARE = 4;

  private static final int SNAPSHOT_ENTRIES = 20;
  private static final Knobs KNOBS = knobs(200);

  final ClusterControl control;
  final RaftoralClient client = new ProtocolClient(this, Duration.ofMinutes(1), List.of(), null);
  long requestTimeoutMs = 1_000;

  // These apply when a node starts.
  IntFunction<List<WorkflowType<?, ?>>> types;
  BiFunction<Integer, EngineConfig, EngineConfig> settings = (_, config) -> config;
  Map<String, HistoryExporter> exporters = Map.of();
  long stepBytes = DeferredWork.STEP_BYTES;

  private final World world;
  private final SimCluster cluster;
  private final boolean everyNode;
  private final List<String> blocked = new ArrayList<>();
  private long generation;
  private String origin = "";

  RestorableCluster(long seed, boolean everyNode, WorkflowType<?, ?>... registered) {
    this(seed, SimPlan.Profile.SWARM, everyNode, registered);
  }

  /** The profile injects no faults here. It decides about apply stalls and randomized limits. */
  RestorableCluster(
      long seed, SimPlan.Profile profile, boolean everyNode, WorkflowType<?, ?>... registered) {
    this(seed, profile, KNOBS, everyNode, registered);
  }

  RestorableCluster(
      long seed,
      SimPlan.Profile profile,
      Knobs knobs,
      boolean everyNode,
      WorkflowType<?, ?>... registered) {
    this.everyNode = everyNode;
    types = _ -> List.of(registered);
    world = new World(seed);
    SimPlan calm = SimPlan.calm(seed, 3, Long.MAX_VALUE / 2);
    SimPlan plan =
        new SimPlan(
            SimPlan.FORMAT,
            seed,
            profile,
            3,
            1,
            knobs,
            calm.workload(),
            calm.faults(),
            calm.faultMs(),
            calm.healMs());
    cluster = new SimCluster(world, plan, Trace.recent(), new Marks(), this);
    control = new ClusterControl(cluster);
  }

  /** Returns the default settings with the given one-way network latency. */
  static Knobs knobs(long latencyMicros) {
    return new Knobs(
        20,
        20,
        4,
        true,
        true,
        true,
        false,
        latencyMicros,
        300,
        0,
        true,
        20,
        200,
        SNAPSHOT_ENTRIES,
        64,
        GroupConfig.MESSAGE_BYTES,
        20,
        1);
  }

  RestorableCluster start() {
    cluster.start();
    IntStream.rangeClosed(1, 3).forEach(node -> engine(node).setOrigin(origin));
    IntStream.rangeClosed(1, 3).forEach(this::announceAtBootstrap);
    run(2_000);
    return this;
  }

  /** The leader of a new cluster becomes active only after every member's announcement. */
  private void announceAtBootstrap(int node) {
    while (control.active() == 0) {
      await("a leader", () -> control.leader() != 0);
      CompletableFuture<?> response =
          engine(control.leader()).requests().execute(announcement(node));
      await("the announcement of node " + node, response::isDone);
      if (!response.isCompletedExceptionally()) {
        return;
      }
      run(50);
    }
    announce(node);
  }

  /** Lets any node serve reads correctly. Must be repeated after a restart. */
  void disableInstantRouting() {
    for (int node = 1; node <= 3; node++) {
      Objects.requireNonNull(cluster.node(node).process).requests().disableInstantRouting();
    }
  }

  void addStandby() {
    Objects.requireNonNull(cluster.node(leader()).process)
        .group(SimCluster.GROUP)
        .handle()
        .proposeChange(
            ConfChange.simple(ConfChange.Kind.ADD_LEARNER, SPARE), Group.ProposalListener.IGNORE);
    announce(SPARE);
  }

  void announce(int node) {
    send(announcement(node));
  }

  private Request.Announce announcement(int node) {
    return new Request.Announce(
        node, "n" + node, engine(node).views().announcedTypes(), "a" + ++generation);
  }

  byte[] backup(int node) {
    return SimBackups.take(engine(node));
  }

  /** Starts a new cluster with this one's settings, a minute from now. */
  RestorableCluster restore(long seed, byte[] backup, boolean hold) {
    RestorableCluster next = new RestorableCluster(seed, everyNode);
    next.types = types;
    next.settings = settings;
    next.exporters = exporters;
    next.generation = generation;
    next.origin = "backup";
    next.control.skipTime((control.nowMs(1) - next.control.nowMs(1) + 60_000) * 1_000_000);
    SimBackups.install(next.cluster, 3, backup, hold);
    return next.start();
  }

  WorkflowEngine engine(int node) {
    return Objects.requireNonNull(control.engine(node));
  }

  /** Reading this from the store would write the open batch. */
  long nextStep(int node) {
    return deferredWork(engine(node)).nextStep();
  }

  @Override
  public void bound(WorkflowEngine engine) {
    deferredWork(engine).setStepBytes(stepBytes);
  }

  private static DeferredWork deferredWork(WorkflowEngine engine) {
    return FieldSupport.extraction()
        .fieldValue("applier.writer.deferred", DeferredWork.class, engine);
  }

  /** Returns the leader, after a short wait for the entries that a follower has committed first. */
  int leader() {
    long highest = IntStream.rangeClosed(1, SPARE).mapToLong(this::applied).max().orElseThrow();
    run(MAX_CATCH_UP_MS, () -> control.active() == 0 || applied(control.active()) >= highest);
    await("a leader", () -> control.active() != 0);
    return control.active();
  }

  private long applied(int node) {
    WorkflowEngine engine = node <= cluster.nodes() ? control.engine(node) : null;
    return engine == null ? 0 : engine.status().appliedIndex();
  }

  void skip(Duration time) {
    control.skipTime(time.toNanos());
    run(1_000);
  }

  void run(long ms) {
    run(ms, () -> false);
  }

  void await(String what, BooleanSupplier done) {
    for (int i = 0; i < 1_200 && !done.getAsBoolean(); i++) {
      run(50);
    }
    assertThat(done.getAsBoolean()).as(what).isTrue();
  }

  private void run(long ms, BooleanSupplier done) {
    long until = world.nowNanos() + ms * 1_000_000;
    while (world.nowNanos() < until && !done.getAsBoolean()) {
      world.step(until);
    }
    assertThat(cluster.checks().violation()).isNull();
    assertThat(blocked).isEmpty();
  }

  Answer send(Request request) {
    for (int attempt = 0; attempt < 50; attempt++) {
      CompletableFuture<Answer> response =
          control.serve(leader(), request, false, requestTimeoutMs);
      run(requestTimeoutMs + 100, response::isDone);
      Answer answer = response.getNow(new Answer.Refused(Answer.Refusal.UNAVAILABLE, ""));
      if (!(answer instanceof Answer.Refused refused)) {
        return answer;
      } else if (!refused.refusal().retryable()) {
        throw refused.refusal().toException(refused.message());
      }
      run(100);
    }
    throw new AssertionError("no response to " + request);
  }

  @Override
  public Answer ask(Request request, Deadline deadline) {
    return request instanceof Request.AskMembers ? SimWorker.members(3) : send(request);
  }

  @Override
  public CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
    CompletableFuture<Answer> response =
        control.serve(Integer.parseInt(address.substring(1)), request, true, timeoutMs);
    run(500, response::isDone);
    response.complete(new Answer.StillRunning());
    return response;
  }

  @Override
  public boolean needsCallerThread() {
    return true;
  }

  @Override
  public void close() {}

  @Override
  public EngineConfig config(int node, SimRandom random) {
    Set<String> labels = node == SPARE ? Set.of(NodeSettings.STANDBY_LABEL) : Set.of();
    return settings.apply(
        node,
        EngineConfig.of("simulated", "n" + node, SimCluster.GROUP)
            .withSharing(
                new EngineConfig.Sharing(
                    everyNode, new Holder(node, ++generation), KNOBS.electionTimeoutMs(), labels)));
  }

  @Override
  public List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
    return types.apply(node);
  }

  @Override
  public Map<String, HistoryExporter> exporters(SimRuntime runtime) {
    return exporters;
  }

  @Override
  public EngineThreads.Kind threads() {
    return EngineThreads.Kind.best();
  }

  @Override
  public NodeListener listener(int node) {
    return new NodeListener() {
      @Override
      public void runBlocked(String name, String workflowId, RunProblem problem) {
        if (!problem.message().startsWith("no node is up")) {
          blocked.add(name + ", " + workflowId + ": " + problem.message());
        }
      }
    };
  }
}

package io.raftoral.simulation.cluster;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.ClusterChecks;
import io.raftoral.simulation.check.ClusterChecks.ClusterInspection;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.disk.LogImage;
import io.raftoral.simulation.disk.SimDisk;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.workflow.EngineMachine;
import io.raftoral.simulation.workflow.EngineSetup;
import io.raftoral.simulation.workflow.EngineWorkload;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.storage.LogLayout;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated cluster: the nodes, network, clients and faults of a {@link SimPlan}. The nodes
 * replicate key-value registers, run standalone servers, or run workflow engines.
 */
public final class SimCluster implements ClusterInspection, WorkflowCluster {
  /** The first Raft group of these nodes. */
  public static final long GROUP = 1;

  /** A lease tolerates clock rates that differ by 10%, so each clock may drift by just under 5%. */
  private static final double TRUSTED_CLOCK_ERROR = 0.045;

  /** The fraction of nodes that use the RocksDB log layout. */
  private static final double ROCKSDB_LOG_CHANCE = 0.2;

  private final World world;
  private final SimPlan plan;
  private final Knobs knobs;
  private final Trace trace;
  private final Marks marks;
  private final ClusterChecks checks;
  private final SimNode[] nodes;
  private final SimNetwork network;
  private final Clients clients = new Clients(this);
  private final NodeConfigs configs;
  private final Recovery recovery;
  private final Congestion congestion;
  private final PeerExitDetection peerExits;
  private final @Nullable EngineWorkload workload;
  private final @Nullable EngineSetup engines;
  private final @Nullable ServerWorkload servers;
  private final Health health;
  private final Triggers triggers;
  private final Map<Long, RaftRules> rules = new HashMap<>();
  private final boolean checksDecisions;
  private final @Nullable EngineChecks engineChecks;
  private int faultsInjected;
  private boolean healed;

  /** Creates a cluster for an application's workflows, without starting it. */
  public SimCluster(World world, SimPlan plan, Trace trace, Marks marks, EngineSetup engines) {
    this(world, plan, trace, marks, engines, null);
  }

  /**
   * Creates a cluster for the plan's workload, without starting it.
   *
   * @param workloads used only if the plan has workflows
   */
  public SimCluster(
      World world, SimPlan plan, Trace trace, Marks marks, EngineWorkload.Factory workloads) {
    this(world, plan, trace, marks, null, workloads);
  }

  private SimCluster(
      World world,
      SimPlan plan,
      Trace trace,
      Marks marks,
      @Nullable EngineSetup applicationSetup,
      EngineWorkload.@Nullable Factory workloads) {
    this.world = world;
    this.plan = plan;
    this.knobs = plan.knobs();
    this.trace = trace;
    this.marks = marks;
    this.health = new Health(this, knobs);
    this.triggers = new Triggers(this, world);
    this.checksDecisions = applicationSetup == null;
    List<Long> bootstrap = LongStream.rangeClosed(1, plan.nodes()).boxed().toList();
    this.configs =
        new NodeConfigs(
            this,
            world,
            knobs,
            bootstrap,
            applicationSetup != null || plan.profile() == SimPlan.Profile.SLOW);
    this.nodes = new SimNode[plan.allNodes() + 1];
    boolean leasesHold =
        plan.faults().stream()
            .noneMatch(f ->
                f instanceof Fault.ClockRate r && Math.abs(r.rate() - 1) > TRUSTED_CLOCK_ERROR);
    this.checks =
        new ClusterChecks(
            world,
            this,
            ConfState.ofVoters(bootstrap),
            leasesHold,
            configs.limits().maxWritesInFlight(),
            marks);
    this.recovery = new Recovery(this, world, checks);
    this.congestion = new Congestion(this, world, plan.allNodes());
    this.peerExits = new PeerExitDetection(this, world, plan.allNodes());
    SimRandom random = world.random("cluster");
    SimRandom processRandom = world.random("processes");
    for (int id = 1; id < nodes.length; id++) {
      // The nodes of one cluster may use different log layouts.
      LogLayout type =
          world.random("disk.type." + id).chance(ROCKSDB_LOG_CHANCE)
              ? LogLayout.ROCKSDB
              : LogLayout.SEGMENTS;
      SimDisk disk = new SimDisk(world, id, type, knobs.writeMicros(), knobs.syncMicros(), checks);
      SimNode node =
          new SimNode(
              this,
              world,
              processRandom,
              id,
              disk,
              new NodeClock(world, random.between(0, 1_000_000_000_000L)));
      disk.onCrash(() -> node.crashedAtDisk());
      nodes[id] = node;
    }
    this.network = new SimNetwork(this, world);
    this.workload =
        workloads != null && plan.workload().workflows() > 0
            ? workloads.create(this, ConfState.ofVoters(bootstrap), leasesHold)
            : null;
    this.engineChecks = workload == null ? null : new EngineChecks(this, workload.reference());
    this.servers = plan.profile() == Profile.SERVER ? new ServerWorkload(this, world, plan) : null;
    this.engines = applicationSetup != null ? applicationSetup : workload;
  }

  NodeConfigs configs() {
    return configs;
  }

  Congestion congestion() {
    return congestion;
  }

  PeerExitDetection peerExits() {
    return peerExits;
  }

  Health health() {
    return health;
  }

  Triggers triggers() {
    return triggers;
  }

  /**
   * Whether Raftoral's own decisions and deadlines are checked. Application tests skip these costly
   * checks.
   */
  boolean checksDecisions() {
    return checksDecisions;
  }

  RaftRules rules(long group) {
    return rules.computeIfAbsent(group, _ -> new RaftRules(this, group));
  }

  void onTransition(int node, long group, TraceEvent event) {
    checks.core(node, group, event);
    if (checksDecisions) {
      rules(group).onTransition(event);
      triggers.onTransition(node, event);
    }
  }

  /** Runs the checks that depend on elapsed time. Call this periodically, between events. */
  public void sample() {
    health.sample();
    if (engineChecks != null) {
      engineChecks.sample();
    }
  }

  @Nullable EngineChecks engineChecks() {
    return engineChecks;
  }

  @Override
  public long responsiveMs() {
    return health.responsiveMs();
  }

  @Override
  public long nanoTime(int node) {
    return nodes[node].clock.nanoTime();
  }

  int valueBytes() {
    return plan.workload().valueBytes();
  }

  /** Starts nodes, clients and faults. */
  public void start() {
    if (workload != null) {
      workload.beforeNodesStart(plan);
    }
    for (int id = 1; id < nodes.length; id++) {
      nodes[id].start();
    }
    if (workload != null) {
      workload.afterNodesStart(plan);
    }
    if (engines == null) {
      clients.start(world, plan.workload());
    }
    FaultInjector injector = new FaultInjector(this, world);
    for (Fault fault : plan.faults()) {
      if (fault.atMs() < plan.faultMs()) {
        world.at(
            fault.atMs() * 1_000_000,
            World.NOBODY,
            EventKind.FAULT,
            () -> {
              // After a second bootstrap, the cluster is healed early.
              if (!healed) {
                faultsInjected++;
                injector.inject(fault);
              }
            });
      }
    }
  }

  @Override
  public void onNode(int node, Consumer<WorkflowEngine> action) {
    SimProcess process = nodes[node].process;
    if (process != null) {
      process.withEngine(action);
    }
  }

  @Override
  public CompletableFuture<Answer> serve(int node, Request request, long timeoutMs) {
    return Objects.requireNonNull(nodes[node].process).requests().serve(request, false, timeoutMs);
  }

  @Override
  public List<StateKey> keysOfWork(int node) {
    SimProcess process = nodes[node].process;
    EngineMachine engine = process == null ? null : process.group(GROUP).engine();
    return engine == null ? List.of() : engine.keysOfWork();
  }

  @Override
  public void restartNode(int node, long downMs) {
    nodes[node].crash(false, downMs, "is stopped for its upgrade");
  }

  @Override
  public void isolateNode(int node, long durationMs) {
    Fault.Target target = new Fault.Target(Fault.Target.Kind.NODE, node);
    inject(
        new Fault.Partition(
            world.nowNanos() / 1_000_000, durationMs, Fault.Cut.ISOLATE, target, 0));
  }

  /** Injects a fault that is not in the plan. */
  void inject(Fault fault) {
    new FaultInjector(this, world).inject(fault);
  }

  @Override
  public boolean isRetired(int node) {
    return nodes[node].retired;
  }

  @Override
  public int leaderOf(long term) {
    return checks.leaderOf(GROUP, term);
  }

  @Override
  public long nowMs() {
    return NodeClock.EPOCH_MS + world.nowNanos() / 1_000_000;
  }

  @Override
  public long electionTimeoutMs() {
    return knobs().electionTimeoutMs();
  }

  @Override
  public int maxProposals() {
    return configs.limits().maxProposals();
  }

  @Override
  public boolean pausedSince(int node, long nanos) {
    return nodes[node].pausedUntilNanos > nanos;
  }

  @Override
  public void violated(Invariant invariant, int node, String expected, String actual) {
    checks.violated(invariant, node, expected, actual);
  }

  @Override
  public void traceWorkflow(int node, String what) {
    trace(TraceLine.Kind.WORKFLOW, node, what);
  }

  /**
   * Ends all faults: restores links, corrects clocks and restarts members. In some runs, only a
   * random quorum comes back.
   */
  public void heal() {
    healed = true;
    health.onHealed();
    recovery.heal();
    clients.heal();
    if (workload != null) {
      workload.heal();
    }
  }

  /** Stops the nodes that belong to no group. Call this after convergence. */
  public void stopNonMembers() {
    recovery.stopNonMembers();
  }

  /** Describes why the nodes have not converged, or returns null if they have. */
  public @Nullable String pendingConvergence() {
    return recovery.pendingConvergence();
  }

  /** Whether enough machines are intact that the healed cluster must make progress. */
  public boolean canRecover() {
    return recovery.canRecover();
  }

  /** Starts the liveness check. Call this after convergence. */
  public LivenessCheck livenessCheck() {
    return new LivenessCheck(this, world);
  }

  /** Whether a node is a voter, an outgoing voter or a learner of a group. */
  boolean isMember(int node, long group) {
    return recovery.members(group).contains((long) node);
  }

  /** Whether a quorum remains without this node, now and after every pending membership change. */
  boolean isDispensable(int node) {
    return recovery.isDispensable(node);
  }

  /** Whether every node has check-quorum enabled. */
  boolean allNodesCheckQuorum() {
    return recovery.allNodesCheckQuorum();
  }

  /** Whether this node may lose its data without harm. */
  boolean mayLoseData(int node) {
    return recovery.mayLoseData(node);
  }

  /**
   * Whether any number of nodes may lose their data, so that the group may be bootstrapped again.
   */
  boolean majorityMayLoseData() {
    return servers == null && recovery.majorityMayLoseData();
  }

  /**
   * Describes why the group has not converged after a second bootstrap, or returns null if it has.
   */
  public @Nullable String pendingAfterSecondBootstrap() {
    return recovery.pendingAfterSecondBootstrap();
  }

  public void stopClients() {
    clients.stop();
  }

  /** Describes a response that is still outstanding after healing, or returns null. */
  public @Nullable String clientsWaitFor() {
    return servers != null && servers.isChanging()
        ? "a membership request has not ended"
        : clients.waitFor();
  }

  /** Summarizes each node's state for a failure report. */
  public String describeNodes() {
    StringBuilder text = new StringBuilder();
    for (int id = 1; id <= nodes(); id++) {
      SimProcess process = nodes[id].process;
      text.append("; node ")
          .append(id)
          .append(
              process == null
                  ? " is down"
                  : (process.group(GROUP).leads() ? " leads term " : " follows in term ")
                      + process.term(GROUP)
                      + " and has applied "
                      + process.group(GROUP).appliedIndex());
    }
    return text.toString();
  }

  /** Describes an unfinished workflow, or returns null. */
  public @Nullable String workflowsWaitFor() {
    return workload == null ? null : workload.waitsFor();
  }

  /** Returns the plan's workflow workload, or null if it has none. */
  public @Nullable EngineWorkload workload() {
    return workload;
  }

  /** Returns null unless the nodes are standalone servers. */
  @Nullable ServerWorkload servers() {
    return servers;
  }

  @Nullable EngineSetup engines() {
    return engines;
  }

  /**
   * Returns the number of Raft groups on each node, which is 1 if the nodes run workflow engines.
   */
  int groups() {
    return engines == null ? knobs.groups() : 1;
  }

  SimNode node(int id) {
    return nodes[id];
  }

  boolean healed() {
    return healed;
  }

  long nowNanos() {
    return world.nowNanos();
  }

  Knobs knobs() {
    return knobs;
  }

  SimPlan plan() {
    return plan;
  }

  SimNetwork network() {
    return network;
  }

  Clients clients() {
    return clients;
  }

  Marks marks() {
    return marks;
  }

  void trace(TraceLine.Kind kind, int node, Object subject) {
    trace.add(world.nowNanos(), kind, node, 0, subject);
  }

  void trace(TraceLine.Kind kind, int node, int peer, Object subject) {
    trace.add(world.nowNanos(), kind, node, peer, subject);
  }

  public ClusterChecks checks() {
    return checks;
  }

  public History history() {
    return clients.history();
  }

  /** How many faults of the plan have begun. */
  public int faultsInjected() {
    return faultsInjected;
  }

  public long messagesSent() {
    return network().sent();
  }

  /** Returns the total number of operations on all disks. */
  public long diskOperations() {
    long sum = 0;
    for (int id = 1; id < nodes.length; id++) {
      sum += nodes[id].disk.operations();
    }
    return sum;
  }

  @Override
  public int nodes() {
    return nodes.length - 1;
  }

  @Override
  public LogImage media(int node, long group) {
    return nodes[node].disk.media(group);
  }

  @Override
  public LogImage formerMedia(int node, long group) {
    return nodes[node].disk.formerMedia(group);
  }

  @Override
  public @Nullable LogImage issued(int node, long group) {
    SimDisk.Session session = nodes[node].disk.session();
    return session == null ? null : session.issued(group);
  }

  @Override
  public long applied(int node, long group) {
    SimProcess process = nodes[node].process;
    return process == null ? 0 : process.group(group).appliedIndex();
  }

  @Override
  public long durableState(int node, long group) {
    if (servers != null) {
      return servers.snapshotIndex(node);
    }
    return engines == null
        ? nodes[node].state(group).metadata().index()
        : nodes[node].engineState.durableIndex();
  }

  @Override
  public boolean holdsLease(int node, long group) {
    SimProcess process = nodes[node].process;
    return process != null && process.group(group).holdsLease();
  }
}

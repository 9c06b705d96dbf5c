package io.raftoral.simulation.workload;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.OwnerPolicy;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.EngineStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.quarantine.CrashStore;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.wire.Holder;
import java.net.ConnectException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The simulator workload that runs random {@link Program}s. It configures each node's engine,
 * starts the clients, simulates the external service that side effects call, and passes applied
 * commands to the checks.
 */
public final class RandomWorkflows extends ClusterWorkload {
  /** Most effects are short; a few last long enough to be there when leadership changes. */
  private static final double SHORT_EFFECT_NANOS = 25_000_000;

  private static final double LONG_EFFECT_NANOS = 400_000_000;

  /** The mean duration of a long effect in slow plans, in election timeouts. */
  private static final double SLOW_ELECTIONS = 3;

  /** The window for starting workflows that must be busy when the first fault occurs. */
  private static final long EARLY_NANOS = 1_000_000_000;

  /** The interval for polling whether all nodes have announced their types. */
  private static final long ANNOUNCEMENT_POLL_NANOS = 20_000_000;

  private static final double FAIL_CHANCE = 0.4;

  /**
   * The lease time that an effect needs to start. It must be less than the shortest lease of any
   * plan, or no effect would ever start.
   */
  static final long LEASE_MARGIN_MS = 20;

  /**
   * The state that the clients of random workflows share.
   *
   * @param ledger the calls to the external service
   * @param finishedRuns the finished runs
   * @param order the log indexes of requests
   * @param scheduleModel the history of schedules
   * @param busy whether programs consist mostly of side effects
   */
  record WorkloadContext(
      World world,
      WorkflowCluster cluster,
      Marks marks,
      EffectLedger ledger,
      FinishedRunLedger finishedRuns,
      LogOrder order,
      ScheduleModel scheduleModel,
      RoutedCommands commands,
      boolean busy) {}

  private final Marks marks;
  private final EffectLedger ledger;
  private final JournalChecks journals;
  private final FinishedRunLedger finishedRuns;
  private final WorkloadContext shared;
  private final long retentionMs;
  private final ScheduleModel scheduleModel;
  private final List<WorkflowClient> clients = new ArrayList<>();
  private final List<ScheduleClient> schedules = new ArrayList<>();
  private @Nullable QueueWorkload queue;
  private @Nullable QueueObserver queueObserver;
  private @Nullable CompletionWorkload completions;
  private @Nullable FamilyWorkload family;
  private @Nullable InteractionWorkload interaction;
  private @Nullable TaskWorkload tasks;
  private final SharedStateWorkload sharedState;
  private final SimRandom random;
  private final RollingUpgrade upgrade;
  private final @Nullable DeploymentWorkload deployments;
  private final OwnerHistory owners = new OwnerHistory();

  /** Whether most effects outlast elections, until the cluster is healed. */
  private boolean hasSlowEffects;

  /**
   * The smallest {@code idleMs} that a process may draw, which also spaces its sweeps for idle
   * runs. A run cannot sleep while its permit request is refused, and every sweep proposes its
   * sleep again. If the runs of a {@link QueueClient} can fill a node's proposal limit that way,
   * frequent sweeps starve their requests.
   */
  private final long minIdleMs;

  /** Whether this is the {@code owners} profile. */
  private final boolean isOwnersProfile;

  /** Whether this is the {@code queues} profile. */
  private final boolean isQueuesProfile;

  private final KeyRules keys;
  private final NodeCapabilities capabilities;
  private final MemoryPressure memory;
  private final PoisonEffects poison;
  private final boolean leasesHold;

  /** The probability that a process is configured to distribute workflows among all nodes. */
  private final double everyNodeChance;

  /** The latest process generation. */
  private long generations;

  /** Ids of workflows that have begun with headers. */
  private final Set<String> withHeaders = new HashSet<>();

  /**
   * The term of the last entry that each node has applied in its current process, or is applying.
   */
  private final Map<Integer, Long> appliedTerm = new HashMap<>();

  /** The last entry whose commands were read. */
  private long lastRead;

  /** The node that is applying entries that no other has applied, or 0. */
  private int firstApplier;

  /**
   * Creates the workload without starting it.
   *
   * @param leasesHold whether clocks are good enough for leases to be trusted
   */
  public RandomWorkflows(
      World world,
      WorkflowCluster cluster,
      Marks marks,
      ReferenceState reference,
      boolean leasesHold,
      EngineThreads.Kind threads,
      SimPlan plan) {
    super(world, cluster, reference, threads);
    Profile profile = plan.profile();
    OwnerPolicy fixedOwnerPolicy = plan.workload().owners();
    this.isOwnersProfile = profile == Profile.OWNERS;
    this.isQueuesProfile = profile == Profile.QUEUES;
    this.keys = new KeyRules(cluster);
    this.deployments =
        profile == Profile.DEPLOY ? new DeploymentWorkload(world, cluster, keys) : null;
    this.marks = marks;
    this.leasesHold = leasesHold;
    LogOrder order = new LogOrder();
    this.journals = new JournalChecks(cluster::violated, order, owners);
    this.ledger = new EffectLedger(world, cluster, journals, owners, leasesHold);
    SimRandom policy = world.random("owners");
    // Consume these random numbers even if the policy is fixed, so that fixing it does not change
    // the seed's later choices.
    double randomEveryNodeChance =
        isOwnersProfile ? 1 : policy.chance(0.5) ? policy.pick(1.0, 1.0, 0.8) : 0;
    this.everyNodeChance =
        fixedOwnerPolicy == null
            ? randomEveryNodeChance
            : fixedOwnerPolicy == OwnerPolicy.EVERY_NODE ? 1 : 0;
    this.capabilities = new NodeCapabilities(world.random("skills"), isOwnersProfile);
    this.memory = new MemoryPressure(world, marks, cluster::violated, !isQueuesProfile);
    this.poison =
        new PoisonEffects(
            world, cluster, marks, !isOwnersProfile && !isQueuesProfile && deployments == null);
    this.hasSlowEffects = isOwnersProfile || !isQueuesProfile && policy.chance(0.3);
    this.minIdleMs =
        !isQueuesProfile && plan.workload().queued() >= cluster.maxProposals() ? 100 : 0;
    this.retentionMs = plan.workload().retentionMs();
    this.finishedRuns = new FinishedRunLedger(cluster::violated, retentionMs);
    this.upgrade = new RollingUpgrade(world, cluster, marks);
    this.scheduleModel = new ScheduleModel(cluster::violated, marks);
    this.shared =
        new WorkloadContext(
            world,
            cluster,
            marks,
            ledger,
            finishedRuns,
            order,
            scheduleModel,
            new RoutedCommands(world, cluster, order, finishedRuns, leasesHold),
            isOwnersProfile);
    this.random = world.random("outside");
    this.sharedState = new SharedStateWorkload(shared);
  }

  /**
   * Plans a rolling upgrade to a release that has both versions of the program. Starts let the
   * engine choose the newest version that every node has. A run that blocks on a node without its
   * code is a violation. Existing runs keep version 1.
   */
  @Override
  public void beforeNodesStart(SimPlan plan) {
    if (plan.profile() == Profile.UPGRADE) {
      upgrade.plan(plan.faultMs());
    }
  }

  @Override
  public void afterNodesStart(SimPlan plan) {
    start(plan.workload().workflows(), plan.workload().schedules(), plan.faultMs());
    queue(plan.workload().queued(), plan.faultMs());
  }

  /** Plans the starts of workflows and schedules within {@code withinMs}. */
  private void start(int count, int scheduleCount, long withinMs) {
    for (int node = 1; node <= cluster.nodes(); node++) {
      upgrade.announce(node);
    }
    if (count > 0
        && !isOwnersProfile
        && !isQueuesProfile
        && !finishedRuns.hasRetention()
        && world.random("has completions").chance(0.2)) {
      completions = new CompletionWorkload(shared, upgrade::version);
    }
    if (count > 0
        && !isQueuesProfile
        && !finishedRuns.hasRetention()
        && world.random("has family").chance(0.3)) {
      family = new FamilyWorkload(shared, upgrade::version);
    }
    if (count > 0
        && !isOwnersProfile
        && !isQueuesProfile
        && !finishedRuns.hasRetention()
        && world.random("has interaction").chance(0.3)) {
      interaction = new InteractionWorkload(shared, upgrade::version, () -> lastRead);
    }
    if (count > 0
        && !isQueuesProfile
        && !finishedRuns.hasRetention()
        && world.random("has tasks").chance(0.4)) {
      tasks =
          new TaskWorkload(
              shared,
              threads,
              () ->
                  !isOwnersProfile
                      ? upgrade.version()
                      : upgrade.isKnown() ? capabilities.version() : -1,
              withinMs,
              leasesHold);
    }
    if (count > 0 && !isQueuesProfile && deployments == null && !finishedRuns.hasRetention()) {
      sharedState.start(withinMs);
    }
    if (deployments != null) {
      deployments.start(withinMs, upgrade::isKnown);
    }
    for (int number = 1; number <= scheduleCount; number++) {
      ScheduleClient schedule = new ScheduleClient(shared, number, this::addScheduledRunClient);
      schedules.add(schedule);
      schedule.start(withinMs * 1_000_000 / 2);
    }
    for (int number = 1; number <= count; number++) {
      WorkflowClient client =
          WorkflowClient.of(
              shared,
              number,
              isOwnersProfile ? capabilities::version : upgrade::version,
              this::addChildClient);
      clients.add(client);
      if (isOwnersProfile) {
        startWhenTypesAnnounced(client);
      } else {
        client.start(withinMs * 1_000_000);
      }
    }
  }

  /** Plans a queue with {@code count} workflows, unless that is 0. */
  private void queue(int count, long withinMs) {
    if (count == 0) {
      return;
    }
    QueueObserver observer = new QueueObserver(cluster, marks, isQueuesProfile);
    queueObserver = observer;
    if (tasks != null) {
      tasks.omitQueue();
    }
    if (isQueuesProfile) {
      MixedQueueClient client = new MixedQueueClient(shared, count, observer);
      queue = client;
      // Wait for the nodes to start.
      world.later(ANNOUNCEMENT_POLL_NANOS, client::start);
    } else {
      QueueClient client =
          new QueueClient(
              shared, count, observer.model(QueuedWork.QUEUE), this::addScheduledRunClient);
      queue = client;
      client.start(withinMs * 1_000_000 / 2);
    }
  }

  /**
   * Starts a client once all nodes have announced their types. Until then, a node is assumed to
   * have every type.
   */
  private void startWhenTypesAnnounced(WorkflowClient client) {
    if (upgrade.isKnown()) {
      client.start(EARLY_NANOS);
    } else {
      world.later(ANNOUNCEMENT_POLL_NANOS, () -> startWhenTypesAnnounced(client));
    }
  }

  /** Adds a client that awaits and validates a child. */
  private void addChildClient(String id, String program) {
    clients.add(WorkflowClient.ofChild(shared, id, program, this::addChildClient));
  }

  /** Adds a client that awaits and validates a scheduled or queued run. */
  private void addScheduledRunClient(String id, String program, OverlapPolicy overlap) {
    WorkflowClient client =
        WorkflowClient.ofSchedule(shared, id, program, overlap, this::addChildClient);
    client.heal();
    clients.add(client);
  }

  @Override
  public void heal() {
    hasSlowEffects = false;
    poison.heal();
    sharedState.heal();
    if (deployments != null) {
      deployments.heal();
    }
    for (int node : capabilities.heal()) {
      world.after(
          random.between(0, 3 * cluster.electionTimeoutMs()) * 1_000_000,
          World.NOBODY,
          EventKind.FAULT,
          () -> cluster.restartNode(node, 1));
    }
    schedules.forEach(ScheduleClient::heal);
    if (interaction != null) {
      interaction.heal();
    }
    if (queue != null) {
      queue.heal();
    }
    if (tasks != null) {
      tasks.heal();
    }
    clients.forEach(WorkflowClient::heal);
  }

  @Override
  public @Nullable String waitsFor() {
    for (ScheduleClient schedule : schedules) {
      String open = schedule.waitsFor();
      if (open != null) {
        return open;
      }
    }
    for (WorkflowClient client : clients) {
      String open = client.waitsFor();
      if (open != null) {
        return open;
      }
    }
    String waiting = queue == null ? null : queue.waitsFor();
    if (waiting == null && deployments != null) {
      waiting = deployments.waitsFor();
    }
    if (waiting == null && family != null) {
      waiting = family.waitsFor();
    }
    if (waiting == null && tasks != null) {
      waiting = tasks.waitsFor();
    }
    if (waiting == null && completions != null) {
      waiting = completions.waitsFor();
    }
    if (waiting == null && interaction != null) {
      waiting = interaction.waitsFor();
    }
    if (waiting == null) {
      waiting = sharedState.waitsFor();
    }
    if (waiting != null) {
      return waiting;
    }
    String leftovers = finishedRuns.hasRetention() ? describeUndeletedRuns() : null;
    return leftovers == null ? describeOverdueFormat() : leftovers;
  }

  /** Describes an overdue format upgrade, or returns null. */
  private @Nullable String describeOverdueFormat() {
    boolean[] overdue = {false};
    cluster.onEachNode(
        (_, engine) -> overdue[0] |= engine.status().active() && upgrade.isOverdue(engine));
    return overdue[0] ? "all nodes know a newer format than the group has" : null;
  }

  /** Makes many clients start their workflows at once, or end those that are running. */
  @Override
  public void rush(int requests) {
    clients.stream().limit(requests).forEach(WorkflowClient::actNow);
  }

  @Override
  public void onHandoff(int node, BitSet slots) {
    clients.forEach(client -> client.onHandoff(node, slots));
  }

  /** Describes the finished runs that the leader has yet to delete, or returns null. */
  private @Nullable String describeUndeletedRuns() {
    long[] runs = {-1};
    cluster.onEachNode((_, engine) -> {
      EngineStatus status = engine.status();
      runs[0] = status.active() ? status.openRuns() + status.endedRuns() : runs[0];
    });
    return runs[0] == 0 ? null : runs[0] + " runs are still open, or have not been deleted";
  }

  @Override
  public void audit() {
    Map<String, RunStatus> ends = new TreeMap<>();
    for (WorkflowClient client : clients) {
      RunStatus end = client.end();
      if (end != null && !finishedRuns.hasRetention()) {
        ends.put(client.id(), end);
      }
    }
    // Audit only the nodes at the highest index. Spare and removed nodes are empty or stale.
    long[] newest = new long[1];
    cluster.onEachNode(
        (_, engine) -> newest[0] = Math.max(newest[0], engine.status().appliedIndex()));
    EngineAudit audit = new EngineAudit(cluster, ends);
    cluster.onEachNode((node, engine) -> {
      if (engine.status().appliedIndex() == newest[0]) {
        audit.look(node, engine);
        if (tasks != null) {
          tasks.audit(node, engine);
        }
        List<StateKey> leftovers = leftoverKeys(node);
        if (!leftovers.isEmpty()) {
          cluster.violated(
              Invariant.I5_SAME_STATE,
              node,
              "nothing to be left of runs and schedules that were removed",
              leftovers.size() + " records, the first at " + leftovers.getFirst());
        }
      }
    });
  }

  /** Returns the keys that a node has left behind for deleted schedules and runs. */
  private List<StateKey> leftoverKeys(int node) {
    return cluster.keysOfWork(node).stream()
        .filter(key -> key.isOfSchedule() || finishedRuns.hasRetention())
        .toList();
  }

  @Override
  public long finished() {
    return clients.stream().filter(client -> client.end() != null).count();
  }

  /** How many effects were interrupted by a crash, a lost lease or a transfer. */
  public long cutEffects() {
    return ledger.cut();
  }

  /** How many effects have begun. */
  public long effects() {
    return ledger.calls();
  }

  /** How many positions all journals have together. */
  public long checkpoints() {
    return journals.positions();
  }

  @Override
  public EngineConfig config(int node, SimRandom nodeRandom) {
    return EngineConfig.of("sim", "n" + node, 1)
        .withFormat(upgrade.begins(node))
        .withSharing(sharing(node))
        .withLeaseMarginMs(LEASE_MARGIN_MS)
        .withLimits(
            RunLimits.DEFAULT
                .withMaxJournal(1_000)
                .withMaxOpenRuns(1_000)
                .withMaxOutstandingStarts(nodeRandom.pick(2, 100))
                .withMaxRunMemoryBytes(memory.budgetBytes(generations)))
        .withSleep(sleep(nodeRandom))
        .withFlushBytes(nodeRandom.pick(1L, 500L, 5_000L, 1L << 20))
        .withRetentionMs(finishedRuns.hasRetention() ? retentionMs : EngineConfig.KEEP_FOREVER)
        .withShadowLagMs(nodeRandom.pick(0, 50, 1_000))
        .withPermitCacheThreshold(world.random("busy." + generations).pick(1, 1, 1, 1_000));
  }

  /**
   * Draws the suspension thresholds. In queue plans they are short enough that waiting runs are
   * always suspended.
   */
  private EngineConfig.Sleep sleep(SimRandom nodeRandom) {
    return new EngineConfig.Sleep(
        nodeRandom.pick(minIdleMs, 100L, isQueuesProfile ? 400L : 10_000L),
        nodeRandom.pick(1L, 400L, isQueuesProfile ? 400L : 60_000L));
  }

  private EngineConfig.Sharing sharing(int node) {
    long generation = ++generations;
    capabilities.begins(node);
    boolean everyNode = world.random("owners." + generation).chance(everyNodeChance);
    return new EngineConfig.Sharing(
        everyNode,
        new Holder(node, generation),
        cluster.electionTimeoutMs(),
        capabilities.labels(node));
  }

  @Override
  public List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
    List<WorkflowType<?, ?>> types = new ArrayList<>(programTypes(node, runtime));
    if (deployments == null) {
      types.addAll(sharedState.types(node, runtime));
    }
    return types;
  }

  private List<WorkflowType<?, ?>> programTypes(int node, SimRuntime runtime) {
    Outside outside = new Outside(node, runtime);
    WorkflowType<?, ?> old = Program.type(1, outside);
    if (deployments != null) {
      List<WorkflowType<?, ?>> types = new ArrayList<>(deployments.types(node, runtime));
      types.add(old);
      return types;
    }
    return upgrade.hasNewCode(node)
        ? List.of(old, Program.type(2, outside))
        : capabilities.types(node, old, Program.type(2, outside));
  }

  @Override
  public int fingerprint(int node, WorkflowType<?, ?> type) {
    return deployments == null || type.name().equals(Program.TYPE)
        ? 1
        : deployments.fingerprint(node);
  }

  @Override
  public @Nullable CrashStore crashStore(int node) {
    return poison.store(node);
  }

  @Override
  public void atEffect(
      int node, SimRuntime runtime, EngineRuntime.EffectRun effect, boolean returned) {
    if (tasks != null) {
      tasks.adoption().atEffect(node, effect, returned);
    }
    if (!returned) {
      if (tasks != null) {
        tasks.beforeEffect(effect);
      }
      poison.beforeEffect(node, runtime, effect);
    }
  }

  @Override
  public double preemptionChance(SimRandom nodeRandom) {
    return nodeRandom.pick(0.0, 0.05, 0.4);
  }

  @Override
  public NodeListener listener(int node) {
    return new NodeListener() {
      @Override
      public void activated(String name, long term) {
        marks.hit(Mark.ENGINE_ACTIVATED);
        cluster.traceWorkflow(node, "active in term " + term);
        long applied = appliedTerm.getOrDefault(node, 0L);
        if (cluster.leaderOf(term) != node || applied != term) {
          cluster.violated(
              Invariant.I9_JOURNAL,
              node,
              "the leader of term "
                  + term
                  + ", node "
                  + cluster.leaderOf(term)
                  + ", to be active once it has applied an entry of that term",
              "node " + node + " is active, and has applied entries up to term " + applied);
        }
      }

      @Override
      public void deactivated(String name, long term) {
        cluster.traceWorkflow(node, "no longer active in term " + term);
      }

      @Override
      public void checkpointApplied(String name, String workflowId, long position, long term) {
        world.note(position * 31 + term);
        cluster.traceWorkflow(node, workflowId + " is at " + position + " by term " + term);
      }

      @Override
      public void runBlocked(String name, String workflowId, RunProblem problem) {
        if (capabilities.isScarce() && problem.message().startsWith("no node is up that can run")) {
          return; // It must resume once such a node is up.
        }
        if (deployments != null && deployments.mayBlock(workflowId, problem.message())) {
          return;
        }
        if (PoisonEffects.isQuarantine(problem.message())) {
          poison.quarantined(node, workflowId);
          return;
        }
        if (problem.message().contains("simulated disk")) {
          return; // The thread hit the disk failure that stops its node.
        }
        cluster.violated(
            Invariant.I9_JOURNAL,
            node,
            "every replica of " + workflowId + " to do what the journal says",
            problem.message());
      }

      @Override
      public void runStuck(String name, String workflowId, RunProblem problem) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            node,
            "every thread of " + workflowId + " to move",
            problem.message());
      }
    };
  }

  @Override
  public void applying(int node, List<Committed> entries) {
    firstApplier = watchesWrites(entries) ? node : 0;
    finishedRuns.applying(entries);
    upgrade.applying(node, entries);
    if (queueObserver != null) {
      queueObserver.applying(node, entries);
    }
    appliedTerm.put(node, entries.getLast().term());
  }

  /** The checks use the writes of the first node that applies an entry. */
  @Override
  public boolean watchesWrites(List<Committed> entries) {
    return entries.getLast().index() > lastRead;
  }

  @Override
  public void applied(int node, List<Committed> entries, WorkflowEngine engine) {
    if (queueObserver != null && watchesWrites(entries)) {
      queueObserver.applied(node, engine);
    }
    for (Committed entry : entries) {
      if (entry.index() > lastRead) {
        lastRead = entry.index();
        if (entry instanceof Committed.Commands commands) {
          commands.commands().forEach(command -> read(node, entry, command(command)));
        } else if (deployments != null && entry instanceof Committed.Configuration configuration) {
          deployments.read(configuration);
        }
      }
    }
    ledger.applied(node, entries.getLast().index());
    upgrade.applied(node, entries.getLast().index(), engine);
    memory.check(node, engine);
    firstApplier = 0;
    if (tasks != null) {
      tasks.adoption().onApplied(node, engine);
    }
    finishedRuns.applied(entries, engine);
  }

  /** Checks a command once, after the first node has applied it and written its state. */
  private void read(int node, Committed entry, WorkflowProto.Command command) {
    if (owners.read(entry, command)) {
      cluster.traceWorkflow(node, "owners change: " + owners);
    }
    journals.read(node, entry, command);
    scheduleModel.read(node, entry, command);
    upgrade.read(node, entry, command);
    if (tasks != null) {
      tasks.adoption().onCommand(command);
    }
    if (deployments != null) {
      deployments.read(entry.index(), command);
    }
  }

  static WorkflowProto.Command command(byte[] bytes) {
    try {
      return WorkflowProto.Command.parseFrom(bytes);
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException(
          "a command that is none: " + malformed.getMessage(), malformed);
    }
  }

  @Override
  public void onLeadershipTransfer(int node, long term) {
    ledger.onLeadershipTransfer(node, term);
  }

  @Override
  public void recordWritten(
      int node, StateKey key, byte @Nullable [] before, byte @Nullable [] value) {
    upgrade.written(node, key, value);
    String execution = key.execution();
    if (tasks != null && execution != null && node == firstApplier) {
      tasks.adoption().onWritten(execution, value);
    }
    if (value != null && key.isRunInfo()) {
      owners.begins(key.run(), value);
    }
    if (execution != null) {
      return;
    }
    if (!key.isJournal()) {
      finishedRuns.written(node, key, before, value);
    } else if (value != null) {
      journals.written(node, key, before, value);
    }
  }

  @Override
  public void died(int node) {
    ledger.died(node);
    appliedTerm.remove(node);
  }

  /** The external service, as called from one process. */
  private final class Outside implements Program.Outside {
    private final int node;
    private final SimRuntime runtime;

    private Outside(int node, SimRuntime runtime) {
      this.node = node;
      this.runtime = runtime;
    }

    @Override
    public long fresh() {
      return ledger.fresh();
    }

    @Override
    public long call(EffectContext effect, boolean once, boolean mayFail, long inputHash)
        throws Exception {
      check(effect.workflowId(), effect.headers());
      if (!effect.workflowType().equals(Program.TYPE)) {
        cluster.violated(
            Invariant.I9_JOURNAL, node, "effects of programs", "one of " + effect.workflowType());
      }
      if (!capabilities.mayRun(node)) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            node,
            "effects on nodes that have their code and its label",
            "" + effect);
      }
      EffectLedger.Call call = ledger.begin(effect, node, once, inputHash);
      keys.check(effect, node, once);
      if (queueObserver != null && QueuedWork.isQueued(effect.workflowId())) {
        queueObserver.effectBegins(node, ledger.limitedOn(node));
      }
      cluster.traceWorkflow(
          node, "effect " + effect.effect() + " of " + effect.attemptKey() + " begins");
      try {
        reference.finishing().perform(effect, () -> work(effect));
      } catch (InterruptedException interrupted) {
        if (isTimedOut(effect, world.nowNanos() - call.beganNanos())) {
          ledger.timedOut(call);
        } else {
          ledger.interrupted(call);
          marks.hit(Mark.EFFECT_INTERRUPTED);
        }
        throw interrupted;
      }
      ledger.end(call);
      if (mayFail && random.chance(FAIL_CHANCE)) {
        throw random.chance(0.5)
            ? new ConnectException("refused")
            : new IllegalStateException("declined");
      }
      return ledger.happened(effect);
    }

    private void work(EffectContext effect) throws InterruptedException {
      if (!effect.effect().equals(Program.IN_STEPS)) {
        // Compensations are often long, so that cancellations must wait for them.
        boolean takesLong =
            random.chance(
                isOwnersProfile && hasSlowEffects
                    ? 0.8
                    : hasSlowEffects || effect.effect().equals(Program.UNDO) ? 0.5 : 0.15);
        double longNanos =
            hasSlowEffects ? SLOW_ELECTIONS * cluster.electionTimeoutMs() * 1e6 : LONG_EFFECT_NANOS;
        runtime.sleep(random.exponential(takesLong ? longNanos : SHORT_EFFECT_NANOS));
        return;
      }
      long done =
          ledger.checkResumedProgress(effect, node, effect.progress().last(Long.class).orElse(0L));
      while (done < Program.STEPS) {
        runtime.sleep(
            random.exponential(random.chance(0.1) ? LONG_EFFECT_NANOS : SHORT_EFFECT_NANOS));
        done++;
        ledger.reports(effect, done);
        effect.progress().report(done);
      }
      // An attempt that finds all steps done must still notice an interrupt.
      runtime.sleep(random.exponential(SHORT_EFFECT_NANOS));
    }

    private static boolean isTimedOut(EffectContext effect, long tookNanos) {
      return switch (effect.effect()) {
        case Program.TIMED -> tookNanos >= Program.TIMEOUT.toNanos() * 9 / 10;
        // Its deadline depends on earlier attempts.
        case Program.WITH_TOTAL_TIMEOUT -> true;
        case Program.IN_STEPS -> tookNanos >= Program.SILENCE.toNanos() * 9 / 10;
        default -> false;
      };
    }

    @Override
    public void begins(String workflowId, Map<String, String> headers) {
      check(workflowId, headers);
      int slash = workflowId.lastIndexOf('/');
      if (headers.isEmpty() && slash >= 0 && withHeaders.contains(workflowId.substring(0, slash))) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            node,
            workflowId + " to have the headers of its parent",
            "it has none");
      }
      if (!headers.isEmpty()) {
        withHeaders.add(workflowId);
      }
    }

    /** Checks that a workflow has no other headers than its root ancestor's. */
    private void check(String workflowId, Map<String, String> headers) {
      Map<String, String> expectedHeaders =
          Map.of(Program.HEADER, workflowId.replaceFirst("/.*", ""));
      if (!headers.isEmpty() && !headers.equals(expectedHeaders)) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            node,
            workflowId + " to have the headers " + expectedHeaders,
            "" + headers);
      }
    }

    @Override
    public void takenOver(long value) {
      ledger.takenOver(node, value);
    }

    @Override
    public Verified<Long> verify(EffectContext effect) throws Exception {
      long nanos = random.exponential(SHORT_EFFECT_NANOS);
      reference.finishing().perform(effect, () -> runtime.sleep(nanos));
      if (random.chance(FAIL_CHANCE)) {
        throw new ConnectException("refused");
      }
      marks.hit(Mark.EFFECT_VERIFIED);
      return ledger.verifyOutcome(effect, random);
    }
  }
}

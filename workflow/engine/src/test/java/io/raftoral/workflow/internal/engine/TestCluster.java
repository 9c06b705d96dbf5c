package io.raftoral.workflow.internal.engine;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryStateStore;
import io.raftoral.storage.table.TableStateStore;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.owners.PeerConnections;
import io.raftoral.workflow.internal.engine.quarantine.CrashStore;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory cluster of workflow engines in virtual time, in which the test takes the place of
 * Raft and controls the replicated log. A leader's entries are uncommitted until {@link #commit()},
 * and reach a node's engine when they are {@linkplain #deliver delivered}; a leader does not know
 * that it was deposed until it is {@linkplain #tellRole told}.
 */
final class TestCluster {
  static final long GROUP = 1;
  static final long ELECTION_MS = 1_000;
  private static final int MAX_ROUNDS = 100_000;

  final SteppedRuntime runtime = new SteppedRuntime();

  /** The fake external service that side effects call. */
  final World world = new World(this);

  private final List<WorkflowType<?, ?>> types;
  private final TreeMap<Integer, TestNode> nodes = new TreeMap<>();
  private final ArrayDeque<Runnable> driverTasks = new ArrayDeque<>();
  private final List<Committed> log = new ArrayList<>();
  private final List<Committed.Commands> uncommitted = new ArrayList<>();
  private EngineConfig template = EngineConfig.of("test", "n", GROUP);
  private long term;
  private int leader;
  private int announcementCount;

  /** Whether every node owns workflows. */
  private boolean shared;

  /** Whether the nodes announce themselves after the first election, as real nodes do. */
  boolean announcesAtStart = true;

  /** How long the group had no leader before the current one was elected. */
  long quietNanos;

  /** The counter from which each started process takes its generation. */
  long generation;

  /** Links that are partitioned in both directions, as {@code from * 10 + to}. */
  final Set<Integer> cut = new TreeSet<>();

  /** Links on which connections are refused, as {@code from * 10 + to}. */
  final Set<Integer> refusing = new TreeSet<>();

  /**
   * The fingerprints that nodes announce for their types. Lambdas of one class share theirs by
   * default.
   */
  ToIntFunction<WorkflowType<?, ?>> fingerprints =
      type -> CodeFingerprint.of(SingleAttempts.unwrapped(type));

  /** A node's engine, storage and injected faults. */
  final class TestNode {
    final int id;
    final TestGroup group;
    final MemoryDisk disk = new MemoryDisk();
    TableStateStore store = new MemoryStateStore(disk);
    List<WorkflowType<?, ?>> registered = types;
    int format = Format.NEWEST;
    Set<String> labels = Set.of();
    Map<String, HistoryExporter> exporters = Map.of();

    /** The problem messages of the runs that have blocked on this node. */
    final List<String> blocked = new ArrayList<>();

    final List<Long> activations = new ArrayList<>();
    @Nullable WorkflowEngine engine;

    /** The index of the last log entry that the engine has received. */
    long delivered;

    /** Null for a node that neither records crashes nor waits for recovery. */
    @Nullable CrashStore crashes;

    /** Replaces the configured codec and payload store at the next start. */
    @Nullable Envelopes envelopes;

    /** Wraps the store at the next start. */
    UnaryOperator<StateStore> storeWrapper = UnaryOperator.identity();

    boolean safeMode;
    ReplayCheck replayCheck = ReplayCheck.OFF;

    /** While true, the node applies no entries but otherwise works. */
    boolean hangs;

    /** While true, the node misses role changes, which a stalled apply thread would not deliver. */
    boolean missesRoles;

    /**
     * Whether workflow threads may run after a batch is stored but before all its notifications are
     * delivered, as real threads can.
     */
    boolean threadsInterfere;

    private long knownTerm;
    private boolean believesItLeads;

    TestNode(int id) {
      this.id = id;
      group = new TestGroup(TestCluster.this, id);
    }

    WorkflowEngine engine() {
      return Objects.requireNonNull(engine, "node " + id + " is down");
    }

    private void open() {
      EngineConfig config =
          template
              .withNode("n" + id)
              .withFormat(format)
              .withSharing(new EngineConfig.Sharing(false, new Holder(id, 1), ELECTION_MS, labels));
      if (envelopes != null) {
        config = config.withEnvelopes(envelopes);
      }
      if (shared) {
        config =
            config.withSharing(
                new EngineConfig.Sharing(true, new Holder(id, ++generation), ELECTION_MS, labels));
        group.quorum(true);
      }
      WorkflowEngine opened =
          new WorkflowEngine(
              config, registered, storeWrapper.apply(store), runtime, new Recorder(), fingerprints);
      opened.peerChannel((to, request) -> sendToPeer(id, (int) to, request));
      engine = opened;
      delivered = opened.applied().index();
      if (crashes != null) {
        opened.guardAgainstCrashes(crashes, safeMode);
      }
      opened.setReplayCheck(replayCheck);
      opened.setExporters(exporters);
      opened.bind(group);
      opened.ownership().observeConnections(new Connections());
      opened.setDivergenceReporter(report -> later(() -> tellLeader(report)));
    }

    private final class Connections implements PeerConnections {
      @Override
      public boolean isGone(long other) {
        return refusing.contains(10 * id + (int) other);
      }

      @Override
      public int disconnectedPeers() {
        return (int) nodes.keySet().stream().filter(this::isGone).count();
      }
    }

    private final class Recorder implements NodeListener {
      @Override
      public void activated(String node, long activeTerm) {
        activations.add(activeTerm);
      }

      @Override
      public void checkpointApplied(String node, String workflowId, long position, long inTerm) {
        if (threadsInterfere) {
          runtime.runUntilIdle();
        }
      }

      @Override
      public void runBlocked(String node, String workflowId, RunProblem problem) {
        blocked.add(problem.message());
      }
    }
  }

  private TestCluster(List<WorkflowType<?, ?>> types) {
    this.types = types;
  }

  static TestCluster of(int size, WorkflowType<?, ?>... types) {
    return of(size, config -> config, types);
  }

  static TestCluster of(int size, UnaryOperator<EngineConfig> change, WorkflowType<?, ?>... types) {
    return unopened(size, change, types).open();
  }

  /** Returns a cluster that is not started yet, so that nodes can be configured individually. */
  static TestCluster unopened(
      int size, UnaryOperator<EngineConfig> change, WorkflowType<?, ?>... types) {
    TestCluster cluster = new TestCluster(List.of(types));
    cluster.template = change.apply(cluster.template);
    List<Long> voters = new ArrayList<>();
    for (int id = 1; id <= size; id++) {
      cluster.nodes.put(id, cluster.new TestNode(id));
      voters.add((long) id);
    }
    cluster.log.add(new Committed.Configuration(1, 0, ConfState.ofVoters(voters)));
    return cluster;
  }

  /**
   * Returns a cluster in which every node owns workflows once all have announced their
   * capabilities.
   */
  static TestCluster shared(int size, WorkflowType<?, ?>... types) {
    return unopened(size, config -> config, types).share().open();
  }

  /** Enables ownership on every node. Call it before {@link #open}. */
  TestCluster share() {
    shared = true;
    return this;
  }

  /** Sends an asynchronous request between nodes. It times out if they are partitioned. */
  private CompletableFuture<Answer> sendToPeer(int from, int to, Request.OfOwner request) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    runtime.schedule(
        ELECTION_MS / 2,
        () -> answer.completeExceptionally(new TimeoutException("no answer of node " + to)));
    later(() -> {
      WorkflowEngine target = node(to).engine;
      if (target != null && !cut.contains(10 * from + to)) {
        Futures.whenDone(
            target.serve(request),
            response ->
                later(() -> {
                  if (!cut.contains(10 * to + from)) {
                    answer.complete(response);
                  }
                }),
            failure -> {});
      }
    });
    return answer;
  }

  TestCluster open() {
    nodes.values().forEach(TestNode::open);
    return this;
  }

  /** Changes the configuration of the nodes that start or restart from now on. */
  void reconfigure(UnaryOperator<EngineConfig> change) {
    template = change.apply(template);
  }

  TestNode node(int id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  WorkflowEngine engine(int id) {
    return node(id).engine();
  }

  long term() {
    return term;
  }

  int leader() {
    return leader;
  }

  boolean leads(int node) {
    return leader == node;
  }

  /** Elects a node and drops the uncommitted entries. The old leader is not notified yet. */
  void elect(int node) {
    elect(node, 0);
  }

  /**
   * Elects a node that has received the first {@code kept} uncommitted entries, and commits them.
   */
  void elect(int node, int kept) {
    for (int i = 0; i < kept; i++) {
      log.add(uncommitted.get(i));
    }
    uncommitted.clear();
    term++;
    leader = node;
    uncommitted.add(new Committed.Commands(log.size() + 1L, term, List.of()));
    tellRole(node);
    if (term == 1 && announcesAtStart) {
      settle();
      announceAll();
    }
  }

  /** Notifies a node of its current role, without delivering committed entries. */
  void tellRole(int id) {
    TestNode node = node(id);
    if (node.engine != null
        && !node.missesRoles
        && (node.knownTerm != term || node.believesItLeads != (leader == id))) {
      node.knownTerm = term;
      node.believesItLeads = leader == id;
      node.engine.roleChanged(
          new RoleChange(term, leader, leader == id, leader == id ? quietNanos : 0));
    }
  }

  /** Tells a node that it has lost contact with the leader. */
  void tellNoLeader(int id) {
    engine(id).roleChanged(new RoleChange(term, 0, false, 0));
  }

  void tellRoleIfUp(int id) {
    if (node(id).engine != null) {
      tellRole(id);
    }
  }

  /**
   * Returns the driver's status, which may be ahead of the engine's view. Running members have the
   * whole log.
   */
  Status status(int id) {
    ConfState members =
        log.reversed().stream()
            .flatMap(entry ->
                entry instanceof Committed.Configuration change
                    ? Stream.of(change.confState())
                    : Stream.empty())
            .findFirst()
            .orElseThrow();
    long last = log.size();
    List<Status.Peer> peers =
        nodes.values().stream()
            .filter(node -> leads(id) && node.engine != null)
            .map(node ->
                new Status.Peer(
                    node.id,
                    Status.Replication.REPLICATE,
                    last,
                    last + 1,
                    false,
                    false,
                    0,
                    true,
                    0,
                    0))
            .toList();
    RoleName role = leads(id) ? RoleName.LEADER : RoleName.FOLLOWER;
    return new Status(
        id,
        role,
        term,
        leader,
        leader,
        0,
        last,
        node(id).delivered,
        1,
        last,
        term,
        0,
        members,
        0,
        peers);
  }

  long nodesUp() {
    return nodes.values().stream().filter(node -> node.engine != null).count();
  }

  void append(int id, byte[] command, ProposalListener listener) {
    TestNode node = node(id);
    if (!node.believesItLeads) {
      later(() -> listener.refused(ProposalResult.Reason.NOT_LEADER, leader));
    } else if (leader == id && node.knownTerm == term) {
      long index = 1L + log.size() + uncommitted.size();
      long inTerm = term;
      uncommitted.add(new Committed.Commands(index, inTerm, List.of(command)));
      later(() -> listener.appended(inTerm, index));
    } else {
      // A leader that does not know of its successor appends to a log that will never be committed.
      long inTerm = node.knownTerm;
      later(() -> listener.appended(inTerm, Long.MAX_VALUE - 1));
    }
  }

  /** Passes a delayed proposal to the current leader, or refuses it if it is for another term. */
  void release(TestGroup.Held held) {
    if (held.term() != Group.ANY_TERM && held.term() != term) {
      later(() -> held.listener().refused(ProposalResult.Reason.NOT_LEADER, leader));
    } else {
      append(leader, held.command(), held.listener());
    }
  }

  /** Queues a task that the driver thread would run asynchronously. */
  void later(Runnable task) {
    driverTasks.add(task);
  }

  /** Runs the tasks that {@link #later} has queued, and returns whether there were any. */
  boolean runLater() {
    boolean progressed = !driverTasks.isEmpty();
    while (!driverTasks.isEmpty()) {
      driverTasks.poll().run();
    }
    return progressed;
  }

  /** How many entries of the leader are not committed. */
  int uncommitted() {
    return uncommitted.size();
  }

  /** Commits the entries that the leader has appended, and returns whether there were any. */
  boolean commit() {
    return commit(uncommitted.size());
  }

  boolean commit(int entries) {
    for (int i = 0; i < entries; i++) {
      log.add(uncommitted.removeFirst());
    }
    return entries > 0;
  }

  /** Commits a change of the members that vote. */
  void vote(Long... voters) {
    configure(ConfState.ofVoters(List.of(voters)));
  }

  /** Commits a change of the members. */
  void configure(ConfState members) {
    commit(uncommitted.size());
    log.add(new Committed.Configuration(log.size() + 1L, term, members));
  }

  /** Delivers new committed entries to a node, and returns whether there were any. */
  boolean deliver(int id) {
    return deliver(id, Integer.MAX_VALUE);
  }

  boolean deliver(int id, int entries) {
    TestNode node = node(id);
    long to = Math.min(log.size(), node.delivered + entries);
    if (node.engine == null || node.hangs || node.delivered >= to) {
      return false;
    }
    List<Committed> batch = List.copyOf(log.subList((int) node.delivered, (int) to));
    node.delivered = to;
    node.engine.apply(batch);
    return true;
  }

  long committedIndex() {
    return log.size();
  }

  /**
   * Runs threads, commits, and delivers entries and role changes until the cluster is idle. The
   * clock does not advance.
   */
  void settle() {
    for (int round = 0; round < MAX_ROUNDS; round++) {
      boolean progressed = runtime.runUntilIdle();
      progressed |= runLater();
      if (leader != 0) {
        progressed |= commit();
      }
      for (TestNode node : nodes.values()) {
        if (node.engine != null) {
          progressed |= deliver(node.id);
          tellRole(node.id);
        }
      }
      progressed |= runtime.runUntilIdle();
      if (!progressed) {
        return;
      }
    }
    throw new AssertionError("the cluster does not settle");
  }

  /** Advances the clock, and settles the cluster after each timer. */
  void advance(long ms) {
    long remainingMs = ms;
    settle();
    while (true) {
      long next = runtime.nextAlarmMs();
      if (next < 0 || next > remainingMs) {
        break;
      }
      runtime.pass(next);
      remainingMs -= next;
      settle();
    }
    runtime.pass(remainingMs);
    settle();
  }

  /** Sends a command to the leader, retrying until it is accepted. */
  private void tellLeader(Request.Command request) {
    var answer = leader == 0 ? null : engine(leader).requests().execute(request);
    if (answer == null || answer.isCompletedExceptionally()) {
      runtime.schedule(1, () -> later(() -> tellLeader(request)));
    }
  }

  /** Kills a node; what its store has not made durable is gone. */
  void crash(int id) {
    crash(id, 0);
  }

  /** Kills a node, but keeps its first {@code survivors} unflushed batches. */
  void crash(int id, int survivors) {
    TestNode node = node(id);
    node.engine().kill();
    world.died(id);
    node.engine = null;
    node.store.abandon();
    node.disk.crash(Math.min(survivors, node.disk.unsynced()));
    node.store = new MemoryStateStore(node.disk);
    node.believesItLeads = false;
    node.knownTerm = 0;
    if (leader == id) {
      leader = 0;
    }
  }

  void restart(int id) {
    node(id).open();
  }

  /** Kills every node at once. */
  void crashAll() {
    nodes.keySet().forEach(this::crash);
  }

  /** Installs one node's snapshot on a lagging node. */
  void sendSnapshot(int from, int to) {
    TestNode target = node(to);
    try (SnapshotView view = engine(from).view()) {
      SnapshotStaging staging = target.engine().stage(view.metadata());
      staging.addAll(view, 100);
      target.engine().restore(staging);
    }
    target.delivered = engine(from).applied().index();
  }

  CompletableFuture<Answer> start(String type, String id, String json) {
    return engine(leader)
        .requests()
        .execute(new Request.Start(type, 0, id, json.getBytes(StandardCharsets.UTF_8)));
  }

  /** Announces a node's workflow types and format. */
  void announce(int id) {
    CompletableFuture<?> response =
        engine(leader)
            .requests()
            .execute(
                new Request.Announce(
                    id,
                    "n" + id,
                    engine(id).views().announcedTypes(),
                    "n" + id + "/" + ++announcementCount));
    settle();
    if (!response.isDone() || response.isCompletedExceptionally()) {
      throw new AssertionError("what node " + id + " has was not taken: " + response);
    }
  }

  /** Announces the capabilities of every running node. */
  void announceAll() {
    nodes.values().stream().filter(node -> node.engine != null).forEach(node -> announce(node.id));
  }

  /** Starts a run without waiting for the response. */
  void submit(String type, String id, String json) {
    CompletableFuture<Answer> started = start(type, id, json);
    if (started.isCompletedExceptionally()) {
      throw new AssertionError("the start of " + id + " was refused: " + started.exceptionNow());
    }
  }

  RunDescription describe(int node, String id) {
    return Objects.requireNonNull(
        engine(node).views().describe(id), "node " + node + " knows no " + id);
  }

  Map<String, String> variables(int node, String id) {
    return describe(node, id).variables();
  }

  /** Digests of all nodes that are up. */
  List<String> digests() {
    List<String> digests = new ArrayList<>();
    for (TestNode node : nodes.values()) {
      if (node.engine != null) {
        digests.add(node.engine.stateDigest().toString());
      }
    }
    return digests;
  }
}

package io.raftoral.raft.driver;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverConfig.SnapshotTransfer;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/**
 * Runs real drivers on one thread, with disks, a network and clocks that the test controls.
 *
 * <p>{@link #settle()} completes all pending work, and {@link #ticks(int)} advances time. Nothing
 * runs in the background, so tests are deterministic and can pause at any point.
 */
final class TestCluster {
  static final long GROUP = 1;

  /** A small chunk size, so that every snapshot has several chunks. */
  static final int PART_BYTES = 64;

  /** Enough ticks for an election to be over. */
  static final int ELECTION = 60;

  final SortedMap<Long, Node> nodes = new TreeMap<>();
  private final Queue<InFlightMessage> network = new ArrayDeque<>();
  private final List<Long> members = new ArrayList<>();

  /** Selects the messages to drop. */
  Predicate<Message> lost = _ -> false;

  /** Nodes that emulate release 0.1.0, which does not support readmission after data loss. */
  final Set<Long> oldRelease = new LinkedHashSet<>();

  /** Everything that was handed to the network. */
  final List<Message> sent = new ArrayList<>();

  /** How groups are configured. */
  UnaryOperator<GroupConfig> groups = UnaryOperator.identity();

  BootstrapPolicy bootstrap = BootstrapPolicy.MAJORITY;

  /** How drivers are configured. */
  UnaryOperator<DriverConfig> drivers = config -> config.withTransfer(transfer(1000));

  /** Whether state machines make every applied batch durable immediately. */
  boolean statesWriteThrough;

  /** Which groups every node has. */
  List<Long> groupIds = List.of(GROUP);

  /** Returns transfer settings with small chunks and the given timeout. */
  static SnapshotTransfer transfer(int timeoutTicks) {
    return new SnapshotTransfer(PART_BYTES, 10 * PART_BYTES, 5, timeoutTicks);
  }

  private record InFlightMessage(long group, Message message) {}

  private record ApplyTask(long group, Runnable task) {}

  /** Nodes 1 to {@code size}, not started. */
  TestCluster(int size) {
    this(size, size);
  }

  /**
   * Creates nodes 1 to {@code size}, of which the first {@code initialVoters} are the initial
   * voters.
   */
  TestCluster(int size, int initialVoters) {
    for (long id = 1; id <= size; id++) {
      nodes.put(id, new Node(id));
      if (id <= initialVoters) {
        members.add(id);
      }
    }
  }

  /** Three running nodes. */
  static TestCluster ofThree() {
    return new TestCluster(3).start();
  }

  TestCluster start() {
    nodes.values().forEach(Node::start);
    settle();
    return this;
  }

  Node node(long id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  /** Lets time pass until there is a leader that all nodes know. */
  Node elect() {
    for (int i = 0; i < ELECTION * 10; i++) {
      ticks(1);
      Node leader = leader();
      if (leader != null) {
        ticks(2);
        return leader;
      }
    }
    throw new AssertionError("nobody was elected");
  }

  /** Makes {@code id} the leader: the others get no ticks until it is. */
  Node elect(long id) {
    for (int i = 0; i < ELECTION * 10; i++) {
      node(id).tick();
      settle();
      if (node(id).leads()) {
        ticks(2);
        return node(id);
      }
    }
    throw new AssertionError("node " + id + " was not elected");
  }

  /** Returns the reachable leader with the highest term, or null. */
  @Nullable Node leader() {
    Node leader = null;
    for (Node node : nodes.values()) {
      if (node.running
          && !node.isolated
          && node.leads()
          && (leader == null || node.status().term() > leader.status().term())) {
        leader = node;
      }
    }
    return leader;
  }

  Node follower() {
    Node leader = leader();
    return nodes.values().stream()
        .filter(node -> node.running && node != leader)
        .findFirst()
        .orElseThrow();
  }

  Collection<Node> all() {
    return nodes.values();
  }

  /** Advances all nodes by {@code count} ticks, settling after each. */
  void ticks(int count) {
    for (int i = 0; i < count; i++) {
      nodes.values().forEach(Node::tick);
      settle();
    }
  }

  /** Runs until all messages are delivered and all writes and apply tasks have completed. */
  void settle() {
    for (int steps = 0; tryStep(); steps++) {
      assertThat(steps).as("steps until the cluster settles").isLessThan(100_000);
    }
  }

  /** Runs one step on each node and delivers the queued messages. Fails if no work was pending. */
  void step() {
    assertThat(tryStep()).as("work is pending").isTrue();
  }

  /** Runs one step, and returns whether any work was pending. */
  boolean tryStep() {
    boolean didWork = false;
    for (Node node : nodes.values()) {
      didWork |= node.tryStep();
    }
    for (int n = network.size(); n > 0; n--) {
      InFlightMessage next = network.remove();
      Node to = nodes.get(next.message.to());
      Node from = nodes.get(next.message.from());
      didWork = true;
      if (to != null
          && to.running
          && !to.isolated
          && from != null
          && !from.isolated
          && !lost.test(next.message)) {
        to.driver().received(next.group, asUnderstoodBy(next.message.to(), next.message));
      }
    }
    return didWork;
  }

  private Message asUnderstoodBy(long node, Message message) {
    return message instanceof Message.ReadIndexRequest m && oldRelease.contains(node)
        ? new Message.ReadIndexRequest(m.from(), m.to(), m.context())
        : message;
  }

  /** One node. Its disk and state machines survive a crash, and each start creates a new driver. */
  final class Node implements DriverHost, Transport {
    final long id;
    final TestDisk disk = new TestDisk();
    final SortedMap<Long, ListMachine> machines = new TreeMap<>();
    final SortedMap<Long, Group> groupsById = new TreeMap<>();
    private final List<ApplyTask> applyTasks = new ArrayList<>();
    private @Nullable RaftDriver driver;
    private boolean awake;
    private boolean timedWakeUpDue;
    private int generation;

    boolean running;

    /** While true, all messages to and from this node are dropped. */
    boolean isolated;

    /** While true, the node's state machines apply nothing. */
    boolean applyStalled;

    /** The ID of a group whose state machine is stalled. */
    long stalledGroup;

    /** While true, the node's driver loop does not run. */
    boolean paused;

    /** Overrides the cluster's policy, as a server does while it listens for an existing group. */
    boolean neverBootstraps;

    long nanos;

    /** The offset of the wall clock from the monotonic clock. */
    long wallAheadMs;

    int wakeUps;
    @Nullable Throwable failure;

    Node(long id) {
      this.id = id;
    }

    void start() {
      DriverConfig config = drivers.apply(DriverConfig.defaults(id));
      driver = new RaftDriver(config, disk, this, this);
      generation++;
      failure = null;
      for (long group : groupIds) {
        RandomGenerator random =
            RandomGeneratorFactory.of("L64X128MixRandom")
                .create(1000 * id + 10 * group + generation);
        RaftConfig raft = RaftConfig.defaults(id).withTicks(10, 1).withLeaderLease(true);
        ListMachine machine = machines.computeIfAbsent(group, _ -> new ListMachine(members));
        machine.writesThrough = statesWriteThrough;
        groupsById.put(
            group,
            driver.open(
                group,
                groups.apply(GroupConfig.of(raft, members, random)),
                machine,
                () -> neverBootstraps ? BootstrapPolicy.NEVER : bootstrap));
      }
      running = true;
    }

    /** Simulates a power failure and an immediate restart. */
    void crashAndRestart() {
      crash();
      start();
      settle();
    }

    /** Simulates a power failure, which loses unsynced data and breaks the peers' connections. */
    void crash() {
      running = false;
      for (Node other : nodes.values()) {
        if (other.running) {
          other.driver().unreachable(id);
        }
      }
      awake = false;
      applyTasks.clear();
      disk.powerCut();
      machines.values().forEach(ListMachine::powerCut);
    }

    /** Crashes the node, wipes its disk, and drops the messages in flight to it. */
    void loseData() {
      crash();
      network.removeIf(waiting -> waiting.message.to() == id);
      disk.wipe();
      machines.clear();
    }

    RaftDriver driver() {
      return Objects.requireNonNull(driver);
    }

    Group group() {
      return group(GROUP);
    }

    Group group(long id) {
      return Objects.requireNonNull(groupsById.get(id));
    }

    ListMachine machine() {
      return machine(GROUP);
    }

    ListMachine machine(long group) {
      return Objects.requireNonNull(machines.get(group));
    }

    Status status() {
      return status(GROUP);
    }

    /** Returns the lease expiry for the node's current term. */
    long leaseUntilNanos() {
      return group().leaseUntilNanos(status().term());
    }

    Status status(long group) {
      List<Status> seen = new ArrayList<>();
      group(group).status(seen::add);
      if (seen.isEmpty()) {
        pump();
      }
      return seen.getFirst();
    }

    boolean leads() {
      return leads(GROUP);
    }

    boolean leads(long group) {
      return status(group).leader() == id;
    }

    /** Proposes, and settles. */
    Outcome propose(String command) {
      Outcome outcome = submit(command);
      settle();
      return outcome;
    }

    /** Queues a proposal without running the cluster. */
    Outcome submit(String command) {
      return submit(GROUP, command);
    }

    Outcome submit(long group, String command) {
      Outcome outcome = new Outcome();
      group(group).propose(command.getBytes(UTF_8), outcome);
      return outcome;
    }

    Outcome change(ConfChange change) {
      Outcome outcome = new Outcome();
      group().proposeChange(change, outcome);
      return outcome;
    }

    ReadOutcome read() {
      ReadOutcome outcome = new ReadOutcome();
      group().read(outcome);
      return outcome;
    }

    void tick() {
      if (running && !paused && failure == null) {
        nanos += DriverConfig.defaults(id).tickNanos();
        driver().tick();
        driver().pump();
      }
    }

    void pump() {
      awake = false;
      driver().pump();
    }

    boolean tryStep() {
      boolean didWork = false;
      if (running && (awake || timedWakeUpDue) && !paused && failure == null) {
        timedWakeUpDue = false;
        pump();
        didWork = true;
      }
      if (running && disk.hasWork()) {
        disk.finishOne();
        didWork = true;
      }
      boolean applied = runNextApplyTask();
      return didWork || applied;
    }

    private boolean runNextApplyTask() {
      for (int i = 0; running && !applyStalled && i < applyTasks.size(); i++) {
        if (applyTasks.get(i).group != stalledGroup) {
          applyTasks.remove(i).task.run();
          return true;
        }
      }
      return false;
    }

    /** Advances the clock immediately instead of waiting. */
    @Override
    public void wakeWithin(long atMost) {
      nanos += atMost;
      timedWakeUpDue = true;
    }

    @Override
    public void wake() {
      assertThat(awake).as("woken twice between two pumps").isFalse();
      awake = true;
      wakeUps++;
    }

    @Override
    public void runApply(long group, Runnable task) {
      applyTasks.add(new ApplyTask(group, task));
    }

    @Override
    public long nanoTime() {
      return nanos;
    }

    @Override
    public long nowMs() {
      return nanos / 1_000_000 + wallAheadMs;
    }

    @Override
    public void failed(Throwable cause) {
      assertThat(failure).as("the host is told once").isNull();
      failure = cause;
    }

    @Override
    public void send(long group, List<Message> messages) {
      assertThat(running && failure == null)
          .as("node " + id + " sends although it stopped")
          .isTrue();
      for (Message message : messages) {
        sent.add(message);
        network.add(new InFlightMessage(group, message));
      }
    }
  }

  /** Records the result of a proposal. */
  static final class Outcome implements ProposalListener {
    int notifications;
    long index;
    ProposalResult.@Nullable Reason refusal;

    @Override
    public void appended(long term, long index) {
      notifications++;
      this.index = index;
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      notifications++;
      refusal = reason;
    }
  }

  /** Records the result of a read. */
  static final class ReadOutcome implements ReadListener {
    int notifications;
    boolean failed;
    long index;

    @Override
    public void confirmed(long index) {
      notifications++;
      this.index = index;
    }

    @Override
    public void failed() {
      notifications++;
      failed = true;
    }
  }

  /** The different kinds of messages that were sent. */
  Set<Class<?>> sentKinds() {
    Set<Class<?>> kinds = new LinkedHashSet<>();
    sent.forEach(message -> kinds.add(message.getClass()));
    return kinds;
  }
}

package io.raftoral.raft.driver;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.RaftInvariantViolation;
import io.raftoral.raft.driver.Inbox.Input;
import io.raftoral.raft.driver.Inbox.Quota;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The event loop that runs a node's Raft groups. It drains an inbox, steps the Raft cores, and
 * dispatches their output to the disk, the network and the state machines, which respond through
 * the same inbox.
 *
 * <p>The driver has no thread or clock of its own. The host calls {@link #pump()} and {@link
 * #tick()} from one thread at a time, and neither blocks. {@link Group}, {@link Transport.Receiver}
 * and the completion callbacks may be called on any thread, and only post to the inbox.
 *
 * <p>Each pump processes one batch. It takes all waiting inputs up to a limit, and proposes their
 * commands together. It then takes the Readys of all active groups round-robin, so that no group
 * starves another, and finally issues one disk write for all of them.
 *
 * <p>If a write fails, a state machine throws, or a Raft invariant is violated, the driver stops
 * immediately, as in {@link #stop()}, and notifies its host.
 */
public final class RaftDriver implements Transport.Receiver {

  /** The maximum number of Readys per group in one pump. The rest wait for the next pump. */
  private static final int MAX_READYS_PER_PUMP = 16;

  private final DriverContext context;
  private final Inbox inbox;
  private final LogStore log;
  private final int maxInputs;
  private final int maxWritesInFlight;

  /** Limits the peer messages and connection events in the inbox. */
  private final Quota peerQuota;

  /** The groups, sorted by ID. Written before the loop starts, then read by all threads. */
  private volatile GroupLoop[] groups = {};

  /** Groups that have received input and may have output. */
  private List<GroupLoop> active = new ArrayList<>();

  /** An empty list that is swapped with {@code active} in each pump. */
  private List<GroupLoop> spare = new ArrayList<>();

  /** Groups with pending writes, in FIFO order. */
  private final Deque<GroupLoop> groupsToWrite = new ArrayDeque<>();

  private final Deque<GroupCommit> writesInFlight = new ArrayDeque<>();

  private boolean started;
  private boolean stopped;

  /** Creates a driver without any groups. */
  public RaftDriver(DriverConfig config, LogStore log, Transport transport, DriverHost host) {
    this.context = new DriverContext(config, log, transport, host);
    this.inbox = context.inbox;
    this.log = log;
    this.maxInputs = config.limits().maxInputsPerPump();
    this.maxWritesInFlight = config.limits().maxWritesInFlight();
    this.peerQuota = new Quota(config.limits().maxPeerMessages(), config.limits().maxPeerBytes());
  }

  /**
   * Opens a Raft group from the contents of its log and state machine. Call it before the first
   * pump.
   *
   * @param group the group's ID, which must be positive and not yet open
   * @throws DriverException if the log and the state are inconsistent
   */
  public Group open(long group, GroupConfig groupConfig, StateMachine machine) {
    return open(group, groupConfig, machine, () -> BootstrapPolicy.MAJORITY);
  }

  /**
   * Opens a group as {@link #open(long, GroupConfig, StateMachine)} does, and lets {@code
   * bootstrap} restrict when it is bootstrapped.
   */
  public Group open(
      long group, GroupConfig groupConfig, StateMachine machine, BootstrapControl bootstrap) {
    long node = context.node;
    if (started) {
      throw new IllegalStateException(
          "groups must be opened before the driver starts; group "
              + group
              + " was opened too late");
    }
    if (groupConfig.raft().node() != node) {
      throw new IllegalArgumentException(
          "group "
              + group
              + " is configured for node "
              + groupConfig.raft().node()
              + ", this is node "
              + node);
    }
    if (group <= 0 || find(group) != null) {
      throw new IllegalArgumentException(
          "group " + group + " is already open, or its ID is not positive");
    }
    context.clock.prepare(groupConfig.raft().electionTicks());
    GroupLoop loop =
        new GroupLoop(group, groupConfig, log.open(group), machine, bootstrap, context);
    GroupLoop[] more = Arrays.copyOf(groups, groups.length + 1);
    more[groups.length] = loop;
    Arrays.sort(more, Comparator.comparingLong(GroupLoop::id));
    groups = more;
    activate(loop);
    inbox.signal();
    return loop.handle();
  }

  /**
   * Runs one iteration of the loop: drains the inbox, steps the cores and dispatches their output.
   * Call it on the loop thread.
   */
  public void pump() {
    if (stopped) {
      return;
    }
    started = true;
    try {
      takeInputs();
      boolean more = processReady();
      context.rethrow();
      inbox.endIteration();
      if (more) {
        inbox.signal();
      }
    } catch (Throwable cause) {
      fail(cause);
    }
  }

  /**
   * Advances the logical clock of all groups by one tick. Call it on the loop thread, followed by
   * {@link #pump()}.
   *
   * <p>Leases depend on the host's tick rate. A tick must never be early, and a host that was
   * delayed may deliver at most one missed tick, so that any time span contains at most {@code span
   * / tickNanos + 2} ticks. If missed ticks arrived in a burst after a heartbeat, a follower would
   * time out on a leader whose lease has just begun.
   */
  public void tick() {
    if (stopped) {
      return;
    }
    try {
      context.clock.tick(context.host.nowMs(), context.host.nanoTime());
      for (GroupLoop group : groups) {
        group.tick();
        queueForWrite(group);
        activate(group);
      }
    } catch (Throwable cause) {
      fail(cause);
    }
  }

  /**
   * Begins a graceful shutdown, which rejects new commands and membership changes and transfers
   * leadership. Earlier proposals and reads continue. Call {@link #stop()} once {@link #quiet()}
   * returns true. This method may be called on any thread.
   */
  public void leave() {
    context.leave();
    handOver();
  }

  /**
   * Transfers the leadership of every group that this node leads to the most up-to-date member.
   * This method may be called on any thread.
   */
  public void handOver() {
    inbox.call(null, () -> forAll(GroupLoop::handOver));
  }

  /**
   * Returns whether the driver can stop without interrupting any work. This is true when there is
   * no leadership left to transfer, no outstanding write, no entry waiting to be applied and no
   * input in the inbox. Call it on the loop thread.
   */
  public boolean quiet() {
    if (stopped) {
      return true;
    }
    if (inbox.hasMore() || !groupsToWrite.isEmpty() || !writesInFlight.isEmpty()) {
      return false;
    }
    for (GroupLoop group : groups) {
      if (!group.isQuiet()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Stops the driver permanently, so that nothing more is sent, written or applied. Pending
   * requests are rejected. Call it on the loop thread, or after the loop has ended. For a graceful
   * shutdown, see {@link DriverThread#close()}.
   */
  public void stop() {
    if (stopped) {
      return;
    }
    halt();
    stopped = true;
    inbox.shut();
    for (Input input = inbox.poll(); input != null; input = inbox.poll()) {
      context.callListener(input::refuse);
    }
    for (GroupLoop group : groups) {
      group.stop();
    }
    context.rethrow();
  }

  /**
   * Returns the driver's counters. They are exact on the loop thread, and approximate on any other.
   */
  public DriverStats stats() {
    return context.stats();
  }

  /**
   * Suppresses all further output; a running pump ends soon. May be called on any thread, and must
   * be followed by {@link #stop()}.
   */
  void halt() {
    context.halt();
  }

  boolean isHalted() {
    return context.isHalted();
  }

  private void fail(Throwable cause) {
    if (stopped) {
      return;
    }
    Throwable reportedFailure =
        cause instanceof DriverException || cause instanceof RaftInvariantViolation
            ? cause
            : new DriverException(
                "the driver of node " + context.node + " failed: " + cause, cause);
    try {
      stop();
    } catch (DriverException alsoThrown) {
      reportedFailure.addSuppressed(alsoThrown);
    }
    context.host.failed(reportedFailure);
  }

  // The transport callbacks run on any thread. Messages for unknown groups, of types that no driver
  // sends, or over the inbox limits are dropped and counted. Raft resends those that it needs.

  @Override
  public void received(long group, Message message) {
    GroupLoop loop = find(group);
    if (loop == null || message.to() != context.node || isForwarded(message)) {
      context.droppedMessages.increment();
      return;
    }
    long bytes = bytes(message);
    if (peerQuota.tryAcquire(bytes)) {
      inbox.post(new PeerMessage(loop, message, bytes));
    } else {
      context.droppedMessages.increment();
    }
  }

  @Override
  public void unreachable(long node) {
    postToAllGroups(group -> group.unreachable(node));
  }

  @Override
  public void gone(long node) {
    postToAllGroups(group -> group.gone(node));
  }

  private void postToAllGroups(Consumer<GroupLoop> event) {
    if (peerQuota.tryAcquire(0)) {
      inbox.call(
          null,
          () -> {
            peerQuota.release(1, 0);
            forAll(event);
          });
    }
  }

  @Override
  public void congested(long node, boolean congested) {
    // Dropping this event could block sends to the node forever. It needs no quota: only the loop's
    // own sends cause congestion, so a connection reports at most two changes between loop
    // iterations.
    inbox.call(null, () -> forAll(group -> group.congested(node, congested)));
  }

  @Override
  public void snapshotLost(long group, long node) {
    GroupLoop loop = find(group);
    if (loop != null && peerQuota.tryAcquire(0)) {
      inbox.call(
          loop,
          () -> {
            peerQuota.release(1, 0);
            loop.snapshotLost(node);
          });
    }
  }

  private @Nullable GroupLoop find(long id) {
    GroupLoop[] sorted = groups;
    int from = 0;
    int to = sorted.length;
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (sorted[middle].id() < id) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from < sorted.length && sorted[from].id() == id ? sorted[from] : null;
  }

  /** Drivers never forward commands, and data that no driver packed must not get into the log. */
  private static boolean isForwarded(Message message) {
    return message instanceof Message.ForwardedProposal
        || message instanceof Message.ForwardedConfChange;
  }

  private static long bytes(Message message) {
    return switch (message) {
      case Message.AppendRequest append -> {
        long bytes = 0;
        for (Entry entry : append.entries()) {
          bytes += entry.sizeBytes();
        }
        yield bytes;
      }
      case Message.InstallSnapshot install -> install.snapshot().data().length;
      case Message.SnapshotPart part ->
          part.data().length + part.cursor().length + part.next().length;
      case Message.SnapshotRequest request -> request.cursor().length;
      default -> 0;
    };
  }

  /** A message received from a peer. */
  private static final class PeerMessage extends Input {
    private final GroupLoop group;
    private final Message message;
    private final long bytes;

    PeerMessage(GroupLoop group, Message message, long bytes) {
      this.group = group;
      this.message = message;
      this.bytes = bytes;
    }

    @Override
    GroupLoop take() {
      group.step(message);
      return group;
    }
  }

  private void takeInputs() {
    int messages = 0;
    long bytes = 0;
    for (int n = maxInputs; n > 0; n--) {
      Input input = inbox.poll();
      if (input == null) {
        break;
      }
      GroupLoop group = input.take();
      if (group != null) {
        activate(group);
      }
      if (input instanceof PeerMessage message) {
        messages++;
        bytes += message.bytes;
      }
    }
    peerQuota.release(messages, bytes);
  }

  private void forAll(Consumer<GroupLoop> action) {
    for (GroupLoop group : groups) {
      action.accept(group);
      activate(group);
    }
  }

  private void activate(GroupLoop group) {
    if (!group.active) {
      group.active = true;
      active.add(group);
    }
  }

  /** Processes the Readys of the active groups round-robin. Returns true if any remain. */
  private boolean processReady() {
    for (GroupLoop group : active) {
      group.flush();
    }
    boolean more = true;
    for (int round = 0; more && round < MAX_READYS_PER_PUMP; round++) {
      more = false;
      for (GroupLoop group : active) {
        more |= group.processReady();
      }
    }
    List<GroupLoop> handled = active;
    active = spare;
    spare = handled;
    boolean needsAnotherPump = false;
    for (GroupLoop group : handled) {
      group.active = false;
      boolean hasDelayedWork = group.finish();
      if (group.hasWrites()) {
        queueForWrite(group);
      }
      boolean hasMore = more && group.hasMore();
      needsAnotherPump |= hasMore;
      if (hasMore || hasDelayedWork) {
        activate(group);
      }
    }
    handled.clear();
    if (!context.isHalted()) {
      write();
    }
    return needsAnotherPump;
  }

  private void queueForWrite(GroupLoop group) {
    if (!group.waitsToWrite) {
      group.waitsToWrite = true;
      groupsToWrite.add(group);
    }
  }

  /**
   * Submits the pending writes of all groups in one log store call, if the in-flight limit allows.
   *
   * <p>Up to {@link DriverConfig.DriverLimits#maxWritesInFlight()} calls are outstanding, two by
   * default. With one, the disk would be idle from the end of an fsync until the next pump. With
   * two, the next batch is always ready, and writes that arrive during an fsync still accumulate
   * into one batch. More than two would split the same work into smaller batches with more fsyncs.
   */
  private void write() {
    while (writesInFlight.size() < maxWritesInFlight && !groupsToWrite.isEmpty()) {
      GroupCommit commit = new GroupCommit(groupsToWrite.size());
      for (int n = groupsToWrite.size(); n > 0; n--) {
        GroupLoop group = groupsToWrite.remove();
        group.waitsToWrite = false;
        LogWrite write = group.nextWrite();
        if (write != null) {
          commit.groups.add(group);
          commit.writes.add(write);
        }
        if (group.hasWrites()) {
          queueForWrite(group);
        }
      }
      if (commit.writes.isEmpty()) {
        return;
      }
      writesInFlight.add(commit);
      context.writes++;
      log.write(commit.writes, commit);
    }
  }

  /** One call of the log store. Completed on any thread. */
  private final class GroupCommit implements LogStore.Completion {
    private final List<GroupLoop> groups;
    private final List<LogWrite> writes;

    GroupCommit(int size) {
      this.groups = new ArrayList<>(size);
      this.writes = new ArrayList<>(size);
    }

    @Override
    public void written() {
      inbox.call(null, this::onDurable);
    }

    private void onDurable() {
      if (writesInFlight.poll() != this) {
        throw new DriverException(
            "the log store completed a write out of order, or twice; it must complete writes in the order of the calls");
      }
      for (GroupLoop group : groups) {
        group.written();
        activate(group);
      }
    }

    @Override
    public void failed(Throwable cause) {
      context.fail(
          "writing the log failed, so this node can no longer guarantee durability: "
              + cause
              + ". Check the disk, then start the node again",
          cause);
    }
  }

  /**
   * The counters of a driver since it started.
   *
   * @param entries the number of command entries that this node appended as leader
   * @param commands the number of commands in those entries
   * @param writes the number of {@link LogStore#write} calls
   * @param refusedProposals the number of commands rejected for any reason
   * @param droppedMessages the number of peer messages dropped because the inbox was full or they
   *     were invalid
   */
  public record DriverStats(
      long entries, long commands, long writes, long refusedProposals, long droppedMessages) {}
}

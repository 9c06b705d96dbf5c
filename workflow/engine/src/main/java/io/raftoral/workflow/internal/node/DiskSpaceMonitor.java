package io.raftoral.workflow.internal.node;

import io.raftoral.node.MemberChanges;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.transport.NettyTransport;
import io.raftoral.transport.NodeCondition;
import io.raftoral.workflow.BuildStatus;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Monitors this node's free disk space and reports it to the other nodes. On the leader it also
 * follows the {@link LowDiskAction}. It has its own thread, so that a hanging disk delays nothing
 * else.
 */
final class DiskSpaceMonitor implements AutoCloseable {
  /**
   * A node with less free space than this should not lead: the write-ahead log alone may need this
   * much.
   */
  static final long LOW_SPACE_BYTES = 256 << 20;

  /** On a small disk, the threshold is the disk size divided by this value, if that is lower. */
  static final int LOW_SPACE_DIVISOR = 8;

  /**
   * Unlimited retention causes a warning when free space falls below the disk size divided by this
   * value.
   */
  static final int RETENTION_WARNING_DIVISOR = 4;

  /**
   * That warning also requires a state of at least the free space divided by this value. If other
   * data fills the disk, a retention period would not help.
   */
  static final int RELEVANT_STATE_DIVISOR = 100;

  private static final long MIB = 1 << 20;
  private static final Logger log = QueuedLog.of(DiskSpaceMonitor.class);
  private static final long CHECK_INTERVAL_MS = 1_000;

  private final DataDirectory directory;
  private final NodeEnvironment.DiskSpace space;
  private final RocksStateStore state;
  private final SpaceReclaimer reclaimer;
  private final Members members;
  private final Group group;
  private final WorkflowEngine engine;
  private final NettyTransport transport;
  private final boolean unlimitedRetention;
  private final Thread thread;

  private volatile NodeCondition condition = NodeCondition.SILENT;

  /** Whether the disk is filling up while ended runs are kept forever. */
  private volatile boolean needsRetention;

  /** Whether the data directory was removed or replaced while the node was running. */
  private volatile boolean directoryMissing;

  /** Why this node rejects new workflows; null if it accepts them. */
  private volatile @Nullable String refusal;

  /**
   * The last term in which a leadership transfer was requested. The engine sees the transfer
   * through.
   */
  private long transferredTerm;

  /**
   * Creates the monitor; {@link #start} starts it.
   *
   * @param unlimitedRetention whether ended runs are never deleted
   */
  DiskSpaceMonitor(
      DataDirectory directory,
      NodeEnvironment.DiskSpace space,
      RocksStateStore state,
      Members members,
      Group group,
      WorkflowEngine engine,
      NettyTransport transport,
      boolean unlimitedRetention) {
    this.directory = directory;
    this.unlimitedRetention = unlimitedRetention;
    this.space = space;
    this.state = state;
    reclaimer = new SpaceReclaimer(members.self().name(), state, space);
    this.members = members;
    this.group = group;
    this.engine = engine;
    this.transport = transport;
    thread =
        Thread.ofPlatform().daemon().name(members.self().name() + "-disk").unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  /** Returns the disk condition that this node reports to the others. */
  NodeCondition condition() {
    return condition;
  }

  /** Returns the current warnings for operators. */
  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (directoryMissing) {
      warnings.add(directoryMissingWarning());
    }
    if (condition.diskLow()) {
      warnings.add(
          "only "
              + formatSize(condition.freeDiskBytes())
              + " of disk left: the node stops when the disk is full");
    }
    if (needsRetention && !condition.diskLow()) {
      warnings.add(retentionWarning());
    }
    String why = refusal;
    if (why != null) {
      warnings.add("new workflows are refused: " + why);
    }
    return warnings;
  }

  private String directoryMissingWarning() {
    return "its data directory "
        + directory.path()
        + " was removed or replaced while the node was running, so its data will be lost when it stops:"
        + " take a backup now, and restart it only if the other nodes are healthy and do not report this too";
  }

  private String retentionWarning() {
    return "less than a quarter of the disk is left, "
        + formatSize(condition.freeDiskBytes())
        + ", and finished runs are kept forever, "
        + engine.status().endedRuns()
        + " so far: set a retention on every node";
  }

  private void run() {
    try {
      for (long delayMs = 0; ; delayMs = CHECK_INTERVAL_MS) {
        try {
          Thread.sleep(delayMs);
          check();
        } catch (OutOfMemoryError e) {
          // The next check starts afresh.
        }
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void check() throws InterruptedException {
    measure();
    transport.tell(condition);
    if (condition.diskLow() && !directoryMissing) {
      reclaimer.startIfDue(engine.status().appliedIndex(), condition.freeDiskBytes());
    }
    // If workflows are shared among owners, a node that is low on disk space hands off its share.
    engine.ownership().lease().setDrainReason("disk", condition.diskLow());
    RoleChange role = engine.leadership().role();
    if (!role.leads()) {
      updateRefusal(
          engine.ownership().ownsAnyWorkflows()
              ? LowDiskAction.quorumRefusal(voters(), this::conditionOf, members::nameOf)
              : null);
      return;
    }
    try {
      CompletableFuture<Status> status = new CompletableFuture<>();
      group.status(status::complete);
      LowDiskAction action = chooseAction(status.get(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS));
      updateRefusal(action.refusal());
      // A leader does not transfer leadership until its engine is active.
      if (action.successor() != Message.NOBODY
          && transferredTerm != role.term()
          && engine.status().active()) {
        transferredTerm = role.term();
        log.warn(
            "Node {} has only {} of disk left, and transfers leadership to {}, which has {}",
            members.self().name(),
            formatSize(condition.freeDiskBytes()),
            members.nameOf(action.successor()),
            formatSize(transport.condition(action.successor()).freeDiskBytes()));
        engine.transferLeadership(action.successor());
      }
    } catch (ExecutionException | TimeoutException | RaftoralException e) {
      log.debug("Node {} could not complete its disk space check", members.self().name(), e);
    }
  }

  private LowDiskAction chooseAction(Status raft) throws InterruptedException {
    Set<Long> skipped = new HashSet<>();
    while (true) {
      LowDiskAction action =
          LowDiskAction.of(
              condition,
              raft,
              node -> skipped.contains(node) ? NodeCondition.SILENT : transport.condition(node),
              members::nameOf);
      if (action.successor() == Message.NOBODY || !wouldReturnLeadership(action.successor())) {
        return action;
      }
      skipped.add(action.successor());
    }
  }

  /**
   * Whether a node executes no workflows, and would therefore transfer leadership back to this one.
   */
  private boolean wouldReturnLeadership(long node) throws InterruptedException {
    if (engine.isSafeMode() || engine.replayGate().status().gated()) {
      return false;
    }
    try {
      Answer answer =
          members
              .request(node, new Request.AskNode(true), CHECK_INTERVAL_MS)
              .get(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
      if (!(answer instanceof Answer.Node peer)) {
        return false;
      }
      BuildStatus build = peer.status().build();
      boolean safeMode =
          peer.status().warnings().stream()
              .anyMatch(each -> each.startsWith(UserCodeMonitor.SAFE_MODE));
      return build != null && build.gated() || safeMode && !engine.ownership().isShared();
    } catch (ExecutionException | TimeoutException unresponsive) {
      return false;
    }
  }

  private List<Long> voters() {
    return engine.configuration().voters();
  }

  private NodeCondition conditionOf(long node) {
    return node == members.self().id() ? condition : transport.condition(node);
  }

  private void measure() {
    if (!directoryMissing && !directory.isThere()) {
      directoryMissing = true;
      log.error("Node {}: {}", members.self().name(), directoryMissingWarning());
    }
    boolean wasLow = condition.diskLow();
    boolean neededRetention = needsRetention;
    try {
      NodeEnvironment.DiskUsage usage = space.usage();
      long thresholdBytes = Math.min(LOW_SPACE_BYTES, usage.totalBytes() / LOW_SPACE_DIVISOR);
      // Hysteresis: the condition clears at 1.5 times the threshold, so that it does not flap as
      // space is freed.
      condition =
          new NodeCondition(
              usage.freeBytes(),
              usage.freeBytes() < (wasLow ? thresholdBytes + thresholdBytes / 2 : thresholdBytes));
      needsRetention =
          unlimitedRetention
              && usage.freeBytes() < usage.totalBytes() / RETENTION_WARNING_DIVISOR
              && state.sizeBytes() >= usage.freeBytes() / RELEVANT_STATE_DIVISOR
              && engine.status().endedRuns() > 0;
    } catch (IOException | StorageException e) {
      log.debug("Node {} cannot determine its free disk space", members.self().name(), e);
      condition = NodeCondition.SILENT;
    }
    if (needsRetention && !neededRetention) {
      log.warn("Node {}: {}", members.self().name(), retentionWarning());
    }
    if (condition.diskLow() && !wasLow) {
      log.warn(
          "Node {} has only {} of disk left, and stops when the disk is full: free up space on the"
              + " disk of its data directory",
          members.self().name(),
          formatSize(condition.freeDiskBytes()));
    } else if (wasLow && !condition.diskLow()) {
      log.info("Node {} has enough free disk space again", members.self().name());
    }
  }

  private void updateRefusal(@Nullable String why) {
    boolean wasRefusing = refusal != null;
    refusal = why;
    engine.requests().rejectStarts(why);
    if (why != null && !wasRefusing) {
      log.warn("Node {} refuses new workflows for now: {}", members.self().name(), why);
    } else if (why == null && wasRefusing) {
      log.info(
          "Node {} no longer refuses new workflows for lack of disk space", members.self().name());
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }

  /** Formats a size in MiB. */
  private static String formatSize(long bytes) {
    return bytes / MIB + " MiB";
  }

  /**
   * The leader's response to low disk space. A node stops abruptly when its log cannot grow, so the
   * leader transfers leadership before that. If a transfer would not help, new workflows are
   * rejected so that open ones can finish.
   *
   * @param successor the node to transfer leadership to; {@link Message#NOBODY} for none
   * @param refusal why new workflows are rejected; null if they are accepted
   */
  record LowDiskAction(long successor, @Nullable String refusal) {
    /** No action is needed. */
    static final LowDiskAction NONE = new LowDiskAction(Message.NOBODY, null);

    /**
     * A successor needs twice the leader's free space plus this margin, so that leadership cannot
     * cycle among nodes whose disks are all nearly full.
     */
    static final long SUCCESSOR_MARGIN_BYTES = 64 * MIB;

    /**
     * Decides what the leader should do.
     *
     * @param leaderCondition the leader's disk condition
     * @param raft the leader's Raft status
     * @param others returns the last known condition of another node
     * @param names returns the name of a node
     */
    static LowDiskAction of(
        NodeCondition leaderCondition,
        Status raft,
        LongFunction<NodeCondition> others,
        LongFunction<@Nullable String> names) {
      if (leaderCondition.diskLow()) {
        long successor = successor(leaderCondition, raft, others);
        return successor != Message.NOBODY
            ? new LowDiskAction(successor, null)
            : new LowDiskAction(
                Message.NOBODY,
                "the leader "
                    + names.apply(raft.node())
                    + " has only "
                    + formatSize(leaderCondition.freeDiskBytes())
                    + " of disk left, and no other voter that can lead is known to have clearly more");
      }
      return new LowDiskAction(
          Message.NOBODY,
          quorumRefusal(
              raft.confState().voters(),
              id -> id == raft.node() ? leaderCondition : others.apply(id),
              names));
    }

    /**
     * Returns a reason to reject new workflows if the voters with enough space are no majority;
     * otherwise null.
     */
    static @Nullable String quorumRefusal(
        List<Long> voters,
        LongFunction<NodeCondition> conditions,
        LongFunction<@Nullable String> names) {
      List<Long> lowSpaceVoters =
          voters.stream().filter(id -> conditions.apply(id).diskLow()).toList();
      if (voters.size() - lowSpaceVoters.size() > voters.size() / 2) {
        return null;
      }
      return "most voters are low on disk space: "
          + String.join(
              ", ",
              lowSpaceVoters.stream()
                  .map(id ->
                      names.apply(id) + " " + formatSize(conditions.apply(id).freeDiskBytes()))
                  .toList());
    }

    /**
     * Returns the eligible voter with the most free space; none if no voter has clearly more than
     * this node.
     */
    private static long successor(
        NodeCondition leaderCondition, Status raft, LongFunction<NodeCondition> others) {
      long minFreeBytes = 2 * leaderCondition.freeDiskBytes() + SUCCESSOR_MARGIN_BYTES;
      return MemberChanges.successors(raft)
          .map(Status.Peer::node)
          .filter(node -> others.apply(node).freeDiskBytes() >= minFreeBytes)
          .max(Comparator.comparingLong(node -> others.apply(node).freeDiskBytes()))
          .orElse(Message.NOBODY);
    }
  }
}

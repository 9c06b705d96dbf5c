package io.raftoral.workflow.node;

import io.raftoral.node.MemberChanges;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.storage.DataDirectory;
import io.raftoral.transport.NettyTransport;
import io.raftoral.transport.NodeCondition;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.engine.WorkflowEngine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Looks at the room on this node's disk, tells the other nodes, and as a leader does what {@link Advice} says. On a
 * thread of its own: a disk that hangs must hold up nothing else.
 */
final class DiskWatch implements AutoCloseable {
  /** Room that is too little to lead: what the write-ahead log may take by itself. */
  static final long LOW_BYTES = 256 << 20;

  /** On a small disk this part of it is too little, if that is less. */
  static final int LOW_PART = 8;

  /** When less than this part of the disk is left, runs that are kept for ever are worth a warning. */
  static final int SCARCE_PART = 4;

  private static final long MIB = 1 << 20;
  private static final Logger log = QueuedLog.of(DiskWatch.class);
  private static final long LOOK_MS = 1_000;

  private final DataDirectory directory;
  private final NodeEnvironment.DiskSpace space;
  private final Members members;
  private final Group group;
  private final WorkflowEngine engine;
  private final NettyTransport transport;
  private final boolean keepsForEver;
  private final Thread thread;

  private volatile NodeCondition condition = NodeCondition.SILENT;

  /** Whether the disk fills up, and runs that have ended are kept for ever. */
  private volatile boolean collects;

  /** Whether somebody has removed the node's files, or put others in their place. */
  private volatile boolean gone;

  /** Why new workflows are refused here, null if they are not. */
  private volatile @Nullable String refusal;

  /** In which term leadership was handed over; the engine sees to it that another node takes it. */
  private long handedTerm;

  /**
   * Watches from {@link #begin} on.
   *
   * @param keepsForEver whether runs that have ended are never removed
   */
  DiskWatch(
      DataDirectory directory, NodeEnvironment.DiskSpace space, Members members, Group group, WorkflowEngine engine, NettyTransport transport,
      boolean keepsForEver) {
    this.directory = directory;
    this.keepsForEver = keepsForEver;
    this.space = space;
    this.members = members;
    this.group = group;
    this.engine = engine;
    this.transport = transport;
    thread = Thread.ofPlatform().daemon().name(members.self().name() + "-disk").unstarted(this::run);
  }

  void begin() {
    thread.start();
  }

  /** How this node is, as the others are told. */
  NodeCondition condition() {
    return condition;
  }

  /** What an operator should know, empty if all is well. */
  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (gone) {
      warnings.add(gone());
    }
    if (condition.diskLow()) {
      warnings.add("only " + text(condition.freeDiskBytes()) + " of disk left: the node stops when that is gone");
    }
    if (collects && !condition.diskLow()) {
      warnings.add(collecting());
    }
    String why = refusal;
    if (why != null) {
      warnings.add("new workflows are refused: " + why);
    }
    return warnings;
  }

  private String gone() {
    return "its data directory " + directory.path() + " was removed or replaced while it runs, so that all its data are lost when it stops:"
        + " start it anew if the others are well, and if they are not take a backup before";
  }

  private String collecting() {
    return "less than a quarter of the disk is left, " + text(condition.freeDiskBytes()) + ", and runs that have ended are kept for"
        + " ever, " + engine.status().endedRuns() + " so far: set a retention on every node";
  }

  private void run() {
    try {
      while (true) {
        look();
        Thread.sleep(LOOK_MS);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void look() throws InterruptedException {
    measure();
    transport.tell(condition);
    // Where workflows have owners, each node makes way with its share.
    engine.ownership().permit().leave("disk", condition.diskLow());
    RoleChange role = engine.leadership().role();
    if (!role.leads()) {
      refuse(engine.ownership().acts() ? Advice.ofVoters(voters(), this::conditionOf, members::nameOf) : null);
      return;
    }
    try {
      CompletableFuture<Status> status = new CompletableFuture<>();
      group.status(status::complete);
      Advice advice =
          Advice.of(condition, status.get(LOOK_MS, TimeUnit.MILLISECONDS), transport::condition, members::nameOf);
      refuse(advice.refusal());
      // Before its workflows are active here, a leader does not hand over.
      if (advice.successor() != Message.NOBODY && handedTerm != role.term() && engine.status().active()) {
        handedTerm = role.term();
        log.warn(
            "Node {} has only {} of disk left, and hands leadership over to {}, which has {}",
            members.self().name(), text(condition.freeDiskBytes()), members.nameOf(advice.successor()),
            text(transport.condition(advice.successor()).freeDiskBytes()));
        engine.transferLeadership(advice.successor());
      }
    } catch (ExecutionException | TimeoutException | RaftoralException e) {
      log.debug("Node {} could not see to its disk", members.self().name(), e);
    }
  }

  private List<Long> voters() {
    return engine.configuration().voters();
  }

  private NodeCondition conditionOf(long node) {
    return node == members.self().id() ? condition : transport.condition(node);
  }

  private void measure() {
    if (!gone && !directory.isThere()) {
      gone = true;
      log.error("Node {}: {}", members.self().name(), gone());
    }
    boolean was = condition.diskLow();
    boolean collected = collects;
    try {
      NodeEnvironment.Room room = space.room();
      long low = Math.min(LOW_BYTES, room.totalBytes() / LOW_PART);
      // Once it is low, half as much again ends that: what is freed a little at a time must not be told each time.
      condition = new NodeCondition(room.freeBytes(), room.freeBytes() < (was ? low + low / 2 : low));
      collects =
          keepsForEver && room.freeBytes() < room.totalBytes() / SCARCE_PART && engine.status().endedRuns() > 0;
    } catch (IOException e) {
      log.debug("Node {} cannot tell how much room its disk has", members.self().name(), e);
      condition = NodeCondition.SILENT;
    }
    if (collects && !collected) {
      log.warn("Node {}: {}", members.self().name(), collecting());
    }
    if (condition.diskLow() && !was) {
      log.warn(
          "Node {} has only {} of disk left, and stops when that is gone: make room on the disk of its data directory",
          members.self().name(), text(condition.freeDiskBytes()));
    } else if (was && !condition.diskLow()) {
      log.info("Node {} has room on its disk again", members.self().name());
    }
  }

  private void refuse(@Nullable String why) {
    boolean did = refusal != null;
    refusal = why;
    engine.requests().holdBack(why);
    if (why != null && !did) {
      log.warn("Node {} refuses new workflows for now: {}", members.self().name(), why);
    } else if (why == null && did) {
      log.info("Node {} does not refuse new workflows for want of disk any more", members.self().name());
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }

  /** Room as people read it. */
  private static String text(long bytes) {
    return bytes / MIB + " MiB";
  }

  /**
   * What a leader does about full disks. A node whose disk is full stops, in the middle of what it does, when its log needs
   * room: a leader makes way before, and where that does not help, nothing new begins, so that what has begun may end.
   *
   * @param successor the node to hand leadership to, {@link Message#NOBODY} for none
   * @param refusal why new workflows are refused, null if they are not
   */
  record Advice(long successor, @Nullable String refusal) {
    /** Nothing is amiss. */
    static final Advice NONE = new Advice(Message.NOBODY, null);

    /**
     * A successor has twice the room of this leader, and so much more. So leadership cannot go round in a circle among disks
     * that are all full.
     */
    static final long CLEARLY_MORE_BYTES = 64 * MIB;

    /**
     * Advice for a leader.
     *
     * @param own how this node is
     * @param raft as this leader sees the group
     * @param others how another node is, as far as is known
     * @param names of nodes
     */
    static Advice of(
        NodeCondition own, Status raft, LongFunction<NodeCondition> others, LongFunction<@Nullable String> names) {
      if (own.diskLow()) {
        long successor = successor(own, raft, others);
        return successor != Message.NOBODY
            ? new Advice(successor, null)
            : new Advice(
                Message.NOBODY,
                "the leader " + names.apply(raft.node()) + " has only " + text(own.freeDiskBytes())
                    + " of disk left, and no other voter is known to have clearly more");
      }
      return new Advice(
          Message.NOBODY, ofVoters(raft.confState().voters(), id -> id == raft.node() ? own : others.apply(id), names));
    }

    /** Why new workflows are refused, where nothing is to be said of the leader: most voters could not write them down. */
    static @Nullable String ofVoters(
        List<Long> voters, LongFunction<NodeCondition> conditions, LongFunction<@Nullable String> names) {
      List<Long> full = voters.stream().filter(id -> conditions.apply(id).diskLow()).toList();
      if (voters.size() - full.size() > voters.size() / 2) {
        return null;
      }
      return "most voters have hardly any disk left: "
          + String.join(
              ", ", full.stream().map(id -> names.apply(id) + " " + text(conditions.apply(id).freeDiskBytes())).toList());
    }

    /** The voter with the most room that can take over; none if none has clearly more than this node. */
    private static long successor(NodeCondition own, Status raft, LongFunction<NodeCondition> others) {
      long least = 2 * own.freeDiskBytes() + CLEARLY_MORE_BYTES;
      return MemberChanges.successors(raft)
          .map(Status.Peer::node)
          .filter(node -> others.apply(node).freeDiskBytes() >= least)
          .max(Comparator.comparingLong(node -> others.apply(node).freeDiskBytes()))
          .orElse(Message.NOBODY);
    }
  }
}

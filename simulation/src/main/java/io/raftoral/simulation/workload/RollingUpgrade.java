package io.raftoral.simulation.workload;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.internal.engine.state.model.GroupMetadata;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks each node's release and announces it to the cluster. In an upgrade plan, all nodes start
 * with the older release and are restarted with the current one. While an old node runs, the log
 * and state must contain nothing that it would misread (decision 0023). Once all have announced the
 * newest format, the group must adopt it automatically.
 */
final class RollingUpgrade {
  /** The release that nodes are upgraded from. */
  private static final String OLDER_RELEASE = "0.10.0";

  /** The newest state format that the older release supports. */
  static final int OLDER_FORMAT = Format.TENTH;

  /** The newest version of commands that the older release understands. It stops at newer ones. */
  private static final int OLDER_COMMANDS = 11;

  private static final double RETRY_NANOS = 100_000_000;
  private static final double CHECK_NANOS = 1_000_000_000;

  /** Lets the engine choose the newest version that every node has. */
  private static final int NEWEST = 0;

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final Map<Integer, Long> upgradedNanos = new HashMap<>();

  /** The nodes whose current process runs the older release. */
  private final Set<Integer> nodesOnOlderRelease = new HashSet<>();

  /** The first entry that the older release does not understand. */
  private long firstNewCommandIndex = Long.MAX_VALUE;

  /** The format upgrades, by log index. */
  private final TreeMap<Long, Integer> formatUpgrades = new TreeMap<>();

  /** The last index that was scanned for format upgrades. */
  private long scannedIndex;

  /** The last entry that each node has applied, or is applying. */
  private final Map<Integer, Long> applyingIndexes = new HashMap<>();

  private final SimRandom random;

  /** The nodes that have announced their types at least once. */
  private final Set<Integer> announcedNodes = new TreeSet<>();

  /** The nodes whose announcement was current at the last poll. */
  private final Set<Integer> upToDateNodes = new TreeSet<>();

  private int requests;

  RollingUpgrade(World world, WorkflowCluster cluster, Marks marks) {
    this.world = world;
    this.cluster = cluster;
    this.marks = marks;
    this.random = world.random("announcements");
  }

  /** Schedules each node's restart with the next release, at a random time. */
  void plan(long withinMs) {
    SimRandom times = world.random("upgrade");
    for (int node = 1; node <= cluster.nodes(); node++) {
      int upgraded = node;
      long at = times.between(withinMs * 2 / 10, withinMs * 6 / 10) * 1_000_000;
      upgradedNanos.put(node, at);
      world.at(
          at,
          node,
          EventKind.PROCESS,
          () -> cluster.restartNode(upgraded, times.between(1, 3_000)));
    }
  }

  /** Whether nodes are upgraded at all. */
  boolean isPlanned() {
    return !upgradedNanos.isEmpty();
  }

  /** Whether a process that starts on this node now has the new release. */
  private boolean hasNext(int node) {
    return isPlanned() && world.nowNanos() >= upgradedNanos.getOrDefault(node, Long.MAX_VALUE);
  }

  /**
   * Whether a process that starts on this node now has the new workflow code. Until all nodes have
   * announced, the engine could choose that code for a run on a node that lacks it.
   */
  boolean hasNewCode(int node) {
    return hasNext(node) && isKnown();
  }

  /** Records the start of a process, and returns the newest format that its release supports. */
  int begins(int node) {
    boolean runsOlderRelease = isPlanned() && !hasNext(node);
    if (runsOlderRelease) {
      nodesOnOlderRelease.add(node);
    } else {
      nodesOnOlderRelease.remove(node);
    }
    return runsOlderRelease ? OLDER_FORMAT : Format.NEWEST;
  }

  /** A node is about to apply these entries. */
  void applying(int node, List<Committed> entries) {
    applyingIndexes.put(node, entries.getLast().index());
    for (Committed entry : entries) {
      if (entry.index() > scannedIndex
          && format(entry.index()) != Format.NEWEST
          && entry instanceof Committed.Commands commands) {
        for (byte[] bytes : commands.commands()) {
          WorkflowProto.Command command = RandomWorkflows.command(bytes);
          if (command.hasRaise() && command.getRaise().getFormat() > format(entry.index())) {
            formatUpgrades.put(entry.index(), command.getRaise().getFormat());
          }
        }
      }
    }
    scannedIndex = Math.max(scannedIndex, entries.getLast().index());
  }

  /** The group's format once everything up to {@code index} is applied. */
  private int format(long index) {
    Map.Entry<Long, Integer> raise = formatUpgrades.floorEntry(index);
    return raise == null ? GroupMetadata.EMPTY.format() : raise.getValue();
  }

  /** A node has written a record while it applies entries. */
  void written(int node, StateKey key, byte @Nullable [] value) {
    if (value != null) {
      checkFieldAllowed(
          node,
          "a stored record",
          applyingIndexes.getOrDefault(node, 0L),
          () -> FormatFields.unknownField(key, value));
    }
  }

  private void checkFieldAllowed(
      int node, String what, long index, Supplier<@Nullable String> unknownField) {
    int format = format(index);
    String field = format > OLDER_FORMAT ? null : unknownField.get();
    if (field != null) {
      cluster.violated(
          Invariant.NO_CRASH,
          node,
          "nothing in format " + format + " that release " + OLDER_RELEASE + " does not know",
          what + " with " + field + " at index " + index);
    }
  }

  /** A command was applied for the first time. */
  void read(int node, Committed entry, WorkflowProto.Command command) {
    checkFieldAllowed(node, "a command", entry.index(), () -> FormatFields.unknownField(command));
    if (command.getVersion() > OLDER_COMMANDS) {
      firstNewCommandIndex = Math.min(firstNewCommandIndex, entry.index());
    }
    if (command.hasRaise()) {
      marks.hit(Mark.FORMAT_RAISED);
    }
  }

  /** A node has applied the log up to {@code index}. */
  void applied(int node, long index, WorkflowEngine engine) {
    if (nodesOnOlderRelease.contains(node)
        && (index >= firstNewCommandIndex || engine.views().format() > OLDER_FORMAT)) {
      cluster.violated(
          Invariant.NO_CRASH,
          node,
          "nothing in log and state that release "
              + OLDER_RELEASE
              + " does not understand, which node "
              + node
              + " runs",
          "format "
              + engine.views().format()
              + " at index "
              + index
              + ", the first such command at "
              + firstNewCommandIndex);
    }
  }

  /** Whether all nodes have announced the newest format, but the group has not adopted it. */
  boolean isOverdue(WorkflowEngine engine) {
    long newest =
        engine.views().nodes().stream()
            .map(NodeTypes::format)
            .filter(format -> format == Format.NEWEST)
            .count();
    return newest == cluster.nodes() && engine.views().format() != Format.NEWEST;
  }

  /**
   * Returns the version for new starts. It is 1 until all nodes have announced, because the engine
   * ignores those that have not.
   */
  int version() {
    return isPlanned() && isKnown() ? NEWEST : 1;
  }

  /** Whether every node has announced its types. */
  boolean isKnown() {
    return announcedNodes.size() == cluster.nodes();
  }

  /**
   * Periodically announces a node's types through a random node, whenever the stored announcement
   * is outdated.
   */
  void announce(int node) {
    world.later(
        random.exponential(upToDateNodes.contains(node) ? CHECK_NANOS : RETRY_NANOS),
        () -> {
          cluster.onNode(node, engine -> poll(node, engine));
          announce(node);
        });
  }

  private void poll(int node, WorkflowEngine engine) {
    NodeTypes announcement = new NodeTypes(node, "n" + node, engine.views().announcedTypes());
    if (engine.views().nodes().contains(announcement)) {
      announcedNodes.add(node);
      upToDateNodes.add(node);
      if (IntStream.rangeClosed(1, cluster.nodes()).anyMatch(cluster::isRetired)) {
        // As a production node does. Starts would otherwise wait for a member that was lost
        // before it announced its format.
        engine.raiseFormatIfNew();
      }
      return;
    }
    upToDateNodes.remove(node);
    String request = "announcement-" + ++requests;
    cluster.onAnyNode(
        random,
        receiver -> {
          var _ =
              receiver
                  .requests()
                  .execute(
                      new Request.Announce(
                          node, announcement.name(), announcement.types(), request));
        });
  }
}

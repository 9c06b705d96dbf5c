package io.raftoral.simulation.check;

import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.Invariant.Violation;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.disk.DiskObserver;
import io.raftoral.simulation.disk.LogImage;
import io.raftoral.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks the {@linkplain Invariant invariants} of a simulated cluster as its nodes and disks report
 * events, and keeps the first violation. The membership configurations of each Raft group are
 * numbered in commit order, from 0.
 */
public final class ClusterChecks implements DiskObserver {
  /**
   * The invariants that hold even after most initial members have lost their data and bootstrapped
   * the group again.
   */
  private static final Set<Invariant> AFTER_SECOND_BOOTSTRAP =
      Set.of(
          Invariant.I5_SAME_STATE,
          Invariant.I12_BOUNDS,
          Invariant.STORED_AS_WRITTEN,
          Invariant.PROGRESS,
          Invariant.NO_CRASH);

  private final World world;
  private final ClusterInspection view;
  private final ConfState bootstrap;
  private final boolean leasesHold;
  private final Marks marks;
  private final int maxWritesInFlight;
  private final TreeMap<Long, GroupChecks> groups = new TreeMap<>();
  private final ProposalChecks proposals = new ProposalChecks(this);
  private @Nullable Violation violation;

  /** Set once the only group has been bootstrapped again, which voids most invariants. */
  private @Nullable SecondBootstrapChecks secondBootstrap;

  /**
   * Creates the checks for a new cluster.
   *
   * @param leasesHold whether clocks are good enough in this run for leases to be trusted
   * @param maxWritesInFlight the Raft driver's limit on concurrent log writes
   */
  public ClusterChecks(
      World world,
      ClusterInspection view,
      ConfState bootstrap,
      boolean leasesHold,
      int maxWritesInFlight,
      Marks marks) {
    this.world = world;
    this.view = view;
    this.bootstrap = bootstrap;
    this.leasesHold = leasesHold;
    this.maxWritesInFlight = maxWritesInFlight;
    this.marks = marks;
  }

  private GroupChecks group(long group) {
    GroupChecks groupChecks = groups.get(group);
    if (groupChecks == null) {
      groupChecks =
          new GroupChecks(
              new GroupScope(group, view, bootstrap, marks, this::violated), leasesHold);
      groups.put(group, groupChecks);
    }
    return groupChecks;
  }

  /** Returns the first violation, or null if there is none. */
  public @Nullable Violation violation() {
    return violation;
  }

  public ProposalChecks proposals() {
    return proposals;
  }

  /**
   * Returns the number of the configuration that a node uses for quorums. For a node that is down,
   * this is the one that it would start with.
   */
  public int configurationInForce(int node, long group) {
    return group(group).configurationNumber(node);
  }

  /** The configurations of a group from number {@code first} on, the newest last. */
  public List<ConfState> configurations(long group, int first) {
    CommittedLog committed = group(group).committed();
    List<ConfState> found = new ArrayList<>();
    for (int number = first; number < committed.configurations(); number++) {
      found.add(committed.configuration(number));
    }
    return found;
  }

  /**
   * Whether the voters that satisfy {@code test} are a majority of each half of a configuration.
   * Deliberately independent of the core's implementation.
   */
  public static boolean quorum(ConfState configuration, LongPredicate test) {
    return majority(configuration.voters(), test)
        && (configuration.votersOutgoing().isEmpty()
            || majority(configuration.votersOutgoing(), test));
  }

  private static boolean majority(List<Long> voters, LongPredicate test) {
    int count = 0;
    for (long voter : voters) {
      count += test.test(voter) ? 1 : 0;
    }
    return 2 * count > voters.size();
  }

  /** Reports a violation. Only the first is kept, because later ones may be its consequences. */
  public void violated(Invariant invariant, int node, String expected, String actual) {
    boolean applies = secondBootstrap == null || AFTER_SECOND_BOOTSTRAP.contains(invariant);
    if (violation == null && applies) {
      violation = new Violation(invariant, node, world.nowNanos(), expected, actual);
    }
  }

  /** Whether a majority of the initial members lost their data and bootstrapped the group again. */
  public boolean wasBootstrappedAgain() {
    return secondBootstrap != null;
  }

  /** Whether a node still has data from before the second bootstrap. */
  public boolean hasOldData(int node) {
    return secondBootstrap != null && secondBootstrap.hasOldData(node);
  }

  /** The newest leader of a group, 0 if there was none. */
  public int newestLeader(long group) {
    if (secondBootstrap != null) {
      return secondBootstrap.leader();
    }
    var newest = group(group).elections().newest();
    return newest == null ? 0 : newest.getValue();
  }

  /** The newest term of a group that has had a leader. */
  public long newestTerm(long group) {
    var newest = group(group).elections().newest();
    return newest == null ? 0 : newest.getKey();
  }

  /** Which node was elected in a term of a group, 0 if none was. */
  public int leaderOf(long group, long term) {
    return group(group).elections().leaderOf(term);
  }

  /** How many terms of all groups have had a leader. */
  public int elections() {
    return groups.values().stream().mapToInt(checks -> checks.elections().count()).sum();
  }

  /** How many terms of one group have had a leader. */
  public int elections(long group) {
    return group(group).elections().count();
  }

  /** How many entries of all groups are committed. */
  public long committed() {
    return groups.values().stream().mapToLong(checks -> checks.committed().last()).sum();
  }

  /** The last committed index of a group. */
  public long committed(long group) {
    return group(group).committed().last();
  }

  /** The newest configuration of a group that any node has applied. */
  public ConfState configuration(long group) {
    return group(group).committed().newest();
  }

  /** Checks a message that a node is about to send. */
  public void sending(int node, long group, Message message) {
    if (secondBootstrap == null) {
      group(group).sending(node, message);
    }
  }

  /**
   * Checks a transition of a node's Raft core. Every node's tracer must call this, because it is
   * the only source of elections and commits.
   */
  public void core(int node, long group, TraceEvent event) {
    if (secondBootstrap == null) {
      secondBootstrap = SecondBootstrapChecks.of(group(group).scope(), event);
    }
    if (secondBootstrap == null) {
      group(group).core(node, event);
    } else {
      secondBootstrap.core(node, event);
    }
  }

  /** Checks an unexpired lease that a node has published. */
  public void leased(int node, long group, long term) {
    if (secondBootstrap == null) {
      group(group).elections().leased(node, term);
    }
  }

  /** Checks an applied entry. {@code digest} is that of the resulting state, or 0 if unknown. */
  public void applied(
      int node, long group, long index, long term, long digest, @Nullable ConfState configuration) {
    if (secondBootstrap == null) {
      group(group).applied(node, index, term, digest, configuration);
    } else {
      secondBootstrap.applied(node, index, digest);
    }
  }

  /** Checks an installed snapshot. */
  public void restored(int node, long group, SnapshotMetadata snapshot, long digest) {
    marks.hit(Mark.SNAPSHOT_INSTALLED);
    if (secondBootstrap == null) {
      group(group).restored(node, snapshot, digest);
    } else {
      secondBootstrap.applied(node, snapshot.index(), digest);
    }
  }

  public void died(int node) {
    groups.values().forEach(checks -> checks.died(node));
  }

  /** Records that a stopped node's disks were replaced with empty ones. */
  public void lostData(int node) {
    groups.values().forEach(checks -> checks.lostData(node));
    if (secondBootstrap != null) {
      secondBootstrap.lostData(node);
    }
  }

  @Override
  public void issued(int node, long group, LogWrite write, LogImage issued, boolean overwritten) {
    if (secondBootstrap == null) {
      group(group).issued(node, write, issued, overwritten);
    }
  }

  @Override
  public void durable(int node, long group, LogImage media) {
    world.note(
        media.lastIndex() * 31 + media.hashAt(media.lastIndex()) + media.hardState().hashCode());
    if (secondBootstrap == null) {
      group(group).durable(node, media);
    }
  }

  @Override
  public void compacted(int node, long group, long index) {
    if (secondBootstrap == null) {
      group(group).compacted(node, index);
    }
  }

  @Override
  public void outstanding(int node, int writes) {
    if (writes > maxWritesInFlight) {
      violated(
          Invariant.I12_BOUNDS,
          node,
          maxWritesInFlight + " writes in flight at most",
          writes + " in flight");
    }
  }

  @Override
  public void wronglyStored(int node, String expected, String actual) {
    violated(Invariant.STORED_AS_WRITTEN, node, expected, actual);
  }

  @Override
  public long committedHash(long group, long index) {
    if (secondBootstrap != null) {
      return index; // Snapshots of the new group are compared by their digests.
    }
    CommittedLog committed = group(group).committed();
    if (index > committed.last()) {
      violated(
          Invariant.I3_COMMITTED_STAYS,
          0,
          "snapshots of committed entries, up to " + committed.last(),
          "a snapshot at " + index);
      return LogImage.NO_HASH;
    }
    return committed.hash(index);
  }

  /** A read-only view of the nodes' state, for the checks. */
  public interface ClusterInspection {
    /** Nodes are numbered from 1 to this. */
    int nodes();

    /** Returns the durable part of a node's log. */
    LogImage media(int node, long group);

    /** Returns the durable log that a node had when it lost its disks. */
    LogImage formerMedia(int node, long group);

    /** A node's log as the node sees it, null if it is down. */
    @Nullable LogImage issued(int node, long group);

    /** Returns the node's applied index, or 0 if it is down. */
    long applied(int node, long group);

    /** The durable index of the node's state. */
    long durableState(int node, long group);

    /** Whether the node holds a lease at this moment, by its own clock. */
    boolean holdsLease(int node, long group);
  }
}

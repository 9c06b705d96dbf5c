package io.raftoral.node;

import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import io.raftoral.storage.Identity;
import io.raftoral.transport.NetworkAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Resolves a disagreement about the cluster's members. When a handshake shows that another node,
 * the <em>sender</em>, knows different members, this class fetches the sender's roster (its member
 * list), and either adopts that roster or stops this node. A node with data accepts only a roster
 * that a quorum confirms, so a leftover node of an earlier cluster cannot affect it. Thread-safe.
 */
public final class ClusterLocator {
  private static final Logger log = QueuedLog.of(ClusterLocator.class);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

  /** The minimum interval between lookups at one sender. */
  private static final long PAUSE_MS = 250;

  /** Longer than the interval at which a node that is refused as unknown dials again. */
  private static final long WARNING_MS = 90_000;

  private final Identity identity;
  private final MemberTable members;
  private final ReplicatedMembership state;
  private final MembershipRefresher refresher;
  private final Group group;
  private final NodeTimer timer;
  private final Environment environment;
  private volatile BooleanSupplier hasNoData = () -> false;

  /** The senders with a lookup in flight. */
  private final Set<String> pending = ConcurrentHashMap.newKeySet();

  /** The latest sign of a live cluster that has other initial members or addresses. */
  private final AtomicReference<@Nullable OtherCluster> otherCluster = new AtomicReference<>();

  private record OtherCluster(String sender, String warning) {}

  /** The operations that differ between kinds of node. */
  public interface Environment {
    /**
     * Requests the roster of the node at {@code address}. The future fails if the request is
     * rejected.
     */
    CompletableFuture<NodeIdentity.ClusterInfo> fetch(
        NetworkAddress address, boolean linearizable, Duration timeout);

    /** Durably prevents this node from starting again with its current data. */
    void markSuperseded(String reason);
  }

  /** Creates the locator. */
  public ClusterLocator(
      Identity identity,
      MemberTable members,
      ReplicatedMembership state,
      MembershipRefresher refresher,
      Group group,
      NodeTimer timer,
      Environment environment) {
    this.identity = identity;
    this.members = members;
    this.state = state;
    this.refresher = refresher;
    this.group = group;
    this.timer = timer;
    this.environment = environment;
  }

  /**
   * Returns a warning while another live cluster shares a node's name and address with this one.
   */
  public @Nullable String healthProblem() {
    OtherCluster other = otherCluster.get();
    return other == null ? null : other.warning;
  }

  /** Withdraws the warning about a sender that now has this cluster's members. */
  void agreesWith(String sender) {
    otherCluster.updateAndGet(other -> other != null && other.sender.equals(sender) ? null : other);
  }

  /** Sets the check of whether this node has no data, before the transport starts. */
  void useDataCheck(BooleanSupplier check) {
    hasNoData = check;
    refresher.useDataCheck(check);
  }

  /** Starts a lookup. A failed lookup is not retried, because a refused sender dials again. */
  void locate(String sender, List<NetworkAddress> addresses) {
    if (!addresses.isEmpty() && pending.size() < MemberChanges.MAX_MEMBERS && pending.add(sender)) {
      timer.schedule(0, () -> new Lookup(sender, addresses).fetch(0, true));
    }
  }

  /**
   * Tries each address of a sender. A node without data falls back to an unconfirmed roster,
   * because the others may have no quorum without it. If the cluster is healthy, its leader has
   * contacted this node before that fallback.
   */
  private final class Lookup {
    private final String sender;
    private final List<NetworkAddress> addresses;

    Lookup(String sender, List<NetworkAddress> addresses) {
      this.sender = sender;
      this.addresses = addresses;
    }

    void fetch(int address, boolean linearizable) {
      var ignored =
          environment
              .fetch(addresses.get(address), linearizable, REQUEST_TIMEOUT)
              .whenComplete((info, failure) ->
                  timer.schedule(
                      0,
                      failure == null
                          ? () -> fetched(info, linearizable)
                          : () -> failed(address, linearizable, failure)));
    }

    private void fetched(NodeIdentity.ClusterInfo info, boolean linearizable) {
      finish();
      if (hasNoData.getAsBoolean()) {
        join(sender, info, linearizable);
      } else if (linearizable) {
        compare(sender, info);
      }
    }

    private void failed(int address, boolean linearizable, Throwable failure) {
      if (address + 1 < addresses.size()) {
        fetch(address + 1, linearizable);
      } else if (linearizable && hasNoData.getAsBoolean()) {
        fetch(0, false);
      } else {
        finish();
        logFailure(sender, failure);
      }
    }

    private void finish() {
      timer.schedule(PAUSE_MS, () -> pending.remove(sender));
    }
  }

  private void logFailure(String sender, Throwable failure) {
    if (state.leader() != Message.NOBODY && members.roster().revision() == 0) {
      log.warn(
          "Node {}: {} has members that this cluster never had, and no quorum confirms them ({}). If this cluster was"
              + " bootstrapped after disks were lost, that node has the earlier data: back it up. Otherwise stop it",
          identity.node(),
          sender,
          failure.getMessage());
    } else {
      log.debug("Node {} cannot fetch the members from {}", identity.node(), sender, failure);
    }
  }

  /** Handles the response on a node without data. */
  private void join(String sender, NodeIdentity.ClusterInfo info, boolean confirmed) {
    if (state.leader() != Message.NOBODY) {
      return; // The roster arrives through the log.
    }
    String conflict = conflict(sender, info);
    if (conflict == null) {
      refresher.learned(info.roster());
    } else if (members.roster().revision() == 0 && identity.origin().isEmpty()) {
      // A node that has already found its cluster ignores nodes of other clusters, and members that
      // lag.
      try {
        if (confirmed && extendsInitialMembersOf(info)) {
          // The edited list stops the sender next. A restart of this node would then bootstrap.
          environment.markSuperseded(
              conflict
                  + ". Otherwise correct "
                  + sender
                  + ", and start this node with a new directory");
        }
      } finally {
        stop("this node has no data and cannot join", conflict);
      }
    }
  }

  private boolean extendsInitialMembersOf(NodeIdentity.ClusterInfo info) {
    return !info.initialMembers().containsKey(identity.node())
        && identity.initialMembers().keySet().containsAll(info.initialMembers().keySet());
  }

  /** Returns why this node is not a member of the sender's cluster; null if it is. */
  private @Nullable String conflict(String sender, NodeIdentity.ClusterInfo info) {
    String rejoin = "move its data directory aside and start it with join instead of peers";
    if (!info.origin().equals(identity.origin())) {
      return sender
          + " was restored from backup "
          + info.origin()
          + ", but "
          + identity.node()
          + " was not. If the restored cluster has a leader, "
          + rejoin
          + "; if a restore of all nodes is in progress, move it aside and restore the same backup on it";
    }
    if (!info.initialMembers().equals(identity.initialMembers())) {
      return "the initial members are "
          + new TreeSet<>(info.initialMembers().keySet())
          + " on "
          + sender
          + ", but "
          + identity.initialMembers().keySet()
          + " on "
          + identity.node()
          + ". List the same names in peers on all initial members, and use join on later members."
          + " If "
          + sender
          + " has your data, keep its directory and its peers: add "
          + identity.node()
          + " with `raftoral cluster add` (addNode, or RaftServer.addVoter) unless it is a member, "
          + rejoin;
    }
    if (info.roster()
        .member(identity.node())
        .filter(node -> node.id() == identity.nodeId())
        .isEmpty()) {
      return "the initial member "
          + identity.node()
          + " was removed from the cluster. Add it again unless that has been done, "
          + rejoin;
    }
    return null;
  }

  /**
   * Handles a linearizable response on a node with data. Usually this node has just missed a
   * membership change. If this node instead belongs to a separately bootstrapped cluster, adopting
   * the roster admits the other leader, and the Raft core detects the conflict within a few
   * election timeouts. A linearizable read in this node's own cluster detects the conflict at once:
   * within one cluster, a later linearizable read cannot return an older roster.
   */
  private void compare(String sender, NodeIdentity.ClusterInfo info) {
    if (!info.initialMembers().equals(identity.initialMembers())) {
      warnOfOtherCluster(sender, otherInitialMembers(sender, info));
      return;
    }
    if (info.roster().revision() > 0 && hasOtherAddresses(info.roster())) {
      warnOfOtherCluster(
          sender,
          "that of "
              + sender
              + " has its members at other addresses, but has contacted "
              + identity.node()
              + ". Correct the address of "
              + identity.node()
              + " there, and give each cluster its own name. If that cluster is the original, and this one was"
              + " bootstrapped after disks were lost, back up this one, stop its nodes, and move their directories aside");
      return;
    }
    if (info.roster().revision() == 0 || conflict(sender, info) != null) {
      return;
    }
    refresher.learned(info.roster());
    group.read(
        new Group.ReadListener() {
          @Override
          public void confirmed(long index) {
            var ignored =
                state
                    .whenApplied(index)
                    .thenRun(() -> timer.schedule(0, () -> stopIfRosterUnchanged(sender)));
          }

          @Override
          public void failed() {
            // Without a quorum this node acknowledges nothing.
          }
        });
  }

  /**
   * Returns whether a roster describes other machines with the same names, such as a staging
   * cluster: it shares no other member's address with this node's roster. Removed and moved members
   * prove nothing, because this node may have missed those changes.
   */
  private boolean hasOtherAddresses(Roster theirs) {
    boolean differs = false;
    for (Roster.Node own : members.roster().nodes()) {
      Roster.Node other = theirs.node(own.id()).orElse(null);
      if (other != null && own.id() != identity.nodeId()) {
        if (other.address().equals(own.address())) {
          return false;
        }
        differs |= other.standing() != Roster.Standing.REMOVED && !other.moved();
      }
    }
    return differs;
  }

  /**
   * Stops this node if its cluster still has the initial roster, although the sender's roster has
   * changed. There are then two clusters, and this node's is the later one: its quorum is a
   * majority of the initial members, and a bootstrap needs such a majority to have no data.
   */
  private void stopIfRosterUnchanged(String sender) {
    if (state.roster().revision() == 0) {
      String reason =
          identity.node()
              + " bootstrapped a second cluster while the original cluster of "
              + sender
              + " was unreachable. Writes that it"
              + " acknowledged since then are not in the original cluster. Move its directory aside to keep them, start it with an empty data directory,"
              + " and set the bootstrap policy to NEVER";
      try {
        environment.markSuperseded(reason);
      } finally {
        stop("the cluster exists twice", reason);
      }
    }
  }

  private String otherInitialMembers(String sender, NodeIdentity.ClusterInfo info) {
    return "that of "
        + identity.node()
        + " was bootstrapped with "
        + identity.initialMembers().keySet()
        + ", and that of "
        + sender
        + " with "
        + new TreeSet<>(info.initialMembers().keySet())
        + ". They share no data, so a repeated request can execute twice. Back up the cluster that was created by mistake,"
        + " stop its nodes, and move their directories aside. To use those nodes, add them to the original cluster and start them with join";
  }

  /**
   * Stops neither cluster: both may have writes, and only an operator knows which is the mistake.
   */
  private void warnOfOtherCluster(String sender, String details) {
    OtherCluster other =
        new OtherCluster(
            sender, "there are two clusters named " + identity.cluster() + ": " + details);
    if (otherCluster.getAndSet(other) == null) {
      log.error("Node {}: {}", identity.node(), other.warning);
    }
    timer.schedule(WARNING_MS, () -> otherCluster.compareAndSet(other, null));
  }

  private void stop(String what, String reason) {
    group.fail(what, new IllegalStateException(reason));
  }
}

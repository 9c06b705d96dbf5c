package io.raftoral.node;

import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.PeerAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;

/**
 * Keeps the member table and the transport up to date with the {@link Roster}, the replicated
 * member list.
 *
 * <p>Normally the roster arrives through the log. Two kinds of node never receive it that way: a
 * removed node, because the leader stops replicating to it, and a node that was down while others
 * joined, because it rejects connections from members it does not know. A node that has no leader
 * or is not in the configuration therefore polls the other members in turn.
 */
public final class MembershipRefresher {
  private static final long POLL_MS = 2_000;
  private static final long REQUEST_TIMEOUT_MS = 2_000;
  private static final Logger log = QueuedLog.of(MembershipRefresher.class);

  private final MemberTable members;
  private final ReplicatedMembership state;
  private final NodeTimer timer;
  private final Node node;
  private int polls;
  private volatile BooleanSupplier hasNoData = () -> false;

  /** The operations that differ between kinds of node. */
  public interface Node {
    /** Requests another member's roster. */
    CompletableFuture<NodeIdentity.ClusterInfo> fetchRoster(long member, long timeoutMs);

    /** Replaces the transport's peers. */
    void updatePeers(SortedMap<Long, PeerAddress> peers);

    /** Called once, on the timer, when this node learns that it was removed. */
    void removed(List<String> remainingMembers);
  }

  /** Creates a refresher; {@link #start} begins polling. */
  public MembershipRefresher(
      MemberTable members, ReplicatedMembership state, NodeTimer timer, Node node) {
    this.members = members;
    this.state = state;
    this.timer = timer;
    this.node = node;
  }

  /** Sets the check of whether this node has no data. */
  void useDataCheck(BooleanSupplier check) {
    hasNoData = check;
  }

  /** Schedules the next check. */
  public void start() {
    timer.schedule(POLL_MS, this::poll);
  }

  private void poll() {
    if (isRemovedFrom(members.roster())) {
      removed(members.roster());
      return;
    }
    List<ClusterMember> others = new ArrayList<>();
    members.all().forEach(others::add);
    others.removeIf(members::isSelf);
    // Such a node has derived its ID from its peer list, so the ID may be another member's. The
    // ClusterLocator checks that before it adopts a roster.
    boolean hasUnconfirmedId = hasNoData.getAsBoolean() && members.roster().revision() == 0;
    if (isInConfiguration() && state.leader() != Message.NOBODY
        || others.isEmpty()
        || hasUnconfirmedId) {
      start();
      return;
    }
    var ignored =
        node.fetchRoster(others.get(polls++ % others.size()).id(), REQUEST_TIMEOUT_MS)
            .whenComplete((info, failure) -> {
              // A node that was not restored with the others has the roster of another cluster.
              if (failure == null && info.origin().equals(members.origin())) {
                // Responses arrive on an I/O thread, which must not wait for the transport's
                // lock.
                timer.schedule(0, () -> fetched(info.roster()));
              } else {
                start();
              }
            });
  }

  private void fetched(Roster roster) {
    if (isRemovedFrom(roster)) {
      removed(roster);
    } else {
      learned(roster);
      start();
    }
  }

  private boolean isInConfiguration() {
    long self = members.self().id();
    ConfState configuration = state.configuration();
    return configuration.voters().contains(self) || configuration.learners().contains(self);
  }

  private boolean isRemovedFrom(Roster roster) {
    long self = members.self().id();
    return roster.nodes().stream()
        .anyMatch(member -> member.id() == self && member.standing() == Roster.Standing.REMOVED);
  }

  /**
   * Adopts {@code roster} if it is newer than the member table's. Called on the apply thread and on
   * the timer.
   */
  public void learned(Roster roster) {
    if (roster.revision() > members.roster().revision()) {
      update(roster);
    }
  }

  private synchronized void update(Roster roster) {
    if (roster.revision() > members.roster().revision()) {
      if (!describe(roster).equals(describe(members.replicatedRoster()))) {
        log.info(
            "Node {}: the members of the cluster are now {}",
            members.self().name(),
            describe(roster));
      }
      members.update(roster);
      node.updatePeers(members.peers());
    }
  }

  private static List<String> describe(Roster roster) {
    return roster.members().stream()
        .map(member -> member.name() + " at " + member.address())
        .toList();
  }

  private void removed(Roster roster) {
    node.updatePeers(new TreeMap<>());
    node.removed(describe(roster));
  }
}

package io.raftoral.node;

import io.raftoral.node.MemberChangeException.Kind;
import io.raftoral.proto.Roster;
import io.raftoral.proto.Roster.Standing;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes membership changes on the leader. A change is a sequence of individually safe,
 * idempotent steps, so any leader may retry it until it is complete. A rejected change fails with a
 * {@link MemberChangeException}.
 *
 * <p>A node joins as a learner and is promoted when it has caught up (Raft thesis, 4.2.1). One
 * voter changes at a time. A change that would leave the cluster without a responsive majority is
 * rejected.
 */
public final class MemberChanges {
  /** The largest cluster. More voters make every commit slower without a useful gain in safety. */
  public static final int MAX_MEMBERS = 15;

  /**
   * A learner that lags by at most this many entries may be promoted, and such a voter may become
   * leader.
   */
  private static final long CAUGHT_UP_ENTRIES = 1_000;

  /**
   * How long voters have to prove that they are responsive: many times the usual replication
   * latency.
   */
  private static final long ANSWER_MS = 500;

  private static final long POLL_MS = 10;

  private final ReplicatedMembership state;
  private final Group group;
  private final MemberTable members;
  private final Roster founders;
  private final NodeTimer timer;

  /**
   * Creates the executor.
   *
   * @param founders the roster to use until the first change has been applied
   */
  public MemberChanges(
      ReplicatedMembership state,
      Group group,
      MemberTable members,
      Roster founders,
      NodeTimer timer) {
    this.state = state;
    this.group = group;
    this.members = members;
    this.founders = founders;
    this.timer = timer;
  }

  private Roster roster() {
    Roster changed = state.roster();
    return changed.revision() == 0 ? founders : changed;
  }

  /**
   * Adds a learner. If {@code voter} is true, the node requests its own promotion when it has
   * caught up.
   */
  public CompletableFuture<@Nullable Void> add(String name, String address, boolean voter) {
    return attempt(() -> addLearner(name, address, voter));
  }

  /** Promotes a learner that has caught up. */
  public CompletableFuture<@Nullable Void> promote(String name) {
    return attempt(() -> promoteLearner(member(name)));
  }

  /**
   * Removes a member. The leader transfers its leadership instead of removing itself, and the
   * caller retries.
   */
  public CompletableFuture<@Nullable Void> remove(String name) {
    return attempt(() -> removeMember(name));
  }

  private static CompletableFuture<@Nullable Void> attempt(
      Supplier<CompletableFuture<@Nullable Void>> change) {
    try {
      return change.get();
    } catch (MemberChangeException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
  }

  private CompletableFuture<@Nullable Void> addLearner(String name, String address, boolean voter) {
    Roster roster = roster();
    Optional<Roster.Node> known = roster.member(name);
    if (known.isPresent() && !known.get().address().equals(address)) {
      throw refused(
          Kind.BAD_REQUEST,
          name
              + " is a member at "
              + known.get().address()
              + "; to move it, remove it and add the new one under another name");
    }
    if (known.isEmpty() && wasRemoved(roster, name)) {
      throw refused(
          Kind.BAD_REQUEST,
          name + " was removed, and names cannot be reused: give the new node another name");
    }
    Optional<Roster.Node> neighbour =
        roster.members().stream()
            .filter(node -> node.address().equals(address) && !node.name().equals(name))
            .findFirst();
    if (neighbour.isPresent()) {
      throw refused(Kind.BAD_REQUEST, address + " is the address of " + neighbour.get().name());
    }
    if (known.isEmpty() && roster.members().size() >= MAX_MEMBERS) {
      throw refused(
          Kind.BAD_REQUEST, "the cluster has " + MAX_MEMBERS + " nodes, which is the limit");
    }
    Roster.Node node =
        known.orElseGet(
            () ->
                new Roster.Node(
                    roster.nextId(), name, address, voter ? Standing.VOTER : Standing.LEARNER));
    // All members have to know its address before one has to talk to it.
    return (known.isPresent() ? done() : enroll(roster.with(node)))
        .thenCompose(
            enrolled ->
                isMember(node.id()) ? done() : configure(ConfChange.Kind.ADD_LEARNER, node));
  }

  private CompletableFuture<@Nullable Void> promoteLearner(Roster.Node node) {
    if (state.configuration().voters().contains(node.id())) {
      return done();
    }
    return status()
        .thenCompose(
            status -> {
              Status.Peer peer = peer(status, node.id());
              if (peer == null
                  || isSilent(peer)
                  || status.lastIndex() - peer.match() > CAUGHT_UP_ENTRIES) {
                throw refused(
                    Kind.UNAVAILABLE,
                    node.name()
                        + " has not caught up: it has "
                        + (peer == null ? 0 : peer.match())
                        + " of "
                        + status.lastIndex()
                        + " entries"
                        + (isSilent(peer) ? " and is unresponsive; is it running?" : ""));
              }
              List<Long> voters = new ArrayList<>(state.configuration().voters());
              voters.add(node.id());
              return requireMajority(voters, "with " + node.name());
            })
        .thenCompose(safe -> configure(ConfChange.Kind.ADD_VOTER, node))
        .thenCompose(
            voting ->
                node.standing() == Standing.VOTER
                    ? done()
                    : enroll(
                        roster()
                            .with(
                                new Roster.Node(
                                    node.id(), node.name(), node.address(), Standing.VOTER))));
  }

  private CompletableFuture<@Nullable Void> removeMember(String name) {
    Roster roster = roster();
    if (wasRemoved(roster, name)) {
      return done();
    }
    Roster.Node node = member(name);
    if (!isMember(node.id())) {
      return dismiss(node);
    }
    return requireMajorityWithout(node)
        .thenCompose(safe -> status())
        .thenCompose(
            status -> {
              if (node.id() == members.self().id()) {
                handOver(status);
                throw refused(
                    Kind.NO_LEADER,
                    name + " is the leader, and must transfer leadership before it is removed");
              }
              return configure(ConfChange.Kind.REMOVE, node);
            })
        .thenCompose(gone -> dismiss(node));
  }

  private static boolean wasRemoved(Roster roster, String name) {
    return roster.member(name).isEmpty()
        && roster.nodes().stream().anyMatch(node -> node.name().equals(name));
  }

  private CompletableFuture<@Nullable Void> requireMajorityWithout(Roster.Node node) {
    ConfState configuration = state.configuration();
    if (!configuration.voters().contains(node.id())) {
      return done();
    }
    List<Long> left = configuration.voters().stream().filter(voter -> voter != node.id()).toList();
    if (left.isEmpty()) {
      throw refused(Kind.BAD_REQUEST, node.name() + " is the last voter and cannot be removed");
    }
    return requireMajority(left, "without " + node.name());
  }

  /**
   * Completes when a majority of {@code voters} holds an entry that is newer than this call. What
   * the leader remembers of a node's last answer may be older than the node's death, and a change
   * that is committed without a majority behind it cannot be taken back.
   */
  private CompletableFuture<@Nullable Void> requireMajority(List<Long> voters, String how) {
    long untilNs = timer.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ANSWER_MS);
    // The roster that is in force already: nothing changes.
    return append(listener -> group.propose(state.rosterCommand(state.roster()), listener))
        .thenCompose(index -> awaitMajority(voters, how, index, untilNs));
  }

  private CompletableFuture<@Nullable Void> awaitMajority(
      List<Long> voters, String how, long index, long untilNs) {
    return status()
        .thenCompose(
            status -> {
              if (status.role() != RoleName.LEADER) {
                throw refused(Kind.NO_LEADER, members.self().name() + " is no longer the leader");
              }
              List<Long> silent =
                  voters.stream().filter(voter -> !holds(status, voter, index)).toList();
              if (voters.size() - silent.size() > voters.size() / 2) {
                return done();
              }
              if (timer.nanoTime() - untilNs > 0) {
                // Final: the caller should not wait for nodes that an operator has to start.
                throw refused(
                    Kind.BAD_REQUEST,
                    how
                        + " there would be no majority, because "
                        + silent.stream().map(members::nameOf).toList()
                        + " of the "
                        + voters.size()
                        + " resulting voters are unresponsive: start them, or remove them first");
              }
              CompletableFuture<Boolean> paused = new CompletableFuture<>();
              timer.schedule(POLL_MS, () -> paused.complete(true));
              return paused.thenCompose(later -> awaitMajority(voters, how, index, untilNs));
            });
  }

  private static boolean holds(Status status, long voter, long index) {
    Status.Peer peer = peer(status, voter);
    return peer != null && peer.match() >= index;
  }

  /** Returns the responsive voters that have caught up, best successor first. */
  public static Stream<Status.Peer> successors(Status raft) {
    return raft.successors().stream()
        .filter(peer -> raft.commit() - peer.match() <= CAUGHT_UP_ENTRIES);
  }

  private void handOver(Status status) {
    status.successors().stream()
        .findFirst()
        .ifPresent(best -> state.transferLeadership(best.node()));
  }

  // ------------------------------------------------------------------------------------------------ steps

  private CompletableFuture<@Nullable Void> dismiss(Roster.Node node) {
    return enroll(
        roster().with(new Roster.Node(node.id(), node.name(), node.address(), Standing.REMOVED)));
  }

  private CompletableFuture<@Nullable Void> enroll(Roster next) {
    return committed(listener -> group.propose(state.rosterCommand(next), listener))
        .thenCompose(
            applied -> {
              if (!state.roster().equals(next)) {
                throw refused(
                    Kind.UNAVAILABLE, "a concurrent membership change was committed first");
              }
              return done();
            });
  }

  private CompletableFuture<@Nullable Void> configure(ConfChange.Kind kind, Roster.Node node) {
    return committed(listener -> group.proposeChange(ConfChange.simple(kind, node.id()), listener))
        .thenCompose(
            applied -> {
              ConfState now = state.configuration();
              boolean there =
                  switch (kind) {
                    case ADD_VOTER -> now.voters().contains(node.id());
                    case ADD_LEARNER -> now.learners().contains(node.id());
                    case REMOVE -> !isMember(node.id());
                  };
              if (!there) {
                throw refused(
                    Kind.UNAVAILABLE,
                    "the membership change for " + node.name() + " was lost in a leader change");
              }
              return done();
            });
  }

  /** Completes when what was proposed, or whatever has taken its place, is applied here. */
  private CompletableFuture<@Nullable Void> committed(Consumer<ProposalListener> propose) {
    return append(propose).thenCompose(index -> state.whenApplied(index));
  }

  /** Completes with the index of what was proposed when the leader has appended it. */
  private CompletableFuture<Long> append(Consumer<ProposalListener> propose) {
    CompletableFuture<Long> appended = new CompletableFuture<>();
    propose.accept(
        new ProposalListener() {
          @Override
          public void appended(long term, long index) {
            appended.complete(index);
          }

          @Override
          public void refused(ProposalResult.Reason reason, long leader) {
            appended.completeExceptionally(
                switch (reason) {
                  case NO_LEADER, NOT_LEADER, TRANSFERRING, NOT_A_MEMBER ->
                      MemberChanges.refused(
                          Kind.NO_LEADER, members.self().name() + " is not the leader");
                  case OVERLOADED ->
                      MemberChanges.refused(
                          Kind.OVERLOADED, "the leader has too many uncommitted entries");
                  case CHANGE_PENDING ->
                      MemberChanges.refused(
                          Kind.UNAVAILABLE, "another membership change is in progress");
                  case INVALID_CHANGE ->
                      MemberChanges.refused(
                          Kind.BAD_REQUEST, "the change would result in an invalid configuration");
                  case STOPPED ->
                      MemberChanges.refused(
                          Kind.UNAVAILABLE, members.self().name() + " is being stopped");
                });
          }
        });
    return appended;
  }

  private CompletableFuture<Status> status() {
    CompletableFuture<Status> status = new CompletableFuture<>();
    group.status(status::complete);
    return status;
  }

  private static Status.@Nullable Peer peer(Status status, long id) {
    return status.peers().stream().filter(peer -> peer.node() == id).findFirst().orElse(null);
  }

  private static boolean isSilent(Status.@Nullable Peer peer) {
    return peer == null || !peer.recentlyActive();
  }

  private boolean isMember(long id) {
    ConfState now = state.configuration();
    return now.voters().contains(id)
        || now.learners().contains(id)
        || now.votersOutgoing().contains(id);
  }

  private Roster.Node member(String name) {
    return roster()
        .member(name)
        .orElseThrow(
            () ->
                refused(
                    Kind.BAD_REQUEST,
                    "no node is named "
                        + name
                        + "; the members are "
                        + roster().members().stream().map(Roster.Node::name).toList()));
  }

  private static CompletableFuture<@Nullable Void> done() {
    return CompletableFuture.completedFuture(null);
  }

  private static MemberChangeException refused(Kind kind, String why) {
    return new MemberChangeException(kind, why);
  }
}

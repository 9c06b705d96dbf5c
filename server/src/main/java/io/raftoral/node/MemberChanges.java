package io.raftoral.node;

import io.raftoral.node.MemberChangeException.Kind;
import io.raftoral.proto.Roster;
import io.raftoral.proto.Roster.Standing;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.NetworkAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Executes membership changes on the leader. A change is a sequence of individually safe,
 * idempotent steps, so any leader may retry it until it is complete. A rejected change fails with a
 * {@link MemberChangeException}.
 *
 * <p>A node joins as a learner and is promoted when it has caught up (Raft thesis, 4.2.1). One
 * voter changes at a time. A change that would leave the cluster without a responsive majority is
 * rejected.
 *
 * <p>Names can be reused, so a request carries a {@code memberId}: the {@linkplain Roster#latestId
 * latest ID} with that name when the request was first made, or 0 if there was none or the sender's
 * release predates that field. A late retry then cannot affect a newer member with the same name. A
 * change that can be reverted also carries {@code nextRevision}: one more than the revision of the
 * roster at that time, or 0.
 */
public final class MemberChanges {
  private static final Logger log = QueuedLog.of(MemberChanges.class);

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
  private static final long RESPONSE_TIMEOUT_MS = 500;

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
   * caught up, even if it was first added as a permanent learner. No member is demoted.
   */
  public CompletableFuture<@Nullable Void> add(
      String name, long memberId, String address, boolean voter) {
    return attempt(() -> addLearner(name, memberId, address, voter));
  }

  /** Changes the address of a member. */
  public CompletableFuture<@Nullable Void> move(
      String name, long memberId, long nextRevision, String address) {
    return attempt(() -> moveMember(name, memberId, nextRevision, address));
  }

  /** Marks a member as drained, or removes that mark. At least one voter stays undrained. */
  public CompletableFuture<@Nullable Void> setDrained(
      String name, long memberId, long nextRevision, boolean drained) {
    return attempt(() -> drainMember(name, memberId, nextRevision, drained));
  }

  /** Promotes a learner that has caught up. */
  public CompletableFuture<@Nullable Void> promote(String name) {
    return attempt(() -> promoteLearner(member(name)));
  }

  /**
   * Removes a member. The leader transfers its leadership instead of removing itself, and the
   * caller retries.
   */
  public CompletableFuture<@Nullable Void> remove(String name, long memberId) {
    return attempt(() -> removeMember(name, memberId));
  }

  private static CompletableFuture<@Nullable Void> attempt(
      Supplier<CompletableFuture<@Nullable Void>> change) {
    try {
      return change.get();
    } catch (MemberChangeException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
  }

  private CompletableFuture<@Nullable Void> addLearner(
      String name, long memberId, String address, boolean voter) {
    Roster roster = rosterWith(memberId);
    Optional<Roster.Node> existingMember = roster.member(name);
    if (existingMember.isPresent() && !existingMember.get().address().equals(address)) {
      throw refused(
          Kind.BAD_REQUEST,
          name
              + " is a member at "
              + existingMember.get().address()
              + "; change its address with updateAddress or `raftoral cluster move`");
    }
    if (wasRemoved(roster, name) && roster.latestId(name) != memberId) {
      throw refused(Kind.BAD_REQUEST, name + " was removed after this request was made");
    }
    requireUsableAddress(roster, name, address);
    if (existingMember.isEmpty() && roster.nodes().size() == 1) {
      log.warn(
          "Cluster {} grows from one member. Set the bootstrap policy of {} to NEVER: if it loses its data while the others"
              + " are unreachable, it would otherwise create a second cluster",
          members.cluster(),
          members.self().name());
    }
    if (existingMember.isEmpty() && roster.members().size() >= MAX_MEMBERS) {
      throw refused(
          Kind.BAD_REQUEST, "the cluster has " + MAX_MEMBERS + " nodes, which is the limit");
    }
    Roster.Node node =
        existingMember.orElseGet(() ->
            new Roster.Node(
                roster.nextId(), name, address, voter ? Standing.VOTER : Standing.LEARNER));
    boolean becomesVoter = voter && node.standing() == Standing.LEARNER;
    if (becomesVoter) {
      requireNoStandby(node);
      if (memberId != node.id()) {
        throw refused(
            Kind.BAD_REQUEST,
            name + " was added as a learner by another request; promote it to make it a voter");
      }
    }
    // Update the roster first, so that members know the address before they need it.
    return (existingMember.isPresent() && !becomesVoter
            ? done()
            : commitRoster(roster.with(becomesVoter ? node.withStanding(Standing.VOTER) : node)))
        .thenCompose(rosterCommitted ->
            isMember(node.id()) ? done() : configure(ConfChange.Kind.ADD_LEARNER, node));
  }

  private CompletableFuture<@Nullable Void> moveMember(
      String name, long memberId, long nextRevision, String address) {
    Roster roster = rosterWith(memberId);
    Roster.Node node = member(name);
    if (wasReplaced(roster, name, memberId)) {
      throw refused(Kind.BAD_REQUEST, name + " was replaced after this request was made");
    }
    requireUsableAddress(roster, name, address);
    Roster.Node moved =
        new Roster.Node(node.id(), name, address, node.standing(), true, node.drained());
    if (isOvertaken(roster, nextRevision, moved.equals(node)) || moved.equals(node)) {
      return done();
    }
    // The members disconnect from the old address, and correcting a wrong one needs a quorum.
    List<Long> voters = state.configuration().voters();
    boolean inUse = members.addressOf(node.id()).equals(address);
    return (inUse || voters.size() == 1
            ? done()
            : requireMajority(voters, node.id(), "while " + name + " moves"))
        .thenCompose(safe -> commitRoster(roster.with(moved)));
  }

  private CompletableFuture<@Nullable Void> drainMember(
      String name, long memberId, long nextRevision, boolean drained) {
    Roster roster = rosterWith(memberId);
    Roster.Node node = member(name);
    if (wasReplaced(roster, name, memberId)) {
      throw refused(Kind.BAD_REQUEST, name + " was replaced after this request was made");
    }
    if (isOvertaken(roster, nextRevision, node.drained() == drained)) {
      return done();
    }
    Roster next = roster.with(node.withDrained(drained));
    List<Long> voters = state.configuration().voters();
    if (drained
        && next.members().stream()
            .allMatch(each -> each.drained() || !voters.contains(each.id()))) {
      throw refused(
          Kind.BAD_REQUEST,
          name
              + " cannot be drained, because no other voter would take its work: undrain or add one first");
    }
    // Even an unchanged mark is committed, because this node's roster may be out of date.
    return commitRoster(next);
  }

  /** Returns the roster, unless it is older than the one that the sender has seen. */
  private Roster rosterWith(long memberId) {
    Roster roster = roster();
    if (memberId >= roster.nextId()) {
      throw refused(
          Kind.UNAVAILABLE, "the leader has not applied the latest membership change yet");
    }
    return roster;
  }

  /**
   * Whether the roster has changed since a request was made. An earlier copy of the request may
   * have made that change, and another request may have reverted it, so it is not applied again.
   *
   * @param isInEffect whether the roster is as requested; otherwise such a request is refused
   */
  private static boolean isOvertaken(Roster roster, long nextRevision, boolean isInEffect) {
    if (nextRevision > roster.revision() + 1) {
      throw refused(
          Kind.UNAVAILABLE, "the leader has not applied the latest membership change yet");
    }
    boolean overtaken = nextRevision != 0 && nextRevision <= roster.revision();
    if (overtaken && !isInEffect) {
      throw refused(
          Kind.BAD_REQUEST,
          "the members were changed after this request was made; check cluster status, and repeat it if it still applies");
    }
    return overtaken;
  }

  private static boolean wasReplaced(Roster roster, String name, long memberId) {
    return memberId != 0 && roster.latestId(name) > memberId;
  }

  private void requireUsableAddress(Roster roster, String name, String address) {
    try {
      // A committed address that cannot be used would stop every member.
      NetworkAddress parsed = NetworkAddress.parse(name, address);
      if (!members.mayContact(parsed)) {
        throw refused(
            Kind.BAD_REQUEST,
            address
                + " is not a loopback address, and the members neither use TLS nor allow plaintext");
      }
      if (parsed.port() == 0) {
        throw refused(Kind.BAD_REQUEST, "other members cannot connect to port 0 of " + address);
      }
    } catch (IllegalArgumentException malformed) {
      throw refused(Kind.BAD_REQUEST, String.valueOf(malformed.getMessage()));
    }
    for (Roster.Node other : roster.members()) {
      if (other.address().equals(address) && !other.name().equals(name)) {
        throw refused(Kind.BAD_REQUEST, address + " is the address of " + other.name());
      }
    }
  }

  private void requireNoStandby(Roster.Node node) {
    if (state.isStandby(node.id())) {
      throw refused(
          Kind.BAD_REQUEST,
          node.name() + " is a standby; restart it without that setting before you promote it");
    }
  }

  private CompletableFuture<@Nullable Void> promoteLearner(Roster.Node node) {
    requireNoStandby(node);
    if (state.configuration().voters().contains(node.id())) {
      return done();
    }
    return status()
        .thenCompose(status -> {
          Status.Peer peer = peer(status, node.id());
          if (peer == null
              || isUnresponsive(peer)
              // A new learner counts as active before its first response.
              || peer.match() == 0
              || status.lastIndex() - peer.match() > CAUGHT_UP_ENTRIES) {
            throw refused(
                Kind.UNAVAILABLE,
                node.name()
                    + " has not caught up: it has "
                    + (peer == null ? 0 : peer.match())
                    + " of "
                    + status.lastIndex()
                    + " entries"
                    + (isUnresponsive(peer) ? " and is unresponsive; is it running?" : ""));
          }
          List<Long> voters = new ArrayList<>(state.configuration().voters());
          voters.add(node.id());
          return requireMajority(voters, Message.NOBODY, "with " + node.name());
        })
        .thenCompose(safe -> configure(ConfChange.Kind.ADD_VOTER, node))
        .thenCompose(voting -> {
          Roster roster = roster();
          Roster.Node current = roster.node(node.id()).orElse(node);
          return current.standing() == Standing.LEARNER
              ? commitRoster(roster.with(current.withStanding(Standing.VOTER)))
              : done();
        });
  }

  private CompletableFuture<@Nullable Void> removeMember(String name, long memberId) {
    Roster roster = rosterWith(memberId);
    if (wasRemoved(roster, name) || wasReplaced(roster, name, memberId)) {
      return completeRemoval(name);
    }
    Roster.Node node = member(name);
    if (!isMember(node.id())) {
      return markRemoved(node);
    }
    return requireMajorityWithout(node)
        .thenCompose(safe -> status())
        .thenCompose(status -> {
          if (node.id() == members.self().id()) {
            handOver(status);
            throw refused(
                Kind.NO_LEADER,
                name + " is the leader, and must transfer leadership before it is removed");
          }
          return configure(ConfChange.Kind.REMOVE, node);
        })
        .thenCompose(gone -> markRemoved(node));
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
    List<Long> remainingVoters =
        configuration.voters().stream().filter(voter -> voter != node.id()).toList();
    if (remainingVoters.isEmpty()) {
      throw refused(Kind.BAD_REQUEST, node.name() + " is the last voter and cannot be removed");
    }
    return requireMajority(remainingVoters, Message.NOBODY, "without " + node.name());
  }

  /**
   * Completes when a majority of {@code voters} holds an entry that is newer than this call.
   * Earlier responses are no proof, because a node may have failed since, and a change that leaves
   * no responsive majority cannot be undone.
   *
   * @param excluded a voter that counts as unresponsive, or {@link Message#NOBODY}
   */
  private CompletableFuture<@Nullable Void> requireMajority(
      List<Long> voters, long excluded, String changeDescription) {
    long untilNs = timer.nanoTime() + TimeUnit.MILLISECONDS.toNanos(RESPONSE_TIMEOUT_MS);
    // Proposing the current roster appends an entry that changes nothing.
    return append(listener -> group.propose(state.rosterCommand(state.roster()), listener))
        .thenCompose(index -> awaitMajority(voters, excluded, changeDescription, index, untilNs));
  }

  private CompletableFuture<@Nullable Void> awaitMajority(
      List<Long> voters, long excluded, String changeDescription, long index, long untilNs) {
    return status()
        .thenCompose(status -> {
          if (status.role() != RoleName.LEADER) {
            throw refused(Kind.NO_LEADER, members.self().name() + " is no longer the leader");
          }
          List<Long> unresponsiveVoters =
              voters.stream()
                  .filter(voter -> voter == excluded || !hasReplicated(status, voter, index))
                  .toList();
          if (voters.size() - unresponsiveVoters.size() > voters.size() / 2) {
            return done();
          }
          if (timer.nanoTime() - untilNs > 0) {
            // Not retryable, because an operator has to start the missing nodes.
            throw refused(
                Kind.BAD_REQUEST,
                changeDescription
                    + " there would be no majority, because "
                    + unresponsiveVoters.stream().map(members::nameOf).toList()
                    + " of the "
                    + voters.size()
                    + (excluded == Message.NOBODY
                        ? " resulting voters are unresponsive: start them, or remove them first"
                        : " voters would be unreachable: restart the members with the new address in their address overrides first"));
          }
          CompletableFuture<Boolean> paused = new CompletableFuture<>();
          timer.schedule(POLL_MS, () -> paused.complete(true));
          return paused.thenCompose(
              later -> awaitMajority(voters, excluded, changeDescription, index, untilNs));
        });
  }

  private static boolean hasReplicated(Status status, long voter, long index) {
    Status.Peer peer = peer(status, voter);
    return peer != null && peer.match() >= index;
  }

  /** Returns the responsive voters that have caught up, best successor first. */
  public static Stream<Status.Peer> successors(Status raft) {
    return raft.successors().stream()
        .filter(peer -> raft.commit() - peer.match() <= CAUGHT_UP_ENTRIES);
  }

  private void handOver(Status status) {
    group.successors(status).stream()
        .findFirst()
        .ifPresent(best -> state.transferLeadership(best.node()));
  }

  private CompletableFuture<@Nullable Void> markRemoved(Roster.Node node) {
    return commitRoster(roster().with(node.withStanding(Standing.REMOVED)))
        .thenCompose(marked -> completeRemoval(node.name()));
  }

  private CompletableFuture<@Nullable Void> commitRoster(Roster next) {
    return proposeAndAwaitApply(listener -> group.propose(state.rosterCommand(next), listener))
        .thenCompose(applied -> {
          if (!state.roster().equals(next)) {
            throw refused(Kind.UNAVAILABLE, "a concurrent membership change was committed first");
          }
          return done();
        });
  }

  private CompletableFuture<@Nullable Void> configure(ConfChange.Kind kind, Roster.Node node) {
    if (wouldUndoRemoval(kind, node.id())) {
      throw refused(Kind.UNAVAILABLE, node.name() + " was removed concurrently");
    }
    return proposeAndAwaitApply(
            listener -> group.proposeChange(ConfChange.simple(kind, node.id()), listener))
        .thenCompose(applied -> {
          ConfState now = state.configuration();
          boolean tookEffect =
              switch (kind) {
                case ADD_VOTER -> now.voters().contains(node.id());
                case ADD_LEARNER -> now.learners().contains(node.id());
                case REMOVE -> !isMember(node.id());
              };
          if (!tookEffect) {
            throw refused(
                Kind.UNAVAILABLE,
                "the membership change for " + node.name() + " was lost in a leader change");
          }
          return done();
        });
  }

  /**
   * Completes when this node has applied the proposal's log index, which may hold another entry
   * after a leader change.
   */
  private CompletableFuture<@Nullable Void> proposeAndAwaitApply(
      Consumer<ProposalListener> propose) {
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

  private static boolean isUnresponsive(Status.@Nullable Peer peer) {
    return peer == null || !peer.recentlyActive();
  }

  /**
   * Returns whether the change would add a removed member again. Raft adds a node that is not in
   * the configuration, even if the change was meant as a promotion.
   */
  private boolean wouldUndoRemoval(ConfChange.Kind kind, long id) {
    return switch (kind) {
      case ADD_VOTER -> !isMember(id) || isMarkedRemoved(id);
      case ADD_LEARNER -> isMarkedRemoved(id);
      case REMOVE -> false;
    };
  }

  private boolean isMarkedRemoved(long id) {
    return roster().node(id).filter(node -> node.standing() == Standing.REMOVED).isPresent();
  }

  /** Takes a removed member out of the configuration, if a concurrent change has put it back. */
  private CompletableFuture<@Nullable Void> completeRemoval(String name) {
    for (Roster.Node node : roster().nodes()) {
      if (node.name().equals(name) && isMarkedRemoved(node.id()) && isMember(node.id())) {
        return configure(ConfChange.Kind.REMOVE, node);
      }
    }
    return done();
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
        .orElseThrow(() ->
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

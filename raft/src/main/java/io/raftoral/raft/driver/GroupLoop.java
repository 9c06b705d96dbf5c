package io.raftoral.raft.driver;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.RawNode;
import io.raftoral.raft.ReadState;
import io.raftoral.raft.Ready;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.SoftState;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.driver.Proposals.Proposal;
import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs one Raft group on the event loop of {@link RaftDriver}, whose iterations are called pumps.
 * It passes inputs to its core, and dispatches the core's output to the disk, network and state
 * machine.
 *
 * <p>Durability depends on the core and on the ordering here. A Ready's {@code messages} are sent
 * immediately, so a leader replicates in parallel with its own write. Its {@code
 * messagesAfterPersist} carry votes and acknowledgements, and are sent once the {@link LogStore}
 * reports that the Ready is durable. Only then is the core notified.
 */
final class GroupLoop {
  private final long id;
  private final DriverContext driver;
  private final StateMachine machine;
  private final Persistence persistence;
  private final RawNode core;
  private final GroupHandle handle;
  private final Proposals proposals;
  private final ReadBatches reads;
  private final LeadershipConfirmations confirmations;
  private final ApplyQueue applyQueue;
  private final Compaction compaction;
  private final SnapshotSender sender;
  final CommitNotifications commitNotifications;
  private final BootstrapControl bootstrap;
  private final int electionTicks;
  final ChecksumExchange checksums;
  final SyncTimer syncTimer = new SyncTimer();

  // The newest read index and snapshot announcement that wait for a comparison of checksums.
  private @Nullable ReadState unverifiedRead;
  private Message.@Nullable InstallSnapshot unverifiedSnapshot;

  /**
   * The last log index when this node became the leader. It cannot serve before it has applied it.
   */
  private long termStartIndex;

  private long roleChangeTick;

  /** How much longer a requested leadership transfer waits for a follower to respond. */
  private int handOverTicksLeft;

  /** For how long a successor has been able to serve while this leader was not. */
  private long ticksBehindSuccessor;

  /** Whether the log was still empty when it was last checked. */
  private boolean logEmpty = true;

  /** The snapshot that this node is receiving. */
  private @Nullable SnapshotReceiver receiver;

  /** The last role change queued for the state machine. */
  private RoleChange role;

  /**
   * The last term in which this node asked another to campaign, or 0. It has no lease for the rest
   * of that term.
   */
  private long transferTerm;

  /** Whether this node is the group's only voter. */
  private boolean soleVoter;

  /** Whether this group is in the driver's list of groups that may have output. */
  boolean active;

  /** Whether this group is in the driver's queue of groups with pending writes. */
  boolean waitsToWrite;

  GroupLoop(
      long id,
      GroupConfig config,
      GroupLog log,
      StateMachine machine,
      BootstrapControl bootstrap,
      DriverContext driver) {
    this.bootstrap = bootstrap;
    this.id = id;
    this.driver = driver;
    this.machine = machine;
    SnapshotMetadata applied = machine.applied();
    ConfState initialMembers = ConfState.ofVoters(config.bootstrapVoters());
    if (applied.index() == 0) {
      machine.founded(initialMembers);
    }
    this.persistence =
        new Persistence(
            driver.config,
            id,
            log,
            applied,
            machine.previouslyAppliedIndex(),
            initialMembers,
            config.mayHaveLostData(),
            driver.host.nowMs(),
            () -> snapshotForFollowers());
    this.core =
        new RawNode(
            config
                .raft()
                .withAppliedIndex(applied.index())
                .withForwardProposals(false)
                .withMaxCommittedSizePerReadyBytes(2 * driver.config.limits().maxApplyLagBytes()),
            persistence,
            config.random(),
            config.tracer());
    if (machine.allowsEarlyApply()) {
      core.enableEarlyApply();
    }
    this.handle = new GroupHandle(this, driver, core.status());
    this.commitNotifications = new CommitNotifications(driver.host);
    this.proposals = new Proposals(driver, core, commitNotifications, handle.proposals);
    this.reads = new ReadBatches(driver, core, handle.reads);
    this.confirmations = new LeadershipConfirmations(driver, core, handle.confirmations);
    this.applyQueue = new ApplyQueue(this, machine, driver);
    this.compaction = new Compaction(config, persistence.firstIndex(), applied.index());
    this.sender = new SnapshotSender(this, driver, core, compaction);
    this.electionTicks = config.raft().electionTicks();
    this.checksums =
        new ChecksumExchange(id, driver, config.raft(), core, machine, persistence, compaction);
    this.role = new RoleChange(persistence.hardState().term(), Message.NOBODY, false);
    this.soleVoter = isSoleVoter(persistence.confState());
    refreshBootstrap();
    campaignIfSoleVoter();
  }

  private void refreshBootstrap() {
    core.configureBootstrap(bootstrap.policy(), bootstrap.membersChanged(), driver.host.nowMs());
    if (logEmpty && core.status().lastIndex() > 0) {
      logEmpty = false;
      bootstrap.logStarted();
    }
  }

  private boolean isSoleVoter(ConfState members) {
    return members.equals(ConfState.ofVoters(List.of(driver.node)));
  }

  /**
   * A sole voter campaigns at once: no other node could win. The core still waits for a lease that
   * it may have confirmed.
   */
  private void campaignIfSoleVoter() {
    // A node that is already a candidate is waiting for its own vote to be persisted.
    if (soleVoter && role.leader() == Message.NOBODY && core.status().role() == RoleName.FOLLOWER) {
      core.campaign();
    }
  }

  long id() {
    return id;
  }

  GroupHandle handle() {
    return handle;
  }

  void step(Message message) {
    if (!checksums.admit(message)) {
      return;
    }
    if (logEmpty) {
      refreshBootstrap();
    }
    switch (message) {
      case Message.AppendAccepted ignored -> stepResponse(message);
      case Message.AppendRejected ignored -> stepResponse(message);
      case Message.HeartbeatResponse ignored -> stepResponse(message);
      case Message.InstallSnapshot install -> {
        if (SnapshotReceiver.isWorthFetching(install, core.status(), persistence)) {
          fetch(install);
        } else {
          core.step(install);
        }
      }
      case Message.SnapshotRequest request -> sender.requested(request);
      case Message.SnapshotPart part -> {
        if (receiver == null) {
          driver.droppedMessages.increment();
        } else {
          receiver.arrived(part);
        }
      }
      default -> core.step(message);
    }
  }

  private void stepResponse(Message response) {
    sender.responded(response.from());
    core.step(response);
  }

  private void fetch(Message.InstallSnapshot install) {
    unverifiedSnapshot = checksums.verify(install.from(), 0) ? null : install;
    if (unverifiedSnapshot != null) {
      return;
    }
    SnapshotReceiver current = receiver;
    if (current == null || !current.isOfferedOrInstalling() && !current.isAnnouncedBy(install)) {
      if (current != null) {
        current.discard();
      }
      current = new SnapshotReceiver(this, driver, machine, core, install);
      receiver = current;
    }
    if (!current.isOfferedOrInstalling()) {
      current.announced(install);
    }
  }

  void unreachable(long node) {
    core.reportUnreachable(node);
    checksums.disconnected(node);
    if (node == role.leader()) {
      checksums.reset();
    }
    sender.lost(node);
  }

  void gone(long node) {
    unreachable(node);
    core.reportGone(node);
  }

  void waiveLease() {
    core.waiveLease();
    handle.endLease(role.term());
  }

  void requestElectionGrace(int ticks) {
    core.requestElectionGrace(ticks);
  }

  void congested(long node, boolean congested) {
    core.reportCongestion(node, congested);
    commitNotifications.setCongested(node, congested);
  }

  void snapshotLost(long node) {
    sender.lost(node);
  }

  void tick() {
    refreshBootstrap();
    if (machine.allowsFollowerCommits()) {
      core.enableFollowerCommits();
    }
    core.tick();
    campaignIfSoleVoter();
    reads.tick();
    confirmations.tick();
    if (role.leads()) {
      handOverIfReplaying();
    }
    if (handOverTicksLeft > 0) {
      handOverTicksLeft--;
      tryHandOver();
    }
    if (!sender.isIdle()) {
      sender.tick();
      compact();
      handle.publishTransfers(sender.status());
    }
    if (receiver != null && !receiver.tick()) {
      receiver = null;
    }
  }

  void propose(Proposal proposal) {
    proposals.add(proposal);
  }

  void propose(ConfChange change, ProposalListener listener) {
    switch (core.proposeConfChange(change)) {
      case ProposalResult.Appended appended ->
          listener.appended(appended.term(), appended.lastIndex());
      case ProposalResult.Refused refused -> listener.refused(refused.reason(), refused.leader());
      case ProposalResult.Forwarded forwarded ->
          throw new DriverException(
              "the core forwarded a change to " + forwarded.leader() + " although it must not");
    }
  }

  void read(ReadListener listener) {
    reads.add(listener);
  }

  void confirmLeadership(long term, ReadListener listener) {
    if (role.leads() && role.term() == term && transferTerm != term) {
      confirmations.ask(term, listener);
    } else {
      confirmations.refuse(listener);
    }
  }

  Status status() {
    return core.status();
  }

  void handOver() {
    handOverTicksLeft = electionTicks;
    tryHandOver();
  }

  private void tryHandOver() {
    long best = bestSuccessor();
    if (best != Message.NOBODY) {
      transfer(best, Group.ANY_TERM);
    }
    if (best != Message.NOBODY || !mayHaveSuccessorSoon()) {
      handOverTicksLeft = 0;
    }
  }

  /**
   * An election and each quorum check reset the followers' activity until their next response. A
   * follower whose connection was lost is no longer replicated to, and is not worth waiting for.
   */
  private boolean mayHaveSuccessorSoon() {
    Status status = core.status();
    return status.role() == RoleName.LEADER
        && status.peers().stream()
            .filter(peer -> peer.node() != driver.node && !peer.learner())
            .anyMatch(peer ->
                status.commit() < termStartIndex
                    || peer.replication() == Status.Replication.REPLICATE);
  }

  /**
   * Transfers the leadership of a node that was elected with a backlog, once a successor has been
   * able to serve for an election timeout. The first attempt ends the lease, so the attempts
   * continue until one succeeds.
   */
  private void handOverIfReplaying() {
    boolean started = ticksBehindSuccessor >= electionTicks;
    if (!started && compaction.appliedIndex() >= termStartIndex) {
      return;
    }
    long successor =
        handle.successors(core.status()).stream()
            .mapToLong(Status.Peer::node)
            .filter(node -> checksums.appliedIndex(node) >= termStartIndex)
            .findFirst()
            .orElse(started && soleVoter ? driver.node : Message.NOBODY);
    if (successor != Message.NOBODY
        && ++ticksBehindSuccessor % (2L * electionTicks) == electionTicks) {
      transfer(successor, role.term());
    }
  }

  /** Hands leadership to {@code node} if this node leads {@code inTerm}. */
  void transfer(long node, long inTerm) {
    if (inTerm != Group.ANY_TERM && inTerm != core.status().term()) {
      return;
    }
    // Submit earlier requests first: the core rejects commands during a leadership transfer.
    proposeAll();
    reads.ask();
    if (core.status().role() != RoleName.LEADER) {
      // The core would forward the request to the leader, whose state machine may need to prepare
      // first. Check the core's role, because it may have learned of a new leader during this pump.
      return;
    }
    if (node != driver.node) {
      endLeaseForThisTerm();
    } else if (transferTerm != role.term()) {
      return; // This node already leads and has a lease.
    }
    core.transferLeader(node);
  }

  /** Handles the completion of the oldest write in flight, which is now durable. */
  void written() {
    boolean awaitedByCompaction = compaction.appliedIndex() > persistence.lastIndex();
    Persistence.Part part = persistence.written();
    syncTimer.completed(part.write.sync(), driver.host.nanoTime());
    if (!part.write.entries().isEmpty()) {
      proposals.pacer.written(part.write.entries().getLast().index());
    }
    driver.send(id, part.messages);
    if (part.number > 0) {
      core.persisted(part.number);
    }
    if (awaitedByCompaction) {
      compact();
    }
  }

  /**
   * Records that the state machine has applied a batch.
   *
   * @param durableIndex the state machine's durable index, or 0 if it was not requested
   */
  void applied(long lastIndex, int count, long bytes, long durableIndex) {
    core.applied(lastIndex);
    compaction.applied(lastIndex, count, bytes);
    compaction.durable(durableIndex);
    compact();
  }

  private void compact() {
    // Entries that were applied early may not be in the stored log yet.
    long to = compaction.compactTo(Math.min(sender.heldFrom(), persistence.lastIndex()));
    if (to > 0) {
      driver.compact(id, to);
    }
  }

  boolean wantsDurableIndex() {
    return compaction.wantsDurableIndex();
  }

  /** Submits queued reads, and proposes queued commands unless {@link BatchPacer} delays them. */
  void flush() {
    Message.InstallSnapshot announced = unverifiedSnapshot;
    if (announced != null) {
      unverifiedSnapshot = null;
      step(announced);
    }
    if (!role.leads() || !proposals.shouldWaitForNextRound() || applyQueue.lagsTooMuch()) {
      proposeAll();
    }
    reads.ask();
  }

  private void proposeAll() {
    if (proposals.isEmpty()) {
      return;
    }
    if (applyQueue.lagsTooMuch()) {
      proposals.refuse(Reason.OVERLOADED, role.leader());
    } else {
      proposals.propose();
    }
  }

  /** Processes one Ready. Returns false if there is none. */
  boolean processReady() {
    if (!core.hasReady()) {
      return false;
    }
    Ready ready = core.ready();
    noteRole(ready);
    send(ready.messages());
    if (ready.snapshot() != null) {
      install(ready.snapshot().metadata());
    }
    if (!ready.committedEntries().isEmpty()) {
      apply(ready.committedEntries());
    }
    if (persistence.add(ready)) {
      driver.send(id, ready.messagesAfterPersist());
      core.persisted(ready.number());
    }
    for (ReadState state : ready.readStates()) {
      if (LeadershipConfirmations.isConfirmation(state)) {
        confirmations.confirmed(state);
      } else {
        unverifiedRead = state;
        confirmReadIfVerified();
      }
    }
    if (!role.leads()) {
      proposeAll(); // The core refuses them.
    }
    return true;
  }

  private void confirmReadIfVerified() {
    ReadState read = unverifiedRead;
    if (read != null
        && (machine.checksum() == null
            || role.leader() != Message.NOBODY && checksums.verify(role.leader(), read.index()))) {
      unverifiedRead = null;
      reads.confirmed(read);
    }
  }

  /**
   * Finishes the pump for this group. Returns whether the next pump must process the group even
   * without new input.
   */
  boolean finish() {
    confirmReadIfVerified();
    driver.send(id, commitNotifications.due());
    if (receiver != null) {
      receiver.afterReadysProcessed();
    }
    if (mayOpenView()) {
      sender.openView(machine, applyQueue);
    }
    if (compaction.isDue()) {
      driver.runBackground(id, this::makeDurable);
    }
    if (role.leads() && transferTerm != role.term()) {
      publishLease();
    }
    // Delayed commands are proposed in the pump after the previous round is applied, rather than as
    // soon as it ends. By then, that round's clients have usually submitted their next commands.
    applyQueue.requestWakeUpOnCompletion(!proposals.isEmpty() || unverifiedRead != null);
    return commitNotifications.hasDelayed() || !proposals.isEmpty();
  }

  /**
   * Opening a view may block the state machine. A leader that had not applied its first entry would
   * then {@linkplain #handOverIfReplaying be replaced}, and its successor would block as well. The
   * wait is limited, because that entry may need the follower that needs the snapshot.
   */
  private boolean mayOpenView() {
    return compaction.appliedIndex() >= termStartIndex
        || core.ticks() - roleChangeTick >= electionTicks;
  }

  private void publishLease() {
    long start = core.leaseStartTick();
    int duration = core.leaseDurationTicks();
    if (soleVoter && start != RawNode.NO_LEASE) {
      handle.publishEndlessLease(role.term());
    } else {
      handle.publishLease(
          role.term(),
          driver.clock.leaseUntilNanos(start, duration),
          driver.clock.leaseUntilMs(start, duration));
    }
  }

  /** Returns whether the core has another Ready. */
  boolean hasMore() {
    return core.hasReady();
  }

  boolean hasWrites() {
    return persistence.hasNext();
  }

  /** Returns the next log write, or null if there is none. */
  @Nullable LogWrite nextWrite() {
    Persistence.Part part = persistence.hasNext() ? persistence.next() : persistence.nextCommit();
    if (part == null) {
      return null;
    }
    syncTimer.submitted(driver.host.nanoTime());
    return part.write;
  }

  /** Returns whether the group can stop without interrupting any work. */
  boolean isQuiet() {
    return proposals.isEmpty()
        && persistence.isIdle()
        && applyQueue.isIdle()
        && handOverTicksLeft == 0
        && bestSuccessor() == Message.NOBODY;
  }

  /** Refuses proposals and reads that wait, and ends the lease. */
  void stop() {
    driver.callListener(machine::driverStopped);
    handle.endLease(role.term());
    proposals.refuse(Reason.STOPPED, Message.NOBODY);
    reads.failAll();
    confirmations.failAll();
    driver.callListener(() -> handle.publishStatus(core.status()));
  }

  /**
   * Applies a committed batch. The core applies membership changes immediately, before its next
   * message, because they determine its quorums. The state machine receives them in log order on
   * its own thread.
   */
  private void apply(List<Entry> committed) {
    for (Entry entry : committed) {
      if (entry instanceof Entry.Membership membership) {
        ConfState confState = core.applyConfChange(membership);
        soleVoter = isSoleVoter(confState);
        applyQueue.configuration(
            new Committed.Configuration(entry.index(), entry.term(), confState));
      }
    }
    proposals.pacer.ended(committed.getLast().index());
    applyQueue.entries(committed);
  }

  /**
   * Installs the received snapshot in the state machine. Later log writes wait for the
   * installation.
   */
  private void install(SnapshotMetadata metadata) {
    if (receiver == null || !receiver.isOffered(metadata)) {
      throw new DriverException(
          "group "
              + id
              + ": the core wants the snapshot at index "
              + metadata.index()
              + " installed, but it was never received");
    }
    soleVoter = isSoleVoter(metadata.confState());
    receiver.install(
        persistence,
        applyQueue,
        () -> {
          persistence.restored(metadata.index());
          compaction.restored(metadata.index());
          receiver = null;
        });
  }

  /** Requests a flush of the state machine. Runs in the background. */
  private void makeDurable() {
    machine.requestDurable(this::postDurable);
  }

  private void postDurable(long index) {
    driver.inbox.call(
        this,
        () -> {
          compaction.flushed(index);
          compact();
        });
  }

  /**
   * Handles a role change. This must precede the rest of the Ready, so that the lease ends before
   * another message is sent.
   */
  private void noteRole(Ready ready) {
    SoftState soft = ready.softState();
    long term = ready.hardState() == null ? role.term() : ready.hardState().term();
    long leader = soft == null ? role.leader() : soft.leader();
    boolean leads = soft == null ? role.leads() : soft.role() == RoleName.LEADER;
    if (term == role.term() && leader == role.leader() && leads == role.leads()) {
      return;
    }
    RoleChange change =
        new RoleChange(
            term, leader, leads, leads ? core.quietTicks() * driver.config.tickNanos() : 0);
    role = change;
    checksums.reset();
    termStartIndex = core.status().lastIndex();
    roleChangeTick = core.ticks();
    ticksBehindSuccessor = 0;
    handle.publishLeader(leader);
    proposals.pacer.reset();
    commitNotifications.reset();
    confirmations.failAllBut(term);
    if (!leads) {
      handle.endLease(term);
      sender.leadershipLost();
      confirmations.failAll();
    }
    applyQueue.task("a change of its role", () -> machine.roleChanged(change));
  }

  private void send(List<Message> messages) {
    for (Message message : messages) {
      switch (message) {
        case Message.TimeoutNow ignored -> endLeaseForThisTerm();
        case Message.InstallSnapshot install ->
            sender.sent(install.to(), install.snapshot().metadata().index());
        default -> {}
      }
    }
    driver.send(id, commitNotifications.filterOutgoing(messages));
  }

  /**
   * Gives up the lease for the rest of the term. The target of a leadership transfer may campaign
   * during the lease, and may receive the request after the transfer was abandoned.
   */
  private void endLeaseForThisTerm() {
    transferTerm = role.term();
    handle.endLease(role.term());
    confirmations.failAll();
  }

  /**
   * Returns the most up-to-date responsive voter, or {@code NOBODY} if there is none or this node
   * is not the leader.
   */
  private long bestSuccessor() {
    if (!role.leads()) {
      return Message.NOBODY;
    }
    List<Status.Peer> successors = handle.successors(core.status());
    return successors.isEmpty() ? Message.NOBODY : successors.getFirst().node();
  }

  private @Nullable Snapshot snapshotForFollowers() {
    return sender.getOrRequestSnapshot();
  }
}

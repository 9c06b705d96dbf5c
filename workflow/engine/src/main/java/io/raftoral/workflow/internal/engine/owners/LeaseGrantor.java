package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Command.AssignSlots.Assignment;
import io.raftoral.workflow.internal.engine.state.model.OwnerTable;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The leader's side of the owner lease protocol: grants each {@link OwnerLease}, reassigns the
 * slots of unresponsive owners, and asks owners with too many slots to hand some off.
 *
 * <p>These rules, checked in {@code docs/spec}, ensure that no two processes execute a workflow
 * concurrently:
 *
 * <ul>
 *   <li><b>Permit</b>: a lease is granted only after a quorum has confirmed this node's leadership,
 *       in a round that starts after the request arrived.
 *   <li><b>Silence</b>: an owner's slots are revoked only when its last request is older than the
 *       longest possible lease.
 *   <li><b>Patience</b>: a new leader does not know which leases its predecessor granted. It
 *       assumes that all were renewed at the last moment at which one of its voters followed a
 *       leader, or was one.
 *   <li><b>Hold</b>: an owner gets no lease between the decision to revoke its slots and the
 *       application of that decision. It can renew the grace period of the slots that it keeps.
 *   <li><b>Grace</b>: {@linkplain GraceMarks marked} slots are revoked only after the grace period,
 *       or when the process is gone.
 *   <li><b>Poll</b>: before the grace period is over, slots are revoked only if a majority confirms
 *       that the lease was not {@linkplain LeaseWitnesses extended}.
 * </ul>
 *
 * <p>Workflows stall on a process that lags in applying the log. A process therefore gets no slots
 * until it has {@linkplain ApplyLag caught up}, and the renewals of an owner that stays far behind
 * are refused, so that its slots are reassigned. An owner with long-running effects can renew as
 * long as it makes progress.
 */
final class LeaseGrantor {
  private static final Logger LOG = QueuedLog.of(LeaseGrantor.class);
  private static final long NANOS_PER_MS = 1_000_000;
  private static final long NO_TERM = 0;
  private static final long NOT_APPENDED = Long.MAX_VALUE;

  /** A lease for this table version never takes effect, so it only carries a grace period. */
  private static final long UNREACHABLE_VERSION = Long.MAX_VALUE;

  /**
   * How many members, including the leader, must see a process as gone. A single one may just be
   * blocked by a firewall rule.
   */
  static final int WITNESSES = 2;

  /** The 5% of the slots that test a process whose side effects have failed. */
  private static final int PROBATION_SLOTS = OwnerTable.SLOTS / 20;

  private final EngineRuntime runtime;
  private final LeaseTimes times;
  private final Group group;
  private final Holder self;
  private final LongSupplier clockMs;
  private final Ownership.Policy policy;
  private final LongPredicate appearsGone;
  private final LeaseWitnesses witnesses;
  private final SlowNodes slowNodes;

  // Guarded by this.
  private OwnerTable owners;
  private long term = NO_TERM;

  /**
   * The latest time at which a previous leader may have granted a lease: when one of this node's
   * voters last followed it.
   */
  private long lastForeignGrantNanos;

  /** When this node became the active leader. */
  private long leaderSinceNanos;

  /**
   * The value for {@link #lastForeignGrantNanos} from the latest election won, even if no entry of
   * that term is applied yet.
   */
  private long electionQuietSinceNanos;

  private final Map<Holder, LastRenewal> renewals = new HashMap<>();

  /** The owners whose slots are being revoked. */
  private final Map<Holder, Revocation> revoking = new HashMap<>();

  /** A proposed revocation, with its log index or {@link #NOT_APPENDED}. */
  private record Revocation(List<Assignment> assignments, long index) {}

  private GraceMarks marks;

  /** Since when owners have appeared gone to enough witnesses, without interruption. */
  private final Map<Holder, Long> goneSinceNanos = new HashMap<>();

  private long appliedIndex;

  /** Whether the periodic check is scheduled. */
  private boolean checkScheduled;

  /** Whether the initial owner table has been proposed. */
  private boolean bootstrapping;

  /** A renewal request that waits for leadership to be confirmed. */
  private record PendingRenewal(
      Holder holder, BitSet longRunning, CompletableFuture<Answer> response) {}

  /** The table version for which adding types was last proposed; 0 if that proposal was refused. */
  private long typesProposedAtVersion;

  /** Requests that are batched for the next leadership confirmation. */
  private List<PendingRenewal> batchedRequests = new ArrayList<>();

  /**
   * The latest accepted renewal request of a process.
   *
   * @param grantCount how many leases the process has been granted in this term
   * @param typeHandoffRequested whether the last response asked it to hand off type-specific slots
   */
  private record LastRenewal(
      long receivedNanos,
      Request.AskPermit request,
      ApplyLag lag,
      long grantCount,
      boolean typeHandoffRequested) {
    LastRenewal withGrant(boolean forType) {
      return new LastRenewal(receivedNanos, request, lag, grantCount + 1, forType);
    }
  }

  LeaseGrantor(
      EngineRuntime runtime,
      LeaseTimes times,
      Group group,
      Holder self,
      OwnerTable owners,
      LongSupplier clockMs,
      Ownership.Policy policy,
      LongPredicate appearsGone,
      LeaseWitnesses witnesses,
      SlowNodes slowNodes) {
    this.runtime = runtime;
    this.times = times;
    this.group = group;
    this.self = self;
    this.owners = owners;
    this.clockMs = clockMs;
    this.policy = policy;
    this.appearsGone = appearsGone;
    this.witnesses = witnesses;
    this.slowNodes = slowNodes;
    marks = new GraceMarks(times);
  }

  // The following methods run on the apply thread.

  /**
   * Records that this node has won an election.
   *
   * @param quietNanos the minimum time for which there had been no leader, and thus no lease had
   *     been confirmed
   */
  synchronized void onElected(long quietNanos) {
    electionQuietSinceNanos = runtime.nanoTime() - quietNanos;
  }

  /**
   * Sets the term in which this node is the leader and has applied an entry; 0 if there is none.
   */
  void setLeaderTerm(long leaderTerm) {
    synchronized (this) {
      if (term == leaderTerm) {
        return;
      }
      term = leaderTerm;
      renewals.clear();
      revoking.clear();
      bootstrapping = false;
      typesProposedAtVersion = 0;
      lastForeignGrantNanos = electionQuietSinceNanos;
      goneSinceNanos.clear();
      marks = new GraceMarks(times);
      marks.inherit(owners.marked(), lastForeignGrantNanos);
      leaderSinceNanos = runtime.nanoTime();
      checkScheduled = false;
    }
    startChecksIfNeeded();
  }

  /**
   * Starts the periodic check of the owner table, if this node is the leader and a table exists or
   * is wanted.
   */
  void startChecksIfNeeded() {
    long currentTerm;
    synchronized (this) {
      if (checkScheduled || term == NO_TERM || !isNeeded()) {
        return;
      }
      checkScheduled = true;
      currentTerm = term;
    }
    checkOwners(currentTerm);
  }

  private boolean isNeeded() {
    return owners.isInEffect() || policy.isEveryNodeEnabled();
  }

  synchronized void onTableChanged(OwnerTable changed) {
    owners = changed;
  }

  synchronized void appliedUpTo(long index) {
    appliedIndex = index;
    marks.appliedUpTo(index);
    if (!revoking.isEmpty()) {
      revoking.values().removeIf(revocation -> revocation.index <= index);
    }
  }

  // The following methods may be called from any thread.

  CompletableFuture<Answer> handleRenewal(Request.AskPermit request) {
    Holder holder = request.holder();
    long requestTerm;
    BitSet longRunning;
    synchronized (this) {
      if (term == NO_TERM) {
        return CompletableFuture.completedFuture(refused("this node is not the leader"));
      }
      if (renewals.keySet().stream()
          .anyMatch(other -> other.node() == holder.node() && other.life() > holder.life())) {
        return CompletableFuture.completedFuture(
            refused("a newer process of node " + holder.node() + " has taken over"));
      }
      if (!policy.isMember(holder.node())) {
        // A removed node receives no entries, so it can neither continue its workflows nor hand
        // them off. Let its
        // lease expire.
        return CompletableFuture.completedFuture(
            refused("node " + holder.node() + " is not a member"));
      }
      LastRenewal previousRenewal = renewals.get(holder);
      long nowNanos = runtime.nanoTime();
      ApplyLag lag =
          previousRenewal == null
              ? ApplyLag.first(request.appliedIndex(), appliedIndex, nowNanos)
              : previousRenewal.lag.next(
                  request.appliedIndex(),
                  appliedIndex,
                  nowNanos,
                  times.caughtUpLagMs() * NANOS_PER_MS);
      // A backlog that clients cause must not abort long-running effects: their owner is refused
      // only if it applies nothing at all.
      long behindSinceNanos =
          request.longRunning().isEmpty() ? lag.sinceNanos() : lag.progressNanos();
      if (nowNanos - behindSinceNanos > times.maxApplyLagMs() * NANOS_PER_MS
          && owners.owners().contains(holder)
          && hasOtherTarget(holder)) {
        return CompletableFuture.completedFuture(
            new Answer.Refused(
                Refusal.OVERLOADED,
                "node " + holder.node() + " is too far behind in applying the log"));
      }
      renewals.put(
          holder,
          new LastRenewal(
              nowNanos,
              request,
              lag,
              previousRenewal == null ? 0 : previousRenewal.grantCount,
              previousRenewal != null && previousRenewal.typeHandoffRequested));
      requestTerm = term;
      longRunning = owners.slots(holder);
      longRunning.and(request.longRunning());
      updateMarks(longRunning, nowNanos);
    }
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    PendingRenewal pending = new PendingRenewal(holder, longRunning, answer);
    if (request.urgent()) {
      confirmAndGrant(List.of(pending), requestTerm);
      return answer;
    }
    boolean first;
    synchronized (this) {
      first = batchedRequests.isEmpty();
      batchedRequests.add(pending);
    }
    if (first) {
      runtime.schedule(
          times.batchWindowMs(), () -> confirmAndGrant(takeBatchedRequests(), requestTerm));
    }
    return answer;
  }

  /** Proposes new {@link GraceMarks} if they have changed. */
  private void updateMarks(BitSet longRunning, long nowNanos) {

    marks.recordReported(longRunning, nowNanos);
    BitSet changed = marks.beginProposal(owners.marked(), nowNanos);
    if (changed != null) {
      propose(
          Command.AssignSlots.marking(clockMs.getAsLong(), changed),
          index -> {
            marks.onAppended(index);
            marks.appliedUpTo(appliedIndex);
          },
          marks::onRefused);
    }
  }

  private boolean hasOtherTarget(Holder holder) {
    return possibleTargets().stream().anyMatch(other -> !other.equals(holder));
  }

  private synchronized List<PendingRenewal> takeBatchedRequests() {
    List<PendingRenewal> batch = batchedRequests;
    batchedRequests = new ArrayList<>();
    return batch;
  }

  /**
   * Responds to the requests once a quorum has confirmed this node's leadership, in a round that
   * starts now.
   */
  private void confirmAndGrant(List<PendingRenewal> requests, long inTerm) {
    group.confirmLeadership(
        inTerm,
        new Group.ReadListener() {
          @Override
          public void confirmed(long index) {
            requests.forEach(
                each -> each.response.complete(grant(each.holder, each.longRunning, inTerm)));
          }

          @Override
          public void failed() {
            requests.forEach(each ->
                each.response.complete(refused("no quorum has confirmed this node's leadership")));
          }
        });
  }

  private static Answer refused(String message) {
    return new Answer.Refused(Refusal.NO_LEADER, message);
  }

  private Answer reassigning(Holder holder) {
    return refused("the workflows of " + nameOf(holder) + " are being reassigned");
  }

  private String nameOf(Holder holder) {
    return holder.equals(Holder.NOBODY) ? "no node" : policy.displayName(holder.node());
  }

  private synchronized Answer grant(Holder holder, BitSet longRunning, long requestTerm) {
    LastRenewal renewal = renewals.get(holder);
    if (term != requestTerm || renewal == null) {
      return reassigning(holder);
    }
    BitSet grace = marks.grantable(longRunning, owners.marked());
    // Some slots may have been revoked since the request, and the process may not have applied that
    // yet.
    grace.and(owners.slots(holder));
    if (revoking.containsKey(holder)) {
      // Under load, applying the revocation can take longer than a grace period.
      revoking.get(holder).assignments.forEach(assignment -> grace.andNot(assignment.slots()));
      return grace.isEmpty()
          ? reassigning(holder)
          : new Answer.Permit(UNREACHABLE_VERSION, 0, null, new BitSet(), true, grace, false);
    }
    renewals.put(holder, renewal.withGrant(renewal.typeHandoffRequested));
    Placement.Handoff handoff = owners.isInEffect() ? nextHandoff(holder, renewal) : null;
    renewals.put(holder, renewal.withGrant(handoff != null && !handoff.candidates().isEmpty()));
    boolean othersBusy =
        renewal.request.closing()
            && liveProcesses(Request.AskPermit::busy).stream()
                .anyMatch(other -> !other.equals(holder));
    return handoff == null
        ? new Answer.Permit(owners.version(), 0, null, new BitSet(), othersBusy, grace, true)
        : new Answer.Permit(
            owners.version(),
            handoff.slotCount(),
            handoff.to(),
            handoff.candidates(),
            othersBusy,
            grace,
            true);
  }

  /**
   * Returns the handoff to request from an owner; null if there is none. Alternates between
   * type-specific and workflow ID slots if both must move, because effects may keep all slots of a
   * type busy for hours.
   */
  private Placement.@Nullable Handoff nextHandoff(Holder owner, LastRenewal renewal) {
    if (runtime.nanoTime() - renewal.receivedNanos > times.livenessWindowMs() * NANOS_PER_MS) {
      // After a slow confirmation the owner does not count as live, and would lose all its slots.
      return null;
    }
    // A closing process starts no effects, so rotate through the types: none must wait for another
    // to drain.
    long firstType = renewal.request.closing() ? renewal.grantCount / 2 : 0;
    Placement.Handoff typeHandoff =
        Placement.typeHandoff(owners, owner, typeCandidates(Holder.NOBODY), firstType);
    Placement.Handoff idHandoff =
        typeHandoff == null || renewal.typeHandoffRequested ? idHandoff(owner) : null;
    return idHandoff == null ? typeHandoff : idHandoff;
  }

  private Placement.@Nullable Handoff idHandoff(Holder owner) {
    Set<Holder> targets = targets();
    Holder tested = slowNodes.onProbation();
    if (!tested.equals(Holder.NOBODY)
        && !targets.contains(tested)
        && possibleTargets().contains(tested)) {
      int missing = PROBATION_SLOTS - owners.shares().getOrDefault(tested, 0);
      if (owner.equals(tested)) {
        return null;
      } else if (missing > 0 && owner.equals(targets.iterator().next())) {
        return new Placement.Handoff(tested, missing, new BitSet());
      }
    }
    return Placement.idHandoffs(owners, targets).get(owner);
  }

  /**
   * Returns the candidates for each type's slots. Falls back to processes that are leaving but not
   * closing, rather than leave slots unowned.
   */
  private Placement.TypeCandidates typeCandidates(Holder gone) {
    return type -> {
      Predicate<Request.AskPermit> canRunType =
          renewalRequest ->
              !renewalRequest.holder().equals(gone)
                  && policy.canRun(renewalRequest.holder().node(), type);
      Set<Holder> candidates =
          liveProcesses(canRunType.and(renewalRequest -> !renewalRequest.leaving()));
      if (candidates.isEmpty()) {
        candidates = liveProcesses(canRunType.and(renewalRequest -> !renewalRequest.closing()));
      }
      return candidates.isEmpty() ? List.of(Holder.NOBODY) : withoutAvoided(candidates);
    };
  }

  private void checkOwners(long inTerm) {
    long delayMs;
    synchronized (this) {
      if (term != inTerm) {
        return;
      }
      if (!isNeeded()) {
        checkScheduled = false;
        return;
      }
      if (owners.isInEffect()) {
        watchForGoneOwners();
        owners.owners().forEach(holder -> revokeIfUnresponsive(holder, false));
        addTypes();
      } else {
        bootstrapTable();
      }
      delayMs = nextCheckDelayMs();
    }
    runtime.schedulePoll(delayMs, () -> checkOwners(inTerm));
  }

  /**
   * Returns the delay until the next check: the check interval, or less if an owner times out
   * sooner.
   */
  private long nextCheckDelayMs() {
    long ownerTimeoutNanos = times.ownerTimeoutMs() * NANOS_PER_MS;
    return owners.owners().stream()
        .filter(holder -> !revoking.containsKey(holder))
        .mapToLong(holder ->
            (ownerTimeoutNanos - nanosSinceRenewal(holder) + NANOS_PER_MS - 1) / NANOS_PER_MS)
        .filter(remainingMs -> remainingMs > 0)
        .reduce(times.checkIntervalMs(), Math::min);
  }

  /**
   * Proposes the initial owner table, which assigns all slots to this node: as leader, it already
   * executes all workflows. Waits until this node has a lease, because its side effects depend on
   * the lease from then on.
   */
  private void bootstrapTable() {
    LastRenewal ownRenewal = renewals.get(self);
    if (!bootstrapping
        && ownRenewal != null
        && ownRenewal.grantCount > 0
        && !ownRenewal.request.leaving()
        && policy.isEveryNodeEnabled()) {
      bootstrapping = true;
      propose(
          List.of(new Assignment(new BitSet(), self)),
          List.of(),
          index -> {},
          () -> bootstrapping = false);
    }
  }

  /**
   * Proposes dedicated slots for types that only some nodes can run. Retries if the table has
   * changed without them.
   */
  private void addTypes() {
    List<TypeVersion> newTypes = new ArrayList<>(policy.limitedTypes());
    newTypes.removeAll(owners.types());
    if (!newTypes.isEmpty()
        && typesProposedAtVersion != owners.version()
        && owners.types().size() < OwnerTable.MAX_TYPES) {
      typesProposedAtVersion = owners.version();
      propose(List.of(), newTypes, index -> {}, () -> typesProposedAtVersion = 0);
    }
  }

  /**
   * Reassigns those slots of an unresponsive owner in which it can no longer run effects.
   *
   * @param polled whether a majority has confirmed that its latest lease is not extended
   */
  private void revokeIfUnresponsive(Holder holder, boolean polled) {
    boolean isUnowned = holder.equals(Holder.NOBODY);
    if (revoking.containsKey(holder)
        || !isUnowned && nanosSinceRenewal(holder) < times.ownerTimeoutMs() * NANOS_PER_MS) {
      return;
    }
    if (!isUnowned
        && !renewals.containsKey(holder)
        && runtime.nanoTime() - leaderSinceNanos < times.newLeaderWaitMs() * NANOS_PER_MS) {
      return; // After a long election, every owner appears unresponsive.
    }
    Set<Holder> recipients = targets();
    recipients.remove(holder);
    List<Assignment> assignments =
        Placement.reassign(owners, holder, recipients, typeCandidates(holder));
    if (runtime.nanoTime() - leaderSinceNanos < times.livenessWindowMs() * NANOS_PER_MS) {
      // No node appears able to run the type, but one that can may not have contacted this leader
      // yet.
      assignments.removeIf(assignment -> assignment.to().equals(Holder.NOBODY));
    }
    if (!isUnowned && mayRelyOnGrace(holder)) {
      BitSet marked = owners.marked();
      assignments.forEach(assignment -> assignment.slots().andNot(marked));
      assignments.removeIf(assignment -> assignment.slots().isEmpty());
    }
    if (!assignments.isEmpty() && !isUnowned && !polled && mayBeExtended(holder)) {
      pollWitnesses(holder);
    } else if (!assignments.isEmpty()) {
      LOG.info(
          "{}: its workflows go to {}",
          isUnowned ? "Nobody acted" : nameOf(holder) + " is silent",
          assignments.stream().map(Assignment::to).map(this::nameOf).toList());
      revoking.put(holder, new Revocation(assignments, NOT_APPENDED));
      propose(
          assignments,
          List.of(),
          index -> {
            if (index > appliedIndex) {
              revoking.put(holder, new Revocation(assignments, index));
            } else {
              revoking.remove(holder);
            }
          },
          () -> revoking.remove(holder));
    }
  }

  private boolean mayBeExtended(Holder holder) {
    return nanosSinceRenewal(holder) < times.graceTimeoutMs() * NANOS_PER_MS;
  }

  private void pollWitnesses(Holder holder) {
    long inTerm = term;
    long beganNanos = runtime.nanoTime();
    witnesses.confirmNotExtended(
        holder, () -> runtime.schedule(0, () -> onNotExtended(holder, inTerm, beganNanos)));
  }

  private synchronized void onNotExtended(Holder holder, long inTerm, long polledNanos) {
    LastRenewal last = renewals.get(holder);
    // The poll says nothing about a lease that was requested after it began.
    if (term == inTerm && (last == null || last.receivedNanos - polledNanos < 0)) {
      revokeIfUnresponsive(holder, true);
    }
  }

  private boolean mayRelyOnGrace(Holder holder) {
    return nanosSinceRenewal(holder) < times.graceTimeoutMs() * NANOS_PER_MS && !isGone(holder);
  }

  private void watchForGoneOwners() {
    long now = runtime.nanoTime();
    long recentNanos = now - times.livenessWindowMs() * NANOS_PER_MS;
    List<Holder> goneOwners =
        owners.owners().stream().filter(holder -> isWitnessedGone(holder, recentNanos)).toList();
    goneSinceNanos.keySet().retainAll(goneOwners);
    goneOwners.forEach(holder -> goneSinceNanos.putIfAbsent(holder, now));
  }

  /**
   * Whether the process has appeared gone for so long that it has given up its grace period if it
   * is alive.
   */
  private boolean isGone(Holder holder) {
    Long since = goneSinceNanos.get(holder);
    return since != null && isWitnessedGone(holder, since + LeaseTimes.GONE_MS * NANOS_PER_MS);
  }

  /**
   * Whether the process appears gone to this node now, and to enough others in a request received
   * since {@code sinceNanos}.
   */
  private boolean isWitnessedGone(Holder holder, long sinceNanos) {
    if (!appearsGone.test(holder.node())) {
      return false;
    }
    long others =
        renewals.values().stream()
            .filter(last ->
                last.receivedNanos - sinceNanos >= 0 && last.request.gone().contains(holder.node()))
            .map(last -> last.request.holder().node())
            .filter(node -> node != self.node())
            .distinct()
            .count();
    return 1 + others >= WITNESSES;
  }

  private long nanosSinceRenewal(Holder holder) {
    LastRenewal last = renewals.get(holder);
    long now = runtime.nanoTime();
    long sinceElection = now - lastForeignGrantNanos;
    return last == null ? sinceElection : Math.min(sinceElection, now - last.receivedNanos);
  }

  /** Returns the processes that should own slots. */
  private Set<Holder> targets() {
    return withoutAvoided(possibleTargets());
  }

  /** Removes the processes that are drained or set aside, unless no other one would remain. */
  private Set<Holder> withoutAvoided(Set<Holder> candidates) {
    Set<Holder> preferred = new TreeSet<>(Placement.BY_NODE);
    candidates.stream().filter(each -> !slowNodes.isAvoided(each)).forEach(preferred::add);
    return preferred.isEmpty() ? candidates : preferred;
  }

  /**
   * Returns the processes that could own slots: all live ones that are not leaving, or only this
   * one unless every member enables ownership.
   */
  private Set<Holder> possibleTargets() {
    Set<Holder> live = liveProcesses(renewalRequest -> !renewalRequest.leaving());
    if (!policy.isEveryNodeEnabled()) {
      live.removeIf(holder -> !holder.equals(self));
    }
    return live;
  }

  /**
   * Returns the live processes that can take slots and whose latest request matches {@code filter}.
   * Also evicts stale entries.
   */
  private Set<Holder> liveProcesses(Predicate<Request.AskPermit> filter) {
    long now = runtime.nanoTime();
    Set<Holder> live = new TreeSet<>(Placement.BY_NODE);
    List<Holder> staleHolders = new ArrayList<>();
    renewals.forEach((holder, last) -> {
      // Do not evict earlier: without an entry, a process's timeout counts from the election.
      if (now - last.receivedNanos
          > Math.max(2 * times.ownerTimeoutMs(), times.graceTimeoutMs()) * NANOS_PER_MS) {
        staleHolders.add(holder);
      } else if (last.grantCount > 0
          && filter.test(last.request)
          && now - last.receivedNanos <= times.livenessWindowMs() * NANOS_PER_MS
          && (last.lag.isCaughtUp() || owners.owners().contains(holder))
          && policy.isMember(holder.node())
          && policy.hasAnnounced(holder.node())) {
        live.add(holder);
      }
    });
    staleHolders.forEach(renewals::remove);
    return live;
  }

  /**
   * Proposes a table change for this term only. Both callbacks run with the lock held, and only if
   * the term has not changed.
   */
  private void propose(
      List<Assignment> assignments,
      List<TypeVersion> types,
      LongConsumer appended,
      Runnable refused) {
    propose(
        new Command.AssignSlots(clockMs.getAsLong(), owners.version(), assignments, types),
        appended,
        refused);
  }

  private void propose(Command.AssignSlots change, LongConsumer appended, Runnable refused) {
    long inTerm = term;
    group.propose(
        List.of(CommandCodec.encode(change)),
        inTerm,
        new ProposalListener() {
          @Override
          public void appended(long appendedIn, long index) {
            runIfSameTerm(() -> appended.accept(index));
          }

          @Override
          public void refused(Reason reason, long leader) {
            // A stalled apply thread never reports the end of the term. All owners would then
            // appear unresponsive, and
            // every check would propose again.
            runIfSameTerm(reason == Reason.NOT_LEADER ? () -> setLeaderTerm(NO_TERM) : refused);
          }

          private void runIfSameTerm(Runnable action) {
            synchronized (LeaseGrantor.this) {
              if (term == inTerm) {
                action.run();
              }
            }
          }
        });
  }
}

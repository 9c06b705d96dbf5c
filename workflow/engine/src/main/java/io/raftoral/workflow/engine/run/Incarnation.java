package io.raftoral.workflow.engine.run;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.ProposalResult;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.BranchPath;
import io.raftoral.workflow.engine.state.Outcome.Author;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One life of a run on this node: the threads of its branches, which live and die together.
 *
 * <p>It begins passive: its branches take outcomes from their journals. When the first of them acts, the incarnation
 * <em>has acted</em>: it gets its name, an {@code Author} of term and number. It never becomes passive again: it ends with
 * the run, or is discarded and followed by another incarnation.
 */
final class Incarnation {
  private static final Logger LOG = QueuedLog.of(Incarnation.class);

  /** How often a replica that lacks a key looks whether there is one, in milliseconds. */
  private static final long KEY_CHECK_MS = 5_000;

  private final RunHost host;
  private final RunServices services;
  private final long number;
  private final RunContext context;

  /**
   * Takes a thread out of workflow code which has lost the right to run. An {@link Error}, so that ordinary handlers let
   * it pass; code that swallows it gains nothing, because every later operation throws it again and whatever the code
   * returns is ignored.
   */
  static final class ThreadDiscarded extends Error {
    private static final long serialVersionUID = 1L;

    ThreadDiscarded(String reason) {
      super("this replica of the workflow stops here: " + reason, null, false, false);
    }
  }

  // Guarded by the run's lock.
  private int openSagas;

  /** How many of its effects run, and their fencing token. */
  private int runningEffects;

  private long token;
  private @Nullable OutcomeOrder order;

  /** Null until it is started. */
  private @Nullable Branch main;

  /** All its branches, from the first fork on. Most runs have none. */
  private @Nullable TreeMap<BranchPath, Branch> forked;

  private @Nullable Author author;

  /** Signals that this incarnation has received; the state may not know yet. */
  private Set<Long> claimed = Set.of();

  /** Branches that wait for children, by the children's ids; some may have stopped waiting. */
  private Map<String, Set<Branch>> waitingForChild = Map.of();

  /** Branches that are about to be forked, and what brings a head up to date that was read since they are expected. */
  private Map<BranchPath, UnaryOperator<BranchHead>> coming = Map.of();

  /** Positions that all branches together have passed. */
  private final AtomicLong passed = new AtomicLong();

  /** Growth of its estimated size that the memory budget has not been charged yet. */
  private final AtomicLong unchargedBytes = new AtomicLong();

  /** Why this incarnation is dead, or null. Written under the lock; also read without it, to stop early. */
  private volatile @Nullable String death;

  Incarnation(RunHost host, RunServices services, long number) {
    this.host = host;
    this.services = services;
    this.number = number;
    context = new RunContext(this, host, services);
  }

  // -------------------------------------------------------------------------------- any thread

  /** What the workflow's code sees of it, whichever branch it belongs to. */
  RunContext context() {
    return context;
  }

  RunHost host() {
    return host;
  }

  /** Throws if this incarnation is dead. */
  void checkAlive() {
    String why = death;
    if (why != null) {
      throw new ThreadDiscarded(why);
    }
  }

  /** Whether it was not discarded. */
  boolean isAlive() {
    return death == null;
  }

  /** How many positions all branches together have passed. */
  long passed() {
    return passed.get();
  }

  /** A branch has passed a position. */
  void passedOne() {
    passed.incrementAndGet();
  }

  /** The workflow's code now holds values with this many more bytes of JSON, or fewer if that is negative. */
  void retainsJson(long bytes) {
    grows(Residency.DECODED_FACTOR * bytes);
  }

  /** Small changes are charged together, so that most steps take no lock for them. */
  private void grows(long bytes) {
    if (Math.abs(unchargedBytes.addAndGet(bytes)) >= Residency.BRANCH_BYTES) {
      try (ShortLock _ = host.hold()) {
        if (host.isCurrent(this)) {
          host.residency().resized(this, unchargedBytes.getAndSet(0));
        }
      }
    }
  }

  /** A branch begins a saga. If the run is about to be ended, it does not come back. */
  void opensSaga(Branch branch) {
    branch.until(
        () -> {
          boolean allowed = host.allowsSaga();
          openSagas += allowed ? 1 : 0;
          return allowed;
        });
  }

  /** A branch has ended a saga. */
  void closesSaga() {
    try (ShortLock _ = host.hold()) {
      openSagas--;
    }
  }

  /** Whether a signal is the caller's: no branch of this incarnation has received it before. */
  boolean tryClaim(long sequence) {
    try (ShortLock _ = host.hold()) {
      if (claimed.isEmpty()) {
        claimed = new HashSet<>();
      }
      return claimed.add(sequence);
    }
  }

  /** Whether no branch of this incarnation has received it. */
  boolean isUnclaimed(long sequence) {
    try (ShortLock _ = host.hold()) {
      return !claimed.contains(sequence);
    }
  }

  /** Not the workflow's doing, whose failures are results: this replica is of no use any more. */
  void failed(Throwable unexpected) {
    LOG.error("the engine failed while it ran {} on node {}", host.info(), services.config().node(), unexpected);
    try (ShortLock _ = host.hold()) {
      if (mayBeBlocked()) {
        host.block(
            RunProblem.of(
                RunProblem.Kind.ENGINE_FAILURE, "the engine failed while it ran this replica: " + unexpected));
      }
    }
  }

  /** A value of the run cannot be read here, or not be stored: the replica is built again as soon as {@code again} succeeds. */
  void lacksKey(PayloadException why, Supplier<?> again) {
    try (ShortLock _ = host.hold()) {
      if (!mayBeBlocked()) {
        return;
      }
      String message = why.getMessage() + "; the workflow goes on here when that is mended";
      host.block(RunProblem.of(RunProblem.Kind.ENGINE_FAILURE, message));
    }
    lookForKey(again);
  }

  /** Whether anybody needs this replica, which cannot go on. The shadow of a run that is over just ends. Needs the lock. */
  private boolean mayBeBlocked() {
    if (host.isCurrent(this) && host.isOver()) {
      host.removed();
    }
    return host.isCurrent(this);
  }

  private void lookForKey(Supplier<?> again) {
    var _ =
        services.runtime().schedule(
            KEY_CHECK_MS,
            () -> {
              if (host.isWaitingForKey()) {
                try {
                  var _ = again.get();
                  host.decide(true);
                } catch (PayloadException still) {
                  lookForKey(again);
                }
              }
            });
  }

  /**
   * Reads where branches stand that are about to be {@linkplain #fork forked}. Without the run's lock: a thread that reads may have to
   * wait for the store and then for a carrier, and the apply thread would wait with it.
   */
  List<BranchHead> expect(List<BranchPath> paths) {
    try (ShortLock _ = host.hold()) {
      checkAlive();
      if (coming.isEmpty()) {
        coming = new HashMap<>();
      }
      paths.forEach(path -> coming.put(path, UnaryOperator.identity()));
    }
    return paths.stream().map(path -> services.reader().branch(host.info(), path)).toList();
  }

  /** A proposal was refused; called on the driver's thread. */
  void refused(Branch branch, BranchJournal.Proposal proposal, ProposalResult.Reason reason) {
    try (ShortLock _ = host.hold()) {
      if (branch.journal().refused(proposal, reason, death == null)) {
        return;
      }
      if (death != null) {
        host.refused(this);
      } else if (host.isCurrent(this)) {
        host.discardAndRebuild("a proposal was refused (" + reason + ")");
      }
    }
  }

  /** Sends a proposal again that was refused for want of capacity. */
  void resend(Branch branch, BranchJournal.Proposal proposal) {
    try (ShortLock _ = host.hold()) {
      if (death == null) {
        branch.journal().resend(proposal);
        branch.wakeUp();
      }
    }
  }

  // -------------------------------------------------------------------------------- under the run's lock: its life

  /** Starts the main branch. */
  void start() {
    main = new Branch(this, host, services, BranchPath.MAIN, host.head(BranchPath.MAIN), null, 0);
    main.start(host.info().workflowId(), () -> host.code().run(context, host::isTimedOut));
  }

  /** Begins a branch that is {@linkplain #expect expected}. */
  Branch fork(BranchPath path, BranchHead read, Branch parent, long emptyBase) {
    grows(Residency.BRANCH_BYTES);
    checkAlive();
    if (forked == null) {
      forked = new TreeMap<>();
      forked.put(parent.path(), parent);
    }
    BranchHead head = Objects.requireNonNull(coming.remove(path)).apply(read);
    Branch branch = new Branch(this, host, services, path, head, parent, emptyBase);
    forked.put(path, branch);
    return branch;
  }

  /** Outcomes were applied to a branch that has not begun here, or is forgotten. */
  void advancedUnseen(BranchPath path, BranchHead head) {
    if (coming.containsKey(path)) {
      coming.put(path, read -> read.next() > head.next() ? read : head);
    }
  }

  /** Likewise an intent. */
  void intentHeldUnseen(BranchPath path, Author by, long position) {
    UnaryOperator<BranchHead> before = coming.get(path);
    if (before != null) {
      coming.put(path, read -> before.apply(read).withIntent(by, position));
    }
  }

  /** Branches that are over and joined need not be kept. */
  void forget(Branch branch) {
    if (forked != null && branch.isFinished() && branch.journal().resolved()) {
      forked.remove(branch.path());
      grows(-Residency.BRANCH_BYTES);
    }
  }

  /** In which order its outcomes were produced. A passive one has none. */
  OutcomeOrder order() {
    OutcomeOrder present = order;
    if (present == null) {
      present = new OutcomeOrder();
      order = present;
    }
    return present;
  }

  /** The name under which this incarnation acts; it has one from now on. */
  Author startActing() {
    Author name = author;
    if (name == null) {
      name = new Author(host.activeEpoch(), number);
      author = name;
    }
    return name;
  }

  /** Whether this incarnation has done anything in an activation. */
  boolean hasActed() {
    return author != null;
  }

  boolean isBy(Author other) {
    return other.equals(author);
  }

  /** A branch that has begun and is not forgotten, null if there is none. */
  @Nullable Branch branch(BranchPath path) {
    return forked != null ? forked.get(path) : path.equals(BranchPath.MAIN) ? main : null;
  }

  /** Its branches, the main one first; some may be over. */
  Collection<Branch> branches() {
    return forked != null ? forked.values() : main == null ? List.of() : List.of(main);
  }

  /** A branch is about to wait for a child. */
  void waitsFor(String child, Branch branch) {
    if (waitingForChild.isEmpty()) {
      waitingForChild = new HashMap<>();
    }
    waitingForChild.computeIfAbsent(child, any -> new LinkedHashSet<>()).add(branch);
  }

  /** A child has ended: wakes who waits for it. */
  void childOver(String child) {
    Set<Branch> waiting = waitingForChild.isEmpty() ? null : waitingForChild.remove(child);
    if (waiting != null) {
      waiting.forEach(Branch::wakeUp);
    }
  }

  /** The run or some of its branches are to end: their effects in flight are interrupted, and every thread looks up. */
  void cancelRequested() {
    host.somethingChanged();
    branches().forEach(branch -> branch.effects().cancel());
    wakeUp();
  }

  /** Own outcomes of these positions were applied; {@code branch} is null if it is forgotten. */
  void confirmed(@Nullable Branch branch, long first, long last) {
    if (branch != null) {
      branch.confirmed(first, last);
      order().released().forEach(Branch::wakeUp);
    }
  }

  /** What began at {@code position} was applied, accepted or not. */
  void applied(BranchPath path, long position) {
    Branch branch = branch(path);
    if (branch != null) {
      branch.journal().applied(position);
    }
  }

  /** The state was replaced by a snapshot. */
  void restored() {
    branches().forEach(branch -> branch.journal().replaced(host.head(branch.path())));
    for (BranchPath path : List.copyOf(coming.keySet())) {
      BranchHead head = host.head(path);
      coming.put(path, _ -> head);
    }
    wakeUp();
  }

  /** Wakes every thread that waits for something to change. */
  void wakeUp() {
    branches().forEach(Branch::wakeUp);
  }

  /** The lease ended, or leadership is handed over, while an effect of this incarnation ran. */
  void mandateLost() {
    if (host.isCurrent(this)) {
      host.discardAndRebuild("the lease ended while an effect ran");
    }
  }

  /** Ends this incarnation: its threads unwind at their next operation, effects in flight are interrupted. */
  void die(String why) {
    if (death == null) {
      death = why;
      branches().forEach(Branch::die);
    }
  }

  /** Ends this incarnation because the node goes down. */
  void stop(boolean abandon) {
    if (abandon) {
      branches().forEach(Branch::abandon);
    }
    die("the node was stopped");
  }

  /**
   * An effect begins. Returns its fencing token: that of those which still run, or else {@code newest}. They reach their target in any
   * order, which would refuse the older token of an owner that has not changed.
   */
  long effectBegins(long newest) {
    if (runningEffects++ == 0) {
      token = newest;
    }
    return token;
  }

  /** No branch waits for an effect any more that has begun. */
  void effectEnds() {
    runningEffects--;
  }

  /** How many sagas its branches have begun and not ended. */
  int openSagas() {
    return openSagas;
  }

  /** Whether all it has done is in the journal, and nothing of it is under way. */
  boolean allConfirmed() {
    return (order == null || order.allConfirmed()) && resolved();
  }

  /** Whether it is known of every proposal what became of it. */
  boolean resolved() {
    return branches().stream().allMatch(branch -> branch.journal().resolved());
  }

  /** Whether an effect that runs at most once is under way, its outcome included. */
  boolean owesOutcome() {
    return branches().stream().anyMatch(branch -> branch.effects().owesOutcome());
  }

  /** Whether an effect of it would be lost or repeated if another process went on from the journals as they are. */
  boolean hasEffectUnderWay() {
    return branches().stream().anyMatch(branch -> branch.effects().isUnderWay());
  }

  /** Whether no thread has anything left to read. Threads mostly get there in the order of their paths, so the last is asked first. */
  boolean isThrough() {
    return (forked != null ? forked.descendingMap().values() : branches()).stream().allMatch(Branch::isThrough);
  }

  /** Whether all that its threads do is wait for something to come. */
  boolean isIdle() {
    return branches().stream().allMatch(branch -> branch.isFinished() || branch.idleUntilMs() != Branch.NOT_IDLE);
  }
}

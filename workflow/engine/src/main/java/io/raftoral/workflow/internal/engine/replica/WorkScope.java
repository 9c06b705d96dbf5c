package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.replica.Work.Subject;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * A part of a run's code, with the work that the {@link WorkLedger} has yet to settle or report for
 * it. Confined to one branch, except for {@link #doubts} and {@link #hasCleanup}.
 */
public final class WorkScope {
  enum Kind {
    RUN,
    HANDLER,
    COMPENSATION,
    SAGA,

    /** A fork, or one of its branches. */
    FORK
  }

  record GivenUp(WorkScope scope, Work work) {}

  final Kind kind;

  /** The scope that receives the remainder; null for the run, a handler and a compensation. */
  final @Nullable WorkScope parent;

  /** The outermost scope around this one. */
  final WorkScope root;

  /** Null outside sagas. */
  final @Nullable Coverage coverage;

  /** For a saga inside another, its unit there. */
  final Coverage.@Nullable Unit unit;

  /** Whether a join may discard the result of this code. */
  final boolean isInFork;

  /** Branches share their parent's queue, because cleanup in one may overtake another's request. */
  final Queue<Work> doubts;

  final Queue<Work> stranded = new ConcurrentLinkedQueue<>();

  /** What has succeeded so far. Only collected for a saga in a fork. */
  final Set<Subject> succeeded = new LinkedHashSet<>();

  /** Whether a step or child has succeeded here, and no saga has undone it. */
  boolean hasKeptSteps;

  /** What has succeeded in the enclosing action that has an undo; null outside such an action. */
  @Nullable List<Work> inAction;

  /** For a root: the steps outside sagas that have given up in doubt since the last progress. */
  final Queue<GivenUp> givenUp = new ConcurrentLinkedQueue<>();

  /** The last step that has succeeded, or null. */
  @Nullable Work lastStep;

  /** For a root: see {@link WorkFacts#hasCleanup}. */
  volatile boolean hasCleanup;

  /** For a handler: whether it has returned without receiving a cancellation. */
  boolean hasResult;

  /** Creates a root. */
  WorkScope(Kind kind, Queue<Work> doubts) {
    this.kind = kind;
    this.doubts = doubts;
    parent = null;
    root = this;
    coverage = null;
    unit = null;
    isInFork = false;
  }

  /** Creates the scope of a saga, a fork or a branch. */
  WorkScope(Kind kind, WorkScope parent) {
    this.kind = kind;
    this.parent = parent;
    root = parent.root;
    isInFork = parent.isInFork || kind == Kind.FORK;
    if (kind == Kind.SAGA) {
      unit = parent.coverage == null ? null : parent.coverage.next();
      coverage = new Coverage(unit);
      doubts = new ConcurrentLinkedQueue<>();
    } else {
      unit = null;
      coverage = parent.coverage == null ? null : parent.coverage.fork();
      doubts = parent.doubts;
      inAction = parent.inAction;
    }
  }

  /** Records that a unit has succeeded, so that the next registration may be meant for it. */
  void offer(Coverage.@Nullable Unit done) {
    if (coverage != null && done != null) {
      coverage.offer(done);
    }
  }

  /** Whether this scope belongs to the branch of another one, or to a branch that it has forked. */
  boolean isWithinBranchOf(WorkScope other) {
    return other.kind == Kind.SAGA
        ? isWithinBranchOf(Objects.requireNonNull(other.parent))
        : equals(other) || parent != null && parent.isWithinBranchOf(other);
  }

  void addSucceeded(Subject subject) {
    if (isInFork && coverage != null) {
      succeeded.add(subject);
    }
  }

  /** Lets the code after a join register compensations for this scope's steps. */
  void passPairingToParent() {
    if (parent != null && parent.coverage != null && coverage != null) {
      parent.coverage.join(coverage);
    }
    if (parent != null && lastStep != null) {
      parent.lastStep = lastStep;
    }
  }

  void relabel(Cause from, Cause to) {
    for (Work work : stranded) {
      work.cause = work.cause == from ? to : work.cause;
    }
  }

  void dropUnlessDue(Cause cause) {
    stranded.removeIf(work -> work.cause == cause && !work.wasDue);
  }

  void drop(Cause cause) {
    stranded.removeIf(work -> work.cause == cause);
  }
}

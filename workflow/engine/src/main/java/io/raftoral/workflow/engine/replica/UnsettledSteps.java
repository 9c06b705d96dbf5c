package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects the steps of a saga that may still take effect, and warns if a compensation can overtake
 * them. Replay rebuilds it. Thread-safe, because the saga's branches share it.
 */
public final class UnsettledSteps {
  private final NavigableSet<String> warnings = new ConcurrentSkipListSet<>();
  private final NavigableSet<String> children = new ConcurrentSkipListSet<>();

  /** The steps that a cancellation met in flight, and that no saga has compensated since. */
  private final NavigableSet<String> cancelledSteps = new ConcurrentSkipListSet<>();

  private volatile boolean outlastedCancel;

  /** The saga's successful side effects, minus its compensations. */
  private final AtomicInteger surplusSteps = new AtomicInteger();

  private final AtomicInteger completedChildren = new AtomicInteger();

  /** Whether the whole saga is shielded. */
  volatile boolean startedShielded;

  private volatile boolean hasCompensations;

  /** The last side effect that has succeeded after a cancellation, or null. */
  private volatile @Nullable String lateStep;

  /** The last side effect that a handler's continuation has overtaken, unless it is undone. */
  private volatile @Nullable String overtakenStep;

  private volatile boolean endsWithCompensation;

  private volatile boolean hasCleanup;

  /** Adds a side effect whose attempt was cut short by a cancellation. */
  public void addInterrupted(String step, boolean finishesOnCancel) {
    cancelledSteps.add(step);
    warnings.add(describeInterrupted(step, finishesOnCancel));
  }

  private static String describeInterrupted(String step, boolean finishesOnCancel) {
    return describe(
        step,
        finishesOnCancel
            ? "was cancelled before its outcome was recorded"
            : "was interrupted by a cancellation",
        finishesOnCancel ? "" : ". Set finishOnCancel to let its attempts finish");
  }

  /** Adds a side effect that has not succeeded, although one of its requests may have arrived. */
  public void addFailed(String step) {
    warnings.add(describeFailed(step));
  }

  /** Returns the warning about such a side effect. */
  public static String describeFailed(String step) {
    return describe(
        step,
        "failed without a definite response",
        ". Raise its timeout if that expired, and list definite rejections in notOn or notExecutedOn");
  }

  private static String describe(String step, String cause, String remedy) {
    return "step "
        + step
        + " "
        + cause
        + ", so it may still take effect, even after a compensation; check the outcome with its service"
        + remedy;
  }

  /** Counts a side effect that has succeeded, possibly after a cancellation. */
  public void addSucceeded(String step, boolean isLate) {
    surplusSteps.incrementAndGet();
    endsWithCompensation = false;
    if (isLate) {
      lateStep = step;
    }
  }

  void addCompensation() {
    surplusSteps.decrementAndGet();
    hasCompensations = true;
    endsWithCompensation = true;
  }

  void setOvertakenStep(String step) {
    overtakenStep = step;
  }

  @Nullable String overtakenStep() {
    return overtakenStep;
  }

  /** Called if the saga compensates, which probably undoes its last step too. */
  void markCompensated() {
    if (endsWithCompensation || surplusSteps.get() <= 0) {
      overtakenStep = null;
    }
  }

  /**
   * Called if a cancellation undoes a saga whose body has returned. Code often gives its last step
   * no compensation, because nothing else can fail after it.
   */
  public void warnAboutLastStep(BiConsumer<String, String> warn) {
    String step = lateStep;
    if (step != null && hasCompensations && surplusSteps.get() > 0) {
      warn.accept(
          RunWarning.OUTCOME_UNKNOWN,
          "step "
              + step
              + " succeeded after a cancellation, and its saga then compensated with fewer compensations than steps;"
              + " check that the step was undone. Give it a compensation, or put the whole saga in Workflow.shielded");
    }
  }

  /** Counts a child whose result the code has received. */
  public void addCompletedChild() {
    completedChildren.incrementAndGet();
  }

  /**
   * Called with the children that completed although their saga had failed. Code that registers a
   * compensation after it receives the result has none for them.
   */
  void warnAboutCompleted(List<String> ids, BiConsumer<String, String> warn) {
    if (!ids.isEmpty() && surplusSteps.get() + completedChildren.get() + ids.size() > 0) {
      warn.accept(
          RunWarning.OUTCOME_UNKNOWN,
          "child \""
              + ids.getFirst()
              + "\" completed, but its saga failed before it received the result, and has fewer compensations than steps and children;"
              + " check that the child's work was undone. Register its compensation before you start it");
    }
  }

  public void addChild(String id) {
    children.add(id);
  }

  /** Adds a step that may have taken effect although its branch was cancelled. */
  public void addCancelled(String step) {
    cancelledSteps.add(step);
  }

  /** Records that cancelled code has resumed without receiving its cancellation. */
  public void markOutlastedCancel() {
    outlastedCancel = true;
  }

  public boolean hasOutlastedCancel() {
    return outlastedCancel;
  }

  void markCleanup() {
    hasCleanup = true;
  }

  /** For the main code's steps: whether cleanup has followed the run's cancellation. */
  public boolean hasCleanup() {
    return hasCleanup;
  }

  /** Passes on what has not been reported to the enclosing saga. */
  public void moveTo(UnsettledSteps outer) {
    outer.warnings.addAll(warnings);
    outer.children.addAll(children);
    if (outlastedCancel) {
      outer.outlastedCancel = true;
    }
  }

  /** Reports each side effect that was added since the last call, by warning kind and message. */
  public void warnAboutEffects(BiConsumer<String, String> warn) {
    for (String each = warnings.pollFirst(); each != null; each = warnings.pollFirst()) {
      warn.accept(RunWarning.OUTCOME_UNKNOWN, each);
    }
  }

  /** Reports the cancelled steps without an outcome, unless the code lets them be interrupted. */
  public void warnAboutLostOutcomes(BiConsumer<String, String> warn) {
    for (String step : cancelledSteps) {
      for (String warning : List.of(describeInterrupted(step, true), describeFailed(step))) {
        if (warnings.remove(warning)) {
          warn.accept(RunWarning.OUTCOME_UNKNOWN, warning);
        }
      }
    }
  }

  /** Whether a side effect, or a step of a child, may still take effect. */
  public boolean hasEffects(StateReader reader) {
    return !warnings.isEmpty()
        || findOpenChild(reader) != null
        || findUnsettledChild(reader) != null;
  }

  /** Called if the saga succeeds, which leaves the steps of a branch that lost a race in place. */
  void warnAboutCancelledSteps(BiConsumer<String, String> warn) {
    for (String step : cancelledSteps) {
      warn.accept(
          RunWarning.OUTCOME_UNKNOWN,
          "step "
              + step
              + " may have taken effect although its branch was cancelled, and the saga succeeded without"
              + " compensating; check the outcome with its service. Put a saga inside the branch to undo it, and set finishOnCancel");
    }
  }

  /** Returns a child that has ended with a step that may still take effect, or null. */
  @Nullable String findUnsettledChild(StateReader reader) {
    return children.stream().filter(id -> hasEndedUnsettled(reader, id)).findFirst().orElse(null);
  }

  private static boolean hasEndedUnsettled(StateReader reader, String id) {
    RunInfo child = reader.info(id);
    RunHead head = child == null ? null : reader.headOrNull(child.slot(), child.run());
    return child != null
        && head != null
        && head.status().ended()
        && reader.newestEntries(child, head.main().next(), 1).stream()
            .map(end -> end.tag().notes())
            .anyMatch(notes -> notes.getEffectInFlight() || notes.getHasUnsettledSteps());
  }

  /** Returns a child that is still open, or null. Reads the store. */
  @Nullable String findOpenChild(StateReader reader) {
    return children.stream().filter(id -> isOpen(reader, id)).findFirst().orElse(null);
  }

  Collection<String> children() {
    return children;
  }

  void forgetChildren() {
    children.clear();
  }

  private static boolean isOpen(StateReader reader, String id) {
    // The child's start may still be in flight.
    RunInfo child = reader.info(id);
    return child == null || reader.isOpen(id, child.run());
  }
}

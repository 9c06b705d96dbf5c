package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects the steps of a saga that may still take effect, and warns if a compensation can overtake
 * them. Replay rebuilds it. Thread-safe, because the saga's branches share it.
 */
public final class UnsettledSteps {
  private final NavigableSet<String> warnings = new ConcurrentSkipListSet<>();
  private final NavigableSet<String> children = new ConcurrentSkipListSet<>();
  private volatile boolean outlastedCancel;

  /** Adds a side effect whose attempt was cut short by a cancellation. */
  public void addInterrupted(String step, boolean finishesOnCancel) {
    add(
        step,
        finishesOnCancel
            ? "was cancelled before its outcome was recorded"
            : "was interrupted by a cancellation",
        finishesOnCancel ? "" : ". Set finishOnCancel to let its attempts finish");
  }

  /** Adds a side effect that has not succeeded, although one of its requests may have arrived. */
  public void addFailed(String step) {
    add(
        step,
        "failed without a definite response",
        ". List the exceptions that rule this out in notOn or notExecutedOn");
  }

  private void add(String step, String cause, String remedy) {
    warnings.add(
        "step "
            + step
            + " "
            + cause
            + ", so it may take effect after its compensation; check the outcome with its service"
            + remedy);
  }

  public void addChild(String id) {
    children.add(id);
  }

  public void removeChild(String id) {
    children.remove(id);
  }

  /** Records that an attempt was allowed to finish although its branch had been cancelled. */
  public void markOutlastedCancel() {
    outlastedCancel = true;
  }

  public boolean hasOutlastedCancel() {
    return outlastedCancel;
  }

  /** Passes on what has not been reported to the enclosing saga. */
  void moveTo(UnsettledSteps outer) {
    outer.warnings.addAll(warnings);
    outer.children.addAll(children);
    if (outlastedCancel) {
      outer.markOutlastedCancel();
    }
  }

  /** Reports each side effect that was added since the last call, by warning kind and message. */
  public void warnAboutEffects(BiConsumer<String, String> warn) {
    for (String each = warnings.pollFirst(); each != null; each = warnings.pollFirst()) {
      warn.accept(RunWarning.OUTCOME_UNKNOWN, each);
    }
  }

  /** Forgets the children, and returns one that is still open, or null. Reads the store. */
  @Nullable String takeOpenChild(StateReader reader) {
    String open = children.stream().filter(id -> isOpen(reader, id)).findFirst().orElse(null);
    children.clear();
    return open;
  }

  private static boolean isOpen(StateReader reader, String id) {
    // The child's start may still be in flight.
    RunInfo child = reader.info(id);
    return child == null || reader.isOpen(id, child.run());
  }
}

package io.raftoral.workflow.engine.run;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * In which order the outcomes of all branches of one incarnation were produced, as far as the rule Output commit needs
 * to know: the oldest one that is not confirmed, and who waits for all before a moment. Guarded by the run's lock.
 */
final class OutcomeOrder {
  /** Stands for "nothing". */
  static final long NONE = 0;

  private long last = NONE;

  /** Branches with unconfirmed outcomes, by the number of the oldest. */
  private final TreeMap<Long, Branch> unconfirmed = new TreeMap<>();

  /** Who waits, by the number of the moment. */
  private final TreeMap<Long, Branch> waiting = new TreeMap<>();

  /** The number of this moment; unique. */
  long next() {
    return ++last;
  }

  /** The oldest unconfirmed outcome of {@code branch} is no longer {@code before}, but {@code now}. */
  void changed(Branch branch, long before, long now) {
    if (before != NONE) {
      unconfirmed.remove(before);
    }
    if (now != NONE) {
      unconfirmed.put(now, branch);
    }
  }

  /** Whether every outcome is confirmed that was produced before {@code moment}. */
  private boolean committedBefore(long moment) {
    return unconfirmed.isEmpty() || unconfirmed.firstKey() > moment;
  }

  /** Whether nothing is unconfirmed. */
  boolean allConfirmed() {
    return unconfirmed.isEmpty();
  }

  /** Whether every outcome is confirmed that was produced before {@code moment}; if not, {@code branch} waits for that. */
  boolean committedBefore(long moment, Branch branch) {
    boolean committed = committedBefore(moment);
    if (!committed) {
      waiting.put(moment, branch);
    }
    return committed;
  }

  /** Those who need not wait any more. */
  List<Branch> released() {
    if (waiting.isEmpty()) {
      return List.of();
    }
    List<Branch> released = new ArrayList<>();
    while (!waiting.isEmpty() && committedBefore(waiting.firstKey())) {
      released.add(waiting.pollFirstEntry().getValue());
    }
    return released;
  }
}

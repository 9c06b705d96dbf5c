package io.raftoral.workflow.internal.engine.replica;

import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * The state of a saga or compensation that decides which entries it records. Unlike the {@link
 * WorkLedger}, it is part of the journal format. Thread-safe, because the saga's branches share it.
 */
final class SagaState {
  /** Whether the whole saga is shielded. */
  final boolean startedShielded;

  /** The children that the saga has to end before it compensates. */
  final NavigableSet<String> children = new ConcurrentSkipListSet<>();

  /** Whether cancelled code has resumed without receiving its cancellation. */
  volatile boolean outlastedCancel;

  /** Whether a compensation was registered that the latest step does not need. */
  private volatile boolean isNextStepCovered;

  /** Whether the latest step surely has a compensation of its own. */
  volatile boolean isLastStepCovered = true;

  SagaState(boolean startedShielded) {
    this.startedShielded = startedShielded;
  }

  void onStep() {
    isLastStepCovered = isNextStepCovered;
    isNextStepCovered = false;
  }

  void onCompensateWith() {
    isNextStepCovered = isLastStepCovered;
    isLastStepCovered = true;
  }

  void moveTo(SagaState outer) {
    outer.children.addAll(children);
    if (outlastedCancel) {
      outer.outlastedCancel = true;
    }
  }
}

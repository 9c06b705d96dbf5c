package io.raftoral.workflow.engine.operation;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.analysis.CodeAnalysis;
import io.raftoral.workflow.analysis.Initialization;
import io.raftoral.workflow.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.engine.state.model.RunInfo;
import org.jspecify.annotations.Nullable;

/**
 * Handles the signals and updates that were sent together with a run's start. Their handlers run at
 * the end of the workflow's {@link Initialization}, before the rest of its code, if that is safe.
 */
final class StartMessages {
  private final RunContext context;
  private volatile boolean undecided;
  private volatile @Nullable Initialization pendingInitialization;

  StartMessages(RunContext context) {
    this.context = context;
    undecided = context.info().hasStartMessage();
  }

  /**
   * Decides whether the messages are handled directly after the initialization. The decision is
   * recorded in the journal, so that neither a failover nor a deployment changes the positions of
   * later effects, and with them their idempotency keys.
   */
  void decide() {
    if (!undecided) {
      return;
    }
    undecided = false;
    RunInfo run = context.info();
    WorkflowTypes types = context.services().capabilities().types();
    WorkflowType<?, ?> type = types.find(run.type(), run.version());
    Initialization initialization = type == null ? null : CodeAnalysis.of(type).initialization();
    if (context.<Boolean>compute(
        "handle messages first",
        Boolean.class,
        () -> initialization != null && initialization.handlesMessages())) {
      pendingInitialization = initialization;
    } else if (initialization != null && initialization.earlyRead() != null) {
      types.warnOnce(
          run,
          "started with a message, but reads "
              + initialization.earlyRead()
              + " before its handlers can run. If that read must see the message, await it first");
    }
  }

  void onStep(Initialization.End kind, String name) {
    Initialization pending = pendingInitialization;
    if (pending != null && pending.end() == kind && pending.name().equals(name)) {
      pendingInitialization = null;
      context.waits().handlePendingMessages();
    }
  }

  /**
   * Called when the code reaches a wait, side effect or fork. This ends the initialization, even if
   * the code has skipped its last step.
   */
  void onYield() {
    if (undecided || pendingInitialization != null) {
      undecided = false;
      pendingInitialization = null;
    }
  }
}

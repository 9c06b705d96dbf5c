package io.raftoral.workflow.engine.operation;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.lint.scan.CodeAnalysis;
import io.raftoral.workflow.lint.scan.Initialization;
import org.jspecify.annotations.Nullable;

/** Handles the messages with which a run started, at the end of its {@link Initialization}. */
final class StartMessages {
  private final RunContext context;
  private volatile boolean undecided;
  private volatile @Nullable Initialization awaited;

  StartMessages(RunContext context) {
    this.context = context;
    undecided = context.info().hasStartMessage();
  }

  /** Records the choice, so that neither a failover nor a deployment changes an effect's key. */
  void decide() {
    if (!undecided) {
      return;
    }
    undecided = false;
    RunInfo run = context.info();
    WorkflowTypes types = context.services().capabilities().types();
    WorkflowType<?, ?> type = types.find(run.type(), run.version());
    Initialization found = type == null ? null : CodeAnalysis.of(type).initialization();
    if (context.<Boolean>compute(
        "handle messages first", Boolean.class, () -> found != null && found.handlesMessages())) {
      awaited = found;
    } else if (found != null && found.earlyRead() != null) {
      types.warnOnce(
          run,
          "started with a message, but reads "
              + found.earlyRead()
              + " before its handlers can run. If that read must see the message, await it first");
    }
  }

  void onStep(Initialization.End kind, String name) {
    Initialization last = awaited;
    if (last != null && last.end() == kind && last.name().equals(name)) {
      awaited = null;
      context.waits().handlePendingMessages();
    }
  }

  /** Ends the initialization, even if the code has skipped its last step. */
  void onYield() {
    if (undecided || awaited != null) {
      undecided = false;
      awaited = null;
    }
  }
}

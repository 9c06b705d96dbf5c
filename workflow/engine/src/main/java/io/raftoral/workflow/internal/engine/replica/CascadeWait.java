package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.StateReader;

/**
 * Holds back a side effect while the end or cancellation of an ancestor has yet to reach its run
 * (decision 0108). The wait records nothing.
 */
final class CascadeWait {
  private static final long POLL_MS = 100;

  private CascadeWait() {}

  /** Called on the branch's thread, without the lock. Usually reads nothing. */
  static void await(Branch branch, RunHost host, RunServices services) {
    while (services.capabilities().hasDeferredWork() && mustWait(host, services.reader())) {
      branch.pause(POLL_MS);
      branch.markProgress();
    }
  }

  private static boolean mustWait(RunHost host, StateReader reader) {
    RunInfo info = host.info();
    if (info.origin().parent() == RunInfo.Origin.NO_RUN) {
      return false;
    }
    if (DeferredWork.awaitsCascade(reader, info)) {
      return true;
    }
    // The store can be ahead of this replica's notifications.
    RunHead head = reader.headOrNull(info.slot(), info.run());
    return head == null
        || head.status().ended()
        || head.requests().cancelReason() != null && host.cancelReason() == null;
  }
}

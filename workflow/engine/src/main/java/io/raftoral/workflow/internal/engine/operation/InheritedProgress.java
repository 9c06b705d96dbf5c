package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import org.jspecify.annotations.Nullable;

/** Finds the progress that a retried step has saved in the failed runs whose key it inherits. */
final class InheritedProgress {
  private static final int PAGE_SIZE = 1_000;

  private InheritedProgress() {}

  /** Returns the latest report as it is stored, or null if no retained run has one. */
  static byte @Nullable [] find(StateReader reader, RunInfo retry, String operationKey) {
    for (RunInfo run = retry; ; ) {
      InheritedKey key =
          run.origin().inheritedKeys().stream()
              .filter(each -> each.getKey().equals(operationKey))
              .findAny()
              .orElse(null);
      run = reader.info(run.slot(), run.origin().previous());
      if (key == null || run == null) {
        return null;
      }
      BranchPath branch = BranchPath.ofLabel(key.getBranch());
      byte[] progress =
          reader.progress(run, branch) == null
              ? null
              : readIfOwn(reader, run, branch, operationKey);
      if (progress != null) {
        return progress;
      }
    }
  }

  /** A branch stores one report, which may be another step's. */
  private static byte @Nullable [] readIfOwn(
      StateReader reader, RunInfo run, BranchPath branch, String operationKey) {
    long firstPosition = 0;
    byte[] cursor = {};
    do {
      StateReader.JournalPage page = reader.journalPage(run, cursor, PAGE_SIZE);
      for (StateReader.JournalPage.BranchEntry each : page.entries()) {
        FailedCall call =
            each.entry().outcome() instanceof Outcome.EffectDone done && done.handling() != null
                ? done.handling().call()
                : null;
        if (call != null && call.getOperationKey().equals(operationKey)) {
          firstPosition = call.getFirstPosition();
        }
      }
      cursor = page.next();
    } while (cursor.length > 0);
    return reader.progress(run, branch, firstPosition);
  }
}

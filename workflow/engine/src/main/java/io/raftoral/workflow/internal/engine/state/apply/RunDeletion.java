package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.util.List;

/**
 * Applies a client's request to delete one finished run, by the same rules as retention. Run
 * numbers are never reused, so a repeated request finds nothing and succeeds; no request ID has to
 * be stored.
 */
final class RunDeletion {
  private RunDeletion() {}

  static void apply(StateWriter writer, Command.Delete command) {
    writer.events.add(
        new Applied.RequestHandled(
            command.workflowId(), command.requestId(), delete(writer, command)));
  }

  private static Applied.RequestStatus delete(StateWriter writer, Command.Delete command) {
    RunInfo info = writer.info(command.workflowId(), command.run());
    if (info == null) {
      return Applied.RequestStatus.KNOWN;
    }
    if (writer.openRun(info) != null) {
      return Applied.RequestStatus.STILL_OPEN;
    }
    if (writer.deferred.needsRun(info.run())) {
      return Applied.RequestStatus.BUSY;
    }
    if (writer.exporters.isPending(writer.head(info).endedMs(), info.run())) {
      return Applied.RequestStatus.NOT_EXPORTED;
    }
    List<Command.RunRef> run = List.of(new Command.RunRef(info.run(), info.slot()));
    List<Long> removed =
        writer.deleteExpiredRuns(
            new Command.RemoveFinished(command.timeMs(), Long.MAX_VALUE, true, run, List.of()));
    if (removed.isEmpty()) {
      return writer.lineages().hasInheritedChildren(info)
          ? Applied.RequestStatus.HOLDS_CHILDREN
          : Applied.RequestStatus.AWAITED;
    }
    writer.events.add(new Applied.Removed(removed));
    return Applied.RequestStatus.ACCEPTED;
  }
}

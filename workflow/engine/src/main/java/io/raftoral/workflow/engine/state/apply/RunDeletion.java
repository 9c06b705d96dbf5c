package io.raftoral.workflow.engine.state.apply;

import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.Command;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateWriter;
import java.util.List;

/**
 * Applies a client's request to delete one finished run, by the same rules as retention. Run numbers are never reused, so a repeated
 * request finds nothing and succeeds; no request ID has to be stored.
 */
final class RunDeletion {
  private RunDeletion() {}

  static void apply(StateWriter writer, Command.Delete command) {
    writer.events.add(new Applied.Requested(command.workflowId(), command.requestId(), delete(writer, command)));
  }

  private static Applied.Reception delete(StateWriter writer, Command.Delete command) {
    RunInfo info = writer.info(command.workflowId(), command.run());
    if (info == null) {
      return Applied.Reception.KNOWN;
    }
    if (writer.open(info) != null) {
      return Applied.Reception.STILL_OPEN;
    }
    List<Command.Ref> run = List.of(new Command.Ref(info.run(), info.slot()));
    List<Long> removed = writer.forget(new Command.Forget(command.timeMs(), Long.MAX_VALUE, true, run, List.of()));
    if (removed.isEmpty()) {
      return writer.hasFamily(info) ? Applied.Reception.HOLDS_CHILDREN : Applied.Reception.AWAITED;
    }
    writer.events.add(new Applied.Removed(removed));
    return Applied.Reception.ACCEPTED;
  }
}

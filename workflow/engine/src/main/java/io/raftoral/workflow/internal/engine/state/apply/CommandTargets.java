package io.raftoral.workflow.internal.engine.state.apply;

import com.google.protobuf.ByteString;
import io.raftoral.workflow.internal.engine.state.codec.OutcomeCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Command.RunRef;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.ArrayList;
import java.util.List;

/** Finds the runs that have to {@linkplain ChildCascade#catchUp catch up} before a command. */
final class CommandTargets {
  private CommandTargets() {}

  static List<RunRef> of(Command command, StateReader state) {
    return switch (command) {
      case Command.StartWithOptions c -> newest(c.start().workflowId(), state);
      case Command.Restart c -> newest(c.workflowId(), state);
      case Command.Signal c -> newest(c.workflowId(), state);
      case Command.Cancel c -> newest(c.workflowId(), state);
      case Command.Delete c -> newest(c.workflowId(), state);
      case Command.DecideStep c -> newest(c.request().getWorkflowId(), state);
      case Command.Checkpoint c -> ofCheckpoint(c, state);
      case Command.Intent c -> List.of(new RunRef(c.run(), c.slot()));
      case Command.Progress c -> List.of(new RunRef(c.run(), c.slot()));
      case Command.Wake c -> List.of(new RunRef(c.run(), c.slot()));
      case Command.Expire c -> List.of(new RunRef(c.run(), c.slot()));
      case Command.RequestPermit c -> List.of(c.run());
      case Command.RecordExecution c -> List.of(c.record().run());
      default -> List.of();
    };
  }

  private static List<RunRef> ofCheckpoint(Command.Checkpoint checkpoint, StateReader state) {
    List<RunRef> runs = new ArrayList<>(List.of(new RunRef(checkpoint.run(), checkpoint.slot())));
    for (ByteString outcome : checkpoint.outcomes()) {
      switch (OutcomeCodec.decode(outcome)) {
        case Outcome.MessageSent sent -> runs.addAll(newest(sent.workflowId(), state));
        case Outcome.ChildStarted child -> runs.addAll(newest(child.start().workflowId(), state));
        default -> {}
      }
    }
    return runs;
  }

  private static List<RunRef> newest(String workflowId, StateReader state) {
    RunInfo info = state.info(workflowId);
    return info == null ? List.of() : List.of(new RunRef(info.run(), info.slot()));
  }
}

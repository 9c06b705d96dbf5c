package io.raftoral.workflow.internal.engine.request;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowQuery;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.lifecycle.Runs;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.DecodingErrors;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.support.SignalTypes;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Schedule;
import java.lang.reflect.Type;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Rejects request payloads with JSON fields that the target type does not declare, if this node
 * knows that type.
 *
 * <p>A workflow that uses the plain API reveals its payload types only while it runs. For a run
 * that is sleeping or has not reached that point, the check uses the type that other runs of the
 * same workflow type have used on this node. If the type is still unknown, the run itself ignores
 * the payload and records that in its journal. Other errors are detected when the payload is
 * decoded. May be called on any thread.
 */
public final class StrictJson {
  private final StateReader reader;
  private final WorkflowTypes types;
  private final Supplier<@Nullable Runs> runs;
  private final Envelopes envelopes;

  public StrictJson(
      StateReader reader, WorkflowTypes types, Supplier<@Nullable Runs> runs, Envelopes envelopes) {
    this.reader = reader;
    this.envelopes = envelopes;
    this.types = types;
    this.runs = runs;
  }

  /**
   * Checks the payloads of a request.
   *
   * @throws RefusedException with the name of the unknown field
   */
  public void check(Request request) {
    switch (request) {
      case Request.Start start -> checkInput(start.type(), start.version(), start.inputJson());
      case Request.StartAgain again -> {
        Request.Start start = again.start();
        checkInput(start.type(), start.version(), start.inputJson());
        if (again.update()) {
          // A new run checks the value itself, and fails the update.
          checkSignal(start.workflowId(), again.signal(), again.signalJson(), true);
        } else {
          checkStartSignal(
              start.workflowId(),
              start.type(),
              start.version(),
              again.signal(),
              again.signalJson());
        }
      }
      case Request.Signal signal ->
          checkSignal(signal.workflowId(), signal.name(), signal.json(), signal.update());
      case Request.Query query ->
          checkQueryArgument(query.workflowId(), query.name(), query.argumentJson());
      case Request.CreateSchedule create -> {
        Schedule schedule = create.schedule();
        checkInput(schedule.type(), 0, schedule.input());
      }
      default -> {}
    }
  }

  /**
   * Checks the input of a start.
   *
   * @param version 0 for the newest
   */
  private void checkInput(String type, int version, byte[] json) {
    WorkflowType<?, ?> definition = types.find(type, version);
    if (definition != null) {
      check("the input for workflow type " + type, definition.inputType(), json);
    }
  }

  /** Checks the value of a signal or update. */
  private void checkSignal(String id, String signal, byte[] json, boolean update) {
    RunInfo info = reader.info(id);
    Type type = info == null ? null : update ? updateType(info, signal) : signalType(info, signal);
    if (type != null) {
      check("the value of " + (update ? "update " : "signal ") + signal, type, json);
    }
  }

  private @Nullable Type signalType(RunInfo info, String signal) {
    Runs currentRuns = runs.get();
    Type type =
        currentRuns == null
            ? null
            : currentRuns.signalType(info, signal, reader.head(info).requests().pending() == 0);
    return type == null ? types.seenMessageType(info.type(), info.version(), signal, false) : type;
  }

  private @Nullable Type updateType(RunInfo info, String update) {
    WorkflowType<?, ?> type = types.find(info.type(), info.version());
    return type != null && type.code() instanceof SignalTypes signalTypes
        ? signalTypes.updates().get(update)
        : types.seenMessageType(info.type(), info.version(), update, true);
  }

  /** Checks the value of a signal that comes with a start. */
  private void checkStartSignal(String id, String type, int version, String signal, byte[] json) {
    WorkflowType<?, ?> definition = types.find(type, version);
    Type declared = definition == null ? null : Runs.declaredSignalType(definition, signal);
    Type valueType =
        declared != null || definition == null
            ? declared
            : types.seenMessageType(type, definition.version(), signal, false);
    if (valueType != null) {
      check("the value of signal " + signal, valueType, json);
    } else {
      checkSignal(id, signal, json, false);
    }
  }

  /** Checks the argument of a query. */
  private void checkQueryArgument(String id, String query, byte[] json) {
    RunInfo info = reader.info(id);
    WorkflowType<?, ?> type = info == null ? null : types.find(info.type(), info.version());
    WorkflowQuery<?, ?> definition = type == null ? null : type.queries().get(query);
    if (definition != null) {
      check("the argument of query " + query, definition.argumentType(), json);
    }
  }

  private void check(String what, Type type, byte[] stored) {
    if (ValueReference.is(stored)
        ? envelopes.largeValues() == null
        : Envelopes.isSealed(stored) && !envelopes.areSecret()) {
      // This node cannot decrypt it. The node that executes the request must be able to, or reports
      // the error.
      return;
    }
    byte[] json = RequestValues.open(envelopes, what, stored);
    try {
      Payloads.ofRequests().checkFields(what, type, json);
    } catch (PayloadException unknown) {
      throw new RefusedException(
          RefusedException.Code.BAD_REQUEST, DecodingErrors.forSender(unknown, envelopes, stored));
    }
  }
}

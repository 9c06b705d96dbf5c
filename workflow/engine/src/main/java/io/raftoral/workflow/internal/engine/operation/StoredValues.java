package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.cluster.SchemaChanges;
import io.raftoral.workflow.internal.engine.cluster.SchemaRegistry;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.DecodingLoss;
import io.raftoral.workflow.internal.payload.TypedValue;
import io.raftoral.workflow.internal.wire.Result;
import java.lang.reflect.Type;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Blocks the replica if a stored value decodes without an error but has changed its meaning,
 * because a property was renamed or parameters were reordered. Called on a branch's thread.
 *
 * <p>Some checks apply only in the <i>replay check</i>, in which a new build replays the stored
 * runs before it takes work.
 */
record StoredValues(RunEnvironment context) {
  /**
   * Checks the run's input. The replay check also checks the pending messages in the inbox, which a
   * replay would otherwise never decode.
   */
  void checkInput(Type type, @Nullable Object input, byte[] json) {
    SchemaChanges changes = changes();
    blockIfPresent(
        "the run's input", changes.checkInputOrder(context.services().reader(), context.info()));
    blockIfPresent("the run's input", findLoss(type, input, json));
    if (isCheck()
        && context.services().reader().isOpen(context.workflowId(), context.info().run())) {
      checkInbox();
    }
  }

  /** Checks a signal or update. */
  void checkMessage(Outcome.InboxEntry message, Type type, @Nullable Object value, byte[] json) {
    String problem =
        changes().checkMessageOrder(context.services().reader(), context.info(), message);
    problem = problem != null ? problem : findLoss(type, value, json);
    if (problem != null) {
      blockIfPresent(describe(message), problem);
    }
  }

  /**
   * Describes the data that was lost in decoding a recorded result, or returns null if none was. A
   * worker may send properties that no build declares.
   */
  @Nullable String findLossInResult(
      Type type, @Nullable Object value, byte[] json, boolean fromWorker) {
    if (fromWorker) {
      return findLoss(type, value, json);
    }
    if (isCheck()
        && DecodingLoss.readsBooleanAsString(
            new TypedValue(context.payloads(), type, value), json)) {
      return "a recorded boolean would be read as a string. Restore its type, or register a new version";
    }
    return context.has(RecordedRule.SCHEMA_CHECKS) || changes().hasHistory()
        ? DecodingLoss.find(
            new TypedValue(context.payloads(), type, value), json, DecodingLoss.ALL_DECLARED)
        : null;
  }

  /**
   * Only the replay check rejects a null result: the journal does not show whether the body
   * returned it.
   */
  void checkNullResult(String effect) {
    if (isCheck()) {
      blockIfPresent("the result of effect " + effect, changes().checkNullResult(effect));
    }
  }

  /**
   * In the replay check, reads the result of a finished child, which the code may not have awaited
   * yet.
   */
  void checkChildResult(String id, Type type) {
    StateReader reader = context.services().reader();
    RunInfo child = isCheck() ? reader.lineages().child(context.info(), id) : null;
    if (child == null) {
      return;
    }
    RunHead head = reader.headOrNull(child.slot(), child.run());
    if (head != null
        && head.status() == RunStatus.COMPLETED
        && reader.result(child, head) instanceof Result.Value stored) {
      byte[] json = context.decrypt("the result of child " + id, stored.json());
      try {
        Object value = context.payloads().trusted().decodeResult(() -> "its value", type, json);
        blockIfPresent("the result of child " + id, findLossInResult(type, value, json, false));
      } catch (PayloadException unreadable) {
        blockIfPresent("the result of child " + id, unreadable.getMessage());
      }
    }
  }

  private @Nullable String findLoss(Type type, @Nullable Object value, byte[] json) {
    return changes().checkValue(new TypedValue(context.payloads(), type, value), json);
  }

  private void checkInbox() {
    RunInfo run = context.info();
    WorkflowType<?, ?> workflow =
        Objects.requireNonNull(
            context.services().capabilities().types().find(run.type(), run.version()));
    for (Outcome.InboxEntry message = next(0);
        message != null;
        message = next(message.sequence())) {
      blockIfPresent(describe(message), changes().checkMessageName(message.name()));
      Type type = SchemaRegistry.messageType(workflow, message.name());
      if (type == null) {
        continue;
      }
      byte[] json = context.decrypt(describe(message), message.value());
      try {
        Object value = context.payloads().decode("its value", type, json);
        checkMessage(message, type, value, json);
        if (value == null) {
          blockIfPresent(describe(message), changes().checkNullArgument(message.name()));
        }
      } catch (PayloadException unreadable) {
        if (!message.update()) {
          blockIfPresent(describe(message), unreadable.getMessage());
        }
      }
    }
  }

  private Outcome.@Nullable InboxEntry next(long after) {
    return context
        .services()
        .reader()
        .findSignal(context.info(), after + 1, Long.MAX_VALUE, _ -> true);
  }

  private static String describe(Outcome.InboxEntry message) {
    return (message.update() ? "the update " : "the signal ") + message.name();
  }

  private boolean isCheck() {
    return context.branch().incarnation().host().code().isCheck();
  }

  /**
   * Returns the schema changes against which values are checked. The replay check does not affect
   * runs, so it also checks the runs of older formats.
   */
  private SchemaChanges changes() {
    SchemaRegistry schemas = context.services().capabilities().deployments().schemas();
    RunInfo run = context.info();
    return isCheck() ? schemas.changes(run.type(), run.version()) : schemas.changes(run);
  }

  private void blockIfPresent(String what, @Nullable String problem) {
    if (problem != null) {
      throw new UnreadableHistory(context, what, problem).block();
    }
  }
}

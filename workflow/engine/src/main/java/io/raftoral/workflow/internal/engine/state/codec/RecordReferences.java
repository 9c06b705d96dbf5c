package io.raftoral.workflow.internal.engine.state.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.wire.Result;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Finds the references to the payload store in one stored record of a run. Unlike {@link
 * ValueReference#forEachIn}, it ignores references that a user's string merely quotes, which may
 * name a missing object or an object of another run.
 */
public final class RecordReferences {
  private RecordReferences() {}

  public static void forEach(byte[] key, byte[] record, Consumer<ValueReference> action) {
    Message type = KeyLayout.valueRecordType(key);
    if (type == null) {
      return;
    }
    List<ValueReference> mentioned = new ArrayList<>();
    ValueReference.forEachIn(record, mentioned::add);
    if (!mentioned.isEmpty()) {
      visit(RecordCodec.parse(type.getParserForType(), record), action);
    }
  }

  /** Values are in {@code bytes} fields, and all other user text is in {@code string} fields. */
  private static void visit(Object field, Consumer<ValueReference> action) {
    switch (field) {
      case WorkflowProto.JournalRecord journal ->
          journal
              .getOutcomeList()
              .forEach(outcome ->
                  visit(
                      RecordCodec.parse(WorkflowProto.Outcome.parser(), outcome.toByteArray()),
                      action));
      case WorkflowProto.Assigned stored ->
          visit(
              Result.encode(OutcomeCodec.assigned("", Result.decode(stored.getResult())).result()),
              action);
      case Message message -> visit(message.getAllFields().values(), action);
      case Collection<?> fields -> fields.forEach(each -> visit(each, action));
      case ByteString bytes ->
          Optional.ofNullable(ValueReference.of(bytes.toByteArray())).ifPresent(action);
      default -> {}
    }
  }
}

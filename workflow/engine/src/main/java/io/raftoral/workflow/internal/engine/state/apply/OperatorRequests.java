package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Applied.RequestStatus;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the responses to the latest requests that change a queue, schedule, workflow type,
 * exporter or hold. A stale copy of such a request, as from a leader that was frozen, then cannot
 * undo a later one. Requests to a run are deduplicated by that run (decision 0134).
 */
record OperatorRequests(StateWriter writer) {
  /** Part of the state machine: it must be the same on every node. */
  static final int MAX_REMEMBERED = 100_000;

  /** A request, with the details that distinguish it from others with its ID. */
  record Key(String target, String requestId, String details) {
    private byte[] digest() {
      UUID digest =
          UUID.nameUUIDFromBytes(
              String.join("\0", details, target, requestId).getBytes(StandardCharsets.UTF_8));
      return ByteBuffer.allocate(2 * Long.BYTES)
          .putLong(digest.getMostSignificantBits())
          .putLong(digest.getLeastSignificantBits())
          .array();
    }
  }

  /** Returns null for a command that is not deduplicated here. */
  @Nullable Key keyOf(Command command) {
    Key key =
        switch (command) {
          case Command.PutQueue c -> key(c.request(), "put queue " + c.request().seen());
          case Command.ChangeQueue c ->
              key(c.request(), "queue " + c.request().kind().name() + " " + c.request().seen());
          case Command.PauseType c -> key(c.request(), "type " + c.request().resume());
          case Command.AcceptChange c -> key(c.request(), "accept " + c.request().name());
          case Command.ChangeExporter c ->
              key(c.request(), "exporter " + c.request().kind().name() + " " + c.request().name());
          case Command.ChangeRecovery c -> key(c.request(), "hold " + c.request().kind().name());
          case Command.CreateSchedule c ->
              new Key(c.schedule().id(), c.requestId(), "put schedule " + c.replace());
          // A trigger's schedule deduplicates it, and lets a caller repeat one that started no run.
          case Command.ChangeSchedule c when !c.isTrigger() ->
              new Key(c.id(), c.requestId(), "schedule " + c.action().name());
          default -> null;
        };
    return key == null || key.requestId.isEmpty() || writer.meta.format() < Format.ELEVENTH
        ? null
        : key;
  }

  private static Key key(Request.Command request, String details) {
    return new Key(request.workflowId(), request.requestId(), details);
  }

  /** Repeats the response to a request that was applied before, and returns whether it was. */
  boolean respondAgain(Key key) {
    byte[] stored = writer.get(writer.keys.operatorResponse(key.digest()));
    if (stored != null) {
      RequestStatus status = RequestStatus.valueOf(new String(stored, StandardCharsets.US_ASCII));
      writer.events.add(new Applied.RequestHandled(key.target, key.requestId, status));
    }
    return stored != null;
  }

  /**
   * Stores the response among the events from {@code firstEvent} on. A refusal is final too, unless
   * the client retries it.
   */
  void remember(Key key, int firstEvent) {
    for (Applied event : writer.events.subList(firstEvent, writer.events.size())) {
      if (event instanceof Applied.RequestHandled response
          && response.requestId().equals(key.requestId)
          && response.status() != RequestStatus.BUSY) {
        store(key.digest(), response.isRefusal() ? response.status() : RequestStatus.KNOWN);
        return;
      }
    }
  }

  private void store(byte[] digest, RequestStatus status) {
    byte[] cursor = writer.get(writer.keys.nextOperatorRequest());
    int position = cursor == null ? 0 : ByteBuffer.wrap(cursor).getInt();
    byte[] oldest = writer.get(writer.keys.operatorRequest(position));
    if (oldest != null) {
      writer.delete(writer.keys.operatorResponse(oldest));
    }
    writer.put(writer.keys.operatorRequest(position), digest);
    writer.put(
        writer.keys.operatorResponse(digest), status.name().getBytes(StandardCharsets.US_ASCII));
    writer.put(
        writer.keys.nextOperatorRequest(),
        ByteBuffer.allocate(Integer.BYTES).putInt((position + 1) % MAX_REMEMBERED).array());
  }
}

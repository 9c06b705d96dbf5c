package io.raftoral.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.MessageHash;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.wire.Request;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds, without waiting for the cluster, that a start's ID belongs to another type or input. */
final class StartConflicts {
  /** Several pending starts of one ID are equal, unless they reuse it. */
  private static final int MAX_ROWS = 20;

  private StartConflicts() {}

  /** Throws the {@link RefusedException} that a client's start would get. */
  static void check(
      Connection connection,
      StartOutbox outbox,
      Envelopes envelopes,
      String type,
      String id,
      String input)
      throws SQLException {
    // At this level, reading the outbox would make unrelated transactions conflict.
    if (connection.getTransactionIsolation() != Connection.TRANSACTION_SERIALIZABLE) {
      StartOutbox.Filter starts = StartOutbox.dispatchable(outbox.cluster());
      for (var each : StartTable.pending(connection, starts, List.of(id), MAX_ROWS).reversed()) {
        StartTable.Row row = each.type().isEmpty() ? null : StartTable.find(connection, each);
        if (row != null) {
          if (!row.type().equals(type) || differs(envelopes, row.input(), input)) {
            throw new RefusedException(
                RefusedException.Code.ID_IN_USE,
                "workflow id "
                    + id
                    + " belongs to a pending start with another type or input; choose another id");
          }
          return;
        }
      }
    }
    outbox.checkStart(new Request.Start(type, 0, id, input.getBytes(UTF_8)));
  }

  private static boolean differs(Envelopes envelopes, String stored, String input) {
    try {
      String json = envelopes.open("an input", stored);
      // JSON does not show which arrays are sets, so only the cluster can judge their order.
      return MessageHash.of(json.getBytes(UTF_8)).differsFrom(MessageHash.of(input.getBytes(UTF_8)))
          && !Objects.equals(parse(json), parse(input));
    } catch (PayloadException unreadable) {
      return false;
    }
  }

  private static @Nullable Object parse(String json) {
    return Payloads.ofRequests().decode("an input", Object.class, json.getBytes(UTF_8));
  }
}

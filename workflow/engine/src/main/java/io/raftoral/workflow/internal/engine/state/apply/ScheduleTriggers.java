package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * Remembers the request IDs and times of each schedule's last triggers. A trigger's due time cannot
 * deduplicate it, because a repeated HTTP request has a later time.
 */
record ScheduleTriggers(StateWriter writer) {
  /** Part of the state machine: it must be the same on every node. */
  private static final int MAX_REMEMBERED = 100;

  private static final int DIGEST_BYTES = 16;
  private static final int ENTRY_BYTES = DIGEST_BYTES + Long.BYTES;

  boolean contains(String schedule, String requestId) {
    byte[] entries = entries(schedule);
    byte[] digest = digest(requestId);
    for (int at = 0; at < entries.length; at += ENTRY_BYTES) {
      if (Arrays.equals(entries, at, at + DIGEST_BYTES, digest, 0, DIGEST_BYTES)) {
        return true;
      }
    }
    return false;
  }

  List<Long> timesMs(String schedule) {
    ByteBuffer entries = ByteBuffer.wrap(entries(schedule));
    return IntStream.range(0, entries.limit() / ENTRY_BYTES)
        .mapToObj(i -> entries.getLong(i * ENTRY_BYTES + DIGEST_BYTES))
        .toList();
  }

  void add(String schedule, String requestId, long timeMs) {
    byte[] earlier = entries(schedule);
    int keptBytes = Math.min(earlier.length, (MAX_REMEMBERED - 1) * ENTRY_BYTES);
    writer.put(
        writer.keys.scheduleTriggers(schedule),
        ByteBuffer.allocate(ENTRY_BYTES + keptBytes)
            .put(digest(requestId))
            .putLong(timeMs)
            .put(earlier, 0, keptBytes)
            .array());
  }

  void clear(String schedule) {
    if (entries(schedule).length > 0) {
      writer.delete(writer.keys.scheduleTriggers(schedule));
    }
  }

  private byte[] entries(String schedule) {
    return Objects.requireNonNullElse(
        writer.get(writer.keys.scheduleTriggers(schedule)), new byte[0]);
  }

  private static byte[] digest(String requestId) {
    UUID digest = UUID.nameUUIDFromBytes(requestId.getBytes(StandardCharsets.UTF_8));
    return ByteBuffer.allocate(DIGEST_BYTES)
        .putLong(digest.getMostSignificantBits())
        .putLong(digest.getLeastSignificantBits())
        .array();
  }
}

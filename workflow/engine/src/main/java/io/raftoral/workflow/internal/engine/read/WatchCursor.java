package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The next journal position that a watch reads.
 *
 * @param scope names the cluster, its origin, the workflow ID and the variable. The encoding has
 *     only a checksum of it and the other components
 * @param timeMs the time of the preceding entry, or of the run's start. Two restores of one backup
 *     have the same scope, and fill the same positions differently
 * @param restarted whether the watch has passed a restart since its last value
 */
record WatchCursor(String scope, long run, long position, long timeMs, boolean restarted) {
  private static final int BYTES = 4 * Long.BYTES + 1;

  /** Returns null if the text is not a cursor of this scope. */
  static @Nullable WatchCursor parse(String scope, String text) {
    try {
      ByteBuffer in = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
      var cursor = new WatchCursor(scope, in.getLong(), in.getLong(), in.getLong(), in.get() != 0);
      return cursor.run > 0 && cursor.position >= 0 && cursor.encode().equals(text) ? cursor : null;
    } catch (IllegalArgumentException | BufferUnderflowException malformed) {
      return null;
    }
  }

  String encode() {
    ByteBuffer out = ByteBuffer.allocate(BYTES).putLong(run).putLong(position).putLong(timeMs);
    CRC32C checksum = new CRC32C();
    checksum.update(out.put((byte) (restarted ? 1 : 0)).array());
    checksum.update(scope.getBytes(StandardCharsets.UTF_8));
    return Base64.getUrlEncoder().encodeToString(out.putLong(checksum.getValue()).array());
  }

  WatchCursor after(Outcome.JournalEntry entry, boolean delivered) {
    return new WatchCursor(
        scope, run, entry.position() + 1, entry.timeMs(), restarted && !delivered);
  }
}

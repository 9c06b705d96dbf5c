package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.wire.Answer;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.UnaryOperator;

/**
 * Reduces the parts of a {@link StateImage} to one run, the schema histories and the group's
 * metadata. It also moves each part's cursor past the keys in between, so an export transfers
 * little more than the run, from a node of any release.
 */
public final class RunExport implements UnaryOperator<Answer.BackupPart> {
  /** A cursor after all keys. Reading from it tells the node that the image is no longer needed. */
  private static final byte[] END = {-1, -1, -1};

  private final byte[] runFrom;
  private final byte[] runTo;
  private final byte[] schemas;
  private final byte[] meta;

  /** Selects the run with this number of a workflow ID. */
  public RunExport(String workflowId, long run) {
    KeyLayout keys = new KeyLayout(0);
    KeyLayout.Range range = keys.runs(KeyLayout.slot(workflowId), run, run + 1);
    runFrom = withoutGroup(range.from());
    runTo = withoutGroup(range.to());
    schemas = withoutGroup(keys.schemaHistories().from());
    meta = withoutGroup(keys.meta());
  }

  private static byte[] withoutGroup(byte[] key) {
    return Arrays.copyOfRange(key, Long.BYTES, key.length);
  }

  @Override
  public Answer.BackupPart apply(Answer.BackupPart part) {
    return part.view().isEmpty()
        ? part
        : new Answer.BackupPart(
            part.view(), part.header(), filter(part.data()), skipAhead(part.next()));
  }

  private byte[] filter(byte[] data) {
    ByteArrayOutputStream kept = new ByteArrayOutputStream();
    ByteBuffer in = ByteBuffer.wrap(data);
    kept.write(in.get());
    while (in.hasRemaining()) {
      int start = in.position();
      int keyBytes = in.getInt();
      int valueBytes = in.getInt();
      byte[] key = Arrays.copyOfRange(data, in.position(), in.position() + keyBytes);
      in.position(in.position() + keyBytes + valueBytes);
      if (!isBefore(key, schemas) && !isBefore(meta, key)
          || !isBefore(key, runFrom) && isBefore(key, runTo)) {
        kept.write(data, start, in.position() - start);
      }
    }
    return kept.toByteArray();
  }

  private byte[] skipAhead(byte[] cursor) {
    if (cursor.length == 0) {
      return cursor;
    }
    if (isBefore(cursor, runTo)) {
      return isBefore(cursor, runFrom) ? runFrom : cursor;
    }
    if (!isBefore(cursor, meta)) {
      return END;
    }
    return isBefore(cursor, schemas) ? schemas : cursor;
  }

  private static boolean isBefore(byte[] key, byte[] other) {
    return Arrays.compareUnsigned(key, other) < 0;
  }
}

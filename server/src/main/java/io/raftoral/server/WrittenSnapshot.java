package io.raftoral.server;

import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.internal.SnapshotStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/** A complete snapshot in a temporary blob. A cursor is a position in the blob. */
record WrittenSnapshot(SnapshotMetadata metadata, SnapshotStore.Blob blob)
    implements StateMachine.SnapshotView {
  @Override
  public Part read(byte[] cursor, int maxBytes) {
    long position =
        cursor.length == 0
            ? 0
            : cursor.length == Long.BYTES ? ByteBuffer.wrap(cursor).getLong() : -1;
    if (position < 0 || position >= blob.size()) {
      throw new IllegalArgumentException(
          "invalid snapshot cursor " + HexFormat.of().formatHex(cursor));
    }
    byte[] data = new byte[(int) Math.min(maxBytes, blob.size() - position)];
    try {
      blob.read(position, data, 0, data.length);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read snapshot " + blob, e);
    }
    long next = position + data.length;
    return new Part(
        data, next == blob.size() ? START : ByteBuffer.allocate(Long.BYTES).putLong(next).array());
  }

  @Override
  public void close() {
    blob.close();
  }
}

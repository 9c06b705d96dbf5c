package io.raftoral.raft.driver;

import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.message.SnapshotMetadata;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A snapshot view of a state that fits in one byte array, for tests and benchmarks with in-memory
 * state machines.
 */
public record ImageView(SnapshotMetadata metadata, byte[] image) implements SnapshotView {

  @Override
  public Part read(byte[] cursor, int maxBytes) {
    if (cursor.length != 0 && cursor.length != Integer.BYTES) {
      throw new IllegalArgumentException(
          "a snapshot cursor of " + cursor.length + " bytes is invalid");
    }
    int from = cursor.length == 0 ? 0 : ByteBuffer.wrap(cursor).getInt();
    if (from < 0 || from > image.length) {
      throw new IllegalArgumentException(
          "a snapshot cursor at " + from + " of " + image.length + " bytes is out of range");
    }
    int to = Math.min(image.length - from, Math.max(1, maxBytes)) + from;
    byte[] next =
        to == image.length ? START : ByteBuffer.allocate(Integer.BYTES).putInt(to).array();
    return new Part(Arrays.copyOfRange(image, from, to), next);
  }

  @Override
  public void close() {}

  /** Assembles the chunks of an {@link ImageView} in memory. */
  public static final class ImageStaging implements SnapshotStaging {
    private final SnapshotMetadata metadata;
    private final ByteArrayOutputStream image = new ByteArrayOutputStream();

    /** Creates an empty staging area for the snapshot with the given metadata. */
    public ImageStaging(SnapshotMetadata metadata) {
      this.metadata = metadata;
    }

    /** Returns the metadata of the snapshot being assembled. */
    public SnapshotMetadata metadata() {
      return metadata;
    }

    @Override
    public void add(byte[] data) {
      image.writeBytes(data);
    }

    /** Returns the bytes received so far. */
    public byte[] image() {
      return image.toByteArray();
    }

    @Override
    public void close() {}
  }
}

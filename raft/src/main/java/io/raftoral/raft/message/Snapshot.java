package io.raftoral.raft.message;

import java.util.Arrays;

/**
 * The state of a state machine at one log index, which replaces the log up to that index.
 *
 * @param data the state, which is opaque to the core and must not be modified. The driver leaves it
 *     empty, and transfers the state that the metadata identifies in bounded chunks; see {@link
 *     Message.SnapshotRequest}
 */
public record Snapshot(SnapshotMetadata metadata, byte[] data) {

  @Override
  public boolean equals(Object other) {
    return other instanceof Snapshot that
        && metadata.equals(that.metadata)
        && Arrays.equals(data, that.data);
  }

  @Override
  public int hashCode() {
    return 31 * metadata.hashCode() + Arrays.hashCode(data);
  }

  @Override
  public String toString() {
    return "Snapshot[" + metadata + ", " + data.length + "B]";
  }
}

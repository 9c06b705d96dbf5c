package io.raftoral.simulation.disk;

import io.raftoral.proto.v1.ServerProto;
import io.raftoral.server.internal.SnapshotStore;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The snapshot files of a simulated server. Only a committed snapshot survives its process. */
public final class MemorySnapshots implements SnapshotStore {
  private @Nullable MemoryBlob latest;
  private long latestIndex;

  /** Creates an empty store. */
  public MemorySnapshots() {}

  /** Returns the log index in the header of the committed snapshot; 0 if there is none. */
  public long latestIndex() {
    return latestIndex;
  }

  @Override
  public @Nullable Blob openLatest() {
    return latest;
  }

  /** Returns an action that makes the current snapshot the latest again. */
  public Runnable copy() {
    MemoryBlob blob = latest;
    long index = latestIndex;
    return () -> {
      latest = blob;
      latestIndex = index;
    };
  }

  @Override
  public Blob create() {
    return new MemoryBlob();
  }

  private final class MemoryBlob implements Blob {
    private byte[] bytes = {};

    @Override
    public void append(byte[] more, int offset, int length) {
      bytes = Arrays.copyOf(bytes, bytes.length + length);
      System.arraycopy(more, offset, bytes, bytes.length - length, length);
    }

    @Override
    public void read(long position, byte[] into, int offset, int length) {
      System.arraycopy(bytes, (int) position, into, offset, length);
    }

    @Override
    public long size() {
      return bytes.length;
    }

    @Override
    public void commit() throws IOException {
      // The header follows the magic number and the version.
      latestIndex =
          ServerProto.SnapshotHeader.parseDelimitedFrom(
                  new ByteArrayInputStream(bytes, 8, bytes.length - 8))
              .getIndex();
      latest = this;
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
      return "of " + bytes.length + " bytes";
    }
  }
}

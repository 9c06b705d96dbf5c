package io.raftoral.server.internal;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Keeps a server's latest snapshot, and temporary ones that are being written, sent or received. */
public interface SnapshotStore {
  /** Opens the snapshot that was committed last; null if there is none. */
  @Nullable Blob openLatest() throws IOException;

  /** Creates an empty temporary snapshot. It does not survive a restart unless it is committed. */
  Blob create() throws IOException;

  /** The bytes of one snapshot. Used by one thread at a time. */
  interface Blob extends AutoCloseable {
    /** Appends bytes. */
    void append(byte[] bytes, int offset, int length) throws IOException;

    /** Reads exactly {@code length} bytes from {@code position}. */
    void read(long position, byte[] into, int offset, int length) throws IOException;

    /** Returns the size in bytes. */
    long size();

    /** Makes this the latest snapshot, durably and atomically. */
    void commit() throws IOException;

    /** Releases the snapshot, and deletes it if it is temporary. Idempotent. */
    @Override
    void close();
  }
}

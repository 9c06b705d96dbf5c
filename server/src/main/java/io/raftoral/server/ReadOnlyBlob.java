package io.raftoral.server;

import io.raftoral.server.internal.SnapshotStore;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** A snapshot file that no running server owns: a backup, or a snapshot under inspection. */
final class ReadOnlyBlob implements SnapshotStore.Blob {
  private final Path path;
  private final RandomAccessFile file;
  private final long size;

  ReadOnlyBlob(Path path) throws IOException {
    this.path = path;
    file = new RandomAccessFile(path.toFile(), "r");
    size = file.length();
  }

  @Override
  public void read(long position, byte[] into, int offset, int length) throws IOException {
    file.seek(position);
    file.readFully(into, offset, length);
  }

  @Override
  public long size() {
    return size;
  }

  @Override
  public void append(byte[] bytes, int offset, int length) throws IOException {
    throw new IOException(path + " is read-only");
  }

  @Override
  public void commit() throws IOException {
    throw new IOException(path + " is read-only");
  }

  @Override
  public void close() {
    try {
      file.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String toString() {
    return path.toString();
  }
}

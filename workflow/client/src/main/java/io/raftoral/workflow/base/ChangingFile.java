package io.raftoral.workflow.base;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** What a file holds, read again when its modification time, size or identity changes. Safe for use by several threads. */
public final class ChangingFile<T> implements Callable<T> {
  private final Path file;
  private final Reader<T> reader;
  private volatile @Nullable Read<T> last;

  /** The file key detects a replacement that preserves time and size. */
  private record Stamp(FileTime modified, long size, @Nullable Object fileKey) {}

  private record Read<T>(Stamp stamp, T content) {}

  /** Reads a file. */
  @FunctionalInterface
  public interface Reader<T> {
    /** What it holds now. */
    T read(Path file) throws Exception;
  }

  /** A file that was not read yet. */
  public ChangingFile(Path file, Reader<T> reader) {
    this.file = file;
    this.reader = reader;
  }

  @Override
  public T call() throws Exception {
    // Without a lock: threads of workflows and those that serve requests ask for every value.
    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
    Stamp now = new Stamp(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
    Read<T> known = last;
    if (known == null || !now.equals(known.stamp)) {
      known = new Read<>(now, reader.read(file));
      last = known;
    }
    return known.content;
  }
}

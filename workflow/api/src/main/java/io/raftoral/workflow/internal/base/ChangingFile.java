package io.raftoral.workflow.internal.base;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Caches a file's parsed content, and reloads it when the modification time, size or identity
 * changes. Thread-safe.
 */
public final class ChangingFile<T> implements Callable<T> {
  private final Path file;
  private final Reader<T> reader;
  private volatile @Nullable CacheEntry<T> cachedEntry;

  /** The file key detects a replacement that preserves time and size. */
  private record Stamp(FileTime modified, long size, @Nullable Object fileKey) {}

  private record CacheEntry<T>(Stamp stamp, T content) {}

  /** Reads a file. */
  @FunctionalInterface
  public interface Reader<T> {
    /** Parses the file's current content. */
    T read(Path file) throws Exception;
  }

  /** Creates a cache that reads the file on first use. */
  public ChangingFile(Path file, Reader<T> reader) {
    this.file = file;
    this.reader = reader;
  }

  @Override
  public T call() throws Exception {
    // Lock-free, because workflow and request threads call this for every value.
    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
    Stamp currentStamp =
        new Stamp(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
    CacheEntry<T> entry = cachedEntry;
    if (entry == null || !currentStamp.equals(entry.stamp)) {
      entry = new CacheEntry<>(currentStamp, reader.read(file));
      cachedEntry = entry;
    }
    return entry.content;
  }
}

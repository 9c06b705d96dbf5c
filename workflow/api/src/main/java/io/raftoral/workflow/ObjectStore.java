package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.Providers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Stores named objects outside the cluster, for example in a bucket or a shared directory. The
 * module {@code raftoral-s3} implements it for S3-compatible servers.
 *
 * <p>A name consists of segments separated by {@code /}. A segment has letters, digits and the
 * characters {@code ._=-}, and does not begin with a dot.
 *
 * <p>Implementations must be thread-safe, must show a completed write to every later read, and
 * should time out instead of blocking forever. Any exception means that the store is unavailable,
 * and the caller retries. {@code toString()} appears in messages, so it should name the location
 * and no credentials.
 */
public interface ObjectStore {
  /** Creates or replaces an object atomically. It must be durable when this method returns. */
  void put(String name, byte[] content) throws IOException;

  /**
   * Like {@link #put}, with the content of a file. Override this to avoid loading it into memory.
   */
  default void putFile(String name, Path file) throws IOException {
    put(name, Files.readAllBytes(file));
  }

  /** Returns the content of an object, or empty if the store is available and does not have it. */
  Optional<byte[]> get(String name) throws IOException;

  /**
   * Returns the next names that begin with a prefix, in ascending order.
   *
   * @param after only greater names are returned; empty for the first page
   * @param limit the maximum number of names. Only an empty list marks the end
   */
  List<String> list(String prefix, String after, int limit) throws IOException;

  /**
   * Like {@link #list}, but includes deleted objects whose content the store still has. A store
   * that keeps deleted objects must override this, and throw if it cannot list them.
   */
  default List<String> listWithDeleted(String prefix, String after, int limit) throws IOException {
    return list(prefix, after, limit);
  }

  /** Deletes an object, if it exists. */
  void delete(String name) throws IOException;

  /**
   * Deletes an object with all its stored versions, or throws if one may remain. A store that keeps
   * deleted objects must override this.
   */
  default void erase(String name) throws IOException {
    delete(name);
  }

  /**
   * Returns a store that keeps each object as a file. With several machines, the directory must be
   * on a volume that all of them mount. The store is unavailable while the directory does not
   * exist, so use a subdirectory of the mount point.
   */
  static ObjectStore directory(Path directory) {
    return Providers.clients().directoryStore(directory.toAbsolutePath());
  }
}

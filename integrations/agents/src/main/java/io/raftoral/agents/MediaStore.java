package io.raftoral.agents;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Stores images, audio and text that are too large for a journal, for example in a bucket, a table
 * or a shared directory. All nodes must use the same store. Workflows access it only from side
 * effects, and it must be thread-safe.
 *
 * <p>Raftoral never deletes from the store. Expire objects that have not been written for longer
 * than your longest conversation.
 */
public interface MediaStore {
  /**
   * Creates or replaces an object, which must be durable when this method returns.
   *
   * @param name the SHA-256 hash of the content as 64 hexadecimal digits
   * @param bytes the content, encrypted if the cluster has a value codec
   */
  void put(String name, byte[] bytes) throws IOException;

  /** Returns the content stored under a name, or empty if there is none. */
  Optional<byte[]> get(String name) throws IOException;

  /**
   * Returns a store that keeps each object as a file in a directory. The store is unavailable while
   * the directory does not exist. With several machines, the directory must be on a volume that all
   * of them mount. Use a subdirectory of the mount point, because the mount point also exists when
   * the volume is not mounted.
   */
  static MediaStore directory(Path directory) {
    return new DirectoryMediaStore(directory.toAbsolutePath());
  }
}

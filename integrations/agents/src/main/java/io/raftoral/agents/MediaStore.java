package io.raftoral.agents;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Where images, audio and texts are kept that are too large for a journal: a bucket, a table, a shared directory. All nodes need the same
 * one. It is used within side effects alone, by many threads at a time.
 *
 * <p>Raftoral deletes nothing there. Let what was not put for longer than your longest conversation expire.
 */
public interface MediaStore {
  /**
   * Keeps bytes, durably when this returns.
   *
   * @param name their SHA-256 in 64 hexadecimal digits, so the same name always comes with the same bytes
   */
  void put(String name, byte[] bytes) throws IOException;

  /** The bytes of a name; empty if there are none. */
  Optional<byte[]> get(String name) throws IOException;

  /**
   * Files in a directory; while that is not there, the store is down. With several machines it has to be on a volume that all of them mount,
   * below the mount point, which would be there without the volume too.
   */
  static MediaStore directory(Path directory) {
    return new DirectoryMediaStore(directory.toAbsolutePath());
  }
}

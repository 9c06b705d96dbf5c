package io.raftoral.agents;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Stores one file per object. Files are written under a temporary name, so readers never see a
 * partial one.
 */
record DirectoryMediaStore(Path directory) implements MediaStore {
  private static final Pattern NAME = Pattern.compile("[0-9a-f]{64}");

  /** Windows cannot open a directory to sync it. */
  private static final boolean SYNCS_DIRECTORIES =
      !System.getProperty("os.name", "").startsWith("Windows");

  @Override
  public void put(String name, byte[] bytes) throws IOException {
    Path file = file(name);
    checkDirectory();
    Path temporaryFile = directory.resolve(name + "." + UUID.randomUUID() + ".part");
    try {
      Files.write(temporaryFile, bytes, StandardOpenOption.CREATE_NEW);
      sync(temporaryFile, StandardOpenOption.WRITE);
      Files.move(temporaryFile, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporaryFile);
    }
    if (SYNCS_DIRECTORIES) {
      sync(directory, StandardOpenOption.READ);
    }
  }

  private static void sync(Path path, StandardOpenOption mode) throws IOException {
    try (FileChannel channel = FileChannel.open(path, mode)) {
      channel.force(true);
    }
  }

  @Override
  public Optional<byte[]> get(String name) throws IOException {
    Path file = file(name);
    try {
      // Encryption makes an object larger.
      if (Files.size(file) > 2L * LargeMedia.MAX_BYTES) {
        throw new IOException(
            file + " exceeds the limit of " + LargeMedia.MAX_BYTES + " bytes for a media object");
      }
      return Optional.of(Files.readAllBytes(file));
    } catch (NoSuchFileException none) {
      checkDirectory();
      return Optional.empty();
    }
  }

  /**
   * Fails if the directory is missing. That usually means a missing mount, and other nodes could
   * not read a local replacement.
   */
  private void checkDirectory() throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new IOException(
          "there is no directory " + directory + " on this node: mount or create it");
    }
  }

  private Path file(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a media name must be a SHA-256 hash of 64 hexadecimal digits, but is \"" + name + "\"");
    }
    return directory.resolve(name);
  }

  @Override
  public String toString() {
    return "directory " + directory;
  }
}

package io.raftoral.proto.files;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Creates files and directories that only their owner can use. Existing ones keep their modes,
 * which an operator or the kubelet may have chosen.
 */
public final class OwnerOnly {
  private OwnerOnly() {}

  /** Creates a directory unless it exists, and returns it. Missing parents get default modes. */
  public static Path directory(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    if (parent != null && !Files.isDirectory(parent)) {
      Files.createDirectories(parent);
    }
    return Files.isDirectory(directory)
        ? directory
        : Files.createDirectories(directory, mode(directory, "rwx------"));
  }

  /** Creates an empty file unless it exists, and returns it. An existing file is not opened. */
  public static Path file(Path file) throws IOException {
    try {
      return Files.createFile(file, fileMode(file));
    } catch (FileAlreadyExistsException exists) {
      return file;
    }
  }

  /** Returns the attributes with which to create a file. */
  public static FileAttribute<?>[] fileMode(Path file) {
    return mode(file, "rw-------");
  }

  private static FileAttribute<?>[] mode(Path path, String permissions) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }
}

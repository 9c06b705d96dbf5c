package io.raftoral.storage;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.Locale;

/**
 * A directory or a store in it cannot be used, or can no longer be relied upon. The message names
 * the file or directory and says what to do about it.
 */
public final class StorageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** What to do about damaged data, which may still be the best copy that exists. */
  public static final String REJOIN_ADVICE =
      "To replace the data, move the directory aside and keep it. If the other nodes have a leader,"
          + " let the node rejoin its cluster with an empty data directory; otherwise restore a backup"
          + " of the most up-to-date node on all nodes";

  private final Kind kind;

  /** Machine-readable failure categories. */
  public enum Kind {
    /** The directory is in use by another process, or by another node in this process. */
    LOCKED,
    /** The directory belongs to another cluster, node, membership or program. */
    FOREIGN,
    /** The data was written by a newer release. */
    NEWER_FORMAT,
    /** The data is corrupt: for example a flipped bit, a missing file or a gap in the log. */
    DAMAGED,
    /** The operating system reported an error, or the path does not name a directory. */
    IO,
    /** The directory is not writable. */
    READ_ONLY,
    /** The device has run out of space or inodes, or a quota is exceeded. */
    FULL,
    /** The store was closed or abandoned. */
    CLOSED;

    /** Returns advice to include in error messages. */
    public String remedy() {
      return switch (this) {
        case FULL ->
            "remove or move other files, and start the node again: df -h shows free space, and df -i shows"
                + " free inodes";
        case LOCKED -> "stop the process that uses it";
        case READ_ONLY -> "check the owner, the permissions and how the file system is mounted";
        case DAMAGED ->
            "a file is missing or its contents have changed: check the disk. " + REJOIN_ADVICE;
        case NEWER_FORMAT -> "run the newer release that wrote it";
        default -> "check the disk and the system's log, then start the node again";
      };
    }
  }

  /** Creates an exception without a cause. */
  public StorageException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  /** Creates an exception with a cause. */
  public StorageException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /**
   * Classifies an I/O error and adds the remedy to its message.
   *
   * @param store the store's kind and path, as in {@code log store /data/log}
   * @param doing the failed operation, as in {@code cannot be opened}
   */
  public static StorageException of(String store, String doing, IOException e) {
    String message = String.valueOf(e).toLowerCase(Locale.ROOT);
    Kind kind =
        isFull(message)
            ? Kind.FULL
            : e instanceof AccessDeniedException || message.contains("read-only file system")
                ? Kind.READ_ONLY
                : Kind.IO;
    return new StorageException(kind, store + " " + doing + ": " + e + "; " + kind.remedy(), e);
  }

  /** Returns whether a lowercased system error message reports a full disk or an exceeded quota. */
  public static boolean isFull(String message) {
    return message.contains("no space left") || message.contains("quota exceeded");
  }

  /**
   * Creates an exception for a missing or modified file that the operator may be able to restore.
   */
  public static StorageException damaged(String store, String what) {
    return new StorageException(
        Kind.DAMAGED,
        store
            + " is damaged: "
            + what
            + ". Put the original file back if it was moved. "
            + REJOIN_ADVICE);
  }

  /** Returns the failure category. */
  public Kind kind() {
    return kind;
  }
}

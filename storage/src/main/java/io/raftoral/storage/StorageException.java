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

  private final Kind kind;

  /** Kinds of failures, for programs. */
  public enum Kind {
    /** In use: another process, or another node in this one. */
    LOCKED,
    /** It belongs to another cluster, node or membership, or to another program. */
    FOREIGN,
    /** It was written by a newer version of this software. */
    NEWER_FORMAT,
    /** What is there is not what was written: a flipped bit, a missing file, a gap in the log. */
    DAMAGED,
    /** The operating system reported an error, or the path does not name a directory. */
    IO,
    /** It must be written to, and that is not permitted. */
    READ_ONLY,
    /** The device has no space left, or takes no more files, or a quota is used up. */
    FULL,
    /** The store was closed or abandoned. */
    CLOSED;

    /** What to do about it, for messages. */
    public String remedy() {
      return switch (this) {
        case FULL ->
            "remove or move other files, and start the node again: df -h shows free space, and df -i shows"
                + " free inodes";
        case LOCKED -> "stop the process that uses it";
        case READ_ONLY -> "check the owner, the permissions and how the file system is mounted";
        case DAMAGED ->
            "a file is missing or its contents have changed: keep the directory for examination, check the disk, and let the node rejoin its cluster with an empty data directory";
        case NEWER_FORMAT -> "run the newer release that wrote it";
        default -> "check the disk and the system's log, then start the node again";
      };
    }
  }

  /** A failure that no exception of the system has caused. */
  public StorageException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  /** A failure, and the exception that caused it. */
  public StorageException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /**
   * What the system has reported, and what to do about it.
   *
   * @param store what and where, as in {@code log store /data/log}
   * @param doing what was tried, as in {@code cannot be opened}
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

  /** Whether the system's message, in lower case, says that nothing more can be written. */
  public static boolean isFull(String message) {
    return message.contains("no space left") || message.contains("quota exceeded");
  }

  /** Something that a store has written is missing or has changed, and may still be somewhere. */
  public static StorageException damaged(String store, String what) {
    return new StorageException(
        Kind.DAMAGED,
        store
            + " is damaged: "
            + what
            + ". Restore the original file, or let the node rejoin its cluster with an empty data directory");
  }

  /** What went wrong, for programs. */
  public Kind kind() {
    return kind;
  }
}

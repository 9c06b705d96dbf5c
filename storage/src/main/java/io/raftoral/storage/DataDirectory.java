package io.raftoral.storage;

import io.raftoral.proto.Directories;
import io.raftoral.proto.files.OwnerOnly;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's data directory. It is locked while open, and only the node that owns it can open it.
 *
 * <pre>
 * DIR/lock       locked as long as a node runs
 * DIR/identity   the node that owns the directory
 * DIR/life       the last process generation
 * DIR/log/       the Raft log (RocksDB)
 * DIR/state/     the applied state (RocksDB)
 * DIR/filling    exists while a backup is being restored into the directory
 * DIR/superseded why the node must not start: its cluster was bootstrapped by mistake
 * DIR/duplicate  exists while a peer refuses the node as a second process of a member
 * DIR/retired/   data that the node no longer uses; see {@link RetiredData}
 * DIR/*.created  left by each store once it exists, so that its absence is noticed
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {
  static final String LOCK = "lock";
  private static final String IDENTITY = "identity";
  private static final String IDENTITY_TEMPORARY = "identity.new";
  private static final String GENERATION = "life";
  private static final String GENERATION_TEMPORARY = "life.new";
  private static final String LOG = "log";
  private static final String STATE = "state";
  private static final String SUPERSEDED = "superseded";

  /** Marker file that exists while external data is being restored into the directory. */
  private static final String FILLING = "filling";

  /** Suffix that turns a store's name into the name of its marker file. */
  private static final String CREATED = ".created";

  /**
   * Files allowed in a directory without an identity: retired data, and leftovers of an interrupted
   * first start or of mkfs.
   */
  private static final Set<String> IGNORED_FILES =
      Set.of(LOCK, IDENTITY_TEMPORARY, "lost+found", RetiredData.DIRECTORY);

  private final Path directory;
  private final Identity identity;
  private final DirectoryLock lock;

  /**
   * The lock file's file key, used to detect its replacement. Null if the file system has no keys.
   */
  private final @Nullable Object lockFileKey;

  private DataDirectory(Path directory, Identity identity, DirectoryLock lock) {
    this.directory = directory;
    this.identity = identity;
    this.lock = lock;
    lockFileKey = key(directory.resolve(LOCK));
  }

  /**
   * Opens and locks a node's directory. Creates it if necessary, and writes the identity if it is
   * empty.
   *
   * @throws StorageException if the directory is in use, belongs to another node, is damaged or is
   *     not writable
   */
  public static DataDirectory open(Path directory, Identity identity) {
    try {
      create(directory);
      DirectoryLock lock = DirectoryLock.acquire(directory, directory.resolve(LOCK));
      try {
        return new DataDirectory(directory, claim(directory, identity), lock);
      } catch (Throwable e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw translate(directory, e);
    }
  }

  /**
   * Fills an empty directory with external data, such as a backup. No node can open the directory
   * until {@code filler} has returned, even after a crash. Leftovers of an interrupted attempt are
   * removed first.
   *
   * @param filler writes the data to the given directory's paths and makes it durable
   * @throws StorageException if the directory is not empty, is in use or is not writable
   */
  public static void fill(Path directory, Identity identity, Consumer<DataDirectory> filler) {
    try {
      create(directory);
      Path marker = directory.resolve(FILLING);
      try (DirectoryLock lock = DirectoryLock.acquire(directory, directory.resolve(LOCK))) {
        if (Files.exists(marker)) {
          clear(directory);
        } else if (!contentFileNames(directory).isEmpty()) {
          throw new StorageException(
              StorageException.Kind.FOREIGN,
              "directory "
                  + directory
                  + " is not empty (it holds '"
                  + contentFileNames(directory).getFirst()
                  + "'), and will not be overwritten; choose an empty or new directory, or move this one aside first");
        }
        OwnerOnly.file(marker);
        Directories.sync(directory);
        identity.write(directory.resolve(IDENTITY));
        filler.accept(new DataDirectory(directory, identity, lock));
        Files.delete(marker);
        Directories.sync(directory);
      }
    } catch (IOException e) {
      throw translate(directory, e);
    }
  }

  /** Removes the leftovers of an interrupted restore, but keeps the lock and the marker. */
  private static void clear(Path directory) throws IOException {
    for (String name : contentFileNames(directory)) {
      if (!name.equals(FILLING)) {
        Directories.deleteTree(directory.resolve(name));
      }
    }
  }

  /** Returns whether {@link #fill} has started in a directory, but has not completed. */
  public static boolean isPartlyFilled(Path directory) {
    return Files.exists(directory.resolve(FILLING));
  }

  /**
   * Reads a directory's identity without locking it. The directory may be in use.
   *
   * @throws StorageException if the identity is missing or unreadable
   */
  public static Identity readIdentity(Path directory) {
    Path file = directory.resolve(IDENTITY);
    try {
      if (!Files.isRegularFile(file)) {
        throw new StorageException(
            StorageException.Kind.FOREIGN,
            directory
                + " is not the data directory of a node: there is no file "
                + file
                + "; check the path");
      }
      return Identity.read(file);
    } catch (IOException e) {
      throw translate(directory, e);
    }
  }

  /** Whether a directory belongs to a node already. */
  public static boolean isOwned(Path directory) {
    return Files.exists(directory.resolve(IDENTITY));
  }

  /** Which node the directory belongs to. */
  public Identity identity() {
    return identity;
  }

  /**
   * Returns whether the directory's files still exist. Open files survive deletion, so a node whose
   * directory was cleared or replaced keeps running, and loses all its data when it exits.
   */
  public boolean isThere() {
    return isOwned(directory) && Objects.equals(lockFileKey, key(directory.resolve(LOCK)));
  }

  private static @Nullable Object key(Path file) {
    try {
      return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    } catch (IOException e) {
      return e.getClass();
    }
  }

  /**
   * Durably records that this directory belongs to a mistaken bootstrap, so that it cannot be
   * opened again.
   */
  public void markSuperseded(String reason) {
    try {
      Files.writeString(
          OwnerOnly.file(directory.resolve(SUPERSEDED)),
          reason + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.SYNC);
      Directories.sync(directory);
    } catch (IOException e) {
      throw translate(directory, e);
    }
  }

  /** Where the directory is. */
  public Path path() {
    return directory;
  }

  /**
   * Allocates a process generation: a number for this start of the node that is greater than those
   * of all earlier starts. The stored generation ensures that if the clock was set back, and the
   * clock ensures it if the directory is new.
   *
   * @param nowMs the wall-clock time
   */
  public long nextLife(long nowMs) {
    Path file = directory.resolve(GENERATION);
    Path temporary = directory.resolve(GENERATION_TEMPORARY);
    try {
      long last = Files.exists(file) ? Long.parseLong(Files.readString(file).strip()) : 0;
      long next = Math.max(nowMs, last + 1);
      Files.writeString(
          OwnerOnly.file(temporary),
          next + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.WRITE,
          StandardOpenOption.SYNC);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
      Directories.sync(directory);
      return next;
    } catch (IOException e) {
      throw translate(directory, e);
    } catch (NumberFormatException damaged) {
      throw new StorageException(
          StorageException.Kind.DAMAGED,
          "file "
              + file
              + " is damaged: it must hold the node's last process generation; write a timestamp later than the node's last"
              + " start into it, in epoch milliseconds",
          damaged);
    }
  }

  /** Where the transport records that the node was refused as a duplicate. */
  public Path duplicateMarkPath() {
    return directory.resolve("duplicate");
  }

  /** Where the Raft log lives. */
  public Path logPath() {
    return logPath(directory);
  }

  /** Where the applied state lives. */
  public Path statePath() {
    return statePath(directory);
  }

  /** Where a node keeps its log if its data directory is {@code directory}. */
  public static Path logPath(Path directory) {
    return directory.resolve(LOG);
  }

  /** Where a node keeps its state if its data directory is {@code directory}. */
  public static Path statePath(Path directory) {
    return directory.resolve(STATE);
  }

  /** Where a standalone Raft server keeps its snapshot, instead of a state store. */
  public static Path serverPath(Path directory) {
    return directory.resolve("server");
  }

  /** Releases the lock. The caller must close the directory's stores first. */
  @Override
  public void close() {
    lock.close();
  }

  private static void create(Path directory) throws IOException {
    if (Files.exists(directory) && !Files.isDirectory(directory)) {
      throw new StorageException(
          StorageException.Kind.IO,
          "data directory " + directory + " is a file; choose another path");
    }
    boolean fresh = !Files.exists(directory);
    OwnerOnly.directory(directory);
    Path parent = directory.toAbsolutePath().getParent();
    if (fresh && parent != null) {
      Directories.sync(parent);
    }
  }

  /**
   * Validates the stored identity, or writes {@code identity} to a new directory. Returns the
   * owner.
   */
  private static Identity claim(Path directory, Identity identity) throws IOException {
    if (Files.exists(directory.resolve(FILLING))) {
      throw new StorageException(
          StorageException.Kind.DAMAGED,
          "data directory "
              + directory
              + " holds an incomplete restore from a backup; restore it again");
    }
    if (Files.exists(RetiredData.incomplete(directory))) {
      throw new StorageException(
          StorageException.Kind.DAMAGED,
          "data directory "
              + directory
              + " was partly moved to "
              + RetiredData.incomplete(directory)
              + "; move those files back, and then remove that subdirectory with rmdir");
    }
    Path superseded = directory.resolve(SUPERSEDED);
    if (Files.exists(superseded)) {
      throw new StorageException(
          StorageException.Kind.FOREIGN,
          Files.readString(superseded).strip()
              + ". To read its data first, isolate the node and delete "
              + superseded);
    }
    Path file = directory.resolve(IDENTITY);
    if (Files.exists(file)) {
      Identity stored = Identity.read(file);
      requireSame(directory, stored, identity.withOrigin(stored.origin()));
      requireLog(directory);
      requireWritable(directory);
      return stored;
    }
    List<String> names = names(directory);
    if (names.contains(LOG) || names.contains(STATE)) {
      throw new StorageException(
          StorageException.Kind.DAMAGED,
          "data directory "
              + directory
              + " holds a node's data but its file "
              + IDENTITY
              + " is missing, so the node that owns it"
              + " is unknown; restore the file from a backup if you have one. "
              + StorageException.REJOIN_ADVICE);
    }
    List<String> unrelatedFiles = contentFileNames(directory);
    if (!unrelatedFiles.isEmpty()) {
      throw new StorageException(
          StorageException.Kind.FOREIGN,
          "directory "
              + directory
              + " holds unrelated files (such as '"
              + unrelatedFiles.getFirst()
              + "'); choose an empty or new directory for the node's data");
    }
    identity.write(file);
    return identity;
  }

  /** Lists the directory's files, except for those that an empty data directory may contain. */
  static List<String> contentFileNames(Path directory) throws IOException {
    return names(directory).stream().filter(name -> !IGNORED_FILES.contains(name)).toList();
  }

  private static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private static void requireWritable(Path directory) {
    if (!Files.isWritable(directory)) {
      throw readOnly(directory, null);
    }
  }

  /**
   * Rejects a directory that has lost its log, and with it the node's votes and acknowledged
   * entries. A node creates its log before its state store, so a state marker implies that a log
   * existed. A missing state store is safe: the driver rebuilds it from the log, or fails if the
   * log has been compacted too far.
   */
  private static void requireLog(Path directory) {
    Path log = directory.resolve(LOG + CREATED);
    if (Files.exists(directory.resolve(STATE + CREATED)) && !Files.exists(log)) {
      throw new StorageException(
          StorageException.Kind.DAMAGED,
          "data directory "
              + directory
              + " holds a node's state, but its Raft log is missing (there is no "
              + log
              + "), including its votes and acknowledged entries; put back directory '"
              + LOG
              + "' and the files next to it if they were moved, but never an older copy. "
              + StorageException.REJOIN_ADVICE);
    }
  }

  private static void requireSame(Path directory, Identity stored, Identity requested) {
    String owner =
        "data directory "
            + directory
            + " belongs to node '"
            + stored.node()
            + "' of cluster '"
            + stored.cluster()
            + "'";
    if (!stored.cluster().equals(requested.cluster()) || !stored.node().equals(requested.node())) {
      throw new StorageException(
          StorageException.Kind.FOREIGN,
          owner
              + ", not to node '"
              + requested.node()
              + "' of cluster '"
              + requested.cluster()
              + "'; give this node a directory of its own");
    }
    if (!stored.equals(requested)) {
      throw new StorageException(
          StorageException.Kind.FOREIGN,
          owner
              + ", which was bootstrapped with members "
              + stored.initialMembers()
              + " and has node ID "
              + stored.nodeId()
              + "; now it was started with node ID "
              + requested.nodeId()
              + " and members "
              + requested.initialMembers()
              + ". Keep this directory, which may be the only copy of the data, and start the node with the initial members,"
              + " or with join if the members have changed since."
              + " Editing peers does not change a cluster's members: first stop any new nodes that have the edited list,"
              + " because they can bootstrap a second cluster. Then add each with `raftoral cluster add` (addNode, or"
              + " RaftServer.addVoter), and start it with join and a new directory");
    }
  }

  private static StorageException translate(Path directory, IOException e) {
    String reason =
        e instanceof FileSystemException f
            ? String.valueOf(f.getReason())
            : String.valueOf(e.getMessage());
    String lower = reason.toLowerCase(Locale.ROOT);
    if (e instanceof AccessDeniedException
        || lower.contains("read-only")
        || lower.contains("permission denied")) {
      return readOnly(directory, e);
    }
    if (StorageException.isFull(lower)) {
      return new StorageException(
          StorageException.Kind.FULL,
          "the disk of data directory "
              + directory
              + " is full; "
              + StorageException.Kind.FULL.remedy(),
          e);
    }
    if (e instanceof FileAlreadyExistsException || lower.contains("not a directory")) {
      return new StorageException(
          StorageException.Kind.IO,
          "data directory "
              + directory
              + " cannot be created, because part of the path is a file; choose another path",
          e);
    }
    return new StorageException(
        StorageException.Kind.IO, "data directory " + directory + " cannot be used: " + e, e);
  }

  private static StorageException readOnly(Path directory, @Nullable IOException e) {
    String message =
        "data directory "
            + directory
            + " cannot be written to by this user; check its owner, its permissions and how"
            + " its file system is mounted";
    return e == null
        ? new StorageException(StorageException.Kind.READ_ONLY, message)
        : new StorageException(StorageException.Kind.READ_ONLY, message, e);
  }
}

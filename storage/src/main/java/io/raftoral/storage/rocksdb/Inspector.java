package io.raftoral.storage.rocksdb;

import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogReport;
import io.raftoral.storage.log.StoredLogs;
import io.raftoral.storage.table.TableStateStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.WALRecoveryMode;

/**
 * Read-only access to a node's data directory. If the node is running, the inspector sees the data
 * as of opening. A running node may delete files before they are read, which looks like corruption;
 * {@link #inspect} distinguishes the two.
 *
 * <p>Every method throws {@link io.raftoral.storage.StorageException} if data is missing or
 * corrupt.
 */
public final class Inspector implements AutoCloseable {
  private static final int MAX_ATTEMPTS = 5;
  private static final long ENTRIES_BETWEEN_REPORTS = 10_000;

  /** An upper bound for all state keys, which begin with a positive group ID. */
  private static final byte[] LAST_KEY = {(byte) 0xff};

  private final Identity identity;
  private final String logName;
  private final Log log;

  /** Each log is read only once, because a running node soon truncates its oldest files. */
  private final Map<Long, LogReport> reports = new ConcurrentHashMap<>();

  // Null in the directory of a standalone Raft server.
  private final @Nullable RocksTable state;
  private final @Nullable StateStore stateStore;

  /**
   * The log store.
   *
   * @param files the RocksDB tables
   * @param whole the combined content of the tables and the write-ahead log
   */
  private record Log(RocksTable files, StoredLogs whole) {}

  /** Receives the progress of a verification. */
  @FunctionalInterface
  public interface Progress {
    /**
     * Reports that more records or files have passed verification.
     *
     * @param what names the store and the kind of item, as in {@code log of group 1: entries}
     * @param done the number of such items verified so far
     */
    void verified(String what, long done);
  }

  private Inspector(
      Identity identity, String logName, Log log, String stateName, @Nullable RocksTable state) {
    this.identity = identity;
    this.logName = logName;
    this.log = log;
    this.state = state;
    this.stateStore = state == null ? null : new TableStateStore(state, stateName);
  }

  /**
   * Opens a directory and applies {@code look} to it. On corruption, reopens the directory and
   * retries: if a running node merely deleted a file, the same error does not recur.
   *
   * @return the result of {@code look}
   */
  public static <T> T inspect(Path directory, Function<Inspector, T> look) {
    @Nullable String damage = null;
    for (int attempt = 1; ; attempt++) {
      try (Inspector inspector = open(directory)) {
        return look.apply(inspector);
      } catch (StorageException e) {
        if (attempt == MAX_ATTEMPTS
            || e.kind() != StorageException.Kind.DAMAGED
            || Objects.equals(e.getMessage(), damage)) {
          throw e;
        }
        damage = e.getMessage();
      }
    }
  }

  /**
   * Returns whether the directory belongs to a standalone Raft server, and therefore has no {@link
   * #state}.
   */
  public static boolean isServerDirectory(Path directory) {
    return Files.isDirectory(DataDirectory.serverPath(directory))
        && !Files.exists(DataDirectory.statePath(directory));
  }

  /** Opens the directory of a node that has run at least once. */
  public static Inspector open(Path directory) {
    Identity identity = DataDirectory.readIdentity(directory);
    Path logPath = DataDirectory.logPath(directory);
    Log log = openLog(logPath, "log store " + logPath);
    try {
      if (isServerDirectory(directory)) {
        return new Inspector(identity, logPath.toString(), log, "", null);
      }
      Path statePath = DataDirectory.statePath(directory);
      String stateName = "state store " + statePath;
      requireInstalled(statePath);
      RocksTable state =
          open(statePath, stateName, RocksTuning.forState(RocksStateStore.WRITE_BUFFER_BYTES));
      try {
        requireInstalled(statePath);
        TableStateStore.check(state, stateName);
        return new Inspector(identity, logPath.toString(), log, stateName, state);
      } catch (Throwable e) {
        state.close();
        throw e;
      }
    } catch (Throwable e) {
      log.files().close();
      throw e;
    }
  }

  /** An installation deletes the old state before it adds the new one. */
  private static void requireInstalled(Path state) {
    if (IncomingRange.isInstalling(state)) {
      throw new StorageException(
          StorageException.Kind.LOCKED,
          "the state in "
              + state
              + " is incomplete, because the node is installing a snapshot. Inspect it again"
              + " afterwards. A stopped node finishes the installation when it starts");
    }
  }

  /**
   * Retries on corruption, because a running node reuses segments once their content is in SST
   * files.
   */
  private static Log openLog(Path directory, String name) {
    for (int attempt = 1; ; attempt++) {
      try {
        return openLogOnce(directory, name);
      } catch (StorageException e) {
        if (attempt == MAX_ATTEMPTS || e.kind() != StorageException.Kind.DAMAGED) {
          throw e;
        }
      }
    }
  }

  private static Log openLogOnce(Path directory, String name) {
    NewestWal.require(directory, name, false);
    RocksTuning tuning = RocksTuning.forLog(LogStoreOptions.DEFAULTS);
    // Only a torn write can be invalid now, and a reader cannot cut it off.
    tuning.options().setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery);
    RocksTable files = open(directory, name, tuning);
    try {
      return new Log(files, LogBackends.inspect(directory, name, files));
    } catch (Throwable e) {
      files.close();
      throw e;
    }
  }

  private static RocksTable open(Path directory, String name, RocksTuning tuning) {
    new RocksFiles(directory, name).requireComplete();
    return RocksTable.open(directory, name, tuning.quiet(), RocksTable.Mode.READ_ONLY);
  }

  /** The cluster and node that the directory belongs to. */
  public Identity identity() {
    return identity;
  }

  /** The groups that have a log here, ascending. */
  public List<Long> groups() {
    return LogReport.groups(log.whole(), logName);
  }

  /** What the log of a group holds. Reads all of it. */
  public LogReport group(long group) {
    return reports.computeIfAbsent(
        group, id -> LogReport.read(log.whole(), logName, id, index -> {}));
  }

  /** The applied state, as it was last made durable. Nothing can be written to it. */
  public StateStore state() {
    return Objects.requireNonNull(stateStore, "a Raft server has no state store");
  }

  /**
   * Reads everything and compares it with its checksums: every record and every block of both
   * stores.
   *
   * @param progress called periodically, on the calling thread
   */
  public void verify(Progress progress) {
    for (long group : groups()) {
      long[] count = new long[1];
      String what = "log of group " + group + ": entries";
      LongConsumer counter =
          index -> {
            if (++count[0] % ENTRIES_BETWEEN_REPORTS == 0) {
              progress.verified(what, count[0]);
            }
          };
      reports.put(group, LogReport.read(log.whole(), logName, group, counter));
      progress.verified(what, count[0]);
    }
    log.files().verifyChecksums();
    progress.verified("log: table files", 1);
    if (state == null) {
      return;
    }
    state.verifyChecksums();
    progress.verified("state: table files", 1);
    long[] records = new long[1];
    state()
        .scan(
            new byte[0],
            LAST_KEY,
            (key, value) -> {
              if (++records[0] % ENTRIES_BETWEEN_REPORTS == 0) {
                progress.verified("state: records", records[0]);
              }
              return true;
            });
    progress.verified("state: records", records[0]);
  }

  @Override
  public void close() {
    log.files().close();
    if (state != null) {
      state.close();
    }
  }
}

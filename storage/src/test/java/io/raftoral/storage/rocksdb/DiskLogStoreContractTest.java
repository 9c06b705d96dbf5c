package io.raftoral.storage.rocksdb;

import io.raftoral.raft.driver.LogStore;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.LogStoreContract;
import io.raftoral.storage.disk.DiskLogStore;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;

/** Runs the log store contract on real files, in the segment layout. */
class DiskLogStoreContractTest extends LogStoreContract {
  @TempDir private Path temporary;

  /** Returns the layout under test. */
  LogLayout type() {
    return LogLayout.SEGMENTS;
  }

  @Override
  protected Harness newHarness(long tailCacheBytes) {
    return new RocksHarness(
        temporary.resolve("log"),
        type(),
        LogStoreOptions.DEFAULTS.withTailCacheBytes(tailCacheBytes));
  }

  private static final class RocksHarness implements Harness {
    private final Path directory;
    private final LogLayout type;
    private final LogStoreOptions options;
    private @Nullable DiskLogStore store;

    RocksHarness(Path directory, LogLayout type, LogStoreOptions options) {
      this.directory = directory;
      this.type = type;
      this.options = options;
    }

    @Override
    public LogStore open() {
      DiskLogStore opened = DiskLogStore.open(directory, type, options);
      store = opened;
      return opened;
    }

    @Override
    public void close() {
      if (store != null) {
        store.close();
      }
    }

    @Override
    public void abandon() {
      if (store != null) {
        store.abandon();
      }
    }
  }
}

package io.raftoral.storage.rocksdb;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.TableStateStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileWriter;
import org.slf4j.Logger;

/**
 * Streams a range's new content to SST files next to the store, which RocksDB then ingests
 * unchanged. Memory use is limited to one block and one file's index.
 */
final class FileReplacement implements StateStore.Replacement {
  /** A file is finished after this many bytes of keys and values. */
  static final long FILE_BYTES = 64L << 20;

  private static final Logger LOG = QueuedLog.of(FileReplacement.class);

  private final RocksTable rocks;
  private final TableStateStore store;
  private final String name;
  private final IncomingRange range;
  private final EnvOptions environment = new EnvOptions();
  private final Options options;
  private @Nullable SstFileWriter writer;
  private int files;
  private long fileBytes;
  private byte @Nullable [] lastKey;
  private boolean closed;

  /**
   * Whether the commit marker may exist. Only a finished installation may then remove the files.
   */
  private boolean committed;

  FileReplacement(
      RocksTable rocks, TableStateStore store, Path state, String name, byte[] from, byte[] to) {
    this.rocks = rocks;
    this.store = store;
    this.name = name;
    try {
      this.range = IncomingRange.create(state, from, to);
    } catch (IOException e) {
      throw StorageException.of(
          name, "cannot prepare the incoming snapshot in " + IncomingRange.parent(state), e);
    }
    this.options = rocks.tuning().forIncomingFiles();
  }

  @Override
  public void put(byte[] key, byte[] value) {
    TableStateStore.requireNext(key, lastKey, range.from(), range.to());
    requireOpen();
    try {
      SstFileWriter current = writer;
      if (current == null) {
        current = new SstFileWriter(environment, options);
        writer = current;
        fileBytes = 0;
        current.open(range.newFile(++files).toString());
      }
      current.put(key, RawBatch.sealed(key, value));
      lastKey = key.clone();
      fileBytes += key.length + value.length;
      if (fileBytes >= FILE_BYTES) {
        finishFile();
      }
    } catch (RocksDBException e) {
      throw RocksErrors.translate(name, "cannot write the incoming snapshot to " + range, e);
    }
  }

  void finishFile() {
    SstFileWriter current = writer;
    if (current != null) {
      writer = null;
      try (current) {
        // Also makes the file durable.
        current.finish();
      } catch (RocksDBException e) {
        throw RocksErrors.translate(name, "cannot write the incoming snapshot to " + range, e);
      }
    }
  }

  @Override
  public void install() {
    IncomingRange complete = complete();
    store.exclusively(() -> installCommitted(rocks, name, complete));
    close();
  }

  /** Finishes, verifies and durably commits the staged files. */
  IncomingRange complete() {
    requireOpen();
    finishFile();
    try {
      verify(range.files());
      committed = true;
      range.commit();
      return range;
    } catch (RocksDBException e) {
      throw RocksErrors.translate(name, "cannot finish the incoming snapshot in " + range, e);
    } catch (IOException e) {
      throw StorageException.of(name, "cannot finish the incoming snapshot in " + range, e);
    }
  }

  /** Verifies checksums, so that a corrupt file never replaces valid data. */
  private void verify(List<Path> written) throws RocksDBException {
    for (Path file : written) {
      try (SstFileReader reader = new SstFileReader(options)) {
        reader.open(file.toString());
        reader.verifyChecksum();
      }
    }
  }

  /**
   * Installs a committed range and removes its staging directory. Safe to repeat after a crash at
   * any point.
   */
  static void installCommitted(RocksTable rocks, String name, IncomingRange range) {
    try {
      rocks.replaceRange(range.from(), range.to(), range.offer());
      range.delete();
    } catch (IOException e) {
      throw StorageException.of(name, "cannot install the incoming snapshot from " + range, e);
    }
  }

  private void requireOpen() {
    if (closed) {
      throw new StorageException(
          StorageException.Kind.CLOSED, "a replacement in " + name + " is closed");
    }
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (writer != null) {
      writer.close();
      writer = null;
    }
    options.close();
    environment.close();
    if (!committed) {
      try {
        range.delete();
      } catch (IOException e) {
        LOG.warn(
            "Could not remove the abandoned snapshot in {}; the next start removes it", range, e);
      }
    }
  }
}

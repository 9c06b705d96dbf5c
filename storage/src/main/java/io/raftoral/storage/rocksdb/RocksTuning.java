package io.raftoral.storage.rocksdb;

import io.raftoral.storage.table.RawBatch.Family;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BackgroundErrorReason;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.EnvOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.Priority;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileWriter;
import org.rocksdb.Status;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.util.StdErrLogger;

/**
 * How the two databases are set up, and the native objects that hold it. Every choice is explained
 * where it is made.
 */
final class RocksTuning implements AutoCloseable {
  static {
    RocksLibrary.load();
  }

  /** RocksDB's own notes on what it does ({@code LOG} files): a few, and small. */
  private static final long MAX_INFO_LOG_BYTES = 1 << 20;

  private static final int KEPT_INFO_LOGS = 3;

  /** Threads of each database that write out and merge tables. */
  private static final int BACKGROUND_JOBS = 2;

  private static final long SMALL_WRITE_BUFFER_BYTES = 1 << 20;

  /** In-memory tables, the one being filled included. When all are full, writing waits. */
  private static final int LOG_WRITE_BUFFERS = 2;

  private static final int STATE_WRITE_BUFFERS = 6;

  /** Caches of blocks that were read from table files. */
  private static final long LOG_BLOCK_CACHE_BYTES = 8L << 20;

  private static final long STATE_BLOCK_CACHE_BYTES = 64L << 20;
  private static final int LOG_BLOCK_BYTES = 32 << 10;
  private static final int LOG_TABLES_BEFORE_MERGE = 16;
  private static final int MAX_FLUSHING_THREADS = 8;
  private static final int STATE_TABLES_BEFORE_MERGE = 12;
  private static final int STATE_BLOCK_BYTES = 8 << 10;
  private static final int MAX_RANGE_DELETIONS_IN_MEMORY = 1000;
  private static final long MIN_SEPARATE_VALUE_BYTES = 128;
  private static final long VALUE_FILE_BYTES = 64L << 20;
  private static final double BLOOM_BITS_PER_KEY = 10;

  /**
   * Keys that have so many bytes in common, group and slot, are written near one another: all of a
   * run, and its journal in ascending order. With a longer prefix RocksDB would remember a place
   * for each run, at more cost than a short one saves.
   */
  private static final int ORDERED_PREFIX_BYTES = 10;

  /** The file with which it is tried whether the page cache can be passed by. */
  static final String DIRECT_IO_PROBE = "direct-io.probe";

  /** Databases that are open in this process. */
  private static final AtomicInteger OPEN = new AtomicInteger();

  private final DBOptions options;
  private final List<ColumnFamilyDescriptor> families = new ArrayList<>();
  private final List<AbstractNativeReference> owned = new ArrayList<>();
  private final List<AbstractEventListener> listeners = new ArrayList<>();

  private RocksTuning(DBOptions options) {
    this.options = options;
    // All databases of a process share the threads that write tables out, and RocksDB starts one.
    // Where a table waits for
    // those of other stores or nodes, so do writes in the end.
    Env.getDefault()
        .incBackgroundThreadsIfNeeded(
            Math.min(OPEN.incrementAndGet(), MAX_FLUSHING_THREADS), Priority.HIGH);
  }

  /** For the log: written once in order, read at its end, dropped from its beginning. */
  static RocksTuning forLog(LogStoreOptions wanted) {
    RocksTuning tuning = new RocksTuning(missingCompleteLogs());
    tuning.common();
    // Tables of all families are written out together, so that they hold whole batches and tell
    // where the write-ahead log
    // has to be read from: ours (see SegmentBackend), or RocksDB's, of which none is then kept for
    // a family that rests.
    tuning.options.setAtomicFlush(true);
    // Whichever store wrote it: a record that is cut off at the end of RocksDB's own log was never
    // acknowledged and is
    // dropped. All else that is wrong there stops the node, where RocksDB by itself would drop what
    // follows, votes included.
    tuning.options.setWalRecoveryMode(WALRecoveryMode.TolerateCorruptedTailRecords);
    LRUCache cache = tuning.own(new LRUCache(LOG_BLOCK_CACHE_BYTES));
    // Bloom filters are of no use: reads walk.
    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockCache(cache)
            .setBlockSize(LOG_BLOCK_BYTES)
            .setFormatVersion(5);
    tuning.family(Family.STATE, tuning.small(table));
    tuning.family(
        Family.LOG,
        tuning
            .own(new ColumnFamilyOptions())
            .setWriteBufferSize(wanted.writeBufferBytes())
            .setMaxWriteBufferNumber(LOG_WRITE_BUFFERS)
            .setTableFormatConfig(table)
            // Entries live for some tables only. Merging few of them writes everything once more
            // that will be dropped soon.
            .setLevel0FileNumCompactionTrigger(LOG_TABLES_BEFORE_MERGE)
            .setLevel0SlowdownWritesTrigger(4 * LOG_TABLES_BEFORE_MERGE)
            .setLevel0StopWritesTrigger(8 * LOG_TABLES_BEFORE_MERGE)
            // The flush writes each entry a second time, and competes for the disk with the log's
            // syncs. Entries are
            // mostly JSON, and LZ4 quickly gives up on blocks that it cannot compress.
            .setCompressionType(CompressionType.LZ4_COMPRESSION));
    tuning.family(Family.META, tuning.small(table));
    return tuning;
  }

  /**
   * RocksDB notes in its manifest which of its write-ahead logs are complete, and how long they
   * are, and misses them when they are gone or cut. The Java API has no setter for it.
   */
  private static DBOptions missingCompleteLogs() {
    Properties properties = new Properties();
    properties.setProperty("track_and_verify_wals_in_manifest", "true");
    DBOptions made = DBOptions.getDBOptionsFromProps(properties);
    if (made == null) {
      throw new IllegalStateException("RocksDB rejected the options " + properties);
    }
    return made;
  }

  /** RocksDB's own write-ahead log is used, and {@code newest} told of it; closed with this. */
  RocksTuning writingAhead(NewestWal newest, long maxWalBytes) {
    listeners.add(own(newest));
    options
        .setListeners(listeners)
        .setMaxTotalWalSize(maxWalBytes)
        // A batch stays in this process until it is synced, which is nearly always at once: fewer
        // system calls.
        .setManualWalFlush(true);
    return this;
  }

  /** For the state: point reads and short walks, written in place. */
  static RocksTuning forState(long writeBufferBytes) {
    // The state may open at any prefix of what was written: the Raft log is applied again from
    // there. So a write-ahead
    // log of its own would only write everything twice. What is durable is in table files, and
    // RocksDB misses each of
    // those that is gone; of a write-ahead log it misses some.
    RocksTuning tuning = new RocksTuning(new DBOptions());
    tuning.common();
    LRUCache cache = tuning.own(new LRUCache(STATE_BLOCK_CACHE_BYTES));
    BlockBasedTableConfig table =
        tuning
            .stateTable()
            .setBlockCache(cache)
            // Otherwise indexes and filters would lie outside the bound.
            .setCacheIndexAndFilterBlocks(true)
            .setPinL0FilterAndIndexBlocksInCache(true);
    tuning.family(
        Family.STATE,
        tuning
            .own(valuesApart(insertedWhereTheLastOneWas()))
            .setWriteBufferSize(writeBufferBytes)
            .setMaxWriteBufferNumber(STATE_WRITE_BUFFERS)
            .setTableFormatConfig(table)
            .setCompressionPerLevel(compression())
            // Their values lie apart, so tables are small when they are written out. Merging few of
            // them with all that is
            // there took a fifth of the processor after a minute of workflows.
            .setLevel0FileNumCompactionTrigger(STATE_TABLES_BEFORE_MERGE)
            .setLevel0SlowdownWritesTrigger(4 * STATE_TABLES_BEFORE_MERGE)
            .setLevel0StopWritesTrigger(8 * STATE_TABLES_BEFORE_MERGE)
            // Reads pay for every range deletion that is still in memory.
            .setMemtableMaxRangeDeletions(MAX_RANGE_DELETIONS_IN_MEMORY));
    // The first of these is empty: families are numbered in the order of their creation, and meta
    // is number 2 everywhere.
    BlockBasedTableConfig small =
        new BlockBasedTableConfig().setBlockCache(cache).setFormatVersion(5);
    tuning.family(Family.LOG, tuning.small(small));
    tuning.family(Family.META, tuning.small(small));
    return tuning;
  }

  /**
   * The memory table looks for the place of a key beside the last one with the same prefix, and not
   * from its beginning: twice as fast, and without that it is a fifth of what a workflow's step
   * costs. The Java API has no setter for it.
   */
  private static ColumnFamilyOptions insertedWhereTheLastOneWas() {
    Properties properties = new Properties();
    properties.setProperty(
        "memtable_insert_with_hint_prefix_extractor",
        "rocksdb.FixedPrefix." + ORDERED_PREFIX_BYTES);
    ColumnFamilyOptions made = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties);
    if (made == null) {
      throw new IllegalStateException("RocksDB rejected the options " + properties);
    }
    return made;
  }

  /**
   * Values lie in files of their own, to which the tables refer. So merging tables moves keys
   * alone: of all that workflows wrote to the disk that was a quarter to a third, and of what they
   * read nearly everything. What is written together mostly goes together, and a file goes with the
   * last reference to it, or when {@link RocksStateStore} has it emptied. What is shorter than a
   * reference is worth stays in the tables.
   */
  private static ColumnFamilyOptions valuesApart(ColumnFamilyOptions options) {
    return options
        .setEnableBlobFiles(true)
        .setMinBlobSize(MIN_SEPARATE_VALUE_BYTES)
        .setBlobFileSize(VALUE_FILE_BYTES)
        // RocksStateStore turns it on when there is something to collect.
        .setEnableBlobGarbageCollection(false)
        .setBlobGarbageCollectionForceThreshold(RocksStateStore.MUCH_GARBAGE);
  }

  private BlockBasedTableConfig stateTable() {
    return new BlockBasedTableConfig()
        .setBlockSize(STATE_BLOCK_BYTES)
        .setFilterPolicy(own(new BloomFilter(BLOOM_BITS_PER_KEY)))
        // A large table's filter in one piece has more than a MiB: no part of the cache takes it,
        // and each look for a key
        // that is not there reads it again.
        .setPartitionFilters(true)
        .setIndexType(IndexType.kTwoLevelIndexSearch)
        .setPinTopLevelIndexAndFilter(true)
        .setFormatVersion(5);
  }

  private void common() {
    listeners.add(own(new GiveUp()));
    options
        .setMaxBackgroundJobs(BACKGROUND_JOBS)
        // What was not written to table files is written again, from one log or the other.
        .setAvoidFlushDuringShutdown(true)
        // A disk that fails stops the node. Left alone, RocksDB tries again by itself, and lets
        // writes wait meanwhile.
        .setListeners(listeners)
        .setMaxBgErrorResumeCount(0)
        // One thread writes at a time.
        .setAllowConcurrentMemtableWrite(false)
        .setEnableWriteThreadAdaptiveYield(false)
        // Table files are synced as they grow, not in one long stall at their end that a log sync
        // would wait behind.
        .setBytesPerSync(1 << 20)
        .setMaxOpenFiles(-1)
        .setMaxLogFileSize(MAX_INFO_LOG_BYTES)
        .setKeepLogFileNum(KEPT_INFO_LOGS)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0);
  }

  /** Says that errors in the background are final. */
  private static final class GiveUp extends AbstractEventListener {
    GiveUp() {
      super(EnabledEventCallback.ON_ERROR_RECOVERY_BEGIN);
    }

    @Override
    public boolean onErrorRecoveryBegin(BackgroundErrorReason reason, Status error) {
      return false;
    }
  }

  /** For families that hold next to nothing. */
  private ColumnFamilyOptions small(BlockBasedTableConfig table) {
    return own(new ColumnFamilyOptions())
        .setWriteBufferSize(SMALL_WRITE_BUFFER_BYTES)
        .setMaxWriteBufferNumber(2)
        .setCompressionType(CompressionType.NO_COMPRESSION)
        .setTableFormatConfig(table);
  }

  /**
   * Young levels are rewritten or dropped soon, and compressing them costs a core that the node
   * needs.
   */
  private static List<CompressionType> compression() {
    return List.of(
        CompressionType.NO_COMPRESSION,
        CompressionType.NO_COMPRESSION,
        CompressionType.LZ4_COMPRESSION,
        CompressionType.LZ4_COMPRESSION,
        CompressionType.LZ4_COMPRESSION,
        CompressionType.LZ4_COMPRESSION,
        CompressionType.LZ4_COMPRESSION);
  }

  private void family(Family family, ColumnFamilyOptions familyOptions) {
    families.add(
        new ColumnFamilyDescriptor(
            family.storedName().getBytes(StandardCharsets.US_ASCII), familyOptions));
  }

  private <T extends AbstractNativeReference> T own(T object) {
    owned.add(object);
    return object;
  }

  /**
   * For table files that are written outside of the database and then taken over by it. They last:
   * compressed.
   */
  Options forIncomingFiles() {
    return new Options()
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setBytesPerSync(1 << 20)
        .setTableFormatConfig(stateTable());
  }

  /**
   * Table files are written past the page cache, where that is possible: copying them there costs
   * more of the processor than all else about them, and what the kernel writes back at its own time
   * is in the way of the log's syncs.
   */
  void writeDirectly(Path directory) {
    options.setUseDirectIoForFlushAndCompaction(directIoIsPossible(directory));
  }

  /**
   * Whether a file system lets RocksDB write and read past the page cache. Some do not, such as
   * those in memory, and some say so only when something is written or read. So it is tried with a
   * file in {@code directory}, which is gone afterwards.
   */
  static boolean directIoIsPossible(Path directory) {
    Path file = directory.resolve(DIRECT_IO_PROBE);
    try (EnvOptions past = new EnvOptions().setUseDirectWrites(true).setUseDirectReads(true);
        Options options = new Options().setUseDirectReads(true);
        SstFileWriter writer = new SstFileWriter(past, options);
        SstFileReader reader = new SstFileReader(options)) {
      writer.open(file.toString());
      writer.put(new byte[] {1}, new byte[] {1});
      writer.finish();
      reader.open(file.toString());
      reader.verifyChecksum();
      return true;
    } catch (RocksDBException refused) {
      return false;
    } finally {
      // A small file of this name does no harm, and the next attempt writes it again.
      file.toFile().delete();
    }
  }

  /** RocksDB writes no notes into the directory. */
  RocksTuning quiet() {
    options.setLogger(own(new StdErrLogger(InfoLogLevel.FATAL_LEVEL)));
    return this;
  }

  DBOptions options() {
    return options;
  }

  List<ColumnFamilyDescriptor> families() {
    return families;
  }

  @Override
  public void close() {
    OPEN.decrementAndGet();
    options.close();
    owned.forEach(AbstractNativeReference::close);
  }
}

package io.raftoral.simulation.disk;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.LogRecords;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.memory.MemoryFiles;
import io.raftoral.storage.segments.SegmentBackend;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.Table;
import io.raftoral.storage.wal.WriteAheadLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Simulates the disk contents of the segmented log layout: write-ahead log files that lose unsynced
 * data as on Linux, and in-memory tables instead of RocksDB.
 */
final class SegmentedMedium extends LogMedium {
  /**
   * The maximum number of write-ahead log files (segments). A quarter of them are still free when
   * {@link SimMover} starts to reclaim segments by moving their entries to the tables.
   */
  private static final int MAX_SEGMENTS = 8;

  private final String name;
  private final WriteAheadLog.Limits limits;
  private final SimRandom random;
  private final MemoryFiles files;
  private final MemoryDisk tables = new MemoryDisk();

  /** The size of a record's header: checksum, length and sequence numbers. */
  private static final int PREFIX_BYTES = 24;

  /** A record and its location. */
  private record LocatedRecord(long place, byte[] payload) {}

  /** The newest record that a later record marks as durable. */
  private long newestProvenDurable;

  SegmentedMedium(String name, long segmentBytes, SimRandom random) {
    this.name = name;
    this.limits = new WriteAheadLog.Limits(segmentBytes, MAX_SEGMENTS);
    this.random = random;
    this.files = new MemoryFiles(random);
  }

  @Override
  LogBackend open(UnaryOperator<Table> crashInjector, SimMover mover) {
    return SegmentBackend.open(
        files,
        name,
        new TableBackend(crashInjector.apply(tables.attach())),
        limits,
        mover,
        created());
  }

  @Override
  void settled(SimBackend.Batch batch) {
    super.settled(batch);
    newestProvenDurable = batch.known();
  }

  @Override
  void failNext(boolean sync) {
    if (sync) {
      files.failNextSync();
    } else {
      files.failNextWrite();
    }
  }

  @Override
  void repair() {
    files.repair();
  }

  @Override
  boolean failed() {
    return files.failed();
  }

  @Override
  int crash(boolean power) throws IOException {
    // RocksDB's unflushed writes were in the process's memory.
    tables.crash(random.nextInt(tables.unsynced() + 1));
    if (power) {
      files.cutPower();
    } else {
      files.endProcess();
    }
    int[] survivingBatches = {0};
    WriteAheadLog.read(files, name, durable(), (record, place, batch) -> survivingBatches[0]++);
    return survivingBatches[0];
  }

  @Override
  boolean flipBit(Map<Long, LogImage> logs) {
    try {
      return created() && flip(logs);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Flips a bit that the log store must detect: in a write-ahead log record that a later one marks
   * as durable, or in an entry that was moved to the tables. Returns false if there is neither.
   */
  private boolean flip(Map<Long, LogImage> media) throws IOException {
    List<LocatedRecord> records = new ArrayList<>();
    TreeMap<Long, Long> firstInLog = new TreeMap<>();
    try (TableBackend moved = new TableBackend(tables.attach())) {
      WriteAheadLog.read(
          files,
          "the simulated log",
          LogRecords.newestRecord(moved),
          (sequence, place, payload) -> {
            if (sequence <= newestProvenDurable) {
              records.add(new LocatedRecord(place, payload));
            }
            for (LogRecords.Change change : LogRecords.changes(payload, payload.length, place)) {
              if (change instanceof LogRecords.Change.Written entry) {
                firstInLog.merge(entry.group(), entry.index(), Math::min);
              }
            }
          });
    }
    List<ByteBuffer> moved = new ArrayList<>();
    media.forEach((group, log) -> {
      long end = Math.min(log.lastIndex() + 1, firstInLog.getOrDefault(group, Long.MAX_VALUE));
      for (long index = log.startIndex() + 1; index < end; index++) {
        moved.add(ByteBuffer.allocate(2 * Long.BYTES).putLong(group).putLong(index));
      }
    });
    if (!moved.isEmpty() && (records.isEmpty() || random.chance(0.5))) {
      tables.flipBit(
          Family.LOG, moved.get(random.nextInt(moved.size())).array(), random.nextInt(1 << 16));
      return true;
    }
    if (!records.isEmpty()) {
      flip(records.get(random.nextInt(records.size())));
      return true;
    }
    return false;
  }

  /** Flips a bit of a record, whose file is identified by its content. */
  private void flip(LocatedRecord record) throws IOException {
    int offset = (int) record.place();
    int end = offset + record.payload().length;
    for (int i = 0; files.exists("segment-" + i); i++) {
      byte[] content = files.read("segment-" + i, Integer.MAX_VALUE);
      if (content.length >= end
          && Arrays.equals(content, offset, end, record.payload(), 0, end - offset)) {
        files.flipBit(
            "segment-" + i,
            (int) random.between(offset - PREFIX_BYTES, end - 1),
            random.nextInt(8));
        return;
      }
    }
    throw new IllegalStateException(
        "the write-ahead log has a record that is in none of its files");
  }
}

package io.raftoral.storage.log;

import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A log backend that stores each record as a key-value pair in a table. */
public class TableBackend implements LogBackend, StoredLogs {
  private final Table table;

  /** Takes ownership of {@code table}. */
  public TableBackend(Table table) {
    this.table = table;
  }

  @Override
  public StoredLogs stored() {
    return this;
  }

  @Override
  public void append(RawBatch batch) {
    table.append(batch);
  }

  @Override
  public void sync() {
    table.sync();
  }

  @Override
  public long sizeBytes() {
    return table.sizeBytes(Family.LOG);
  }

  @Override
  public void close() {
    table.close();
  }

  @Override
  public byte @Nullable [] record(long group, byte kind) {
    return table.get(Family.META, LogRecords.recordKey(group, kind));
  }

  @Override
  public void entries(long group, long from, long to, EntryVisitor visitor) {
    table.scan(
        Family.LOG,
        LogRecords.entryKey(group, from),
        LogRecords.entryKey(group, to),
        (key, value) -> visitor.entry(LogRecords.indexOf(key), value));
  }

  @Override
  public List<Long> groups() {
    TreeSet<Long> groups = new TreeSet<>();
    for (Family family : new Family[] {Family.META, Family.LOG}) {
      long[] next = {LogRecords.STORE + 1};
      for (long from = 0; from != next[0]; ) {
        from = next[0];
        table.scan(
            family,
            ByteBuffer.allocate(Long.BYTES).putLong(from).array(),
            ByteBuffer.allocate(Long.BYTES).putLong(Long.MAX_VALUE).array(),
            (key, value) -> {
              groups.add(LogRecords.groupOf(key));
              next[0] = LogRecords.groupOf(key) + 1;
              return false;
            });
      }
    }
    return new ArrayList<>(groups);
  }

  /** Returns the index of a group's last entry in the table, or 0 if there is none. */
  public long lastIndex(long group) {
    long[] last = new long[1];
    table.scanBackwards(
        Family.LOG,
        LogRecords.entryKey(group, 0),
        LogRecords.entryKey(group, Long.MAX_VALUE),
        (key, value) -> {
          last[0] = LogRecords.indexOf(key);
          return false;
        });
    return last[0];
  }
}

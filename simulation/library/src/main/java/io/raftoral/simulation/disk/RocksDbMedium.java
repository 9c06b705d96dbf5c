package io.raftoral.simulation.disk;

import io.raftoral.simulation.world.SimRandom;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.LogFormat;
import io.raftoral.storage.log.TableBackend;
import io.raftoral.storage.memory.MemoryDisk;
import io.raftoral.storage.table.ForwardingTable;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.RawBatch.Family;
import io.raftoral.storage.table.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * A RocksDB log, modelled by a table in memory. The model is stricter than RocksDB: a process
 * crash, like a power cut, loses any number of the newest unsynced batches.
 */
final class RocksDbMedium extends LogMedium {
  private MemoryDisk disk = new MemoryDisk();
  private final String name;
  private final SimRandom random;
  private boolean failNextWrite;
  private boolean failNextSync;
  private boolean failed;

  RocksDbMedium(String name, SimRandom random) {
    this.name = name;
    this.random = random;
  }

  @Override
  LogBackend open(UnaryOperator<Table> crashInjector, SimMover mover) {
    Table table = disk.attach();
    TableBackend faultFreeBackend = new TableBackend(table);
    if (LogFormat.version(faultFreeBackend, name) != LogFormat.PLAIN) {
      LogFormat.stamp(faultFreeBackend, LogFormat.PLAIN);
    }
    return new TableBackend(new FailingTable(table));
  }

  /** Returns a medium with the durable contents of this one. */
  RocksDbMedium copy() {
    RocksDbMedium copy = new RocksDbMedium(name, random);
    copy.disk = disk.copy();
    return copy;
  }

  @Override
  void failNext(boolean sync) {
    failNextWrite |= !sync;
    failNextSync |= sync;
  }

  @Override
  void repair() {
    failNextWrite = false;
    failNextSync = false;
  }

  @Override
  boolean failed() {
    return failed;
  }

  @Override
  int crash(boolean power) {
    int survivingBatches = random.nextInt(disk.unsynced() + 1);
    disk.crash(survivingBatches);
    failed = false;
    repair();
    return survivingBatches;
  }

  @Override
  boolean flipBit(Map<Long, LogImage> logs) {
    List<byte[]> keys = new ArrayList<>();
    logs.forEach((group, log) -> {
      for (long index = log.startIndex() + 1; index <= log.lastIndex(); index++) {
        keys.add(ByteBuffer.allocate(2 * Long.BYTES).putLong(group).putLong(index).array());
      }
    });
    // A compaction may have outlived the crash though it was not reported as durable.
    Table table = disk.attach();
    keys.removeIf(key -> table.get(Family.LOG, key) == null);
    if (keys.isEmpty()) {
      return false;
    }
    disk.flipBit(Family.LOG, keys.get(random.nextInt(keys.size())), random.nextInt(1 << 16));
    return true;
  }

  /** Injects write and sync failures. */
  private final class FailingTable extends ForwardingTable {
    FailingTable(Table next) {
      super(next);
    }

    @Override
    public void append(RawBatch batch) {
      if (failNextWrite) {
        failNextWrite = false;
        throw failure("No space left on device");
      }
      super.append(batch);
    }

    @Override
    public void sync() {
      if (failNextSync) {
        failNextSync = false;
        throw failure("Input/output error");
      }
      super.sync();
    }

    private StorageException failure(String what) {
      failed = true;
      return new StorageException(StorageException.Kind.IO, name + ": " + what);
    }
  }
}

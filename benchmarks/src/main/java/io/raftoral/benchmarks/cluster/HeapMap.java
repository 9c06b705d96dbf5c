package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.Assignments;
import io.raftoral.benchmarks.load.HeapValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * On the heap, as the harness of the peers keeps it, and written to one of two files now and then so that the log may be cut.
 * They are written over in place and synced bit by bit, with time in between: the log's syncs wait for no file that is deleted,
 * and for no large one, though all nodes write theirs at the same moment.
 *
 * <p>The file is written while assignments go on. That is sound, because the log is applied again from the index at which
 * writing began, and an assignment that is repeated in order changes nothing.
 */
final class HeapMap implements MapState {
  /**
   * Applied bytes after which the map is written out; it is itself about a third of that. With more, the files of the
   * log would be full before the map is written.
   */
  private static final long DUMP_BYTES = 80L << 20;

  private static final int BUFFER_BYTES = 256 << 10;

  /** How long writing rests after each buffer: 64 MiB a second at most. */
  private static final long REST_NANOS = 4_000_000;

  private final HeapValues values = new HeapValues();
  private final Path file;
  private final long dumpBytes;
  private final ExecutorService dumper = Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
  private final AtomicBoolean dumping = new AtomicBoolean();
  private long undumpedBytes;

  /** How often it was written out. Confined to {@code dumper}. */
  private int dumps;

  private volatile long durableIndex;

  /** The part of one of so many groups. */
  HeapMap(Path file, int groups) {
    this.file = file;
    dumpBytes = DUMP_BYTES / groups;
  }

  @Override
  public void assign(int key, byte[] command) {
    values.assign(command);
  }

  @Override
  public void applied(long index, long bytes) {
    undumpedBytes += bytes;
    if (undumpedBytes >= dumpBytes && dumping.compareAndSet(false, true)) {
      undumpedBytes = 0;
      dumper.execute(
          () -> {
            dump(index);
            dumping.set(false);
          });
    }
  }

  private void dump(long index) {
    boolean first = (dumps++ & 1) == 0;
    Path over = file.resolveSibling(file.getFileName() + (first ? ".a" : ".b"));
    try (FileChannel channel = FileChannel.open(over, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
      // A dump counts once its index is there, which is written last.
      buffer.putLong(0);
      for (int key = 0; key < Assignments.KEYS; key++) {
        byte[] command = values.get(key);
        if (command.length > 0) {
          if (buffer.remaining() < Integer.BYTES) {
            drain(channel, buffer);
          }
          buffer.putInt(command.length);
          put(channel, buffer, command);
        }
      }
      drain(channel, buffer);
      channel.write(buffer.putLong(index).flip(), 0);
      channel.force(false);
      durableIndex = Math.max(durableIndex, index);
    } catch (ClosedByInterruptException closed) {
      // The benchmark is over, and the map is not needed any more.
    } catch (IOException e) {
      throw new UncheckedIOException("the map cannot be written to " + over, e);
    }
  }

  private static void put(FileChannel channel, ByteBuffer buffer, byte[] command) throws IOException {
    for (int from = 0; from < command.length; ) {
      if (!buffer.hasRemaining()) {
        drain(channel, buffer);
      }
      int part = Math.min(buffer.remaining(), command.length - from);
      buffer.put(command, from, part);
      from += part;
    }
  }

  private static void drain(FileChannel channel, ByteBuffer buffer) throws IOException {
    buffer.flip();
    while (buffer.hasRemaining()) {
      channel.write(buffer);
    }
    channel.force(false);
    buffer.clear();
    LockSupport.parkNanos(REST_NANOS);
  }

  @Override
  public long durableIndex() {
    return durableIndex;
  }

  @Override
  public void close() {
    dumper.shutdownNow();
  }
}

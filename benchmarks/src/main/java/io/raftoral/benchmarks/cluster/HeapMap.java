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
 * Keeps the benchmark's replicated map on the heap, like the systems that Raftoral is compared
 * with, and periodically dumps it so that the log can be compacted. Dumps alternate between two
 * files, which are overwritten in place and synced in small, throttled chunks. Log syncs therefore
 * never wait for a file deletion or a large sync.
 *
 * <p>Assignments continue during a dump. That is safe, because replay would start at the index
 * where the dump began, and repeating assignments in order is idempotent.
 */
final class HeapMap implements MapState {
  /**
   * The applied bytes between dumps, about three times the map's size. With more, the log segments
   * would fill up before the dump finishes.
   */
  private static final long DUMP_BYTES = 80L << 20;

  private static final int BUFFER_BYTES = 256 << 10;

  /** The pause after each buffer, which limits a dump to 64 MiB per second. */
  private static final long PAUSE_NANOS = 4_000_000;

  private final HeapValues values = new HeapValues();
  private final Path file;
  private final long dumpBytes;
  private final ExecutorService dumper =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
  private final AtomicBoolean dumping = new AtomicBoolean();
  private long undumpedBytes;

  /** Confined to {@code dumper}. */
  private int dumps;

  private volatile long durableIndex;

  /** Creates the map of one of {@code groups} Raft groups. */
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
      dumper.execute(() -> {
        dump(index);
        dumping.set(false);
      });
    }
  }

  private void dump(long index) {
    boolean first = (dumps++ & 1) == 0;
    Path target = file.resolveSibling(file.getFileName() + (first ? ".a" : ".b"));
    try (FileChannel channel =
        FileChannel.open(target, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
      // The index is written last, and marks the dump as complete.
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
      throw new UncheckedIOException("the map cannot be written to " + target, e);
    }
  }

  private static void put(FileChannel channel, ByteBuffer buffer, byte[] command)
      throws IOException {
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
    LockSupport.parkNanos(PAUSE_NANOS);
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

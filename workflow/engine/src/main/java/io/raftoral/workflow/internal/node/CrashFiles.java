package io.raftoral.workflow.internal.node;

import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.engine.quarantine.CrashStore;
import io.raftoral.workflow.internal.support.Debugger;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.slf4j.Logger;

/**
 * A {@link CrashStore} in the node's data directory, which lets the node quarantine runs that
 * repeatedly crash its process. One file is the table of what each thread is executing. The other
 * lists the runs that are suspected of causing earlier crashes.
 *
 * <p>The table is memory-mapped and never synced: the operating system keeps its pages when the
 * process dies. Disk errors are only logged, so a node with a full disk still starts, although it
 * may miss a crash.
 */
final class CrashFiles implements CrashStore {
  private static final Logger LOG = QueuedLog.of(CrashFiles.class);

  /** Enough for 16,384 threads. */
  private static final int TABLE_BYTES = 512 << 10;

  private final Path table;
  private final Path suspects;

  CrashFiles(Path directory) {
    table = directory.resolve("executing");
    suspects = directory.resolve("suspects");
  }

  @Override
  public long[] previousTable() {
    LongBuffer words = ByteBuffer.wrap(read(table)).asLongBuffer();
    long[] copy = new long[words.remaining()];
    words.get(copy);
    return copy;
  }

  @Override
  public LongBuffer newTable() {
    try {
      // A new file, because threads of an earlier node in this JVM may still have the old one
      // mapped.
      Files.deleteIfExists(table);
      if (Debugger.isSession()) {
        // Stopping a process at a breakpoint is not a crash of the run.
        return LongBuffer.allocate(TABLE_BYTES / Long.BYTES);
      }
      try (RandomAccessFile file = new RandomAccessFile(OwnerOnly.file(table).toFile(), "rw")) {
        // Allocates the blocks now. A write to a mapped hole would fail when the disk is full.
        file.write(new byte[TABLE_BYTES]);
        return file.getChannel().map(FileChannel.MapMode.READ_WRITE, 0, TABLE_BYTES).asLongBuffer();
      }
    } catch (IOException e) {
      LOG.warn(
          "Cannot create {}, so a crash of this process will not count towards quarantine",
          table,
          e);
      return LongBuffer.allocate(TABLE_BYTES / Long.BYTES);
    }
  }

  @Override
  public String loadSuspects() {
    return new String(read(suspects), StandardCharsets.US_ASCII);
  }

  @Override
  public void saveSuspects(String text) {
    Path temporary = suspects.resolveSibling("suspects.tmp");
    try {
      try (RandomAccessFile file = new RandomAccessFile(OwnerOnly.file(temporary).toFile(), "rw")) {
        file.setLength(0);
        file.write(text.getBytes(StandardCharsets.US_ASCII));
        file.getFD().sync();
      }
      Files.move(temporary, suspects, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      LOG.warn(
          "Cannot write {}, so the next process will not know which runs are quarantined now",
          suspects,
          e);
    }
  }

  private static byte[] read(Path file) {
    try {
      return Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
    } catch (IOException e) {
      LOG.warn("Cannot read {}, so earlier crashes do not count towards quarantine", file, e);
      return new byte[0];
    }
  }
}

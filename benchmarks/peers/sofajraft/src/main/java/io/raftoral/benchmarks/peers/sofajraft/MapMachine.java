package io.raftoral.benchmarks.peers.sofajraft;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.raftoral.benchmarks.compare.Trial;
import io.raftoral.benchmarks.load.HeapValues;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Consumer;

/**
 * The benchmark's replicated map as a SOFAJRaft state machine. It stores each command under the key
 * in its first four bytes. A log entry holds one or more commands of equal size.
 */
final class MapMachine extends StateMachineAdapter {
  private static final String FILE = "values";

  private final int commandBytes;
  private final HeapValues values = new HeapValues();
  private volatile Runnable requestSnapshot = () -> {};
  private long bytesSinceSnapshot;

  /** Takes its first snapshot {@code headStartBytes} early. */
  MapMachine(int commandBytes, long headStartBytes) {
    bytesSinceSnapshot = headStartBytes;
    this.commandBytes = commandBytes;
  }

  /** SOFAJRaft schedules snapshots only by time, so the state machine requests them by size. */
  void takeSnapshotsOn(Node node, Consumer<Status> done) {
    // Another thread, because the request is queued for the thread that applies entries.
    requestSnapshot = () -> Thread.startVirtualThread(() -> node.snapshot(done::accept));
  }

  @Override
  public void onApply(Iterator entries) {
    for (; entries.hasNext(); entries.next()) {
      ByteBuffer data = entries.getData().duplicate();
      bytesSinceSnapshot += data.remaining();
      if (bytesSinceSnapshot >= Trial.SNAPSHOT_BYTES) {
        bytesSinceSnapshot = 0;
        requestSnapshot.run();
      }
      while (data.hasRemaining()) {
        data.get(values.bufferFor(data.getInt(data.position()), commandBytes));
      }
      if (entries.done() != null) {
        entries.done().run(Status.OK());
      }
    }
  }

  @Override
  public void onSnapshotSave(SnapshotWriter writer, Closure done) {
    Path file = Path.of(writer.getPath(), FILE);
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file), 1 << 16)) {
      values.writeTo(out);
    } catch (IOException e) {
      done.run(new Status(RaftError.EIO, "%s", e));
      return;
    }
    // Like RaftServer, applies further commands while the file is synced.
    Thread.ofPlatform().daemon().start(() -> finishSnapshot(file, writer, done));
  }

  private static void finishSnapshot(Path file, SnapshotWriter writer, Closure done) {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    } catch (IOException e) {
      done.run(new Status(RaftError.EIO, "%s", e));
      return;
    }
    writer.addFile(FILE);
    done.run(Status.OK());
  }

  @Override
  public boolean onSnapshotLoad(SnapshotReader reader) {
    try (InputStream in =
        new BufferedInputStream(Files.newInputStream(Path.of(reader.getPath(), FILE)))) {
      values.readFrom(in);
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package io.raftoral.server;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.internal.SnapshotStore;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a snapshot, on disk and on the network.
 *
 * <pre>
 * magic:4 version:4 SnapshotHeader RequestResult… application-data crc32c:4
 * </pre>
 */
final class SnapshotFormat {
  private static final int MAGIC = 0x52534e50;
  private static final int VERSION = 1;
  private static final int BUFFER_BYTES = 256 << 10;

  private SnapshotFormat() {}

  /** What a snapshot contains in addition to the application's data. */
  record Contents(SnapshotMetadata metadata, Roster roster, Deduplication deduplication) {}

  static void write(SnapshotStore.Blob blob, Contents contents, RaftStateMachine application) throws IOException {
    BlobOutput sink = new BlobOutput(blob);
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(sink, BUFFER_BYTES));
    out.writeInt(MAGIC);
    out.writeInt(VERSION);
    SnapshotMetadata metadata = contents.metadata();
    ServerProto.SnapshotHeader.Builder header =
        ServerProto.SnapshotHeader.newBuilder()
            .setIndex(metadata.index())
            .setTerm(metadata.term())
            .setRoster(contents.roster().encode());
    ConfState configuration = metadata.confState();
    header
        .getConfigurationBuilder()
        .addAllVoters(configuration.voters())
        .addAllLearners(configuration.learners())
        .addAllVotersOutgoing(configuration.votersOutgoing())
        .addAllLearnersNext(configuration.learnersNext())
        .setAutoLeave(configuration.autoLeave());
    contents.deduplication().write(header, out);
    application.writeSnapshot(out);
    out.flush();
    sink.finish();
  }

  /** Verifies the checksum, and only then restores the application. */
  static Contents read(SnapshotStore.Blob blob, RaftStateMachine application) throws IOException {
    long end = blob.size() - Integer.BYTES;
    verifyChecksum(blob, end);
    DataInputStream in = new DataInputStream(new BufferedInputStream(new BlobInput(blob, end), BUFFER_BYTES));
    if (in.readInt() != MAGIC || in.readInt() != VERSION) {
      throw LogCommand.unsupported("the format of snapshot " + blob);
    }
    ServerProto.SnapshotHeader header = ServerProto.SnapshotHeader.parseDelimitedFrom(in);
    var stored = header.getConfiguration();
    ConfState configuration =
        new ConfState(
            stored.getVotersList(),
            stored.getLearnersList(),
            stored.getVotersOutgoingList(),
            stored.getLearnersNextList(),
            stored.getAutoLeave());
    Contents contents =
        new Contents(
            new SnapshotMetadata(header.getIndex(), header.getTerm(), configuration),
            LogCommand.decodeRoster(header.getRoster()),
            Deduplication.read(header, in));
    application.restore(in);
    return contents;
  }

  private static void verifyChecksum(SnapshotStore.Blob blob, long end) throws IOException {
    CRC32C crc = new CRC32C();
    byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, Math.max(Integer.BYTES, end))];
    for (long position = 0; position < end; position += buffer.length) {
      int length = (int) Math.min(buffer.length, end - position);
      blob.read(position, buffer, 0, length);
      crc.update(buffer, 0, length);
    }
    if (end > 0) {
      blob.read(end, buffer, 0, Integer.BYTES);
    }
    if (end <= 0 || ByteBuffer.wrap(buffer).getInt() != (int) crc.getValue()) {
      throw new RaftServerException(
          "snapshot " + blob + " is corrupt: its checksum does not match. If the other servers are healthy, empty this server's"
              + " data directory and start it again",
          null);
    }
  }

  /** Closing has no effect, so that the application may wrap the stream in try-with-resources. */
  private static final class BlobOutput extends OutputStream {
    private final SnapshotStore.Blob blob;
    private final CRC32C crc = new CRC32C();

    /** Remembered because the application may swallow it, as {@code PrintWriter} does. */
    private @Nullable IOException failure;

    BlobOutput(SnapshotStore.Blob blob) {
      this.blob = blob;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      try {
        blob.append(bytes, offset, length);
      } catch (IOException e) {
        failure = e;
        throw e;
      }
      crc.update(bytes, offset, length);
    }

    void finish() throws IOException {
      if (failure != null) {
        throw failure;
      }
      blob.append(ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array(), 0, Integer.BYTES);
    }
  }

  private static final class BlobInput extends InputStream {
    private final SnapshotStore.Blob blob;
    private final long end;
    private long position;

    BlobInput(SnapshotStore.Blob blob, long end) {
      this.blob = blob;
      this.end = end;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (position == end) {
        return length == 0 ? 0 : -1;
      }
      int count = Math.min(length, available());
      blob.read(position, into, offset, count);
      position += count;
      return count;
    }

    @Override
    public int available() {
      return (int) Math.min(Integer.MAX_VALUE, end - position);
    }
  }
}

package io.raftoral.server;

import com.google.protobuf.ByteString;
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
import java.util.ArrayList;
import java.util.List;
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
  static final int MAGIC = 0x52534e50;

  /** Release 0.4.0 reads only this version, and ignores the header fields that it does not know. */
  private static final int LEGACY_VERSION = 1;

  /** The version is the format of the cluster, but at least this for a checkpoint. */
  private static final int CHECKPOINT_VERSION = 2;

  private static final int BUFFER_BYTES = 256 << 10;
  private static final int WRITE_BUFFER_BYTES = 64 << 10;

  private SnapshotFormat() {}

  /** What a snapshot contains in addition to the application's data. */
  record Contents(ServerProto.SnapshotHeader header, List<RequestIdTable.StoredRequest> requests) {
    static final Contents EMPTY =
        new Contents(ServerProto.SnapshotHeader.getDefaultInstance(), List.of());

    SnapshotMetadata metadata() {
      var stored = header.getConfiguration();
      return new SnapshotMetadata(
          header.getIndex(),
          header.getTerm(),
          new ConfState(
              stored.getVotersList(),
              stored.getLearnersList(),
              stored.getVotersOutgoingList(),
              stored.getLearnersNextList(),
              stored.getAutoLeave()));
    }

    /**
     * Returns whether the snapshot omits the application's data, because the application keeps it
     * on disk.
     */
    boolean isCheckpoint() {
      return header.hasFlushedSequence();
    }

    Contents asCheckpoint(long flushedSequence) {
      return new Contents(header.toBuilder().setFlushedSequence(flushedSequence).build(), requests);
    }
  }

  /** A verified snapshot. The stream is valid while the blob is open. */
  record OpenedSnapshot(Contents contents, InputStream applicationData) {}

  static ServerProto.SnapshotHeader.Builder header(SnapshotMetadata metadata) {
    ServerProto.SnapshotHeader.Builder header =
        ServerProto.SnapshotHeader.newBuilder().setIndex(metadata.index()).setTerm(metadata.term());
    ConfState configuration = metadata.confState();
    header
        .getConfigurationBuilder()
        .addAllVoters(configuration.voters())
        .addAllLearners(configuration.learners())
        .addAllVotersOutgoing(configuration.votersOutgoing())
        .addAllLearnersNext(configuration.learnersNext())
        .setAutoLeave(configuration.autoLeave());
    return header;
  }

  /**
   * Writes a snapshot. {@code onProgress} runs before each write to the blob, and may throw to
   * abort.
   */
  static void write(
      SnapshotStore.Blob blob,
      Contents contents,
      RaftStateMachine.SnapshotWriter application,
      Runnable onProgress)
      throws IOException {
    BlobOutput sink = new BlobOutput(blob, onProgress);
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(sink, WRITE_BUFFER_BYTES));
    out.writeInt(MAGIC);
    out.writeInt(
        Math.max(
            contents.header().getSettings().getFormat(),
            contents.isCheckpoint() ? CHECKPOINT_VERSION : LEGACY_VERSION));
    contents.header().toBuilder()
        .setRequestCount(contents.requests().size())
        .build()
        .writeDelimitedTo(out);
    for (RequestIdTable.StoredRequest request : contents.requests()) {
      byte[] result = request.result();
      ServerProto.RequestResult.newBuilder()
          .setId(request.id())
          .setCommandCrc(request.commandCrc())
          .setResult(result == null ? ByteString.EMPTY : ByteString.copyFrom(result))
          .setResultDropped(result == null)
          .setUsedAtMs(request.usedAtMs())
          .build()
          .writeDelimitedTo(out);
    }
    application.writeTo(out);
    out.flush();
    sink.finish();
  }

  /**
   * Verifies the checksum, and reads up to the application's data. {@code onProgress} runs before
   * each read from the blob.
   */
  static OpenedSnapshot open(SnapshotStore.Blob blob, Runnable onProgress) throws IOException {
    long end = blob.size() - Integer.BYTES;
    verifyChecksum(blob, end, onProgress);
    DataInputStream in =
        new DataInputStream(
            new BufferedInputStream(
                new BlobInput(blob, end, onProgress), Math.clamp(end, 1, BUFFER_BYTES)));
    int version = in.readInt() == MAGIC ? in.readInt() : 0;
    if (version < LEGACY_VERSION || version > ReplicatedSettings.NEWEST_FORMAT) {
      throw LogCommand.unsupported("the format of snapshot " + blob);
    }
    ServerProto.SnapshotHeader header = ServerProto.SnapshotHeader.parseDelimitedFrom(in);
    List<RequestIdTable.StoredRequest> requests = new ArrayList<>();
    for (int i = 0; i < header.getRequestCount(); i++) {
      ServerProto.RequestResult request = ServerProto.RequestResult.parseDelimitedFrom(in);
      requests.add(
          new RequestIdTable.StoredRequest(
              request.getId(),
              request.getCommandCrc(),
              request.getResultDropped() ? null : request.getResult().toByteArray(),
              request.getUsedAtMs()));
    }
    return new OpenedSnapshot(new Contents(header, requests), in);
  }

  private static void verifyChecksum(SnapshotStore.Blob blob, long end, Runnable onProgress)
      throws IOException {
    CRC32C crc = new CRC32C();
    byte[] buffer = new byte[(int) Math.min(BUFFER_BYTES, Math.max(Integer.BYTES, end))];
    for (long position = 0; position < end; position += buffer.length) {
      int length = (int) Math.min(buffer.length, end - position);
      onProgress.run();
      blob.read(position, buffer, 0, length);
      crc.update(buffer, 0, length);
    }
    if (end > 0) {
      blob.read(end, buffer, 0, Integer.BYTES);
    }
    if (end <= 0 || ByteBuffer.wrap(buffer).getInt() != (int) crc.getValue()) {
      throw new RaftServerException(
          "snapshot "
              + blob
              + " is corrupt: its checksum does not match. If the other servers are healthy, move this server's"
              + " data directory aside and start it again",
          null);
    }
  }

  /** Closing has no effect, so that the application may wrap the stream in try-with-resources. */
  private static final class BlobOutput extends OutputStream {
    private final SnapshotStore.Blob blob;
    private final Runnable onProgress;
    private final CRC32C crc = new CRC32C();

    /** Remembered because the application may swallow it, as {@code PrintWriter} does. */
    private @Nullable IOException failure;

    BlobOutput(SnapshotStore.Blob blob, Runnable onProgress) {
      this.onProgress = onProgress;
      this.blob = blob;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      onProgress.run();
      try {
        blob.append(bytes, offset, length);
      } catch (IOException e) {
        failure = e;
        throw e;
      }
      crc.update(bytes, offset, length);
    }

    void finish() throws IOException {
      onProgress.run();
      if (failure != null) {
        throw failure;
      }
      blob.append(
          ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array(),
          0,
          Integer.BYTES);
    }
  }

  private static final class BlobInput extends InputStream {
    private final SnapshotStore.Blob blob;
    private final long end;
    private final Runnable onProgress;
    private long position;

    BlobInput(SnapshotStore.Blob blob, long end, Runnable onProgress) {
      this.onProgress = onProgress;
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
      onProgress.run();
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

package io.raftoral.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.WorkflowProto;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of commands in the Raft log. The first byte is the type.
 *
 * <pre>
 * APPLICATION  node:4 session:8 sequence:8 oldestPending:8 requestIdLength:1 requestId payload
 * ROSTER       the roster as a protocol buffer
 * TIMED        wallMs:8 monotonicMs:8 and another command (format 2)
 * SETTINGS     the replicated settings as a protocol buffer (format 2)
 * CLIENT       as APPLICATION, with a {@link ClientSessions} command as the payload (format 3)
 * EVICT        no fields; evicts the expired request IDs (format 3)
 * </pre>
 *
 * @param oldestPending the lowest sequence number that the session had not completed or given up
 *     when it sent the command
 */
record LogCommand(
    int node,
    long session,
    long sequence,
    long oldestPending,
    @Nullable String requestId,
    int payloadOffset) {
  static final byte APPLICATION = 1;
  static final byte ROSTER = 2;
  static final byte TIMED = 3;
  static final byte SETTINGS = 4;
  static final byte CLIENT = 5;
  static final byte EVICT = 6;
  static final int TIME_BYTES = 1 + 2 * Long.BYTES;
  static final int MAX_REQUEST_ID_BYTES = 255;

  private static final int SEQUENCE_OFFSET = 13;
  private static final int OLDEST_PENDING_OFFSET = 21;
  private static final int HEADER_BYTES = 30;

  /** The most that the encoding adds to a payload. */
  static final int MAX_OVERHEAD_BYTES = HEADER_BYTES + MAX_REQUEST_ID_BYTES;

  /** Encodes an application command; {@link #setSequence} completes it. */
  static byte[] encode(long node, long session, byte[] requestId, byte[] payload) {
    return encode(APPLICATION, node, session, requestId, payload);
  }

  static byte[] encode(byte type, long node, long session, byte[] requestId, byte[] payload) {
    return ByteBuffer.allocate(HEADER_BYTES + requestId.length + payload.length)
        .put(type)
        .putInt(Math.toIntExact(node))
        .putLong(session)
        .position(HEADER_BYTES - 1)
        .put((byte) requestId.length)
        .put(requestId)
        .put(payload)
        .array();
  }

  static void setSequence(byte[] encoded, long sequence, long oldestPending) {
    ByteBuffer.wrap(encoded)
        .putLong(SEQUENCE_OFFSET, sequence)
        .putLong(OLDEST_PENDING_OFFSET, oldestPending);
  }

  static byte[] encode(Roster roster) {
    byte[] body = roster.encode().toByteArray();
    return ByteBuffer.allocate(1 + body.length).put(ROSTER).put(body).array();
  }

  static byte[] encode(ReplicatedSettings settings) {
    byte[] body = settings.encode().toByteArray();
    return ByteBuffer.allocate(1 + body.length).put(SETTINGS).put(body).array();
  }

  static byte[] withTime(ClusterClock.ClockReading time, byte[] command) {
    return ByteBuffer.allocate(TIME_BYTES + command.length)
        .put(TIMED)
        .putLong(time.wallMs())
        .putLong(time.monotonicMs())
        .put(command)
        .array();
  }

  static boolean isTimed(byte[] bytes, int offset, int length) {
    return length > TIME_BYTES && bytes[offset] == TIMED;
  }

  static ClusterClock.ClockReading decodeTime(byte[] bytes, int offset) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return new ClusterClock.ClockReading(
        in.getLong(offset + 1), in.getLong(offset + 1 + Long.BYTES));
  }

  static boolean isApplicationCommand(byte[] bytes, int offset, int length) {
    return length >= HEADER_BYTES
        && (bytes[offset] == APPLICATION
            || bytes[offset] == CLIENT
                && bytes[offset + HEADER_BYTES - 1] == 0
                && length >= HEADER_BYTES + ClientSessions.HEADER_BYTES)
        && length >= HEADER_BYTES + Byte.toUnsignedInt(bytes[offset + HEADER_BYTES - 1]);
  }

  /** Decodes the header of an application command. The payload offset is relative to the array. */
  static LogCommand decode(byte[] bytes, int offset) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int idLength = Byte.toUnsignedInt(bytes[offset + HEADER_BYTES - 1]);
    return new LogCommand(
        in.getInt(offset + 1),
        in.getLong(offset + 1 + Integer.BYTES),
        in.getLong(offset + SEQUENCE_OFFSET),
        in.getLong(offset + OLDEST_PENDING_OFFSET),
        idLength == 0 ? null : new String(bytes, offset + HEADER_BYTES, idLength, UTF_8),
        offset + HEADER_BYTES + idLength);
  }

  static Roster decodeRoster(WorkflowProto.Roster encoded) {
    return Roster.decode(encoded, LogCommand::unsupported);
  }

  static RuntimeException unsupported(String what) {
    return new RaftServerException(
        what + " is unknown to this release; run the release that wrote it, or a later one", null);
  }
}

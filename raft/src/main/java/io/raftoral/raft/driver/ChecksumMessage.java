package io.raftoral.raft.driver;

import io.raftoral.raft.driver.LogChecksum.Summary;
import io.raftoral.raft.message.Message;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to compare checksums, or its response. {@link Message} is a released sealed type and
 * cannot gain a member, so this travels as the cursor of a request for a snapshot that cannot
 * exist. Earlier releases drop such a request.
 *
 * @param excluded whether the sender is a leader that has kept its quorum while ignoring the
 *     requester
 * @param term the sender's term
 * @param bootstrapId the sender's exact bootstrap ID, or 0
 * @param sender the sender's checksum
 * @param requester the checksum in the request
 */
record ChecksumMessage(
    Kind kind, boolean excluded, long term, long bootstrapId, Summary sender, Summary requester) {
  private static final long RESERVED_INDEX = (1L << 56) - 1;
  private static final int BYTES = 2 + 10 * Long.BYTES;

  /** Encoded by ordinal. */
  enum Kind {
    REQUEST,
    NO_CONFLICT,
    CONFLICT
  }

  @SuppressWarnings("EnumOrdinal")
  Message encode(long from, long to) {
    ByteBuffer out =
        ByteBuffer.allocate(BYTES)
            .put((byte) kind.ordinal())
            .put((byte) (excluded ? 1 : 0))
            .putLong(term)
            .putLong(bootstrapId);
    for (Summary each : List.of(sender, requester)) {
      out.putLong(each.index())
          .putLong(each.value())
          .putLong(each.sampleIndex())
          .putLong(each.sampleValue());
    }
    return new Message.SnapshotRequest(from, to, RESERVED_INDEX, 1, out.array());
  }

  /** Returns null if the message is of another kind, or malformed. */
  @SuppressWarnings("EnumOrdinal")
  static @Nullable ChecksumMessage decode(Message message) {
    if (!(message instanceof Message.SnapshotRequest request)
        || request.index() != RESERVED_INDEX
        || request.cursor().length < BYTES
        || Byte.toUnsignedInt(request.cursor()[0]) >= Kind.values().length) {
      return null;
    }
    ByteBuffer in = ByteBuffer.wrap(request.cursor());
    return new ChecksumMessage(
        Kind.values()[in.get()],
        in.get() != 0,
        in.getLong(),
        in.getLong(),
        summary(in),
        summary(in));
  }

  private static Summary summary(ByteBuffer in) {
    return new Summary(in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }
}

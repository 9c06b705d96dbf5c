package io.raftoral.server;

import io.raftoral.proto.v1.ServerProto;

/**
 * The settings that determine the replicated state. They change through the log, so all servers
 * switch at the same command.
 *
 * @param format what the log and snapshots may contain; independent of the workflow engine's
 *     formats
 */
record ReplicatedSettings(int format, long requestIdRetentionMs, long maxRequestIdBytes) {
  /** Format 1 is that of release 0.4.0. */
  static final ReplicatedSettings LEGACY = new ReplicatedSettings(1, 0, 0);

  /**
   * Format 2 adds the leader's time to commands, and retains request IDs by time. Format 3 adds the
   * log checksum, client sessions and the command that evicts expired request IDs.
   */
  static final int NEWEST_FORMAT = 3;

  boolean hasFormat3() {
    return format >= 3;
  }

  boolean isLegacy() {
    return format == LEGACY.format;
  }

  ServerProto.SharedSettings encode() {
    return ServerProto.SharedSettings.newBuilder()
        .setFormat(format)
        .setRequestIdRetentionMs(requestIdRetentionMs)
        .setMaxRequestIdBytes(maxRequestIdBytes)
        .build();
  }

  static ReplicatedSettings decode(ServerProto.SharedSettings encoded) {
    if (encoded.getFormat() > NEWEST_FORMAT) {
      throw LogCommand.unsupported("format " + encoded.getFormat());
    }
    return encoded.getFormat() <= LEGACY.format
        ? LEGACY
        : new ReplicatedSettings(
            encoded.getFormat(), encoded.getRequestIdRetentionMs(), encoded.getMaxRequestIdBytes());
  }
}

package io.raftoral.transport;

import io.raftoral.proto.v1.Condition;

/**
 * The status that a node reports in each ping response. It is advisory: it can be a second old, and
 * release 0.1.0 does not send it.
 *
 * @param freeDiskBytes free space on the data disk, or {@link #UNKNOWN}
 * @param diskLow whether the node has too little free space to be leader
 */
public record NodeCondition(long freeDiskBytes, boolean diskLow) {
  /** The value for unknown free space. */
  public static final long UNKNOWN = -1;

  /** The condition of a node that has reported none. */
  public static final NodeCondition SILENT = new NodeCondition(UNKNOWN, false);

  Condition encode() {
    Condition.Builder condition = Condition.newBuilder().setDiskLow(diskLow);
    if (freeDiskBytes >= 0) {
      condition.setFreeDiskBytes(freeDiskBytes);
    }
    return condition.build();
  }

  static NodeCondition decode(Condition condition) {
    return new NodeCondition(
        condition.hasFreeDiskBytes() && condition.getFreeDiskBytes() >= 0
            ? condition.getFreeDiskBytes()
            : UNKNOWN,
        condition.getDiskLow());
  }
}

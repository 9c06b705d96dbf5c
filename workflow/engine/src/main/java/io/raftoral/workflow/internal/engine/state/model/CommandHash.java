package io.raftoral.workflow.internal.engine.state.model;

import java.util.Objects;
import java.util.zip.CRC32C;

/**
 * Matches an applied command with its proposal. A request ID is not enough: a redelivery, or a
 * different request with that ID, may be in flight too, and may have another outcome. Commands with
 * equal hashes are interchangeable. The hash is never stored or sent.
 */
public final class CommandHash {
  /** The hash of the commands that only their request ID identifies. */
  public static final long NONE = 0;

  private CommandHash() {}

  /** Hashes the time of a request to a run, and the fields that determine its response. */
  public static long of(Command command) {
    return switch (command) {
      case Command.Start c -> mix(c.timeMs(), c.type().hashCode(), crc(c.input()));
      case Command.StartWithOptions c ->
          mix(
              of(c.start()),
              c.requestId().hashCode(),
              c.reuse().name().hashCode(),
              c.signal().hashCode(),
              crc(c.value()),
              c.update() ? 1 : 0,
              Objects.hashCode(c.queue() == null ? null : c.queue().queue()));
      case Command.Signal c ->
          mix(c.timeMs(), c.run(), c.name().hashCode(), crc(c.value()), c.update() ? 1 : 0);
      case Command.Cancel c -> mix(c.timeMs(), c.run(), c.terminate() ? 1 : 0);
      case Command.Restart c ->
          mix(c.timeMs(), c.sourceRun(), c.signalCount(), c.keys().getInheritedCount());
      case Command.DecideStep c -> mix(c.timeMs(), crc(c.request().toByteArray()));
      case Command.ReportBug c -> mix(c.timeMs(), crc(c.bug().toByteArray()));
      default -> NONE;
    };
  }

  private static long crc(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }

  private static long mix(long... fields) {
    long hash = fields.length;
    for (long field : fields) {
      hash = Long.rotateLeft(hash * 0x9E3779B97F4A7C15L, 31) + field;
    }
    return hash == NONE ? 1 : hash;
  }
}

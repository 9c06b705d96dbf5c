package io.raftoral.transport.testing;

/**
 * The faults that a {@link FaultProxy} injects in one direction.
 *
 * @param delayMs the delay of each chunk; the order is preserved
 * @param jitterMs the maximum additional random delay
 * @param bytesPerSecond the bandwidth limit, or 0 for none
 * @param swallow whether bytes are discarded while the connection stays open
 */
public record Faults(int delayMs, int jitterMs, long bytesPerSecond, boolean swallow) {
  /** No faults. */
  public static final Faults NONE = new Faults(0, 0, 0, false);

  /** Discards all bytes. In both directions, this simulates a half-open connection. */
  public static final Faults SWALLOW = new Faults(0, 0, 0, true);

  /** Adds latency. */
  public static Faults delay(int delayMs, int jitterMs) {
    return new Faults(delayMs, jitterMs, 0, false);
  }

  /** Limits the bandwidth. */
  public static Faults rate(long bytesPerSecond) {
    return new Faults(0, 0, bytesPerSecond, false);
  }
}

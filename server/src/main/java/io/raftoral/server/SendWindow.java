package io.raftoral.server;

/**
 * Limits how many of a server's commands may be sent but not yet applied. Not thread-safe.
 *
 * <p>A command in the log can no longer be rejected, so a backlog must wait outside it. The limit
 * is the number of commands that completed in the current and the previous period. The limit
 * doubles with each round trip, until it reaches the number of commands that the state machine can
 * apply in those two periods.
 */
final class SendWindow {
  static final int MIN_COMMANDS = 16;

  private final long periodNanos;
  private long periodStartNanos;
  private long current;
  private long previous;

  SendWindow(long periodNanos, long nowNanos) {
    this.periodNanos = periodNanos;
    periodStartNanos = nowNanos;
  }

  void completed(int commands) {
    current += commands;
  }

  void advance(long nowNanos) {
    if (nowNanos - periodStartNanos >= periodNanos) {
      periodStartNanos = nowNanos;
      previous = current;
      current = 0;
    }
  }

  long limit() {
    return Math.max(MIN_COMMANDS, previous + current);
  }
}

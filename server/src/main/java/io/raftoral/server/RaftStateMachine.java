package io.raftoral.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The application state that a {@link RaftServer} replicates. Implement {@link
 * ContextAwareStateMachine} to receive each command's sequence number and time.
 *
 * <p>Give each server a new, empty instance. On startup the server restores its latest snapshot and
 * applies the commands that follow it, so the state machine need not persist anything itself; one
 * that does overrides {@link #flush}. The server calls one method at a time, though not always on
 * the same thread; an implementation needs no locks.
 *
 * <p>If {@code apply}, {@link #restore} or {@link #flush} throws, the server stops. A snapshot that
 * cannot be written is logged and retried.
 */
public interface RaftStateMachine {
  /**
   * Applies a committed command and returns its result. Every server applies the same commands in
   * the same order, so the new state and the result must depend only on the old state and the
   * command.
   *
   * <p>Report an invalid command in the result. An exception would stop every server, and stop it
   * again on each restart until the code is fixed.
   *
   * @param command may be retained
   */
  byte[] apply(byte[] command);

  /**
   * Applies a command whose effect may also depend on its sequence number, term and time. The
   * default calls {@link #apply(byte[])}.
   */
  default byte[] apply(byte[] command, CommandContext context) {
    return apply(command);
  }

  /** Answers a query without changing the state. An exception fails only that query. */
  byte[] query(byte[] query);

  /**
   * Writes the entire state. Commands and queries on this server wait until the method returns.
   *
   * <p>A snapshot that writes nothing for five election timeouts (at least 5 s) is logged with its
   * stack. If it blocks a leader's commands, the leader transfers leadership. A snapshot for a
   * follower or a backup may stall for twelve times as long. If all other servers are stalled, a
   * server postpones its own periodic snapshot, so that it keeps serving.
   */
  void writeSnapshot(OutputStream out) throws IOException;

  /**
   * Replaces the entire state, which need not be empty, with one that {@link #writeSnapshot} wrote
   * on any server.
   */
  void restore(InputStream in) throws IOException;

  /**
   * Captures the current state, so that it can be written while commands and queries continue.
   * Return a writer over an immutable copy, a persistent data structure or a database snapshot. The
   * default is empty, and the server then calls {@link #writeSnapshot}.
   */
  default Optional<SnapshotWriter> captureSnapshot() throws IOException {
    return Optional.empty();
  }

  /**
   * Makes a state that is kept on disk durable, and returns the {@linkplain CommandContext#sequence
   * sequence number} of the last command that changed it, or 0 for an empty state. The default is
   * empty, which means that the state is kept in memory.
   *
   * <p>Store the sequence number atomically with each command's changes, and include it in
   * snapshots. A crash may lose the latest commands, but none that were flushed. The server calls
   * this method on startup, to resume after the returned number, and before it compacts its log. It
   * then needs full snapshots only for lagging followers and backups.
   */
  default OptionalLong flush() throws IOException {
    return OptionalLong.empty();
  }

  /**
   * A state that {@link #captureSnapshot} has captured. At most one is open at a time, and it is
   * closed before {@link #restore} is called.
   */
  @FunctionalInterface
  interface SnapshotWriter extends AutoCloseable {
    /**
     * Writes the captured state in the format of {@link RaftStateMachine#writeSnapshot},
     * concurrently with commands and queries. Called at most once.
     */
    void writeTo(OutputStream out) throws IOException;

    /**
     * Releases the captured state, whether or not it was written. May also run concurrently with
     * commands and queries.
     */
    @Override
    default void close() {}
  }
}

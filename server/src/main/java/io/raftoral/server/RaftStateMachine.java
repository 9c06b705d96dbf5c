package io.raftoral.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * The application state that a {@link RaftServer} replicates.
 *
 * <p>Give each server a new, empty instance. On startup the server restores its latest snapshot and applies the commands that
 * follow it, so the state machine does not persist anything itself. The server calls one method at a time, though not always on
 * the same thread; an implementation needs no locks.
 *
 * <p>If {@link #apply}, {@link #writeSnapshot} or {@link #restore} throws, the server stops and leaves its log and its latest
 * snapshot unchanged.
 */
public interface RaftStateMachine {
  /**
   * Applies a committed command and returns its result. Every server applies the same commands in the same order, so the new
   * state and the result must depend only on the old state and the command.
   *
   * <p>Report an invalid command in the result. An exception would stop every server, and stop it again on each restart until the
   * code is fixed.
   *
   * @param command may be retained
   */
  byte[] apply(byte[] command);

  /** Answers a query without changing the state. An exception fails only that query. */
  byte[] query(byte[] query);

  /** Writes the entire state. Commands and queries on this server wait until the method returns. */
  void writeSnapshot(OutputStream out) throws IOException;

  /** Replaces the entire state, which need not be empty, with one that {@link #writeSnapshot} wrote on any server. */
  void restore(InputStream in) throws IOException;
}

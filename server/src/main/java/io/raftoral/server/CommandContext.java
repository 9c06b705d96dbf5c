package io.raftoral.server;

import java.time.Instant;

/**
 * The position and time of a committed command. They are the same on every server and on every
 * replay.
 *
 * @param sequence positive and strictly increasing from one command to the next, but not
 *     consecutive; suitable as a fencing token
 * @param term the Raft term in which the leader appended the command
 * @param time when the leader accepted the command, in whole milliseconds. It never decreases, even
 *     if the leader or its clock changes. It is {@link Instant#EPOCH} for a command that was logged
 *     without a time
 */
public record CommandContext(long sequence, long term, Instant time) {}

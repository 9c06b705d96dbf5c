package io.raftoral.raft;

/**
 * The confirmation of a linearizable read, which may be served once the state machine has applied
 * {@code index}.
 *
 * @param context the value that the caller passed to {@link RawNode#readIndex(long)}
 */
public record ReadState(long context, long index) {}

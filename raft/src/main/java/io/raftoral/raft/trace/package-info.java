/**
 * Tracing of the core's state transitions, in enough detail to validate a run against a TLA+
 * specification of Raft. This package depends on the records of {@code message} and {@code
 * membership}.
 */
@NullMarked
package io.raftoral.raft.trace;

import org.jspecify.annotations.NullMarked;

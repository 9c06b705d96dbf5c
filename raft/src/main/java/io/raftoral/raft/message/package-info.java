/**
 * The messages, log entries and state that Raft nodes exchange and store, as records. This package
 * depends only on the records of {@code membership}, and any part of the core may depend on it.
 */
@NullMarked
package io.raftoral.raft.message;

import org.jspecify.annotations.NullMarked;

/**
 * The Raft log of the core: the durable entries in {@link io.raftoral.raft.log.LogStorage}, the
 * unstable tail, and the commit and apply indexes.
 */
@NullMarked
package io.raftoral.raft.log;

import org.jspecify.annotations.NullMarked;

/** Tests of the core's trace output. */
@NullMarked
package io.raftoral.raft.trace;

import org.jspecify.annotations.NullMarked;

/** Tests of the Raft core through its public API. */
@NullMarked
package io.raftoral.raft;

import org.jspecify.annotations.NullMarked;

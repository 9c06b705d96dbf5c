/** Restate, for {@code ./raftoral bench compare}. */
@NullMarked
package io.raftoral.benchmarks.peers.restate;

import org.jspecify.annotations.NullMarked;

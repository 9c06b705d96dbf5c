/** MicroRaft, for {@code ./raftoral bench compare}. */
@NullMarked
package io.raftoral.benchmarks.peers.microraft;

import org.jspecify.annotations.NullMarked;

/** Aeron Cluster, for {@code ./raftoral bench compare}. */
@NullMarked
package io.raftoral.benchmarks.peers.aeron;

import org.jspecify.annotations.NullMarked;

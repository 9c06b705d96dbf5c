/** Apache Ratis, for {@code ./raftoral bench compare}. */
@NullMarked
package io.raftoral.benchmarks.peers.ratis;

import org.jspecify.annotations.NullMarked;

/** Raftoral's transactional steps, for {@code ./raftoral bench compare --transactions}. */
@NullMarked
package io.raftoral.benchmarks.peers.transactions;

import org.jspecify.annotations.NullMarked;

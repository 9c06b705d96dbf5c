/** DBOS Transact, for {@code ./raftoral bench compare}. */
@NullMarked
package io.raftoral.benchmarks.peers.dbos;

import org.jspecify.annotations.NullMarked;

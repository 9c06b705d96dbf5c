/** Temporal's test server and development server, for {@code ./raftoral bench compare}. */
@NullMarked
package io.raftoral.benchmarks.peers.temporal;

import org.jspecify.annotations.NullMarked;

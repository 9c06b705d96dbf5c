/** SOFAJRaft, for {@code ./raftoral bench compare}. */
@NullMarked
package io.raftoral.benchmarks.peers.sofajraft;

import org.jspecify.annotations.NullMarked;

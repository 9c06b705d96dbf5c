/** Benchmarks of the Raft message codec. */
@NullMarked
package io.raftoral.benchmarks.codec;

import org.jspecify.annotations.NullMarked;

/** Measures the simulator's speed. */
@NullMarked
package io.raftoral.benchmarks.simulation;

import org.jspecify.annotations.NullMarked;

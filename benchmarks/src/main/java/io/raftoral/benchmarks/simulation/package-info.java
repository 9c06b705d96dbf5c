/** Benchmarks of the simulator. */
@NullMarked
package io.raftoral.benchmarks.simulation;

import org.jspecify.annotations.NullMarked;

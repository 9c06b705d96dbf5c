/**
 * Measures which bugs the simulator detects, by injecting planted bugs into the production classes
 * of a child JVM. Depends on {@code run} and {@code plan}.
 */
@NullMarked
package io.raftoral.simulation.mutation;

import org.jspecify.annotations.NullMarked;

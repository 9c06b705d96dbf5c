/**
 * Counts allocations, syncs, wake-ups, and bytes written and sent per step. Unlike times, these
 * hardly depend on the machine's speed or load.
 */
@NullMarked
package io.raftoral.benchmarks.count;

import org.jspecify.annotations.NullMarked;

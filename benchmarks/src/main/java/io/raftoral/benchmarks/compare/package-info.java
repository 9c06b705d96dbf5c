/**
 * Compares Raftoral with other systems, each in its own JVM with the same flags and load. The
 * classes that {@code benchmarks/peers} uses may depend only on HdrHistogram, because Raftoral's
 * libraries are not on the peers' class paths.
 */
@NullMarked
package io.raftoral.benchmarks.compare;

import org.jspecify.annotations.NullMarked;

/** Benchmarks of the transport over loopback. */
@NullMarked
package io.raftoral.benchmarks.transport;

import org.jspecify.annotations.NullMarked;

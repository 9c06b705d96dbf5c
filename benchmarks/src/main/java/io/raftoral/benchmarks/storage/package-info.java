/** Benchmarks of the log store and the state store in isolation. */
@NullMarked
package io.raftoral.benchmarks.storage;

import org.jspecify.annotations.NullMarked;

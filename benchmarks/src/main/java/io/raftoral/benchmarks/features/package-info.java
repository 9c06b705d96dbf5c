/**
 * The benchmark that times each feature through each interface, at two sizes. {@link
 * io.raftoral.benchmarks.features.Feature} is its table.
 */
@NullMarked
package io.raftoral.benchmarks.features;

import org.jspecify.annotations.NullMarked;

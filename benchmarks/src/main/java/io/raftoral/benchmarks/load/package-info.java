/**
 * Load generation, resource accounting, child processes and tables. The benchmarks of other systems
 * use this package too, so it depends only on HdrHistogram. The CLI uses its process harness.
 */
@NullMarked
package io.raftoral.benchmarks.load;

import org.jspecify.annotations.NullMarked;

/** Benchmarks of the workflow engine's components, without a cluster. */
@NullMarked
package io.raftoral.benchmarks.workflow;

import org.jspecify.annotations.NullMarked;

/**
 * Exports a node's metrics to Micrometer. Micrometer is an optional dependency. {@code
 * docs/metrics.md} lists the main meters.
 */
@NullMarked
package io.raftoral.workflow.metrics;

import org.jspecify.annotations.NullMarked;

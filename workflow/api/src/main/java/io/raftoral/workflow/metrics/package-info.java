/**
 * Exports a node's metrics to Micrometer. Micrometer is an optional dependency that only this
 * package uses. {@code docs/metrics.md} lists the main meters.
 */
@NullMarked
package io.raftoral.workflow.metrics;

import org.jspecify.annotations.NullMarked;

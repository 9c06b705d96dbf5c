/**
 * Exports a node's metrics to Micrometer. Micrometer is an optional dependency that only this
 * package uses. {@code docs/metrics.md} lists the meters.
 */
@NullMarked
package io.raftoral.workflow.metrics;

import org.jspecify.annotations.NullMarked;

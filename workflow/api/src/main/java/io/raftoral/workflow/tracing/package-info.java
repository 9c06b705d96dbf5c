/**
 * Workflow tracing with Micrometer, which can export to OpenTelemetry. Micrometer is an optional
 * dependency that only this package uses. {@code docs/metrics.md} lists the spans.
 */
@NullMarked
package io.raftoral.workflow.tracing;

import org.jspecify.annotations.NullMarked;

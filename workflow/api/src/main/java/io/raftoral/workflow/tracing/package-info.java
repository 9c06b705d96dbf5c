/**
 * Workflow tracing with Micrometer, which can export to OpenTelemetry. Micrometer is an optional
 * dependency. {@code docs/metrics.md} lists the spans.
 */
@NullMarked
package io.raftoral.workflow.tracing;

import org.jspecify.annotations.NullMarked;

/**
 * Implementations of {@link io.raftoral.workflow.HistoryExporter} for PostgreSQL and for JSON Lines
 * files.
 */
@NullMarked
package io.raftoral.workflow.export;

import org.jspecify.annotations.NullMarked;

/**
 * Passes finished runs to the application's exporters on the leader, and proposes their watermarks.
 * The state machine keeps a run until the watermarks have passed it.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.export;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

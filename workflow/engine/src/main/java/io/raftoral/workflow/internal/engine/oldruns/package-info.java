/**
 * Frozen code that only stored runs of edition 1 reach: the {@code THREADS} scheduler, and the
 * early handling of start messages. No new run uses it, so a reader can skip it. It plugs into
 * {@code operation} through {@code OldRunSupport}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.oldruns;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

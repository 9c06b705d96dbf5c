/**
 * Values as JSON: readable, and the same bytes for the same value on every replica. Depends on the
 * public API alone.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.payload;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

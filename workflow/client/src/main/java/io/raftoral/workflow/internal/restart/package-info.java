/** Finds the position from which a finished run can safely be restarted. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.restart;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

/**
 * Roles, permissions and the access file, which the node port and the console share. Depends on the
 * public API, {@code base} and {@code wire}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.access;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

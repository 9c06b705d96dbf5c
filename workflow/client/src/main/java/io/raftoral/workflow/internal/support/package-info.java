/** Utilities that the client, the weaver and the engine share. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.support;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

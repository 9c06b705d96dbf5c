/** Acquires and releases queue permits for the side effects that run on this node. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.limiter;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

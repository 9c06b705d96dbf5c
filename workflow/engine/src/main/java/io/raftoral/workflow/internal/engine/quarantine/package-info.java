/** Finds runs that crash the process, and stops executing them on this node (decision 0045). */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.quarantine;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

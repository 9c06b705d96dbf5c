/** A node's measurements, and their Micrometer meters. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.metrics;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

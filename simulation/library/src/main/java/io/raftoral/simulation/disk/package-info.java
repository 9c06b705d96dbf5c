/**
 * The simulated disk behind the driver's log port: what is durable, what is only written, and what
 * a crash leaves of it.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.disk;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

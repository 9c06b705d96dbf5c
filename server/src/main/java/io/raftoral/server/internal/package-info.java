/**
 * The interfaces through which the simulator replaces a server's network, timers and snapshot
 * files. Not a supported API.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.server.internal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

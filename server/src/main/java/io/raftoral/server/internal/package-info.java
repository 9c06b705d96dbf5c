/** The interfaces through which the simulator replaces a server's network, timers and snapshot files. Not a supported API. */
@NullMarked
package io.raftoral.server.internal;

import org.jspecify.annotations.NullMarked;

/**
 * Simulates bootstrap, lost disks, reused names and restores. The driver, the handshake checks and
 * the membership code of {@code io.raftoral.node} are the production classes; dialing is modeled.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.bootstrap;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

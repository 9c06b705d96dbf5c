/**
 * Virtual time, randomness split by name, the event queue and its hash. Depends on nothing; the
 * rest of the module builds on it.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.world;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

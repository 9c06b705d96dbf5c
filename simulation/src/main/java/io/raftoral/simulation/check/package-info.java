/**
 * What must hold: invariants checked after every event at a cost in proportion to what changed, and
 * client histories.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.check;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

/** Gives jqwik a default arbitrary for fault plans. Only jqwik loads this package. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.jqwik;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

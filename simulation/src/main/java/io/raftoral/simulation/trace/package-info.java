/** What happened, kept for a person: the last events as columns, and a whole run as a page. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.trace;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

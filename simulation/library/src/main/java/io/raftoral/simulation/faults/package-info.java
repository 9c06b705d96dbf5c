/**
 * The fault plans of applications' tests: their text form, generation and shrinking, and the report
 * of a failure. The {@code junit} and {@code server} packages execute them.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.faults;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

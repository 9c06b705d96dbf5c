/**
 * Differential tests against Temporal's test server. Run them with {@code .ci/nightly temporal}.
 */
@NullMarked
package io.raftoral.simulation.differential;

import org.jspecify.annotations.NullMarked;

/**
 * The replay check of a new build. {@link io.raftoral.workflow.internal.engine.deploy.ReplayGate}
 * replays open runs and decides whether the node may take work; {@code ReplayWitness} replays runs
 * for other nodes' checks. Used by the engine facade only. See decision 0064.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.deploy;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

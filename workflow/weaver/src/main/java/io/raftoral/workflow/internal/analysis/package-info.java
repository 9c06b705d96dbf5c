/**
 * Traces what workflow code does to a run's state. The engine uses the result ({@code
 * CodeAnalysis}) to decide which queries need a replay, and where stored edition 1 runs handle
 * start messages. The lint reports mistakes in the same trace. Depends on {@code bytecode} and
 * {@code weave}, and never on the lint or its settings.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.analysis;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

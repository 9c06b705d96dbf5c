/**
 * The engine's abstraction of threads, clocks and timers. This package does not depend on the rest
 * of the engine, which accesses all three through {@link
 * io.raftoral.workflow.internal.engine.runtime.EngineRuntime}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.runtime;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

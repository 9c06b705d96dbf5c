/**
 * The operations that workflow code calls through {@code RunContext}: variables, side effects,
 * timers, signals, child workflows and parallel branches. Each records its outcome through its
 * {@code Branch}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.engine.operation;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

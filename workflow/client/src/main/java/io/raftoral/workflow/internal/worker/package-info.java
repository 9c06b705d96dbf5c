/**
 * The Java worker, which takes tasks from all nodes and runs them.
 *
 * <p>{@code WorkerLoop} implements the protocol, and {@code TaskRunner} runs one execution. Both
 * get their threads, clock and network from {@code WorkerRuntime}, so the simulator runs them
 * unchanged. The client package depends on this one.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.worker;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

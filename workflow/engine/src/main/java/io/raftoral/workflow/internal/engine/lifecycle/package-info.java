/**
 * Manages all runs of a node: creates and drops replicas, puts runs to sleep, reports blocked runs,
 * hands off slots and deletes expired runs. Start with {@code Runs}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.lifecycle;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

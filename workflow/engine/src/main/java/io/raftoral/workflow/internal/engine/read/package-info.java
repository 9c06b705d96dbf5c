/**
 * Reads of the state that this node has applied: descriptions, histories, searches, queries, and
 * waits for results.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.read;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

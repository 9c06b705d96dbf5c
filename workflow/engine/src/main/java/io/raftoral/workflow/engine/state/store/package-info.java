/**
 * Reads and writes the replicated state, with its caches and indexes. It contains no rules about commands.
 */
@NullMarked
package io.raftoral.workflow.engine.state.store;

import org.jspecify.annotations.NullMarked;

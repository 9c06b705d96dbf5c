/**
 * Applies committed commands to the state, deterministically and on every node. Start with {@code Applier}.
 */
@NullMarked
package io.raftoral.workflow.engine.state.apply;

import org.jspecify.annotations.NullMarked;

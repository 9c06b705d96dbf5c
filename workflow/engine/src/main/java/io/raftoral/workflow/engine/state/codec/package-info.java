/**
 * The stored and replicated encodings of the state model, and the layout of keys. These bytes must stay compatible.
 */
@NullMarked
package io.raftoral.workflow.engine.state.codec;

import org.jspecify.annotations.NullMarked;

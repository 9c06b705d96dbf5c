/**
 * The stored and replicated encodings of the state model, and the layout of keys. These bytes must
 * stay compatible.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.state.codec;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

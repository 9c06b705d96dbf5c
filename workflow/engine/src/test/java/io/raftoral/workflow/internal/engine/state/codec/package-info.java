@NullMarked
package io.raftoral.workflow.internal.engine.state.codec;

import org.jspecify.annotations.NullMarked;

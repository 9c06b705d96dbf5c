@NullMarked
package io.raftoral.workflow.engine.state.codec;

import org.jspecify.annotations.NullMarked;

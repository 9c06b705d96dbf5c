@NullMarked
package io.raftoral.workflow.internal.engine.state.apply;

import org.jspecify.annotations.NullMarked;

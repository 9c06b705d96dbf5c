@NullMarked
package io.raftoral.workflow.engine.state.apply;

import org.jspecify.annotations.NullMarked;

@NullMarked
package io.raftoral.workflow.engine.state.store;

import org.jspecify.annotations.NullMarked;

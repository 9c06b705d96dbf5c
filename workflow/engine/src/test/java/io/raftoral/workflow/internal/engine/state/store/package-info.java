@NullMarked
package io.raftoral.workflow.internal.engine.state.store;

import org.jspecify.annotations.NullMarked;

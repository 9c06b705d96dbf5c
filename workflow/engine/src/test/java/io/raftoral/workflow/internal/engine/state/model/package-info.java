@NullMarked
package io.raftoral.workflow.internal.engine.state.model;

import org.jspecify.annotations.NullMarked;

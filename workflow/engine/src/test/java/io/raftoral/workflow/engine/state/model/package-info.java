@NullMarked
package io.raftoral.workflow.engine.state.model;

import org.jspecify.annotations.NullMarked;

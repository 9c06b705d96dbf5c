@NullMarked
package io.raftoral.workflow.engine.replica;

import org.jspecify.annotations.NullMarked;

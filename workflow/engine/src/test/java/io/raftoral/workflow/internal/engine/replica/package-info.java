@NullMarked
package io.raftoral.workflow.internal.engine.replica;

import org.jspecify.annotations.NullMarked;

/** The index of runs, held against a plain list. */
@NullMarked
package io.raftoral.workflow.engine.index;

import org.jspecify.annotations.NullMarked;

/** Tests of the run index, with a plain list as the reference model. */
@NullMarked
package io.raftoral.workflow.internal.engine.index;

import org.jspecify.annotations.NullMarked;

/** Parts of a run's replica by themselves. */
@NullMarked
package io.raftoral.workflow.engine.run;

import org.jspecify.annotations.NullMarked;

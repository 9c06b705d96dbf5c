/** Tests of when schedules are due. */
@NullMarked
package io.raftoral.workflow.engine.schedule;

import org.jspecify.annotations.NullMarked;

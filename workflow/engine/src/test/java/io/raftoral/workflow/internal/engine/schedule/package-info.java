/** Tests of when schedules are due. */
@NullMarked
package io.raftoral.workflow.internal.engine.schedule;

import org.jspecify.annotations.NullMarked;

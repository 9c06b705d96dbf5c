/**
 * Determines on the leader when schedules are due, and proposes the commands that report it. The
 * state machine ({@code engine.state}) decides what happens at a due time. This is the only engine
 * package that evaluates cron expressions and time zones. {@code DueAlarm} does the same job for
 * the deadlines of queues.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.engine.schedule;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;

/**
 * Schedules on the active node: when they are due, and who says so. What becomes of a due time is decided by the state
 * machine ({@code engine.state}). The one place that knows cron expressions and time zones. {@code DueAlarm} does the same for queues.
 */
@NullMarked
package io.raftoral.workflow.engine.schedule;

import org.jspecify.annotations.NullMarked;

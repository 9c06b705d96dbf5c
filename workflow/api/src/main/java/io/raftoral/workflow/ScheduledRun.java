package io.raftoral.workflow;

import java.time.Instant;

/**
 * The outcome of a run that a schedule started.
 *
 * @param due the due time for which the run was started
 * @param workflowId the run's workflow ID
 */
public record ScheduledRun(Instant due, String workflowId, RunStatus status, Instant ended) {}

package io.raftoral.transactions;

import java.time.Instant;

/**
 * A workflow start or signal that a transaction committed to the outbox, but that the cluster
 * rejected permanently.
 *
 * @param workflowType empty for a signal
 * @param problem the reason for the rejection
 * @param failedAt the time of the rejection, by the clock of the dispatcher that sent the start
 */
public record FailedStart(
    String workflowId, String workflowType, String problem, Instant failedAt) {}

package io.raftoral.transactions;

import java.time.Instant;

/**
 * A workflow that a committed transaction has asked for, and the cluster has refused for good.
 *
 * @param problem why
 * @param failedAt by the clock of the node that was refused
 */
public record FailedStart(String workflowId, String workflowType, String problem, Instant failedAt) {}

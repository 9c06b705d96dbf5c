package io.raftoral.transactions;

import java.time.Duration;

/**
 * Counts of the workflow starts and signals in the outbox that the cluster has not accepted.
 *
 * @param waiting the number of starts that are waiting to be sent or are in flight
 * @param failed the number of starts that the cluster rejected permanently; see {@link
 *     Transactions#failedStarts}
 * @param oldest the age of the oldest waiting start
 */
public record StartCounts(long waiting, long failed, Duration oldest) {}

package io.raftoral.transactions;

import java.time.Duration;

/**
 * How many workflows committed transactions have asked for that the cluster does not have yet.
 *
 * @param waiting will be sent, or are on their way
 * @param failed were refused for good; see {@link Transactions#failedStarts}
 * @param oldest how long the first one of those that wait has waited
 */
public record StartCounts(long waiting, long failed, Duration oldest) {}

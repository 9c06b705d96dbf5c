package io.raftoral.workflow;

import java.time.Instant;

/**
 * A permit of a queue, held by an active run or by a side effect in flight.
 *
 * @param run the run number
 * @param effect the name of the side effect; empty if the run itself holds the permit
 * @param key the concurrency key; empty for none
 * @param since when the run or side effect started
 * @param cursor continues the list in {@link Queues#describe(String, String)}; empty if a node
 *     before 0.11.0 has responded
 */
public record QueuePlace(
    String workflowId, long run, String effect, String key, Instant since, String cursor) {}

package io.raftoral.workflow;

import java.time.Instant;

/**
 * A run or side effect that is waiting in a queue for a permit.
 *
 * @param run the run number
 * @param effect the name of the side effect; empty if the run itself is waiting
 * @param key the concurrency key; empty for none
 * @param priority the {@linkplain QueueEntry#priority priority}
 * @param since when the run was queued, or the side effect requested a permit
 * @param cursor continues the list in {@link Queues#describe(String, String)}; empty if a node
 *     before 0.11.0 has responded
 */
public record QueueWait(
    String workflowId,
    long run,
    String effect,
    String key,
    int priority,
    Instant since,
    String cursor) {}

package io.raftoral.workflow;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A summary of a run, as shown in listings.
 *
 * @param run the run number, unique within the cluster
 * @param checkpoints the number of positions in the run's journal
 * @param endedAt when the run ended; null while it is open
 * @param activity the current activity, or the {@linkplain RunActivity#foremost most informative}
 *     one if there are several branches. Null if the run has ended or the responding node does not
 *     execute its code
 * @param successor the number of the next run with the same workflow ID; 0 if there is none
 */
public record RunSummary(
    String workflowId,
    long run,
    String type,
    int version,
    RunStatus status,
    Instant startedAt,
    @Nullable Instant endedAt,
    long checkpoints,
    @Nullable RunActivity activity,
    long successor) {}

package io.raftoral.cli.storm;

import io.raftoral.examples.load.Errand;
import io.raftoral.workflow.HistoryEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The clients' view of one workflow that the cluster accepted during a {@link Storm} chaos test.
 *
 * @param failure the workflow's failure, or null if it completed
 * @param journal the journal of its only run, ordered by position
 */
record ClientReport(
    String workflow,
    Errand.@Nullable Answer answer,
    @Nullable String failure,
    List<HistoryEntry> journal) {}

package io.raftoral.cli.storm;

import io.raftoral.examples.samples.Errand;
import io.raftoral.workflow.HistoryEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The clients' view of one accepted workflow.
 *
 * @param failure how it ended if not with a result, null if it completed
 * @param journal of its only run, in the order of positions
 */
record ClientReport(
    String workflow,
    Errand.@Nullable Answer answer,
    @Nullable String failure,
    List<HistoryEntry> journal) {}

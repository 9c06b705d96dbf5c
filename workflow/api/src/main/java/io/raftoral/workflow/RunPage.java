package io.raftoral.workflow;

import java.util.List;

/**
 * One page of a run listing, in storage order.
 *
 * @param nextPageToken the token of the next page, for {@link RunFilter#withPageToken}; empty on
 *     the last page
 */
public record RunPage(List<RunSummary> runs, String nextPageToken) {}

package io.raftoral.workflow;

import java.time.Instant;

/**
 * Records that a run's code diverged from its journal on a node. The record is retained with the
 * run.
 *
 * @param at when the node most recently detected the divergence
 * @param problem a problem of kind {@code DIVERGED}
 */
public record RunDivergence(String node, Instant at, RunProblem problem) {}

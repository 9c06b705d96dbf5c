package io.raftoral.workflow;

/**
 * A condition that currently limits a node; see {@link NodeHealth#problems()}.
 *
 * @param kind a stable identifier such as {@code leaked-threads}; later releases may add kinds
 * @param message what is wrong and what to do about it, for operators
 */
public record NodeProblem(String kind, Severity severity, String message) {
  /** How much a problem limits the node. */
  public enum Severity {
    /** The node executes workflows, but needs attention. */
    DEGRADED,
    /** The node cannot execute workflows. */
    UNAVAILABLE
  }
}

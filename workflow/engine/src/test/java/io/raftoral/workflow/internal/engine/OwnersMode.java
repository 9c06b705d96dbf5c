package io.raftoral.workflow.internal.engine;

/** The two {@link io.raftoral.workflow.Owners} policies, as an enum for parameterized tests. */
enum OwnersMode {
  LEADER,
  EVERY_NODE
}

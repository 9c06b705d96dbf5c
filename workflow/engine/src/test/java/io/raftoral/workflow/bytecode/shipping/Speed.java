package io.raftoral.workflow.bytecode.shipping;

/** An enum that another build may change. */
public enum Speed {
  STANDARD
}

package io.raftoral.workflow.internal.bytecode.shipping;

/** An enum whose class file {@code CodeFingerprintTest} replaces to simulate another build. */
public enum Speed {
  STANDARD
}

package io.raftoral.workflow.lint;

/** How the determinism lint treats a finding. */
public enum Severity {
  /** The finding is not reported. */
  OFF,
  /** The finding is reported, but the class is accepted. */
  WARNING,
  /** The finding fails the compilation or registration of the class. */
  ERROR
}

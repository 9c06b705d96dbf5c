package io.raftoral.workflow.internal.access;

import java.util.Locale;

/** A role that the access file can grant. {@link Permission} defines what it allows. */
public enum AccessRole {
  OPERATOR,
  READER,
  STARTER,
  WORKER;

  /** Returns the name in files and messages. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}

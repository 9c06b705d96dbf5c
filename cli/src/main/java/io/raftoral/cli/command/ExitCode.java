package io.raftoral.cli.command;

/** What the exit codes of all commands mean. Scripts rely on them. */
public final class ExitCode {
  /** The command did what it was asked to. */
  public static final int OK = 0;

  /**
   * The command ran and reports a failure: a run failed, a node stopped itself, or the demo found a
   * violation.
   */
  public static final int FAILED = 1;

  /** Wrong usage or input: repeating it will not help. */
  public static final int USAGE = 2;

  /** The request was rejected and definitely not executed. */
  public static final int REFUSED = 3;

  /** The request timed out and may have been executed. It is safe to retry. */
  public static final int UNKNOWN = 4;

  private ExitCode() {}
}

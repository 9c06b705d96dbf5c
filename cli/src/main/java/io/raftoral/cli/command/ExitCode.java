package io.raftoral.cli.command;

/** The exit codes of the commands. Scripts rely on them. */
public final class ExitCode {
  /** The command succeeded. */
  public static final int OK = 0;

  /**
   * The command ran and reports a failure: a run failed, a node stopped itself, or the demo found a
   * violation.
   */
  public static final int FAILED = 1;

  /** The usage or input is invalid, so a retry will not help. */
  public static final int USAGE = 2;

  /** The request was rejected and definitely not executed. */
  public static final int REFUSED = 3;

  /** The request timed out and may have been executed. It is safe to retry. */
  public static final int UNKNOWN = 4;

  private ExitCode() {}
}

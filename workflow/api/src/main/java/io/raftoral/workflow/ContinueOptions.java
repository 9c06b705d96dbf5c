package io.raftoral.workflow;

/**
 * Options for continue-as-new.
 *
 * @param children whether the new run inherits this run's children; see {@link #withChildren}
 */
public record ContinueOptions(boolean children) {
  /**
   * The default options, under which each child is subject to the {@link ParentClosePolicy} it was
   * started with.
   */
  public static final ContinueOptions DEFAULT = new ContinueOptions(false);

  /**
   * Returns options under which the new run inherits all of this run's children. Open children keep
   * running regardless of their {@link ParentClosePolicy}, which applies when the new run ends. The
   * new run can await any child through {@link WorkflowContext#child}, even one that has already
   * ended. Retention therefore keeps them all, until the workflow continues without this option or
   * ends.
   */
  public ContinueOptions withChildren() {
    return new ContinueOptions(true);
  }
}

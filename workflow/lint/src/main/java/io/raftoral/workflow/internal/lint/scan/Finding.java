package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.internal.bytecode.SourceNames;
import io.raftoral.workflow.lint.Rule;
import org.jspecify.annotations.Nullable;

/**
 * A place in a workflow's code that is not deterministic.
 *
 * @param owner the internal name of the class that contains the code
 * @param method the method's name; for a lambda, the name of its enclosing method
 * @param file the source file's name, empty if it is not known
 * @param line 0 if it is not known
 * @param what is called or done
 * @param path the callers that lead there from the workflow, the nearest first; empty if it is the
 *     workflow's own method
 */
public record Finding(
    Rule rule, String owner, String method, String file, int line, String what, String path) {

  /** A finding in the workflow's own method. */
  public Finding(Rule rule, String owner, String method, String file, int line, String what) {
    this(rule, owner, method, file, line, what, "");
  }

  /** Returns the finding without its call path, for deduplication. */
  Finding place() {
    return new Finding(rule, owner, method, file, line, what);
  }

  /** Chooses which of a value's two taints (see {@link Scan}) to report. */
  static @Nullable Finding join(@Nullable Finding one, @Nullable Finding other) {
    return one == null ? other : one;
  }

  /** Returns the message, with the location, the reason and the fix. */
  public String message() {
    return toMessage(false).message();
  }

  /** Like {@link #message}, worded for the plain API. */
  public String plainMessage() {
    return toMessage(true).message();
  }

  /** Returns the finding in the form in which all checks are reported. */
  public LintMessage toMessage(boolean isPlain) {
    return new LintMessage(rule, owner, line, member(), isPlain ? Advice.plain(text()) : text());
  }

  private String text() {
    return what
        + " in "
        + where()
        + (path.isEmpty() ? "" : ", called by " + path)
        + ": "
        + Advice.why(this)
        + "; "
        + Advice.instead(this);
  }

  /** The name of what is called, empty if nothing is. */
  public String member() {
    int end = what.indexOf('(');
    String called = end < 0 ? "" : what.substring(0, end);
    return called.substring(Math.max(called.lastIndexOf('.'), called.lastIndexOf(' ')) + 1);
  }

  String where() {
    return SourceNames.position(owner, method, file, line);
  }
}

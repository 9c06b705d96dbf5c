package io.raftoral.workflow.internal.lint.scan;

import io.raftoral.workflow.lint.LintPolicy;
import io.raftoral.workflow.lint.Rule;
import io.raftoral.workflow.lint.Severity;

/**
 * A finding of any check, as javac and registration report it.
 *
 * @param isCertain false if the code may be correct; the finding is then a note in javac and at
 *     most a warning at registration
 * @param owner the internal name of the class that contains the code
 * @param line 0 if it is not known
 * @param member the name of the called or declared member; may be empty
 * @param text the mistake, its location and the fix
 */
public record LintMessage(
    Rule rule, boolean isCertain, String owner, int line, String member, String text) {
  /** Creates a certain finding. */
  public LintMessage(Rule rule, String owner, int line, String member, String text) {
    this(rule, true, owner, line, member, text);
  }

  /** Returns a copy that is never an error. */
  public LintMessage uncertain() {
    return new LintMessage(rule, false, owner, line, member, text);
  }

  /** Returns the severity under a policy. */
  public Severity severity(LintPolicy policy) {
    return (isCertain ? policy : policy.warningsOnly()).severity(rule);
  }

  /** Returns the text, after the rule's ID in brackets. */
  public String message() {
    return "[" + rule.id() + "] " + text;
  }
}

package io.raftoral.workflow.internal.access;

import io.raftoral.workflow.internal.base.Texts;
import java.util.regex.Pattern;

/** Prepares a client's text for the audit log. */
public final class AuditText {
  private static final int MAX_CHARACTERS = 2_000;
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private AuditText() {}

  /** Returns the text as one bounded line, so that it cannot forge another entry. */
  public static String line(String text) {
    return CONTROL.matcher(Texts.cut(text, MAX_CHARACTERS)).replaceAll("?");
  }
}

package io.raftoral.console.web;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/**
 * Who asks.
 *
 * @param user as the log names them
 */
public record Caller(String user, Role role) {

  /** What a client may do. */
  public enum Role {
    /** Look, ask, and try first. */
    READER,
    /** Everything. */
    OPERATOR,
    /** Take tasks, report their results and respond to completions; nothing else. */
    WORKER;

    /** As people write it. */
    @JsonValue
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}

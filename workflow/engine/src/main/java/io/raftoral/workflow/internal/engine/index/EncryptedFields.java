package io.raftoral.workflow.internal.engine.index;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RefusedException;

/**
 * The errors for searches that depend on encrypted data. Answering them would silently omit
 * matching runs.
 */
public final class EncryptedFields {
  /**
   * The placeholder that the search index stores for an encrypted value. It is not JSON, so it
   * equals no real value.
   */
  static final String MARKER = "encrypted";

  private static final String NARROW_SEARCH_HINT =
      ", or narrow the search to runs that are not encrypted";

  private EncryptedFields() {}

  /** The error for a condition on an encrypted variable or input field. */
  public static RefusedException condition(String name) {
    return refusal(
        "\""
            + name
            + "\" is encrypted and cannot be searched, or is a value in the payload store that is not declared searchable; put the value in a searchable header"
            + NARROW_SEARCH_HINT);
  }

  /** The error for a search that depends on a large value that cannot be downloaded. */
  public static RefusedException unreadable(PayloadException failure) {
    return refusal(failure.getMessage() + ". Repair the store, or narrow the search to other runs");
  }

  /** The error for a search that depends on an encrypted failure message. */
  public static RefusedException failureMessage() {
    return refusal(
        "failure messages are encrypted and cannot be searched; search by the exception's class name"
            + NARROW_SEARCH_HINT);
  }

  static RefusedException freeText() {
    return refusal(
        "no ID or header matches; other searchable values are encrypted and cannot be searched");
  }

  private static RefusedException refusal(String message) {
    return new RefusedException(RefusedException.Code.BAD_REQUEST, message);
  }
}

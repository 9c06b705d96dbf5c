package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a setting is invalid or unusable, such as a malformed address, an unknown peer, or a
 * port or directory that is in use.
 */
public final class ConfigurationException extends RaftoralException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public ConfigurationException(String message) {
    super(message);
  }

  /** Creates an exception with a cause, which may be null. */
  public ConfigurationException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}

package io.raftoral.workflow;

import org.jspecify.annotations.Nullable;

/**
 * A signal that is delivered atomically with a start; see {@link StartOptions#withSignal}.
 *
 * @param name the signal name
 * @param value the signal's value; a JSON string if {@code json} is true
 * @param json whether the value is already serialized as JSON
 */
public record StartSignal(String name, @Nullable Object value, boolean json) {
  /** Validates that the name is not empty and that a JSON value is a string. */
  public StartSignal {
    if (name.isEmpty()) {
      throw new ConfigurationException("the signal that is sent with a start needs a name");
    }
    if (json && !(value instanceof String)) {
      throw new ConfigurationException(
          "the value of signal " + name + " must be a JSON string, but is " + value);
    }
  }
}

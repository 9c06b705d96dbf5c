package io.raftoral.workflow.internal.spi;

import io.raftoral.workflow.ConfigurationException;

/** Validates the names of nodes, clusters, labels, workflow types and queries. */
public final class Names {
  private static final int MAX_LENGTH = 128;

  private Names() {}

  /**
   * Returns {@code name} if it consists of 1 to 128 ASCII letters, digits, dots, underscores and
   * dashes.
   *
   * @param what the kind of name, for error messages
   * @throws ConfigurationException if the name is invalid
   */
  public static String check(String what, String name) {
    if (name.isEmpty() || name.length() > MAX_LENGTH) {
      throw new ConfigurationException(
          what + " name must have 1 to " + MAX_LENGTH + " characters, but has " + name.length());
    }
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      boolean allowed =
          c >= 'a' && c <= 'z'
              || c >= 'A' && c <= 'Z'
              || c >= '0' && c <= '9'
              || c == '.'
              || c == '_'
              || c == '-';
      if (!allowed) {
        throw new ConfigurationException(
            what + " name \"" + name + "\": only letters, digits, '.', '_' and '-' are allowed");
      }
    }
    return name;
  }
}

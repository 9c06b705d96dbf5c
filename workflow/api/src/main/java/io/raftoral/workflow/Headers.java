package io.raftoral.workflow;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * Validates a run's {@linkplain StartOptions#withHeader headers}. Their number and size are
 * limited, because every run that inherits them stores a copy.
 */
final class Headers {
  private Headers() {}

  /**
   * Validates the headers and returns an unmodifiable copy, sorted by name.
   *
   * @throws ConfigurationException if they exceed a limit, a name is empty, or a name or value is
   *     not valid Unicode
   */
  static Map<String, String> checked(Map<String, String> headers) {
    if (headers.isEmpty()) {
      return Map.of();
    }
    if (headers.size() > StartOptions.MAX_HEADERS) {
      throw new ConfigurationException(
          "a run can have at most "
              + StartOptions.MAX_HEADERS
              + " headers, but has "
              + headers.size());
    }
    int bytes = 0;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      if (header.getKey().isEmpty()) {
        throw new ConfigurationException(
            "a header needs a name; its value is \"" + header.getValue() + "\"");
      }
      bytes +=
          utf8Length(header.getKey(), header.getKey())
              + utf8Length(header.getKey(), header.getValue());
    }
    if (bytes > StartOptions.MAX_HEADER_BYTES) {
      throw new ConfigurationException(
          "the headers of a run can have at most "
              + StartOptions.MAX_HEADER_BYTES
              + " bytes of UTF-8 in total, but "
              + headers.keySet()
              + " have "
              + bytes
              + "; move large values into the run's input");
    }
    return Collections.unmodifiableMap(new TreeMap<>(headers));
  }

  private static int utf8Length(String name, String text) {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw new ConfigurationException("header \"" + name + "\" contains an unpaired surrogate");
    }
    return text.getBytes(StandardCharsets.UTF_8).length;
  }
}

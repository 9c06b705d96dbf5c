package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class StartOptionsTest {
  @Test
  void headersAreSortedByNameAndSingleValued() {
    StartOptions options =
        StartOptions.DEFAULT.withHeader("b", "1").withHeader("a", "").withHeader("b", "2");
    assertThat(options.headers()).containsExactly(Map.entry("a", ""), Map.entry("b", "2"));
    assertThat(options).isEqualTo(StartOptions.DEFAULT.withHeaders(Map.of("a", "", "b", "2")));
  }

  @Test
  void headersAreLimitedInCountAndLength() {
    Map<String, String> maxHeaders = new TreeMap<>();
    for (int i = 0; i < StartOptions.MAX_HEADERS; i++) {
      maxHeaders.put("h" + i, "");
    }
    StartOptions atCountLimit = StartOptions.DEFAULT.withHeaders(maxHeaders);
    assertThatThrownBy(() -> atCountLimit.withHeader("one more", ""))
        .hasMessageContaining("at most 64 headers");

    String longestValue = "ü".repeat(StartOptions.MAX_HEADER_BYTES / 2 - 1);
    StartOptions atSizeLimit = StartOptions.DEFAULT.withHeader("ab", longestValue);
    assertThatThrownBy(() -> atSizeLimit.withHeader("c", ""))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("but [ab, c] have 16385; move large values into the run's input");
  }

  @Test
  void emptyHeaderNamesAndUnpairedSurrogatesAreRejected() {
    assertThatThrownBy(() -> StartOptions.DEFAULT.withHeader("", "x"))
        .hasMessageContaining("needs a name");
    assertThatThrownBy(() -> StartOptions.DEFAULT.withHeader("h", "\ud83d"))
        .hasMessageContaining("surrogate");
  }
}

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
    Map<String, String> many = new TreeMap<>();
    for (int i = 0; i < StartOptions.MAX_HEADERS; i++) {
      many.put("h" + i, "");
    }
    StartOptions full = StartOptions.DEFAULT.withHeaders(many);
    assertThatThrownBy(() -> full.withHeader("one more", ""))
        .hasMessageContaining("at most 64 headers");

    String most = "ü".repeat(StartOptions.MAX_HEADER_BYTES / 2 - 1);
    StartOptions full2 = StartOptions.DEFAULT.withHeader("ab", most);
    assertThatThrownBy(() -> full2.withHeader("c", ""))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("but [ab, c] have 16385; move large values into the run's input");
  }

  @Test
  void headersAreText() {
    assertThatThrownBy(() -> StartOptions.DEFAULT.withHeader("", "x"))
        .hasMessageContaining("needs a name");
    assertThatThrownBy(() -> StartOptions.DEFAULT.withHeader("h", "\ud83d"))
        .hasMessageContaining("surrogate");
  }
}

package io.raftoral.workflow.internal.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationsTest {
  @ParameterizedTest
  @CsvSource({
    "250ms, 250",
    "10 s, 10000",
    "2m, 120000",
    "1h30m, 5400000",
    "7d, 604800000",
    "2w, 1209600000",
    "1d12h, 129600000",
    "1w 1d 1h 1m 1s 1ms, 694861001",
    "1m30ms, 60030",
    "PT1.5S, 1500",
    "pt2m, 120000",
    "0s, 0"
  })
  void durationsHaveAUnit(String text, long millis) {
    assertThat(Durations.parse(text)).isEqualTo(Duration.ofMillis(millis));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "10",
        "",
        "soon",
        "-5s",
        "-5ms",
        "-2w",
        "P2W",
        "P2M",
        "1.5w",
        "1.5ms",
        "w",
        "P1M",
        "1h1d",
        "PT-5S",
        "9999999999d",
        "99999999999999999h"
      })
  void anInvalidDurationIsRejectedWithTheExpectedFormat(String text) {
    assertThatThrownBy(() -> Durations.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage(
            "\""
                + text
                + "\" is not a valid duration; write a number and a unit (500ms, 10s, 2m, 1h, 7d), or PT10S");
  }

  @Test
  void onlyAnUppercaseMIsRefusedAsAmbiguous() {
    assertThatThrownBy(() -> Durations.parse("3M")).hasMessageContaining("write 90d, or 3m");
    for (String text : new String[] {"3m", "PT3M", "1H3M", "3", "M", "0M"}) {
      assertThat(Durations.monthsProblem(text)).as(text).isNull();
    }
  }

  @Test
  void durationsSurviveFormattingAndParsing() {
    for (String text : new String[] {"1500ms", "90s", "90m", "2h"}) {
      assertThat(Durations.text(Durations.parse(text))).isEqualTo(text);
    }
  }
}

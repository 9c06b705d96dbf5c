package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Workflow values in the output of {@code --json}. */
class JsonOutputTest {
  private static String print(String payload) {
    return Json.text(Json.payload(payload));
  }

  @Test
  void everyNumberKeepsItsValue() {
    Random random = new Random(1);
    for (int i = 0; i < 500; i++) {
      BigDecimal number = new BigDecimal(new BigInteger(i % 100, random), i % 2 == 0 ? 18 : -i);
      assertThat(print("[" + number + "]").replaceAll("[\\[\\]]", ""))
          .satisfies(text -> assertThat(new BigDecimal(text)).isEqualByComparingTo(number));
    }
  }

  @Test
  void otherValuesKeepTheirReleasedForm() {
    assertThat(print("[12.50, 1.0E10, -0.0, 1.0E-4, 7]")).isEqualTo("[12.5,1.0E10,-0.0,1.0E-4,7]");
    assertThat(print("2 branches")).isEqualTo("\"2 branches\"");
    assertThat(print("2 3")).isEqualTo("\"2 3\"");
    assertThat(Json.payload("").isMissingNode()).isTrue();
  }
}

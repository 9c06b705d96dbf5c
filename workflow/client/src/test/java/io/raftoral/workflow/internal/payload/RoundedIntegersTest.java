package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RoundedIntegersTest {
  private static boolean isRounded(String input, String result) {
    return RoundedIntegers.occurIn(Payloads.bytes(result), Payloads.bytes(input));
  }

  @Test
  void detectsALongThatJavaScriptHasRounded() {
    assertThat(isRounded("9007199254740993", "{\"id\":9007199254740992}")).isTrue();
    assertThat(isRounded("[-1234567890123456789]", "-1234567890123456800")).isTrue();
  }

  @Test
  void ignoresIntegersThatWereKept() {
    assertThat(isRounded("9007199254740993", "[9007199254740993,9007199254740992]")).isFalse();
    assertThat(isRounded("[9007199254740993,9007199254740992]", "9007199254740992")).isFalse();
    assertThat(isRounded("9007199254740993", "this is not even JSON")).isFalse();
  }
}

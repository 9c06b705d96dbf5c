package io.raftoral.workflow.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TimersTest {

  @Test
  void whatComesAfterTheBoundIsOneValue() {
    Timers.TagValues values = new Timers.TagValues(2);
    assertThat(values.of("charge")).isEqualTo("charge");
    assertThat(values.of("ship")).isEqualTo("ship");
    assertThat(values.of("ship o-1")).isEqualTo("other");
    assertThat(values.of("ship o-2")).isEqualTo("other");
    assertThat(values.of("charge")).isEqualTo("charge");
  }
}

package io.raftoral.workflow.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TimersTest {

  @Test
  void tagValuesBeyondTheLimitAreGroupedAsOther() {
    LatencyTimers.TagValues values = new LatencyTimers.TagValues(2);
    assertThat(values.bounded("charge")).isEqualTo("charge");
    assertThat(values.bounded("ship")).isEqualTo("ship");
    assertThat(values.bounded("ship o-1")).isEqualTo("other");
    assertThat(values.bounded("ship o-2")).isEqualTo("other");
    assertThat(values.bounded("charge")).isEqualTo("charge");
  }
}

package io.raftoral.cli.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("quick")
class CountedTest {
  @Test
  void onlyACountOfOneIsSingular() {
    assertThat(Counted.of(0, "checkpoint")).isEqualTo("0 checkpoints");
    assertThat(Counted.of(1, "checkpoint")).isEqualTo("1 checkpoint");
    assertThat(Counted.of(2, "checkpoint")).isEqualTo("2 checkpoints");
  }
}

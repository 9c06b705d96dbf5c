package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class DurationArgumentTest {
  @Test
  void weeksAreAcceptedAndAnApparentMonthIsRefused() {
    DurationArgument argument = new DurationArgument();
    assertThat(argument.convert("2w")).hasDays(14);
    assertThat(argument.convert("1m")).hasMinutes(1);
    assertThatThrownBy(() -> argument.convert("1M")).hasMessageContaining("write 30d, or 1m");
    assertThatThrownBy(() -> Times.argument("--from", "2M")).hasMessageContaining("2M");
    assertThatThrownBy(() -> new PutQueueCommand.RateArgument().convert("5/3M"))
        .hasMessageContaining("3M");
  }
}

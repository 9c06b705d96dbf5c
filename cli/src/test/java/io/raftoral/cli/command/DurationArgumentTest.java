package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class DurationArgumentTest {
  @Test
  void weeksAreAcceptedAndAnApparentMonthWarns() {
    PrintStream original = System.err;
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    System.setErr(new PrintStream(errors, true, StandardCharsets.UTF_8));
    try {
      DurationArgument argument = new DurationArgument();
      assertThat(argument.convert("2w")).hasDays(14);
      assertThat(argument.convert("1M")).isEqualTo(argument.convert("1m")).hasMinutes(1);
      assertThat(Times.argument("--from", "2M")).isBefore(Instant.now());
      assertThat(new PutQueueCommand.RateArgument().convert("5/3M").period()).hasMinutes(3);
    } finally {
      System.setErr(original);
    }

    assertThat(errors.toString(StandardCharsets.UTF_8))
        .containsOnlyOnce("warning: 1M means minutes, not months: write 30d")
        .contains("warning: 2M", "warning: 3M");
  }
}

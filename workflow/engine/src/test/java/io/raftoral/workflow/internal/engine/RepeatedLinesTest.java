package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.runtime.RepeatedLines;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

class RepeatedLinesTest {
  private final SteppedRuntime runtime = new SteppedRuntime();
  private final RepeatedLines lines = new RepeatedLines(runtime);
  private final Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
  private final Logger log = new SubstituteLogger("test", events, false);

  private long admitted(int count, IntFunction<String> subject) {
    return IntStream.range(0, count).filter(i -> lines.admit(log, subject.apply(i))).count();
  }

  private void passAMinute() {
    runtime.pass(60_000);
    var _ = runtime.runUntilIdle();
  }

  @Test
  void tenLinesOfASubjectAreLoggedEachMinuteAndTheRestAreCounted() {
    assertThat(admitted(1_000, _ -> "charge")).isEqualTo(10);
    assertThat(admitted(10, _ -> "mail")).isEqualTo(10);

    passAMinute();
    assertThat(events)
        .singleElement()
        .satisfies(event -> assertThat(event.getArguments()).containsExactly(990L, "charge"));
    assertThat(admitted(11, _ -> "charge")).isEqualTo(10);
  }

  @Test
  void occasionalLinesAreNeverOmitted() {
    for (int minute = 0; minute < 5; minute++) {
      assertThat(admitted(10, _ -> "charge")).isEqualTo(10);
      passAMinute();
    }
    assertThat(events).isEmpty();
  }

  @Test
  void subjectsThatAreComputedForEachCallAreBoundedToo() {
    assertThat(admitted(10_000, i -> "step-" + i)).isLessThan(300);
  }
}

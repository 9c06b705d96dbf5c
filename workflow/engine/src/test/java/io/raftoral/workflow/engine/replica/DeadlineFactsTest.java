package io.raftoral.workflow.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeadlineFactsTest {
  private static final long DEADLINE_MS = 1_000;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # now, delayed until, facts, new delay, phase
          999,     0,    blocked,          0,       NOT_DUE
          1000,    0,    -,                0,       DUE
          1000,    0,    queued,           0,       QUEUED
          1000,    0,    recorded queued,  0,       COMPENSATING
          1000,    0,    format1,          0,       EXPIRED
          1000,    0,    format1 blocked,  1000,    EXPIRED
          1000,    0,    blocked,          1000,    BLOCKED
          1000,    0,    blocked empty,    0,       DUE
          61000,   0,    -,                0,       DUE
          61001,   0,    -,                61001,   DUE
          3600999, 0,    recorded,         0,       COMPENSATING
          3601000, 0,    recorded,         0,       EXPIRED
          3601000, 0,    blocked empty,    0,       EXPIRED
          3601000, 0,    recorded keyless, 3601000, COMPENSATING
          3661000, 0,    recorded,         0,       EXPIRED
          3661001, 0,    recorded,         3661001, COMPENSATING
          3604999, 5000, recorded,         5000,    COMPENSATING
          3605000, 5000, recorded,         5000,    EXPIRED
          """)
  void theFactsDetermineThePhase(
      long nowMs, long previousMs, String flags, long delayedUntilMs, DeadlineFacts.Phase phase) {
    var facts =
        new DeadlineFacts(
            nowMs,
            DEADLINE_MS,
            DEADLINE_MS,
            !flags.contains("format1"),
            !flags.contains("empty"),
            flags.contains("recorded"),
            flags.contains("blocked"),
            flags.contains("blocked") || flags.contains("keyless"),
            flags.contains("queued"));

    assertThat(facts.delayedUntilMs(previousMs)).isEqualTo(delayedUntilMs);
    assertThat(facts.phase(delayedUntilMs)).isEqualTo(phase);
  }
}

package io.raftoral.workflow.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeadlineFactsTest {
  private static final long DEADLINE_MS = 1_000;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # now, delayed until, facts, phase
          999,     0,    blocked,         NOT_DUE
          1000,    0,    -,               DUE
          1000,    0,    queued,          QUEUED
          1000,    0,    recorded queued, COMPENSATING
          1000,    0,    format1,         EXPIRED
          1000,    0,    format1 blocked, EXPIRED
          1000,    0,    blocked,         BLOCKED
          1000,    0,    blocked empty,   DUE
          3600999, 0,    recorded,        COMPENSATING
          3601000, 0,    recorded,        EXPIRED
          3601000, 0,    blocked,         BLOCKED
          3601000, 0,    blocked empty,   EXPIRED
          3604999, 5000, recorded,        COMPENSATING
          3605000, 5000, recorded,        EXPIRED
          3601000, 0,    new,             DUE
          3601000, 0,    new recorded,    COMPENSATING
          3601000, 0,    new blocked,     BLOCKED
          3601000, 0,    new blocked empty, EXPIRED
          """)
  void theFactsDetermineThePhase(
      long nowMs, long delayedUntilMs, String flags, DeadlineFacts.Phase phase) {
    var facts =
        new DeadlineFacts(
            nowMs,
            DEADLINE_MS,
            DEADLINE_MS,
            !flags.contains("format1"),
            !flags.contains("new"),
            !flags.contains("empty"),
            flags.contains("recorded"),
            flags.contains("blocked"),
            delayedUntilMs,
            flags.contains("queued"));

    assertThat(facts.phase()).isEqualTo(phase);
  }
}

package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how a run's current activity is described, and when it counts as stuck. */
class RunActivityTest {
  private static final Instant NINE_AM = Instant.parse("2026-12-20T09:00:00.123Z");
  private static final Instant TEN_AM = Instant.parse("2026-12-20T10:00:00Z");

  private static RunActivity waiting(String kind, String name, @Nullable Instant until) {
    return new RunActivity("", kind, name, 0, NINE_AM, until, "n2", null, "", null, null);
  }

  @Test
  void theTextShowsActivityLocationStartTimeAndLastError() {
    assertThat(
            new RunActivity(
                    "4.1.",
                    "effect",
                    "charge",
                    3,
                    TEN_AM,
                    TEN_AM.plusSeconds(30),
                    "n2",
                    NINE_AM,
                    "IOException: no",
                    null,
                    null)
                .text())
        .isEqualTo(
            "branch 4.1. runs effect charge, attempt 3 on n2, since 2026-12-20T10:00:00Z, deadline 2026-12-20T10:00:30Z, "
                + "failing since 2026-12-20T09:00:00Z with IOException: no");
    assertThat(
            new RunActivity(
                    "",
                    "retry",
                    "charge",
                    4,
                    NINE_AM,
                    TEN_AM,
                    "n2",
                    NINE_AM,
                    "IOException: no",
                    null,
                    null)
                .text())
        .isEqualTo(
            "retries effect charge at 2026-12-20T10:00:00Z, attempt 4, since 2026-12-20T09:00:00Z, "
                + "failing since 2026-12-20T09:00:00Z with IOException: no");
    assertThat(waiting("signal", "approve", TEN_AM).text())
        .isEqualTo(
            "waits for signal approve, since 2026-12-20T09:00:00Z, deadline 2026-12-20T10:00:00Z");
    assertThat(waiting("timer", "", TEN_AM).text())
        .isEqualTo("waits until 2026-12-20T10:00:00Z, since 2026-12-20T09:00:00Z");
  }

  @Test
  void waitsForChildrenAndUnknownActivityKindsAreNotStuck() {
    assertThat(waiting("child", "c", null).stuckSince()).isNull();
    assertThat(waiting("lease", "c", null).isStuckFor(Duration.ZERO, TEN_AM)).isFalse();
    assertThat(waiting("lease", "c", null).brief()).isEqualTo("lease c");
    assertThat(waiting("code", "", null).isStuckFor(Duration.ofMinutes(59), TEN_AM)).isTrue();
    assertThat(waiting("code", "", null).isStuckFor(Duration.ofMinutes(60), TEN_AM)).isFalse();
  }

  @Test
  void theLongestStuckBranchRepresentsTheRun() {
    RunActivity late =
        new RunActivity("1.0.", "effect", "late", 1, TEN_AM, null, "n2", null, "", null, null);
    RunActivity early =
        new RunActivity("1.1.", "effect", "early", 1, NINE_AM, null, "n2", null, "", null, null);
    RunActivity join = waiting("branches", "", null);
    assertThat(RunActivity.foremost(List.of(join, late, early))).contains(early);
    assertThat(RunActivity.foremost(List.of(join, waiting("signal", "go", null))))
        .contains(waiting("signal", "go", null));
    assertThat(RunActivity.foremost(List.of())).isEmpty();
  }

  @Test
  void theTextIncludesReportedProgress() {
    RunActivity copies =
        new RunActivity("", "effect", "copy", 1, NINE_AM, null, "n2", null, "", TEN_AM, null)
            .withReported("[7]");
    assertThat(copies.text()).endsWith(": [7]");
  }
}

package io.raftoral.workflow.internal.restart;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.ClientProto.RestartFacts;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.internal.support.HistoryFacts;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the choice of the journal position from which a run is restarted. */
class RestartPointTest {
  private static final String DECLINED = "shop.Declined: card ends with 4242";

  private long position;

  private HistoryEntry entry(String kind, String name, String value) {
    return entry("", ++position, kind, name, value);
  }

  private static HistoryEntry entry(
      String branch, long position, String kind, String name, String value) {
    return new HistoryEntry(branch, position, Instant.EPOCH, kind, name, value, 1, "", "");
  }

  private static long of(HistoryEntry... journal) {
    return RestartPoint.of(Arrays.stream(journal));
  }

  @Test
  void theRestartPointPrecedesAllAttemptsOfTheFailedEffect() {
    assertThat(
            of(
                entry("assign", "cents", "5"),
                entry("effect", "charge", DECLINED),
                entry("timer-set", "", ""),
                entry("timer-fired", "", ""),
                entry("effect", "charge", DECLINED),
                entry("failed", "", DECLINED)))
        .isEqualTo(1);
  }

  @Test
  void compensationsAfterTheFailedEffectAreNotKept() {
    assertThat(
            of(
                entry("effect", "reserve", "\"R-1\""),
                entry("effect", "charge", DECLINED),
                entry("effect", "release", "true"),
                entry("failed", "", DECLINED)))
        .isEqualTo(1);
  }

  @Test
  void anEffectThatSucceededOnRetryDoesNotCountAsFailed() {
    assertThat(
            of(
                entry("effect", "charge", DECLINED),
                entry("effect", "charge", "\"P-1\""),
                entry("assign", "status", "\"paid\""),
                entry("failed", "", "shop.Defect: of the code")))
        .isEqualTo(3);
  }

  @Test
  void aFailureOnABranchRestartsBeforeTheFork() {
    assertThat(
            of(
                entry("assign", "cents", "5"),
                entry("fork-all", "", "2"),
                entry("join", "", ""),
                entry("failed", "", DECLINED),
                entry("2.0.", 1, "effect", "hotel", "1"),
                entry("2.1.", 1, "effect", "flight", DECLINED)))
        .isEqualTo(1);
  }

  @Test
  void aRecordedResultOverridesTheDisplayText() {
    RestartFacts value =
        RestartFacts.newBuilder().setResult(RestartFacts.Result.RESULT_VALUE).build();

    assertThat(HistoryFacts.isSuccess(HistoryFacts.of("1", "(hidden)", Map.of("1", value))))
        .isTrue();
    assertThat(HistoryFacts.isSuccess(HistoryFacts.of("1", "(hidden)", Map.of()))).isFalse();
  }

  @Test
  void aTimeoutIsReadFromTheTextOnlyIfTheNodeHasNotDecided() {
    String text = "java.lang.IllegalStateException: SocketTimeoutException";
    RestartFacts.Builder facts = RestartFacts.newBuilder();

    assertThat(HistoryFacts.of("1", text, Map.of()).getTimedOut()).isTrue();
    assertThat(
            HistoryFacts.of("1", text, Map.of("1", facts.setTimedOut(false).build())).getTimedOut())
        .isFalse();
    assertThat(
            HistoryFacts.of("1", "x", Map.of("1", facts.setTimedOut(true).build())).getTimedOut())
        .isTrue();
  }

  @Test
  void anOpenRunKeepsItsWholeJournal() {
    assertThat(of(entry("assign", "cents", "5"), entry("effect", "charge", "null"))).isEqualTo(2);
    assertThat(of()).isZero();
  }

  @Test
  void aFailureThatAnUpdateReturnedDoesNotCount() {
    assertThat(
            of(
                entry("", 1, "update", "pay", "5"),
                entry("1.0.", 2, "effect", "charge", DECLINED),
                entry("1.0.", 3, "answer", "", DECLINED),
                entry("", 4, "assign", "status", "1"),
                entry("", 5, "failed", "", "shop.Defect: of the code")))
        .isEqualTo(4);
  }
}

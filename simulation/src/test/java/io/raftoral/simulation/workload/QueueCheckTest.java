package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.EffectLedger.Call;
import io.raftoral.simulation.workload.QueueCheck.Entry;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectProgress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class QueueCheckTest {
  private static final List<Entry> THREE =
      List.of(new Entry("q1", 11, "a", 5), new Entry("q2", 12, "a", 5), new Entry("q3", 13, "", 5));

  private static List<Call> at(long... ms) {
    EffectContext effect =
        new EffectContext("q", "e", 1, "k", "k", 1, "n1", EffectProgress.NONE, "t", Map.of());
    return LongStream.of(ms)
        .mapToObj(
            each -> new Call(effect, 1, 1, new EffectLedger.Place("", 1), 0, each * 1_000_000, 0))
        .toList();
  }

  private static @Nullable String check(
      int running, long limitLiftedMs, Map<String, List<Call>> calls) {
    return QueueCheck.check(
        THREE, running, limitLiftedMs * 1_000_000, id -> Objects.requireNonNull(calls.get(id)));
  }

  @Test
  void sequentialRunsAreAccepted() {
    assertThat(check(1, 99, Map.of("q1", at(1, 5), "q2", at(6), "q3", at(7, 9)))).isNull();
    assertThat(check(2, 99, Map.of("q1", at(1, 5), "q2", at(6), "q3", at(2, 9)))).isNull();
    assertThat(check(2, 99, Map.of("q1", at(), "q2", at(6), "q3", at(2, 9))))
        .as("one without effects")
        .isNull();
  }

  @Test
  void exceedingTheConcurrencyLimitIsDetected() {
    assertThat(check(1, 99, Map.of("q1", at(1, 5), "q2", at(6), "q3", at(2, 3))))
        .startsWith("1 may run concurrently, but these overlapped");
    assertThat(check(1, 1, Map.of("q1", at(1, 5), "q2", at(6), "q3", at(2, 3))))
        .as("after the limit is lifted")
        .isNull();
  }

  @Test
  void aRunOfAnotherPriorityMayOvertakeButNotOverlapRunsOfItsKey() {
    List<Entry> two = List.of(new Entry("q1", 11, "a", 5), new Entry("q2", 12, "a", 1));
    assertThat(QueueCheck.check(two, 3, 0, id -> id.equals("q1") ? at(6, 7) : at(1, 2))).isNull();
    assertThat(QueueCheck.check(two, 3, 0, id -> id.equals("q1") ? at(6, 7) : at(1, 9)))
        .contains("of the same key");
  }

  @Test
  void reorderedOrOverlappingRunsOfOneKeyAreDetected() {
    assertThat(check(3, 99, Map.of("q1", at(6, 7), "q2", at(1, 2), "q3", at(20))))
        .contains("of the same key");
    assertThat(check(3, 0, Map.of("q1", at(1, 7), "q2", at(5, 9), "q3", at(20))))
        .contains("of the same key");
  }
}

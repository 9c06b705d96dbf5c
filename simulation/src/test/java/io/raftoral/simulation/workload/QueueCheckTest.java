package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.EffectLedger.Call;
import io.raftoral.simulation.workload.QueueCheck.Entry;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class QueueCheckTest {
  private static final List<Entry> ENTRIES =
      List.of(new Entry("q1", 11, "a", 5), new Entry("q2", 12, "a", 5), new Entry("q3", 13, "", 5));

  private static List<Call> callsAt(long... ms) {
    EffectContext effect =
        new EffectContext(
            "q",
            "e",
            1,
            "k",
            "k",
            1,
            "n1",
            EffectProgress.NONE,
            "t",
            Map.of(),
            true,
            EffectCounts.NONE);
    return LongStream.of(ms)
        .mapToObj(
            each -> new Call(effect, 1, 1, new EffectLedger.Place("", 1), 0, each * 1_000_000, 0))
        .toList();
  }

  private static @Nullable String check(
      int concurrencyLimit, long limitLiftedMs, Map<String, List<Call>> calls) {
    return QueueCheck.check(
        ENTRIES,
        concurrencyLimit,
        limitLiftedMs * 1_000_000,
        id -> Objects.requireNonNull(calls.get(id)));
  }

  @Test
  void sequentialRunsAreAccepted() {
    assertThat(check(1, 99, Map.of("q1", callsAt(1, 5), "q2", callsAt(6), "q3", callsAt(7, 9))))
        .isNull();
    assertThat(check(2, 99, Map.of("q1", callsAt(1, 5), "q2", callsAt(6), "q3", callsAt(2, 9))))
        .isNull();
    assertThat(check(2, 99, Map.of("q1", callsAt(), "q2", callsAt(6), "q3", callsAt(2, 9))))
        .as("a run without side effects is ignored")
        .isNull();
  }

  @Test
  void exceedingTheConcurrencyLimitIsDetected() {
    assertThat(check(1, 99, Map.of("q1", callsAt(1, 5), "q2", callsAt(6), "q3", callsAt(2, 3))))
        .startsWith("1 may run concurrently, but these overlapped");
    assertThat(check(1, 1, Map.of("q1", callsAt(1, 5), "q2", callsAt(6), "q3", callsAt(2, 3))))
        .as("after the limit is lifted")
        .isNull();
  }

  @Test
  void aRunOfAnotherPriorityMayOvertakeButNotOverlapRunsOfItsKey() {
    List<Entry> entries = List.of(new Entry("q1", 11, "a", 5), new Entry("q2", 12, "a", 1));
    assertThat(
            QueueCheck.check(entries, 3, 0, id -> id.equals("q1") ? callsAt(6, 7) : callsAt(1, 2)))
        .isNull();
    assertThat(
            QueueCheck.check(entries, 3, 0, id -> id.equals("q1") ? callsAt(6, 7) : callsAt(1, 9)))
        .contains("of the same key");
  }

  @Test
  void reorderedOrOverlappingRunsOfOneKeyAreDetected() {
    assertThat(check(3, 99, Map.of("q1", callsAt(6, 7), "q2", callsAt(1, 2), "q3", callsAt(20))))
        .contains("of the same key");
    assertThat(check(3, 0, Map.of("q1", callsAt(1, 7), "q2", callsAt(5, 9), "q3", callsAt(20))))
        .contains("of the same key");
  }
}

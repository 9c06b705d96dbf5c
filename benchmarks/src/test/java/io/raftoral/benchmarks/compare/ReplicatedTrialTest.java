package io.raftoral.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.benchmarks.cluster.ServiceCluster.Ending;
import io.raftoral.benchmarks.load.Await;
import io.raftoral.benchmarks.load.InjectedDelay;
import io.raftoral.benchmarks.load.OpenLoop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ReplicatedTrialTest {
  @Test
  void retriesAnOrderOnTheNextNodeWithTheSameNumber() {
    List<String> attempts = new CopyOnWriteArrayList<>();
    ReplicatedTrial trial =
        trial((node, number) -> {
          attempts.add(number + " on " + node);
          return switch (node) {
            case 2 -> throw new IllegalStateException("connection refused");
            case 3 -> Ending.UNANSWERED;
            default -> Ending.OK;
          };
        });

    assertThat(trial.order().join()).isEqualTo(Ending.OK);
    assertThat(attempts).containsExactly("1 on 2", "1 on 3", "1 on 1");
  }

  @Test
  void wrongResultFailsBothLoops() {
    ReplicatedTrial trial = trial((_, _) -> Ending.WRONG);

    assertThatThrownBy(() -> trial.run(1, 0, 60)).hasMessageContaining("WRONG");
    assertThatThrownBy(() -> window(trial)).hasMessageContaining("wrong result");
  }

  @Test
  void countsAnOrderThatFailedBeforeTheWindow() throws Exception {
    assertThat(window(trial((_, number) -> number == 1 ? Ending.FAILED : Ending.OK)).failed())
        .isOne();
  }

  @Test
  void reportShowsMediansRangesAndTheWorstCounts() {
    ReplicatedReport report = new ReplicatedReport();
    for (int p99 : List.of(70, 900, 50)) {
      String line = new PhaseResult("healthy", 20, 30, p99, p99 + 1, 5, 0, p99 / 100, 2, 3).line();
      report.add(ReplicatedReport.parse(ReplicatedTrial.SYSTEMS.getLast(), line).orElseThrow());
    }

    assertThat(report.table().getLast())
        .isEqualToNormalizingWhitespace("healthy DBOS 20 (20–20) 30 (30–30) 70 (50–900) 901 9 2 3");
  }

  private static PhaseResult window(ReplicatedTrial trial) throws Exception {
    try (OpenLoop<Ending> load = new OpenLoop<>(1_000, trial::order)) {
      ReplicatedTrial.Fault awaitOrder =
          () -> {
            long nowNanos = System.nanoTime();
            Await.until("an order", () -> !load.samples(nowNanos, Long.MAX_VALUE).isEmpty());
          };
      awaitOrder.inject();
      return trial.window("healthy", load, Duration.ofMillis(10), awaitOrder);
    }
  }

  private static ReplicatedTrial trial(BiFunction<Integer, Long, Ending> orders) {
    return new ReplicatedTrial(new Scripted(orders, 1, true, ""));
  }

  private record Scripted(
      BiFunction<Integer, Long, Ending> orders, int leader, boolean healthy, String status)
      implements ReplicatedSystem {
    @Override
    public Ending order(int node, long number) {
      return orders.apply(node, number);
    }

    @Override
    public InjectedDelay disk(int node) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void kill(int node) {}

    @Override
    public void close() {}
  }
}

package io.raftoral.cli.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the timing of node kills with a manually advanced clock. */
class SaleKillsTest {
  private static final long SECOND = 1_000_000_000;

  private final List<Long> killedAtSeconds = new ArrayList<>();

  /** Simulates a sale with a kill every ten seconds, and the given downtime after each kill. */
  private SaleKills sale(long durationSeconds, long... downSeconds)
      throws IOException, InterruptedException {
    return SaleKills.killPeriodically(
        Duration.ofSeconds(10),
        new SaleKills.Environment() {
          private long nowNanos;

          @Override
          public long nowNanos() {
            return nowNanos;
          }

          @Override
          public boolean awaitWhileRunning(long nanos) {
            nowNanos = Math.max(nowNanos, nanos);
            return nowNanos < durationSeconds * SECOND;
          }

          @Override
          public void killAndRestart() {
            killedAtSeconds.add(nowNanos / SECOND);
            nowNanos += downSeconds[killedAtSeconds.size() - 1] * SECOND;
          }
        });
  }

  @Test
  void aNodesDowntimeDoesNotDelayTheNextKill() throws Exception {
    assertThat(sale(45, 3, 9, 10, 4)).isEqualTo(new SaleKills(4, 0, 10_000, 10_000));
    assertThat(killedAtSeconds).containsExactly(10L, 20L, 30L, 40L);
  }

  @Test
  void aKillWaitsForTheNodeThatIsStillDownAndIsCountedAsLate() throws Exception {
    assertThat(sale(50, 3, 16, 3, 30)).isEqualTo(new SaleKills(4, 1, 12_000, 16_000));
    assertThat(killedAtSeconds).containsExactly(10L, 20L, 36L, 46L);
  }

  @Test
  void aSaleThatEndsWithinTheFirstIntervalHasNoKills() throws Exception {
    assertThat(sale(9)).isEqualTo(new SaleKills(0, 0, 0, 0));
  }
}

package io.raftoral.workflow.internal.engine.owners;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.internal.engine.owners.EffectStats.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/** Two nodes each start five first attempts of one effect per second, and exchange reports. */
class EffectStatsTest {
  private static final String EFFECT = "Order.charge";

  private long nowMs;
  private final EffectStats local = new EffectStats(1, () -> nowMs * 1_000_000);
  private final EffectStats peer = new EffectStats(2, () -> nowMs * 1_000_000);
  private LongSupplier runs = () -> nowMs;

  /** Returns whether the local node was ever blamed. */
  private boolean run(int seconds, Consumer<Attempt> here, Consumer<Attempt> there) {
    boolean blamed = false;
    for (int i = 0; i < 5 * seconds; i++) {
      nowMs += 200;
      here.accept(local.begin(EFFECT, runs.getAsLong(), true));
      there.accept(peer.begin(EFFECT, -nowMs, true));
      local.onPeerReports(2, peer.reports());
      blamed |= local.failingOnlyHere() != null;
    }
    return blamed;
  }

  @Test
  void failuresOnOneNodeAreFoundAfterFiveSecondsAndEndWithASuccess() {
    assertThat(run(5, Attempt::failed, Attempt::succeeded)).isFalse();
    assertThat(run(1, Attempt::failed, Attempt::succeeded)).isTrue();
    assertThat(local.failingOnlyHere()).isEqualTo(EFFECT);
    assertThat(run(1, Attempt::succeeded, Attempt::succeeded)).isFalse();
  }

  @Test
  void hangingAttemptsCountBeforeTheyEnd() {
    assertThat(run(6, _ -> {}, Attempt::succeeded)).isTrue();
  }

  @Test
  void anOutageForAllBlamesOnlyANodeThatDoesNotRecover() {
    assertThat(run(10, Attempt::succeeded, Attempt::succeeded)).isFalse();
    assertThat(run(60, _ -> {}, _ -> {})).isFalse();
    assertThat(run(600, Attempt::failed, Attempt::failed)).isFalse();
    assertThat(run(11, Attempt::failed, Attempt::succeeded)).isTrue();
  }

  @Test
  void unreliablePeersProveNothing() {
    Consumer<Attempt> mostlySucceeds =
        attempt -> {
          if (nowMs % 1_000 == 0) {
            attempt.failed();
          } else {
            attempt.succeeded();
          }
        };
    assertThat(run(60, Attempt::failed, mostlySucceeds)).isFalse();
  }

  @Test
  void idlePeersProveNothing() {
    assertThat(run(60, Attempt::failed, Attempt::ignore)).isFalse();
  }

  @Test
  void aFewPoisonRunsBlameNoNode() {
    runs = () -> nowMs % 800;
    assertThat(run(60, Attempt::failed, Attempt::succeeded)).isFalse();
  }

  @Test
  void ignoredFailuresBlameNoNode() {
    assertThat(run(60, Attempt::ignore, Attempt::succeeded)).isFalse();
  }

  @Test
  void anEffectThatIsSlowEverywhereIsNotOverdue() {
    assertThat(run(120, succeedsAfterSeconds(20), succeedsAfterSeconds(8))).isFalse();
  }

  private static Consumer<Attempt> succeedsAfterSeconds(int seconds) {
    List<Attempt> running = new ArrayList<>();
    return attempt -> {
      running.add(attempt);
      if (running.size() > 5 * seconds) {
        running.removeFirst().succeeded();
      }
    };
  }

  @Test
  void computedNamesDoNotHideAFailingEffect() {
    for (int i = 0; i < 1_000; i++) {
      local.begin("e" + i, i, true).succeeded();
    }
    assertThat(run(6, Attempt::failed, Attempt::succeeded)).isTrue();
  }

  @Test
  void reportsAreBoundedAndExpire() {
    for (int i = 0; i < 1_000; i++) {
      local.begin("e" + i, i, true).failed();
    }
    assertThat(local.reports()).hasSize(EffectStats.MAX_EFFECTS);
    assertThat(local.lastAttemptFailed(1, "e999")).isTrue();
    nowMs += 60_000;
    assertThat(local.reports()).isEmpty();
    assertThat(local.lastAttemptFailed(1, "e999")).isFalse();
  }
}

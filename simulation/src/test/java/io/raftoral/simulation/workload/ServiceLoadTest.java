package io.raftoral.simulation.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.workload.EffectLedger.Call;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.QueueLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ServiceLoadTest {
  private final List<String> violations = new ArrayList<>();
  private final ServiceLoad service =
      new ServiceLoad((invariant, node, expected, actual) -> violations.add(expected));
  private long runs;

  private Call call(String id, long ms) {
    EffectContext effect =
        new EffectContext(
            id,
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
    Call call = new Call(effect, 1, ++runs, new EffectLedger.Place("", 1), 0, ms * 1_000_000, 0);
    service.begins(call);
    return call;
  }

  @Test
  void anAbandonedCallCountsWhileItsPermitIsRetained() {
    service.limits(QueueLimits.atMost(1).withKeptFor(Duration.ofSeconds(5)));
    service.onDisconnect(call("q1", 0), 3_000_000_000L);
    service.onDisconnect(call("q2", 5_000), 5_000_000_000L);
    assertThat(violations).isEmpty();
    call("q3", 9_000);
    assertThat(violations).containsExactly("1 effects at a time");
  }

  @Test
  void onlyEffectsWithKeysAreLimitedByKey() {
    service.limits(QueueLimits.NONE.withRunningPerKey(1));
    List.of("q1", "q2", "qk3").forEach(id -> call(id, 0));
    assertThat(violations).isEmpty();
    call("qk4", 0);
    assertThat(violations).containsExactly("1 effects of a key at a time");
  }

  @Test
  void theRateCheckAllowsTheBurstPlusAllPermitHolders() {
    service.limits(QueueLimits.atMost(2).withRate(1, Duration.ofSeconds(1)).withBurst(1));
    List.of(0, 0, 0, 1_000).forEach(ms -> service.ends(call("q1", ms)));
    assertThat(violations).isEmpty();
    call("q1", 1_500);
    assertThat(violations).singleElement().asString().contains("the rate");
  }
}

package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The order of timers and messages that are due at the same time. */
class DueEventsTest {
  @Test
  void aTimerTakesTheMessageForWhichAnEarlierTimerWaits() {
    RacingCluster cluster =
        RacingCluster.running(
            WorkflowType.<String, String>of(
                "w",
                1,
                String.class,
                String.class,
                (context, _) -> {
                  List<String> events = new ArrayList<>();
                  context.onSignal("add", String.class, events::add);
                  context.onSignal(
                      "remind",
                      String.class,
                      _ -> {
                        context.sleep(SECOND);
                        events.add("reminder");
                      });
                  context.sleep(SECOND.multipliedBy(2));
                  return String.join(" ", events);
                }));
    cluster.signal("remind", "");
    cluster.proposeSignal("add", "a");
    cluster.commitOnce();
    // The main code finds its timer due before "b" arrives, and the handler only afterwards.
    cluster.proposeSignal("add", "b");
    cluster.runAhead(2_000);

    cluster.assertResult("a b reminder");
    assertThat(cluster.warningKinds()).isEmpty();
  }
}

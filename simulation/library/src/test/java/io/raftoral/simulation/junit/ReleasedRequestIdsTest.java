package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.base.OldRules;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A program of release 0.7.0 that stricter deduplication or narrower handles would break. */
class ReleasedRequestIdsTest {
  private static final WorkflowType<String, String> LOOP =
      WorkflowType.<String, String>of(
              "loop",
              1,
              String.class,
              String.class,
              (context, before) -> {
                String all = before + context.<String>receive("add", String.class);
                return all.length() < 5 ? context.<String>continueAsNew(all) : all;
              })
          .withOldRules(OldRules.EDITION_2);

  @Test
  void anotherSignalUnderAKnownRequestIdIsAcknowledgedAndReported() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(LOOP).open()) {
      RaftoralClient client = cluster.client();
      StartOptions once = StartOptions.DEFAULT.withRequestId("start");
      long run = client.start(LOOP, "w", "", once.withSignal("later", "a")).startedRun();
      client.start(LOOP, "w", "", once.withSignal("later", "a"));
      client.start(LOOP, "w", "", once);
      assertThat(client.warnings("w", run)).isEmpty();

      client.start(LOOP, "w", "", once.withSignal("later", "b"));
      client.start(LOOP, "w", "", once.withSignal("add", "a"));

      assertThat(client.warnings("w", run))
          .hasSize(2)
          .allMatch(
              warning ->
                  warning.kind().equals(RunWarning.UNHANDLED_MESSAGE)
                      && warning.message().contains("\"start\""));
    }
  }

  @Test
  void aLoopReusesARequestIdAndItsHandleOutlivesTheFirstRun() {
    try (VirtualCluster cluster = VirtualCluster.of(1).register(LOOP).open()) {
      RaftoralClient client = cluster.client();
      StartOptions once = StartOptions.DEFAULT.withRequestId("start");
      WorkflowHandle<String> run = client.start(LOOP, "w", "", once.withSignal("add", "a"));
      client.start(LOOP, "w", "", once.withSignal("add", "built again"));
      run.signal("add", "monday", "b");
      cluster.advance(Duration.ofHours(1));
      run.signal("add", "tuesday", "c");
      cluster.advance(Duration.ofHours(1));
      run.signal("add", "wednesday", "d");
      cluster.advance(Duration.ofHours(1));
      client.delete("w", run.startedRun());
      client.restart("w", 0);
      run.signal("add", "monday", "e");

      assertThat(run.result()).isEqualTo("abcde");
    }
  }
}

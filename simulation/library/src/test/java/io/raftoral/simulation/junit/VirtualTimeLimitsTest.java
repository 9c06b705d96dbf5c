package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class VirtualTimeLimitsTest {
  @DistributedWorkflow
  public static class Sleeper {
    public String run() {
      Workflow.sleep(Duration.ofDays(1));
      return Workflow.now().toString();
    }
  }

  @DistributedWorkflow
  public static class Caller {
    private final Runnable service;

    public Caller(Runnable service) {
      this.service = service;
    }

    public void run() {
      call();
    }

    @SideEffect(timeout = "10s")
    void call() {
      service.run();
    }
  }

  @Test
  void aTestChoosesItsStartDate() {
    for (String day : List.of("1999-12-30", "2048-02-28")) {
      Instant start = Instant.parse(day + "T00:00:00Z");
      VirtualCluster.of(3)
          .register(Sleeper.class)
          .startingAt(start)
          .run(cluster ->
              assertThat(Instant.parse(cluster.start(Sleeper::run, "run").result()))
                  .isBetween(start.plusSeconds(86_400), start.plusSeconds(86_410)));
    }
    VirtualCluster.of(1)
        .run(cluster -> assertThat(cluster.now().toString()).startsWith("2026-01-01"));
  }

  @Test
  void aWaitEndsAtItsTimeoutWithoutAQuorum() {
    VirtualCluster.of(3)
        .register(Sleeper.class)
        .run(cluster -> {
          var run = cluster.start(Sleeper::run, "run");
          cluster.nodes().forEach(cluster::kill);
          Instant before = cluster.now();
          assertThatThrownBy(() -> run.result(Duration.ofSeconds(5)))
              .isInstanceOf(StillRunningException.class);
          assertThat(cluster.now()).isBetween(before.plusSeconds(5), before.plusSeconds(6));
        });
  }

  @Test
  void aWaitWithATimeoutIncludesLateCalls() {
    Queue<Integer> seconds = new ArrayDeque<>(List.of(60, 1));
    List<Integer> processed = new ArrayList<>();
    Runnable service =
        () -> {
          int latency = seconds.remove();
          SimulatedCall.taking(Duration.ofSeconds(latency)).run(() -> processed.add(latency));
        };
    VirtualCluster.of(3)
        .register(Caller.class, service)
        .run(cluster -> cluster.start(Caller::run, "run").result(Duration.ofHours(1)));
    assertThat(processed).containsExactly(1, 60);
  }

  @Test
  @Tag("long")
  void aStartInAFullQueueIsEventuallyRefused() {
    VirtualCluster.of(1)
        .register(Sleeper.class)
        .queue("one", QueueLimits.atMost(1).withWaiting(1))
        .run(cluster -> {
          RaftoralClient client = cluster.client().with(StartOptions.DEFAULT.withQueue("one"));
          cluster.client().queues().pause("one");
          client.start(Sleeper::run, "waiting");
          assertThatThrownBy(() -> client.start(Sleeper::run, "refused"))
              .isInstanceOf(RefusedException.class)
              .hasMessageContaining("one");
        });
  }
}

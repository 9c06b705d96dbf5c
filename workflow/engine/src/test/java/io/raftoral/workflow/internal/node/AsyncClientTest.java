package io.raftoral.workflow.internal.node;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Asynchronous calls to real nodes. */
class AsyncClientTest {
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final int END = -1;

  /** Returns the numbers that it receives before {@link #END}, in order. */
  private static final WorkflowType<String, Integer[]> COLLECT =
      WorkflowType.of(
          "collect",
          1,
          String.class,
          Integer[].class,
          (context, input) -> {
            List<Integer> numbers = new ArrayList<>();
            for (int next = context.receive("number", Integer.class);
                next != END;
                next = context.receive("number", Integer.class)) {
              numbers.add(next);
            }
            return numbers.toArray(Integer[]::new);
          });

  @TempDir Path directory;

  private static CompletableFuture<?> send(WorkflowHandle<?> run, int number) {
    return run.signalAsync("number", "request-" + number, number);
  }

  private static Integer[] numbersBelow(int limit) {
    return IntStream.range(0, limit).boxed().toArray(Integer[]::new);
  }

  @Test
  @Tag("long")
  void pendingCallsSurviveALeaderFailoverAndEachSignalArrivesOnce() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, COLLECT).startAll();
        RaftoralClient client = cluster.remote()) {
      WorkflowHandle<Integer[]> run = client.startAsync(COLLECT, "c", "").get(60, SECONDS);
      CompletableFuture<Integer[]> result = run.resultAsync(LONG);
      RaftoralNode leader = cluster.leader();
      CompletableFuture<?>[] signals = new CompletableFuture<?>[200];
      for (int i = 0; i < signals.length; i++) {
        signals[i] = send(run, i);
        if (i == signals.length / 2) {
          cluster.kill(leader);
        }
      }

      CompletableFuture.allOf(signals).thenCompose(_ -> send(run, END)).get(60, SECONDS);

      assertThat(result.get(60, SECONDS)).containsExactlyInAnyOrder(numbersBelow(signals.length));
    }
  }

  @Test
  void chainedSignalsArriveInOrder() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1, COLLECT).startAll()) {
      WorkflowHandle<Integer[]> run = cluster.leader().client().start(COLLECT, "c", "");
      CompletableFuture<?> chain = send(run, 0);
      for (int i = 1; i < 20; i++) {
        int number = i;
        chain = chain.thenCompose(_ -> send(run, number));
      }

      var result = chain.thenCompose(_ -> send(run, END)).thenCompose(_ -> run.resultAsync(LONG));

      assertThat(result.get(60, SECONDS)).containsExactly(numbersBelow(20));
    }
  }

  @Test
  void theRunContinuesAfterAWaitTimesOutOrIsCancelled() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1, COLLECT).startAll()) {
      WorkflowHandle<Integer[]> run = cluster.leader().client().start(COLLECT, "c", "");
      CompletableFuture<Integer[]> cancelled = run.resultAsync(LONG);

      assertThatThrownBy(() -> run.resultAsync(Duration.ofMillis(100)).get(60, SECONDS))
          .hasCauseInstanceOf(StillRunningException.class);
      assertThat(cancelled.cancel(true)).isTrue();

      run.signal("number", 7);
      run.signal("number", END);
      assertThat(run.resultAsync(LONG).get(60, SECONDS)).containsExactly(7);
    }
  }

  @Test
  void anEmbeddedClientsFuturesFailWhenItsNodeStops() {
    try (TestCluster cluster = new TestCluster(directory, 1, COLLECT).startAll()) {
      RaftoralNode node = cluster.leader();
      CompletableFuture<Integer[]> result = node.client().start(COLLECT, "c", "").resultAsync(LONG);

      cluster.stop(node);

      assertThatThrownBy(() -> result.get(60, SECONDS))
          .hasCauseInstanceOf(NodeStoppedException.class);
    }
  }
}

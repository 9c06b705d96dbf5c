package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedMap;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What workflow code, queries and clients see of a value after it was stored. */
class DecodedValuesTest {
  static final TaskType<Err, Err> ECHO =
      TaskType.of("echo", Err.class, Err.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  record Err(Exception e) {}

  @DistributedWorkflow
  static class Errors {
    @Replicated private @Nullable Err last;

    public List<Err> run(Err input) {
      Err own = call();
      last = own;
      Err remote = Workflow.task(ECHO, own).call();
      Workflow.sleep(Duration.ofHours(2));
      return List.of(input, own, remote);
    }

    @SideEffect(timeout = "1h")
    Err call() {
      return new Err(new IOException("own"));
    }

    @Query
    public @Nullable Err last() {
      return last;
    }
  }

  @Test
  void onlyANodesOwnValuesChooseAnExceptionsClass() {
    try (VirtualCluster cluster =
        VirtualCluster.of(3)
            .register(Errors.class)
            .worker(worker -> worker.handle(ECHO, (input, _) -> input))
            .open()) {
      var run = cluster.start(Errors::run, "w", new Err(new IOException("sent")));
      cluster.advance(Duration.ofHours(1));
      cluster.restartAll();

      assertThat(run.result())
          .map(each -> each.e().toString())
          .containsExactly(
              "java.lang.Exception: sent", "java.io.IOException: own", "java.lang.Exception: own");
      assertThat(run.query("last", Err.class).e()).isInstanceOf(IOException.class);
    }
  }

  record Totals(Map<String, Integer> values) {}

  /** Has both replacements that the refusal of a {@code @Replicated Map} recommends. */
  @DistributedWorkflow
  static class Stock {
    private final ReplicatedMap<String, Integer> stock = new ReplicatedMap<>("stock");
    @Replicated private Totals totals = new Totals(Map.of());

    public String run() {
      stock.put("z", 1);
      stock.put("a", 2);
      totals = new Totals(Map.of("all", 3));
      return show();
    }

    @Query
    public String show() {
      return stock + " " + totals.values().get("all");
    }
  }

  @Test
  void aQueryOfStoredStateSeesAMapInItsInsertionOrder() {
    try (VirtualCluster cluster = VirtualCluster.of(3).register(Stock.class).open()) {
      var run = cluster.start(Stock::run, "w");

      assertThat(run.result()).isEqualTo("{z=1, a=2} 3");
      assertThat(run.query("show", String.class)).isEqualTo("{z=1, a=2} 3");
    }
  }
}

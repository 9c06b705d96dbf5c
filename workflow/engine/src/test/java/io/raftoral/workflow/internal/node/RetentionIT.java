package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunMatches;
import io.raftoral.workflow.RunSearch;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * On a real node that finishes runs as fast as it can, retention keeps up, and the search index
 * stays within its budget.
 */
class RetentionIT {
  private static final int RUNS = Integer.getInteger("raftoral.retention.runs", 300_000);
  private static final int CALLERS = 256;
  private static final long INDEX_BYTES = 8 << 20;
  private static final WorkflowType<Integer, Integer> TRIVIAL =
      WorkflowType.of("trivial", 1, Integer.class, Integer.class, (_, input) -> input);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(600)
  void storedRunsLevelOffUnderFullLoad(boolean everyNode, @TempDir Path directory)
      throws Exception {
    try (RaftoralNode node =
            Raftoral.node("n1")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(directory)
                .owners(everyNode ? Owners.EVERY_NODE : Owners.LEADER)
                .retention(Duration.ofSeconds(1))
                .maxIndexBytes(INDEX_BYTES)
                .register(TRIVIAL)
                .start();
        ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      RaftoralClient client = node.client();
      assertThat(client.search(RunSearch.ALL).total()).isZero();
      AtomicInteger next = new AtomicInteger();
      List<Future<?>> load = new ArrayList<>();
      for (int caller = 0; caller < CALLERS; caller++) {
        load.add(callers.submit(() -> startUntilAllHaveFinished(client, next)));
      }
      for (Future<?> caller : load) {
        caller.get();
      }

      RunMatches.IndexState index = client.search(RunSearch.ALL).index();
      assertThat(index.runs() + index.omitted())
          .as("stored runs when the load ends")
          .isLessThan(RUNS / 4);
      assertThat(client.stream(RunFilter.ALL).count()).isLessThan(RUNS / 4);
    }
  }

  private static void startUntilAllHaveFinished(RaftoralClient client, AtomicInteger next) {
    for (int run = next.getAndIncrement(); run < RUNS; run = next.getAndIncrement()) {
      assertThat(client.start(TRIVIAL, "run-" + run, run).result()).isEqualTo(run);
    }
  }
}

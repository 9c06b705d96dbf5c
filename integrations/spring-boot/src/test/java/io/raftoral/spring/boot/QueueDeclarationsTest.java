package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QueueDeclarationsTest {
  private static final WorkflowType<String, String> REPORT =
      WorkflowType.of("report", 1, String.class, String.class, (context, input) -> input);

  @Test
  void aScheduleThatIsPutDuringStartupFindsItsDeclaredQueue(@TempDir Path data) {
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(data)
            .register(REPORT)
            .start()) {
      QueueDeclarations declarations =
          new QueueDeclarations(node.client(), Map.of("reports", QueueLimits.atMost(1)));
      try {
        ScheduleOptions queued = ScheduleOptions.DEFAULT.withQueue(QueueEntry.in("reports"));
        declarations
            .schedules()
            .put("nightly", ScheduleTiming.every(Duration.ofDays(1)), REPORT, "in", queued);
        assertThat(node.client().schedules().describe("nightly").options().queue())
            .isEqualTo(queued.queue());
      } finally {
        declarations.stop();
      }
    }
  }

  @Test
  void stoppingDuringAnOutageEndsTheRetriesOfEveryQueue() throws InterruptedException {
    CompletableFuture<Thread> declaring = new CompletableFuture<>();
    RaftoralClient unavailable =
        LazyProxy.of(
            RaftoralClient.class,
            () -> {
              declaring.complete(Thread.currentThread());
              throw new RefusedException(RefusedException.Code.UNAVAILABLE, "no leader");
            });
    QueueDeclarations declarations =
        new QueueDeclarations(
            unavailable, Map.of("mail", QueueLimits.atMost(1), "reports", QueueLimits.atMost(1)));
    Thread.startVirtualThread(declarations::start);
    Thread thread = declaring.join();

    declarations.stop();

    assertThat(thread.join(Duration.ofSeconds(10))).isTrue();
  }
}

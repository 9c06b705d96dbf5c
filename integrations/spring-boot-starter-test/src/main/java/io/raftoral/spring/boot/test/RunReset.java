package io.raftoral.spring.boot.test;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.client.RequestRouter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Implements {@link AutoConfigureRaftoral#resetRuns}. */
final class RunReset implements BeforeEachCallback {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Override
  public void beforeEach(ExtensionContext context) throws InterruptedException {
    AutoConfigureRaftoral options =
        TestContextAnnotationUtils.findMergedAnnotation(
            context.getRequiredTestClass(), AutoConfigureRaftoral.class);
    if (options == null || !options.resetRuns()) {
      return;
    }
    RaftoralClient ofNode =
        TestNodeCustomizer.clientOfTestNode(SpringExtension.getApplicationContext(context));
    RequestRouter node = ofNode == null ? null : RequestRouter.of(ofNode);
    if (node == null || node.simulation() != null) {
      return;
    }
    // The application's interceptors may need a caller, or count its calls.
    RaftoralClient client = new ProtocolClient(node, TIMEOUT, List.of(), null);
    long startNanos = System.nanoTime();
    RefusedException refusal = null;
    // A run may start others until it ends, and is kept while its parent is open or its export is
    // pending.
    while (true) {
      List<RunSummary> runs = client.stream(RunFilter.ALL).toList();
      if (runs.isEmpty()) {
        return;
      }
      if (System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
        throw new IllegalStateException(
            "resetRuns could not delete the run of " + runs.getFirst().workflowId(), refusal);
      }
      for (RunSummary run : runs) {
        try {
          if (!run.status().ended()) {
            client.terminate(run.workflowId(), "reset before a test");
          }
          client.delete(run.workflowId(), run.run());
        } catch (RefusedException e) {
          refusal = e;
        }
      }
      Thread.sleep(10);
    }
  }
}

package io.raftoral.benchmarks.cluster;

import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.time.Duration;

/**
 * A node process whose workflows call short side effects forever, and print the time and workflow
 * of each. Takes {@link NodeArguments} and the number of workflows to start.
 */
public final class OutageNode {
  /** The line prefix for the start of a side effect. */
  public static final String STEP = "step";

  /** The line prefix for becoming the leader. */
  public static final String LEADS = "leads";

  private static final int EFFECT_MS = 20;

  private OutageNode() {}

  private static void printEvent(String event, String subject) {
    System.out.println(event + " " + System.nanoTime() + " " + subject);
  }

  private static WorkflowType<String, String> type() {
    return WorkflowType.of(
        "steps",
        1,
        String.class,
        String.class,
        (context, name) -> {
          while (true) {
            context
                .sideEffect(
                    "step",
                    Boolean.class,
                    effect -> {
                      printEvent(STEP, name);
                      Thread.sleep(EFFECT_MS);
                      return true;
                    })
                .withTimeout(Duration.ofMinutes(1))
                .call();
          }
        });
  }

  /** Runs until it is killed or its parent process exits. */
  public static void main(String[] args) throws IOException {

    WorkflowType<String, String> type = type();
    RaftoralNode node =
        NodeArguments.builder(args)
            .insecure()
            .register(type)
            .listener(
                new NodeListener() {
                  @Override
                  public void activated(String self, long term) {
                    printEvent(LEADS, self);
                  }
                })
            .start();
    for (int i = 0; i < Integer.parseInt(args[NodeArguments.EXTRA]); i++) {
      node.client().start(type, "w" + i, "w" + i);
    }
    while (System.in.read() >= 0) {}
    Runtime.getRuntime().halt(0);
  }
}

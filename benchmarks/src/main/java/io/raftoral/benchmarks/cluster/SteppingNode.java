package io.raftoral.benchmarks.cluster;

import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;

/**
 * A node in a process of its own, whose workflows do one short side effect after the other, and
 * which writes a line for each: when, and of which workflow. Arguments: name, peers, directory,
 * policy of owners, how many workflows to start.
 */
public final class SteppingNode {
  /** Lines begin with it when a side effect begins. */
  public static final String STEP = "step";

  /** Lines begin with it when this node has become the leader. */
  public static final String LEADS = "leads";

  private static final int EFFECT_MS = 20;

  private SteppingNode() {}

  private static void tell(String what, String of) {
    System.out.println(what + " " + System.nanoTime() + " " + of);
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
                      tell(STEP, name);
                      Thread.sleep(EFFECT_MS);
                      return true;
                    })
                .call();
          }
        });
  }

  /** Runs until it is killed, or until whoever has started it is gone. */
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
                    tell(LEADS, self);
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

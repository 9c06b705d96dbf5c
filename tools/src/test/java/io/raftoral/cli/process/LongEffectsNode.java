package io.raftoral.cli.process;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A node process for {@link NeedlessAbortsIT}. Its effects run until the file {@code release}
 * appears, and print when they start and when they are interrupted. The file {@code burst-NAME}
 * makes the node's own client start many workflows at once.
 */
final class LongEffectsNode {
  static final int BURST = 12_000;

  /** The input is the name of a {@link Delivery}. */
  static final WorkflowType<String, String> LONG =
      WorkflowType.of("long", 1, String.class, String.class, LongEffectsNode::longRunning);

  static final WorkflowType<String, String> QUICK =
      WorkflowType.of("quick", 1, String.class, String.class, (context, input) -> input);

  private static final CountDownLatch RELEASED = new CountDownLatch(1);

  private LongEffectsNode() {}

  private static String longRunning(WorkflowContext context, String delivery) {
    return context
        .sideEffect("work", String.class, LongEffectsNode::work)
        .withTimeout(Duration.ofHours(1))
        .withDelivery(Delivery.valueOf(delivery))
        .call();
  }

  private static String work(EffectContext effect) throws InterruptedException {
    System.out.println("effect started " + effect.workflowId());
    try {
      RELEASED.await();
    } catch (InterruptedException e) {
      System.out.println("effect interrupted " + effect.workflowId());
      throw e;
    }
    return "done";
  }

  /** Arguments: name, address, peers, directory, owners. */
  public static void main(String[] args) throws IOException, InterruptedException {
    String name = args[0];
    Path directory = Path.of(args[3]);
    RaftoralNode node = NodeArguments.builder(args).register(LONG).register(QUICK).start();
    System.out.println(name + " is ready: " + args[1]);
    ProcessHandle test = ProcessHandle.current().parent().orElseThrow();
    while (test.isAlive()) {
      if (Files.exists(directory.resolve("release"))) {
        RELEASED.countDown();
      }
      if (Files.deleteIfExists(directory.resolve("burst-" + name))) {
        burst(node);
      }
      Thread.sleep(50);
    }
    Runtime.getRuntime().halt(0);
  }

  private static void burst(RaftoralNode node) {
    AtomicInteger refused = new AtomicInteger();
    try (ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < BURST; i++) {
        String id = "burst-" + i;
        callers.execute(() -> {
          try {
            var _ = node.client().start(QUICK, id, "");
          } catch (RaftoralException overloaded) {
            refused.incrementAndGet();
          }
        });
      }
    }
    System.out.println("burst ended, refused: " + refused);
  }
}

package io.raftoral.workflow.internal.node;

import com.fasterxml.jackson.annotation.JsonValue;
import io.raftoral.workflow.InterceptedRun;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.lint.LintPolicy;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.Nullable;

/**
 * The child process of {@link FaultyCodeIT}: a node whose workflows loop. It answers each line of
 * standard input with one line that starts with {@link #REPLY}, and exits when standard input is
 * closed.
 */
final class FaultyCodeNode {
  static final String REPLY = "reply: ";

  private static final AtomicInteger SPINNING = new AtomicInteger();
  private static volatile boolean released;

  /**
   * A workflow whose input selects the part of it that loops, such as a branch or a signal handler.
   */
  static final WorkflowType<String, String> FAULTY =
      WorkflowType.of("faulty", 1, String.class, String.class, FaultyCodeNode::faulty);

  static final WorkflowType<Integer, Integer> QUICK =
      WorkflowType.of(
              "quick",
              1,
              Integer.class,
              Integer.class,
              (run, number) ->
                  run.sideEffect("add", Integer.class, _ -> number + 1)
                      .withTimeout(Duration.ofMinutes(10))
                      .call())
          .withQuery("loops", String.class, (_, _) -> spin())
          .withQuery("fine", String.class, (_, _) -> "fine");

  private FaultyCodeNode() {}

  /** A value whose JSON serialization loops. */
  record Endless(String text) {
    @JsonValue
    String json() {
      return spin();
    }
  }

  private static String spin() {
    SPINNING.incrementAndGet();
    while (!released) {
      Thread.onSpinWait();
    }
    SPINNING.decrementAndGet();
    return "released";
  }

  private static String faulty(WorkflowContext run, String place) {
    switch (place) {
      case "code" -> spin();
      case "branch" -> run.all(List.<Callable<String>>of(FaultyCodeNode::spin));
      case "condition" -> run.await(() -> spin().isEmpty());
      case "computation" -> run.compute("loop", String.class, FaultyCodeNode::spin);
      case "serializer" -> run.<Object>replicated("value", Object.class, "").set(new Endless(""));
      case "handler" -> run.onSignal("go", String.class, _ -> spin());
      case "validator" ->
          run.onUpdate("go", String.class, String.class, _ -> spin(), value -> value);
      case "variable" -> pollVariable(run.replicated("done", Boolean.class, false));
      case "effect" -> {
        return run.sideEffect("loop", String.class, _ -> spin())
            .withTimeout(Duration.ofMinutes(10))
            .call();
      }
      case "platform" -> {
        return run.sideEffect("loop", String.class, _ -> spin())
            .withTimeout(Duration.ofMinutes(10))
            .withPlatformThread()
            .call();
      }
      default -> {}
    }
    run.sleep(Duration.ofDays(1));
    return place;
  }

  private static void pollVariable(ReplicatedVar<Boolean> done) {
    SPINNING.incrementAndGet();
    while (!done.get() && !released) {
      Thread.onSpinWait();
    }
    SPINNING.decrementAndGet();
  }

  private static final class LoopingInterceptor implements WorkflowInterceptor {
    @Override
    public <T extends @Nullable Object> T run(InterceptedRun run, Callable<T> code)
        throws Exception {
      if (run.workflowId().startsWith("interceptor")) {
        spin();
      }
      return code.call();
    }
  }

  /** Arguments: name, address, peers, directory, and whether every node owns workflows. */
  public static void main(String[] args) throws IOException {
    try (RaftoralNode node =
        Raftoral.node(args[0])
            .listen(args[1])
            .peers(args[2])
            .dataDir(Path.of(args[3]))
            .owners(Boolean.parseBoolean(args[4]) ? Owners.EVERY_NODE : Owners.LEADER)
            .electionTimeout(Duration.ofSeconds(3))
            .lint(LintPolicy.NONE)
            .interceptor(new LoopingInterceptor())
            .register(FAULTY)
            .register(QUICK)
            .start()) {
      BufferedReader input =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        System.out.println(REPLY + execute(node, line));
      }
    }
    System.exit(0);
  }

  /**
   * Executes a command from the test. "hog" starts a spinning thread outside any workflow,
   * "release" ends all loops, and "trap" makes later loops spin again. The other commands return
   * measurements.
   */
  private static Object execute(RaftoralNode node, String command) {
    return switch (command) {
      case "hog" -> Thread.ofVirtual().name("host-hog").start(FaultyCodeNode::spin).getName();
      case "release", "trap" -> {
        released = command.equals("release");
        yield released;
      }
      case "spinning" -> SPINNING.get();
      case "queued" ->
          ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class)
              .getQueuedVirtualThreadCount();
      case "available" -> node.health().available();
      case "problems" -> node.health().problems();
      default -> throw new IllegalArgumentException(command);
    };
  }
}

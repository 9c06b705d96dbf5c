package io.raftoral.workflow.internal.node;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.node.StormLedger.Event;
import io.raftoral.workflow.internal.node.StormLedger.Execution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The node and worker programs that the fault-injection test {@link WorkerStormIT} starts as
 * separate processes. Each runs as application release 1 or 2. Release 2 adds a workflow version
 * with one more task, which only workers of release 2 handle.
 *
 * <p>The test can <em>pin</em> a task, which keeps the task running until the test unpins it; see
 * {@link #pinFile}.
 *
 * <p>A process prints {@link #STARTED} when it is up. When its standard input ends, it prints
 * {@link #CLOSING} and shuts down gracefully.
 */
final class StormApplication {
  static final String STARTED = "process started";
  static final String CLOSING = "process closing";

  static final String WORKFLOW = "order";
  static final String AT_LEAST_ONCE_TASK = "reserve";
  static final String AT_MOST_ONCE_TASK = "charge";
  static final String NEW_TASK = "notify";

  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LEASE = Duration.ofSeconds(15);
  private static final Duration DRAIN = Duration.ofMinutes(1);

  /**
   * How long a pinned task keeps running after it has been unpinned, so that a shutdown has to wait
   * for it.
   */
  private static final long PINNED_WORK_MS = 500;

  /**
   * The input of a task. {@code value} is the latest known task result, or the workflow's input if
   * there is none.
   */
  record Step(int number, long value) {}

  /**
   * The result of a task, with the ID under which the {@link StormLedger} has recorded its
   * execution.
   */
  record Receipt(String execution, long value) {
    static final Receipt UNKNOWN = new Receipt("", 0);
  }

  /** The result of a workflow, with one receipt per step. */
  record Order(int version, List<Receipt> receipts) {}

  private StormApplication() {}

  /** Returns the names of the tasks that a version of the workflow calls, in order. */
  static List<String> steps(int version) {
    return version == 1
        ? List.of(AT_LEAST_ONCE_TASK, AT_MOST_ONCE_TASK, AT_LEAST_ONCE_TASK, AT_MOST_ONCE_TASK)
        : List.of(
            AT_LEAST_ONCE_TASK, AT_MOST_ONCE_TASK, NEW_TASK, AT_LEAST_ONCE_TASK, AT_MOST_ONCE_TASK);
  }

  /** Returns the value that every task computes. */
  static long compute(Step step) {
    return step.value() * 31 + step.number();
  }

  /**
   * Returns the file that pins the next execution of a task on a worker or for a node. That
   * execution deletes the file, and runs for as long as {@link #holdFile} exists.
   */
  static Path pinFile(Path directory, String process, String task) {
    return directory.resolve("pin-" + process + "-" + task);
  }

  static Path holdFile(Path directory) {
    return directory.resolve("hold");
  }

  /**
   * Returns a task type with retries. At-most-once tasks get retries too, to check that a retry
   * policy never repeats them.
   */
  private static TaskType<Step, Receipt> task(String name) {
    return TaskType.of(name, Step.class, Receipt.class)
        .withTimeout(Duration.ofDays(1))
        .withRetry(RetryPolicy.exponential(10, Duration.ofMillis(10)));
  }

  private static WorkflowType<Long, Order> workflow(int version) {
    return WorkflowType.of(WORKFLOW, version, Long.class, Order.class, StormApplication::order);
  }

  private static Order order(WorkflowContext context, Long input) {
    List<Receipt> receipts = new ArrayList<>();
    long value = input;
    for (String name : steps(context.workflowVersion())) {
      Delivery delivery =
          name.equals(AT_MOST_ONCE_TASK) ? Delivery.AT_MOST_ONCE : Delivery.AT_LEAST_ONCE;
      try {
        Receipt receipt =
            context
                .task(task(name), new Step(receipts.size(), value))
                .withDelivery(delivery)
                .call();
        receipts.add(receipt);
        value = receipt.value();
      } catch (OutcomeUnknownException unknown) {
        receipts.add(Receipt.UNKNOWN);
      }
    }
    return new Order(context.workflowVersion(), receipts);
  }

  private static void runUntilInputEnds() throws IOException {
    System.out.println(STARTED);
    var _ = System.in.read();
    System.out.println(CLOSING);
  }

  /** A node. Arguments: name, release, directory, address, peers. */
  static final class NodeMain {
    private NodeMain() {}

    public static void main(String[] args) throws IOException {
      var builder =
          Raftoral.node(args[0])
              .listen(args[3])
              .peers(args[4])
              .dataDir(Path.of(args[2]).resolve(args[0]))
              .owners(Owners.EVERY_NODE)
              .electionTimeout(ELECTION_TIMEOUT);
      for (int version = 1; version <= Integer.parseInt(args[1]); version++) {
        builder = builder.register(workflow(version));
      }
      RaftoralNode node = builder.start();
      runUntilInputEnds();
      node.close(DRAIN);
    }
  }

  /** A worker. Arguments: name, release, directory, the addresses of the nodes. */
  static final class WorkerMain {
    private final String name;
    private final int release;
    private final Path directory;
    private final StormLedger ledger;
    private final AtomicLong executions = new AtomicLong();

    private WorkerMain(String name, int release, Path directory) {
      this.name = name;
      this.release = release;
      this.directory = directory;
      ledger = new StormLedger(directory);
    }

    public static void main(String[] args) throws IOException {
      WorkerMain main = new WorkerMain(args[0], Integer.parseInt(args[1]), Path.of(args[2]));
      try (RaftoralClient client = RaftoralClient.connect(List.of(args[3].split(",", -1)), DRAIN)) {
        Worker.Builder builder = client.worker().name(main.name).lease(LEASE);
        for (String task : steps(main.release).stream().distinct().toList()) {
          builder = builder.handle(task(task), main::handle);
        }
        Worker worker = builder.start();
        runUntilInputEnds();
        worker.close(DRAIN);
      }
    }

    private Receipt handle(Step step, EffectContext effect)
        throws IOException, InterruptedException {
      Execution execution =
          new Execution(
              name + "/" + executions.incrementAndGet(),
              effect.workflowId(),
              step.number(),
              effect.effect(),
              effect.attempt(),
              effect.operationKey(),
              name,
              release,
              effect.node());
      ledger.appendBegin(execution);
      try {
        if (claimPin(name, effect) || claimPin(effect.node(), effect)) {
          ledger.appendEvent(execution, Event.PINNED);
          while (Files.exists(holdFile(directory))) {
            Thread.sleep(20);
          }
          Thread.sleep(PINNED_WORK_MS);
        } else {
          Thread.sleep(Math.floorMod(step.value(), 200));
        }
      } catch (InterruptedException interrupted) {
        ledger.appendEvent(execution, Event.INTERRUPTED);
        throw interrupted;
      }
      ledger.appendEvent(execution, Event.FINISHED);
      return new Receipt(execution.id(), compute(step));
    }

    private boolean claimPin(String process, EffectContext effect) throws IOException {
      return Files.deleteIfExists(pinFile(directory, process, effect.effect()));
    }
  }
}

package shop;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;

/**
 * Runs that use what release 0.3.0 added: queues, limits on side effects, delayed starts, and
 * children that outlive continue-as-new.
 */
final class Queued {
  static final WorkflowType<String, String> LIMITED =
      WorkflowType.of("limited", 1, String.class, String.class, Queued::limited);

  static final WorkflowType<String, String> QUEUED_PARENT =
      WorkflowType.of("queued-parent", 1, String.class, String.class, Queued::queuedParent);

  static final WorkflowType<Boolean, String> HANDOVER =
      WorkflowType.of("handover", 1, Boolean.class, String.class, Queued::handover);

  static final List<WorkflowType<?, ?>> ALL = List.of(LIMITED, QUEUED_PARENT, HANDOVER);

  private Queued() {}

  /** Leaves one run holding a permit, and runs, a child and a side effect waiting for one. */
  static void open(RaftoralClient client, String prefix, int pauseSeconds) {
    String orders = queue(prefix, "orders");
    client
        .queues()
        .put(
            orders,
            QueueLimits.atMost(1).withRunningPerKey(1).withRate(100, Duration.ofSeconds(1)));
    QueueEntry entry = QueueEntry.in(orders);
    client.start(
        Kinds.PART,
        prefix + "queue-holder",
        1,
        StartOptions.DEFAULT.withQueue(entry.withKey("ada")));
    client.start(
        Kinds.PART,
        prefix + "queue-same-key",
        2,
        StartOptions.DEFAULT.withQueue(entry.withKey("ada")));
    client.start(
        Kinds.PART,
        prefix + "queue-urgent",
        3,
        StartOptions.DEFAULT
            .withQueue(entry.withPriority(1).withDeduplicationKey("cart-3"))
            .withHeader("tenant", "blue"));
    client.start(QUEUED_PARENT, prefix + "queue-parent", orders);

    String bank = queue(prefix, "bank");
    client.queues().declare(bank, QueueLimits.atMost(2).withKeptFor(Duration.ofSeconds(5)));
    client.queues().pause(bank);
    client.start(LIMITED, prefix + "limited", bank);

    client.start(
        Kinds.PART,
        prefix + "delayed",
        4,
        StartOptions.DEFAULT.withDelay(Duration.ofSeconds(pauseSeconds).plusMillis(1)));
    client.start(HANDOVER, prefix + "handover", true);
  }

  /** A schedule whose runs wait in a queue. */
  static void schedule(RaftoralClient client) {
    client
        .queues()
        .put("reports", QueueLimits.atMost(3).withWaiting(10).withLongSleep(Duration.ofHours(1)));
    client
        .schedules()
        .put(
            "queued",
            ScheduleTiming.cron("0 7 29 2 *", ZoneOffset.UTC),
            Kinds.PART,
            5,
            ScheduleOptions.DEFAULT.withQueue(QueueEntry.in("reports")));
  }

  /** Lets the waiting side effect run. */
  static void finish(RaftoralClient client, String prefix) {
    client.queues().resume(queue(prefix, "bank"));
  }

  /**
   * Each queue in a line. Waiting side effects are not counted: each new process requests their
   * permits again.
   */
  static List<String> picture(RaftoralClient client) {
    return client.queues().list().stream()
        .map(queue ->
            queue.name()
                + " "
                + queue.limits()
                + " "
                + queue.paused()
                + " "
                + queue.createdAt()
                + (queue.name().endsWith("bank")
                    ? ""
                    : " " + queue.running() + " " + queue.waiting()))
        .toList();
  }

  private static String queue(String prefix, String name) {
    return prefix.replace(' ', '-') + name;
  }

  private static String limited(WorkflowContext context, String queue) {
    String receipt =
        context
            .sideEffect("charge", String.class, effect -> "charged")
            .withRecordedInput(List.of("account", 7))
            .withLimit(QueueEntry.in(queue).withKey("account-7"))
            .withTimeout(Kinds.LIMIT)
            .call();
    return receipt + " " + context.receive("finish", String.class);
  }

  private static String queuedParent(WorkflowContext context, String queue) {
    ChildWorkflow<String> child =
        context.startChild(
            Kinds.PART,
            context.workflowId() + "-child",
            6,
            ParentClosePolicy.TERMINATE,
            QueueEntry.in(queue));
    return child.result() + " " + context.receive("finish", String.class);
  }

  private static String handover(WorkflowContext context, Boolean first) {
    if (first) {
      context.startChild(Kinds.PART, context.workflowId() + "-child", 7, ParentClosePolicy.ABANDON);
      return context.continueAsNew(false, ContinueOptions.DEFAULT.withChildren());
    }
    return context.receive("finish", String.class);
  }
}

package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.IdReuse;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tests parent and child workflows. A parent signals and cancels its children, and is then
 * cancelled itself. Two clients start it concurrently, each with an update. The parent fails if it
 * sees a wrong order or a duplicate, and stays open if a message is lost.
 */
final class FamilyWorkload {
  /** The prefix of these workflows' input. Their role follows. */
  static final String PROGRAM = "family:";

  private static final String ID = "family";
  private static final String JOIN = "join";
  private static final String DIGIT = "digit";
  private static final String RELEASED = "released";
  private static final int CLIENTS = 2;
  private static final double POLL_NANOS = 100_000_000;
  private static final Duration LONGEST_WAIT_FOR_CHILD = Duration.ofMinutes(30);

  private final World world;
  private final WorkflowCluster cluster;
  private final SimRandom random;
  private final IntSupplier version;
  private final boolean[] acknowledged = new boolean[CLIENTS];
  private boolean finished;

  FamilyWorkload(WorkloadContext shared, IntSupplier version) {
    world = shared.world();
    cluster = shared.cluster();
    random = world.random("family");
    this.version = version;
    poll();
  }

  /** The workflow code of all roles. */
  static Long run(WorkflowContext context, WorkflowType<String, Long> type, String program) {
    String role = program.substring(PROGRAM.length());
    switch (role) {
      case "parent" -> {
        long[] joined = {0};
        context.onUpdate(JOIN, Long.class, Long.class, (Long _) -> {}, (Long _) -> ++joined[0]);
        signalChild(context, type);
        cancelChild(context, type);
        context.await(() -> joined[0] >= CLIENTS);
        awaitOwnCancellation(context, type);
        require(joined[0] == CLIENTS, "an update was handled twice");
      }
      case "saga" ->
          context.saga(saga -> {
            saga.compensateWith(() -> {
              context.sleep(Program.TIMEOUT);
              context.signal(ID, RELEASED, context.workflowId());
            });
            return context.receive("never", Long.class);
          });
      case "canceller" -> context.cancel(ID, "cancelled by a child");
      default -> {
        // The role is the digits received so far, and 0 ends them.
        long digit = context.receive(DIGIT, Long.class);
        return digit == 0 ? Long.valueOf(role) : context.<Long>continueAsNew(program + digit);
      }
    }
    return 0L;
  }

  private static void signalChild(WorkflowContext context, WorkflowType<String, Long> type) {
    ChildWorkflow<Long> child = context.startChild(type, ID + "-digits", PROGRAM);
    child.signal(DIGIT, 1L);
    context.signal(child.id(), DIGIT, 2L);
    // The child loses, because it has not received its last digit.
    context.race(
        List.of(
            child::result,
            () -> {
              context.sleep(Program.TIMEOUT);
              return 0L;
            }));
    child.signal(DIGIT, 3L);
    child.signal(DIGIT, 0L);
    require(child.result() == 123, "the child received " + child.result() + " instead of 123");
  }

  private static void cancelChild(WorkflowContext context, WorkflowType<String, Long> type) {
    ChildWorkflow<Long> child = context.startChild(type, ID + "-cancelled", PROGRAM + "saga");
    child.cancel("not needed");
    try {
      child.result();
    } catch (WorkflowFailedException ended) {
      require(
          ended.status() == RunStatus.CANCELLED, "a cancelled child ended as " + ended.status());
    }
    require(hasCompensated(context, child.id()), "a cancelled child did not compensate");
  }

  private static void awaitOwnCancellation(
      WorkflowContext context, WorkflowType<String, Long> type) {
    Instant before = context.now();
    context.startChild(type, ID + "-canceller", PROGRAM + "canceller", ParentClosePolicy.ABANDON);
    ChildWorkflow<Long> child = null;
    try {
      // The cancellation races with this start.
      if (context.random().nextBoolean()) {
        context.commit();
      }
      child = context.startChild(type, ID + "-awaited", PROGRAM + "saga");
      child.result();
    } catch (WorkflowCancelledException _) {
      require(
          child == null
              || hasCompensated(context, child.id())
              || !context.now().isBefore(before.plus(LONGEST_WAIT_FOR_CHILD)),
          "the parent continued before its child had compensated");
    }
  }

  private static boolean hasCompensated(WorkflowContext context, String child) {
    return context
        .shielded(() -> context.poll(RELEASED, String.class))
        .filter(child::equals)
        .isPresent();
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalStateException(otherwise);
    }
  }

  /** Describes the unfinished work, or returns null. */
  @Nullable String waitsFor() {
    return finished ? null : "workflow " + ID + " has not finished";
  }

  private void poll() {
    world.later(
        random.exponential(POLL_NANOS),
        () -> {
          if (!finished) {
            cluster.onAnyNode(random, this::inspect);
            poll();
          }
        });
  }

  private void inspect(WorkflowEngine engine) {
    if (finished) {
      return;
    }
    RunDescription run = engine.views().describe(ID);
    if (run != null && run.summary().status().ended()) {
      finished = true;
      if (run.summary().status() != RunStatus.COMPLETED) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            0,
            "signals and cancellations between workflows to take effect once and in order",
            "" + run.failureMessage());
      }
      return;
    }
    for (int client = 0; client < CLIENTS; client++) {
      if (!acknowledged[client]) {
        startAndUpdate(engine, client);
      }
    }
  }

  private void startAndUpdate(WorkflowEngine engine, int client) {
    Request.Start start =
        new Request.Start(Program.TYPE, version.getAsInt(), ID, bytes("\"" + PROGRAM + "parent\""));
    var _ =
        engine
            .requests()
            .execute(
                new Request.StartAgain(
                    start, JOIN + client, IdReuse.NEVER, JOIN, bytes("1"), false, null, true))
            .thenRun(() -> acknowledged[client] = true);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}

package io.raftoral.simulation.workload;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.EffectRun;
import io.raftoral.workflow.internal.engine.state.codec.ExecutionCodec;
import io.raftoral.workflow.internal.engine.state.model.ExecutionRecord;
import io.raftoral.workflow.internal.engine.task.TaskBoard;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TaskExecution;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import io.raftoral.workflow.internal.wire.TaskReport;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks task adoption, in which a run's new owner takes over a task that a worker is still
 * executing. A long-running execution is <i>recorded</i> in the replicated state for this purpose.
 * Each node's behaviour is compared with the newest records that any node has applied.
 */
final class AdoptionCheck {
  /**
   * How late a timeout may fire. A timeout that adoption wrongly restarts is at least a second
   * late.
   */
  private static final long TIMEOUT_TOLERANCE_MS = 800;

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final boolean leasesHold;
  private final Map<String, ExecutionRecord> records = new TreeMap<>();

  /** The run of each execution that was ever recorded. */
  private final Map<String, Long> runs = new HashMap<>();

  /** The newest epoch under which any node has owned each record. */
  private final Map<String, Long> newestEpochs = new HashMap<>();

  /** The process that has sent the input of each at-most-once attempt. */
  private final Map<String, TaskBoard> senders = new HashMap<>();

  /**
   * For each queue permit that a process has proposed to move into an execution record, the ID of
   * that execution.
   */
  private final Map<ProcessPermit, String> offeredPermits = new HashMap<>();

  private final Map<ProcessPermit, Long> reuseCounts = new HashMap<>();
  private final Map<Body, BodyDeadline> deadlines = new HashMap<>();
  private final Map<Integer, WorkflowEngine> engines = new HashMap<>();

  private record ProcessPermit(Holder process, long number) {}

  private record Body(int node, EffectRun effect) {}

  /**
   * When a task body started, in simulated time, and its deadline on the node's monotonic clock.
   */
  private record BodyDeadline(long startNanos, long dueMs) {}

  AdoptionCheck(WorkloadContext shared, boolean leasesHold) {
    world = shared.world();
    cluster = shared.cluster();
    marks = shared.marks();
    this.leasesHold = leasesHold;
  }

  /** Called when the first node that applies an entry writes or deletes a record. */
  void onWritten(String id, byte @Nullable [] value) {
    if (value == null) {
      records.remove(id);
    } else {
      ExecutionRecord record = ExecutionCodec.decode(value);
      records.put(id, record);
      runs.put(id, record.run().run());
    }
  }

  void onApplied(int node, WorkflowEngine engine) {
    engines.put(node, engine);
    records.forEach((id, record) ->
        newestEpochs.merge(id, engine.ownership().epoch(record.ownerSlot()).value(), Math::max));
  }

  void onCommand(WorkflowProto.Command command) {
    if (command.hasRecordExecution()) {
      WorkflowProto.RecordExecution proposal = command.getRecordExecution();
      offeredPermits.put(
          new ProcessPermit(Holder.decode(proposal.getHolder()), proposal.getRecord().getPermit()),
          proposal.getRecord().getId());
    } else if (command.hasPassPlace()) {
      WorkflowProto.PassPlace pass = command.getPassPlace();
      ProcessPermit permit = new ProcessPermit(Holder.decode(pass.getHolder()), pass.getNumber());
      String id = offeredPermits.get(permit);
      // The command reports that a permit was reused. A delayed report may still name the task
      // itself, or an earlier effect.
      require(
          id == null
              || pass.getEffect().equals(LongTaskProgram.Kind.LIMITED.name())
              || pass.getPasses() <= reuseCounts.getOrDefault(permit, 0L)
              || records.containsKey(id)
              || !runs.containsKey(id),
          0,
          "a permit to belong to one process or one record",
          "the permit of " + id + " was reused");
      reuseCounts.merge(permit, pass.getPasses(), Math::max);
    }
  }

  boolean wasRecordedIn(String execution, long run) {
    return runs.getOrDefault(execution, -1L) == run;
  }

  /** Returns the check for the response to a request that a node is about to serve. */
  Consumer<Answer.TaskBatch> onRequest(int node, TaskBoard board, Request.ExchangeTasks request) {
    WorkflowEngine engine = engines.get(node);
    Map<TaskReport, Boolean> deposedByReport = new LinkedHashMap<>();
    for (TaskReport report : request.reports()) {
      ExecutionRecord record = records.get(report.execution());
      if (record != null) {
        deposedByReport.put(
            report,
            leasesHold
                && engine != null
                && engine.requests().tasks().equals(board)
                && engine.ownership().epoch(record.ownerSlot()).value()
                    < newestEpochs.getOrDefault(record.id(), 0L));
      }
    }
    return batch -> {
      deposedByReport.forEach((report, deposed) ->
          checkReceipt(node, report, deposed, batch.rejections().get(report.execution())));
      batch.executions().forEach(execution -> checkSender(node, board, execution.effect()));
    };
  }

  /** Checks a response that was sent too soon to have waited for a read barrier. */
  void onImmediateResponse(int node, Answer.TaskBatch batch) {
    for (Tasks.Receipt receipt : batch.rejections().values()) {
      require(
          !deniesExecution(receipt),
          node,
          "a read barrier before an unknown execution is denied",
          receipt.message());
    }
  }

  private static boolean deniesExecution(Tasks.Receipt receipt) {
    return receipt.message().contains("is not running on");
  }

  private void checkReceipt(
      int node, TaskReport report, boolean deposed, Tasks.@Nullable Receipt receipt) {
    String id = report.execution();
    if (TaskProtocol.RETRY.equals(receipt) || !records.containsKey(id)) {
      return;
    }
    require(
        receipt == null || !deniesExecution(receipt),
        node,
        "no node to deny a recorded execution",
        String.valueOf(receipt));
    require(
        !deposed,
        node,
        "only the owner to accept or reject reports",
        "a deposed owner has decided on " + id);
    require(
        !(report.result() instanceof Result.Value)
            || receipt != null && receipt.verdict() == Tasks.Verdict.GONE,
        node,
        "a recorded result to be committed before it is acknowledged",
        id + " has no outcome");
    if (!TaskExecution.isIssuedBy(id, "n" + node)) {
      marks.hit(Marks.Mark.TASK_ADOPTED);
    }
  }

  private void checkSender(int node, TaskBoard board, EffectContext effect) {
    if (effect.effect().equals(LongTaskProgram.Kind.ONCE.name())
        || effect.effect().equals(LongTaskProgram.Kind.DECLINED.name())) {
      require(
          senders.computeIfAbsent(effect.attemptKey(), _ -> board).equals(board),
          node,
          "only the process that committed the intent to send the input",
          effect + " is sent again");
    }
  }

  /** Checks that the first body of an attempt on a new owner ends by the recorded deadline. */
  void atEffect(int node, EffectRun effect, boolean returned) {
    Body body = new Body(node, effect);
    long nowMs = cluster.nanoTime(node) / 1_000_000;
    BodyDeadline deadline = deadlines.remove(body);
    WorkflowEngine engine = engines.get(node);
    if (returned && deadline != null && !cluster.pausedSince(node, deadline.startNanos())) {
      require(
          nowMs <= deadline.dueMs() + TIMEOUT_TOLERANCE_MS,
          node,
          "an adopted task to keep its timeout",
          effect + " ended " + (nowMs - deadline.dueMs()) + " ms late");
    } else if (!returned
        && engine != null
        && effect.name().equals(LongTaskProgram.Kind.OVERDUE.name())) {
      // A new execution counts as waiting until its body has started.
      boolean adopted =
          engine.requests().tasks().status().tasks().stream()
              .noneMatch(task -> task.name().equals(effect.name()) && task.waiting() > 0);
      for (ExecutionRecord record : records.values()) {
        if (adopted && record.run().run() == effect.run()) {
          deadlines.put(
              body,
              new BodyDeadline(
                  world.nowNanos(),
                  nowMs + Math.max(0, record.deadlineMs() - engine.clock().nowMs())));
        }
      }
    }
  }

  /** Checks a node on which all workflows have ended. */
  void audit(int node) {
    require(records.isEmpty(), node, "no record to outlive its run", records.toString());
  }

  private void require(boolean holds, int node, String expected, String actual) {
    if (!holds) {
      cluster.violated(Invariant.TASKS, node, expected, actual);
    }
  }
}

package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.ProgramCheck.ExternalInputs;
import io.raftoral.simulation.workload.ProgramCheck.Finished;
import io.raftoral.simulation.workload.ProgramCheck.Sent;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts one workflow, retrying on random nodes, awaits its end and validates the run. It sometimes
 * repeats a request, which must give the same response. For a child, it only waits and validates.
 */
final class WorkflowClient {
  private static final long ATTEMPT_NANOS = 500_000_000L;
  private static final double RETRY_NANOS = 40_000_000;
  private static final double REPEAT_NANOS = 2_000_000_000;
  private static final int MAX_REPEATS = 3;
  private static final double RESTART_CHANCE = 0.15;

  /** Receives the children that a finished workflow has started. */
  interface Children {
    void found(String id, String program);
  }

  private final WorkloadContext shared;
  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final FinishedRunLedger finishedRuns;
  private final SimRandom random;
  private final String id;
  private final String program;
  private final IntSupplier version;

  /** Whether its parent or schedule may terminate the workflow. */
  private final boolean mayBeTerminated;

  private final boolean cancellable;
  private final long timeoutMs;
  private final Children children;
  private @Nullable WorkflowRequests requests;
  private int attempt;
  private int repeats;
  private boolean begun;
  private boolean healed;
  private final IdGenerations generations = new IdGenerations();
  private boolean restarting;
  private boolean endsAtHandoff;
  private Answer.@Nullable Started started;
  private @Nullable RunEnd ended;

  /**
   * Whether a finished workflow is being started again, which either finds the old run or reuses
   * its ID.
   */
  private boolean startingAgain;

  private WorkflowClient(
      WorkloadContext shared,
      String id,
      @Nullable String child,
      IntSupplier version,
      boolean mayBeTerminated,
      boolean cancellable,
      Children children) {
    this.shared = shared;
    this.world = shared.world();
    this.cluster = shared.cluster();
    this.marks = shared.marks();
    this.finishedRuns = shared.finishedRuns();
    this.version = version;
    this.id = id;
    this.children = children;
    this.mayBeTerminated = mayBeTerminated;
    this.cancellable = cancellable;
    this.random = world.random("workflow." + id);
    if (child == null) {
      program = shared.busy() ? Program.drawBusy(random) : Program.draw(random);
      timeoutMs = random.chance(0.06) ? random.between(100, 10_000) : 0;
      requests = requests("");
    } else {
      program = child;
      timeoutMs = 0;
      requests = null;
    }
  }

  private WorkflowRequests requests(String generation) {
    return new WorkflowRequests(shared, world.random("requests." + id + generation), id, program);
  }

  /** Creates a client that starts its own workflow. */
  static WorkflowClient of(
      WorkloadContext shared, int number, IntSupplier version, Children children) {
    return new WorkflowClient(shared, "w" + number, null, version, false, false, children);
  }

  /** Creates a client that awaits another workflow's child. */
  static WorkflowClient ofChild(
      WorkloadContext shared, String id, String program, Children children) {
    return awaiting(shared, id, program, id.endsWith("T"), id.endsWith("C"), children);
  }

  /** Creates a client that awaits a scheduled run. */
  static WorkflowClient ofSchedule(
      WorkloadContext shared, String id, String program, OverlapPolicy overlap, Children children) {
    boolean mayBeTerminated = overlap == OverlapPolicy.TERMINATE_OTHER;
    boolean cancellable = overlap == OverlapPolicy.CANCEL_OTHER;
    return awaiting(shared, id, program, mayBeTerminated, cancellable, children);
  }

  private static WorkflowClient awaiting(
      WorkloadContext shared,
      String id,
      String program,
      boolean mayBeTerminated,
      boolean cancellable,
      Children children) {
    WorkflowClient client =
        new WorkflowClient(shared, id, program, () -> 0, mayBeTerminated, cancellable, children);
    client.begun = true;
    client.sendNext();
    return client;
  }

  void start(long withinNanos) {
    world.later(
        random.between(0, withinNanos),
        () -> {
          if (!healed && !begun) {
            begin();
          }
        });
  }

  private void begin() {
    begun = true;
    sendNext();
  }

  void heal() {
    healed = true;
  }

  /**
   * Starts the workflow now, or ends it if it is running. In the {@code owners} profile, the first
   * call defers the end until the workflow is handed off to another node.
   */
  void actNow() {
    if (!begun && !healed) {
      begin();
    } else if (endsAtHandoff || !shared.busy()) {
      ifRunning(WorkflowRequests::end);
    }
    endsAtHandoff = shared.busy();
  }

  /**
   * Sends the end request to a node that is handing off the workflow, and may still believe that it
   * owns it.
   */
  void onHandoff(int node, BitSet slots) {
    if (endsAtHandoff && !healed) {
      later(() ->
          cluster.onNode(
              node,
              engine -> {
                if (slots.get(engine.requests().ownerSlot(id))) {
                  ifRunning(activeSender -> activeSender.end(node));
                }
              }));
    }
  }

  private void ifRunning(Consumer<WorkflowRequests> action) {
    if (requests != null
        && started != null
        && ended == null
        && !restarting
        && !generations.origin().exists()) {
      action.accept(requests);
    }
  }

  String id() {
    return id;
  }

  /** How the workflow ended, null if it has not. */
  @Nullable RunStatus end() {
    return ended == null ? null : ended.status();
  }

  /** Describes the unfinished work, or returns null. */
  @Nullable String waitsFor() {
    if (!begun || ended != null && !startingAgain) {
      return null;
    }
    boolean waits = started != null || requests == null;
    return id
        + (waits ? " was started and has not ended" : " was not started")
        + "; program "
        + program;
  }

  /** Sends the next request. */
  private void sendNext() {
    int attemptNumber = ++attempt;
    int node = 1 + random.nextInt(cluster.nodes());
    world.later(
        ATTEMPT_NANOS,
        () -> {
          if (attemptNumber == attempt) {
            sendNext();
          }
        });
    boolean starting =
        requests != null && (started == null || startingAgain || ended != null && startsAgain());
    cluster.onNode(
        node,
        engine -> {
          if (restarting) {
            restart(engine, attemptNumber);
          } else if (starting) {
            sendStart(engine, node, attemptNumber);
          } else {
            await(engine, node, attemptNumber);
          }
        });
  }

  /** Decides whether to send another start for the finished workflow. */
  private boolean startsAgain() {
    // A new generation's children would collide with the IDs of the old ones.
    boolean mayStartAgain =
        !finishedRuns.hasRetention()
            || !healed && program.chars().noneMatch(c -> c == '+' || c == '*');
    if (!random.chance(0.3) || !mayStartAgain) {
      return false;
    }
    startingAgain = finishedRuns.hasRetention();
    return true;
  }

  private void sendStart(WorkflowEngine engine, int node, int attemptNumber) {
    if (finishedRuns.hasRetention() && attemptNumber != attempt) {
      // With ID reuse, a start that is delayed this long could create an unexpected run.
      return;
    }
    byte[] input = ("\"" + program + "\"").getBytes(StandardCharsets.UTF_8);
    Request.Start start =
        new Request.Start(
            Program.TYPE,
            version.getAsInt(),
            id,
            input,
            timeoutMs == 0 ? Request.Start.NO_TIMEOUT : timeoutMs,
            Map.of(Program.HEADER, id));
    var _ =
        shared
            .commands()
            .execute(engine, start)
            .whenComplete((answer, refused) ->
                later(() -> {
                  if (answer instanceof Answer.Started run) {
                    onStartAccepted(run, node);
                  } else {
                    marks.hit(Mark.COMMAND_REFUSED);
                  }
                  next(attemptNumber);
                }));
  }

  /**
   * Decides whether to restart the workflow, at most once. Workflows that have children, continue
   * as new or are ended by request are excluded.
   */
  private boolean mayRestart(WorkflowRequests sender) {
    boolean isRestartable =
        program.chars().noneMatch(c -> "+*~".indexOf(c) >= 0)
            && !sender.cancels()
            && !sender.terminates();
    return isRestartable
        && !healed
        && !generations.origin().exists()
        && timeoutMs == 0
        && random.chance(RESTART_CHANCE);
  }

  /** Schedules a restart of a running workflow from its beginning. */
  private void restartSoon(Answer.Started run) {
    world.later(
        random.exponential(RETRY_NANOS),
        () -> {
          if (ended == null && !healed && !generations.origin().exists()) {
            generations.restart(run.run(), 0);
            restarting = true;
          }
        });
  }

  /**
   * Sometimes plans a restart of a finished run from a random position, and returns whether it did.
   */
  private boolean maybePlanRestart(Finished run, WorkflowRequests sender) {
    long position = random.between(0, run.journal().size() - 1);
    if (!mayRestart(sender)) {
      return false;
    }
    generations.restart(run.summary().run(), position);
    return true;
  }

  private void restart(WorkflowEngine engine, int attemptNumber) {
    var _ =
        shared
            .commands()
            .execute(engine, new Request.Restart(id, generations.origin().position(), 0, "restart"))
            .whenComplete((response, refused) ->
                later(() -> {
                  if (refused != null) {
                    marks.hit(Mark.COMMAND_REFUSED);
                  }
                  boolean removed =
                      refused != null && finishedRuns.isRemoved(generations.origin().run());
                  if (restarting
                      && (refused == null
                          || removed && generations.wasRestarted(finishedRuns.newestBegun(id)))) {
                    marks.hit(Mark.WORKFLOW_RESTARTED);
                    cluster.traceWorkflow(
                        0, id + " was restarted from position " + generations.origin().position());
                    Objects.requireNonNull(requests).resume();
                  }
                  restarting &= refused != null && !removed;
                  next(attemptNumber);
                }));
  }

  private void await(WorkflowEngine engine, int node, int attemptNumber) {
    FinishedRunLedger.Ending lastEnding = finishedRuns.newest(id);
    if (lastEnding != null && finishedRuns.isRemoved(lastEnding.end().run())) {
      later(() -> {
        onEnded(lastEnding.end(), lastEnding.run(), node);
        next(attemptNumber);
      });
      return;
    }
    var _ =
        engine
            .waits()
            .awaitEnd(id)
            .whenComplete((end, refused) -> {
              Finished run =
                  end == null || ended != null ? null : readFinishedRun(engine, end, node);
              later(() -> {
                if (end != null) {
                  onEnded(end, run, node);
                }
                next(attemptNumber);
              });
            });
  }

  /**
   * Reads a run when the node learns of its end, and checks that its children were terminated with
   * it.
   */
  private Finished readFinishedRun(WorkflowEngine engine, RunEnd end, int node) {
    Finished run = finishedRuns.finished(engine, end);
    for (HistoryEntry entry : run.journal()) {
      if (entry.kind().equals("child-start") && entry.name().endsWith("T")) {
        RunDescription child = engine.views().describe(entry.name());
        if (child == null ? !finishedRuns.hasRetention() : !child.summary().status().ended()) {
          cluster.violated(
              Invariant.I9_JOURNAL,
              node,
              "child " + entry.name() + " to end with its parent " + id,
              child == null ? "no such run" : "it is still open");
        }
      }
    }
    return run;
  }

  /** Runs an action after the latency of a response. */
  private void later(Runnable action) {
    world.later(100_000 + random.exponential(300_000), action);
  }

  private void next(int attemptNumber) {
    if (attemptNumber != attempt) {
      return;
    }
    attempt++;
    if (ended == null || startingAgain) {
      world.later(random.exponential(RETRY_NANOS), this::sendNext);
    } else if (!healed && repeats++ < MAX_REPEATS) {
      world.later(random.exponential(REPEAT_NANOS), this::sendNext);
    }
  }

  private void onStartAccepted(Answer.Started run, int node) {
    if (generations.isPast(run.run())) {
      return;
    }
    Answer.Started earlierResponse = started;
    RunEnd last = ended;
    world.note(run.run());
    boolean reusedId = finishedRuns.hasRetention() && last != null && run.run() > last.run();
    startingAgain = false;
    if (reusedId) {
      marks.hit(Mark.ID_USED_AGAIN);
      generations.next(Objects.requireNonNull(last).run());
      ended = null;
      // Request IDs are reused too, so the deleted run's IDs must have been forgotten.
      requests = requests(".life" + generations.number());
      // The response may be so late that the client has stopped polling.
      sendNext();
    }
    if (earlierResponse == null || reusedId) {
      started = run;
      WorkflowRequests sender = requests;
      if (sender != null) {
        sender.start(run.run());
        if (mayRestart(sender)) {
          restartSoon(run);
        }
      }
    } else if (finishedRuns.expiredBefore(run.run(), earlierResponse.run())) {
      // This response took longer than the retention period, so the retry has reused the ID.
      marks.hit(Mark.ID_USED_AGAIN);
    } else if (run.run() != earlierResponse.run()
        && program.indexOf('~') < 0
        && !generations.origin().exists()) {
      cluster.violated(
          Invariant.I11_NO_LOST_WORKFLOW,
          node,
          "one run for workflow id " + id + ", number " + earlierResponse.run(),
          "run " + run.run());
    }
  }

  private void onEnded(RunEnd response, @Nullable Finished run, int node) {
    // The result type is not replicated state: a node without the workflow type does not know it.
    RunEnd end =
        new RunEnd(
            response.workflowId(),
            response.run(),
            response.status(),
            response.outcome(),
            response.format());
    RunEnd earlierResponse = ended;
    if (generations.isPast(end.run())) {
      // A newer run has started, which this node has not applied yet.
      return;
    }
    if (earlierResponse == null && run != null) {
      ended = end;
      if (requests != null) {
        requests.stop();
      }
      marks.hit(requests == null ? Mark.CHILD_FINISHED : Mark.WORKFLOW_FINISHED);
      cluster.traceWorkflow(
          0,
          id
              + " of version "
              + run.summary().version()
              + " has ended: "
              + end.status()
              + " "
              + end.result());
      if (finishedRuns.isRemoved(generations.origin().run())
          && finishedRuns.wasStarted(id, end.run())) {
        // The run expired before the restart, and a delayed start reused its ID. No journal was
        // copied.
        generations.restart(generations.origin().run(), 0);
      }
      String violation = findViolation(run);
      if (violation != null) {
        cluster.violated(
            Invariant.I9_JOURNAL, node, "a run of " + id + " that matches its program", violation);
      }
      for (HistoryEntry entry : run.journal()) {
        if (entry.kind().equals("child-start")) {
          children.found(entry.name(), entry.value().substring(1, entry.value().length() - 1));
        }
      }
      if (requests != null && maybePlanRestart(run, requests)) {
        restarting = true;
        ended = null;
      }
    } else if (earlierResponse != null
        && finishedRuns.hasRetention()
        && end.run() > earlierResponse.run()) {
      // A delayed start has reused the ID, and no response has reported that run yet.
      marks.hit(Mark.ID_USED_AGAIN);
    } else if (earlierResponse != null && !earlierResponse.equals(end)) {
      cluster.violated(
          Invariant.I9_JOURNAL, node, "the end of " + id + " to stay " + earlierResponse, "" + end);
    }
  }

  private @Nullable String findViolation(Finished run) {
    WorkflowRequests sender = requests;
    ExternalInputs inputs =
        sender == null
            ? new ExternalInputs(
                mayBeTerminated, cancellable, Map.of(), generations.origin(), Sent.NOTHING)
            : new ExternalInputs(
                sender.terminates() || timeoutMs > 0,
                sender.cancels(),
                // Updates after the restart position get new results.
                !generations.origin().exists() ? sender.answers() : Map.of(),
                generations.origin(),
                new Sent(shared.order(), id));
    if (run.summary().status() == RunStatus.TIMED_OUT) {
      long tookMs =
          Objects.requireNonNull(run.summary().endedAt()).toEpochMilli()
              - run.summary().startedAt().toEpochMilli();
      // A continued run has only the remainder of the timeout.
      if (timeoutMs == 0 || tookMs < timeoutMs && run.input().equals(program)) {
        return "it timed out after " + tookMs + " ms, but its timeout is " + timeoutMs;
      }
    }
    return ProgramCheck.check(run, program, inputs, shared.ledger().seen(id));
  }
}

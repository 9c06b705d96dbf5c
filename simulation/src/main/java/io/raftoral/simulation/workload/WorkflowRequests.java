package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends numbered signals and updates to a running workflow, one at a time. Each is retried on
 * random nodes, with the same request ID, until it is accepted. Sometimes it also cancels or
 * terminates the workflow. A <i>note</i> is a signal that has a handler; see {@link Program}.
 */
final class WorkflowRequests {
  private static final long ATTEMPT_NANOS = 400_000_000L;
  private static final double RETRY_NANOS = 30_000_000;
  private static final double THINK_NANOS = 250_000_000;

  private final World world;
  private final WorkflowCluster cluster;
  private final Marks marks;
  private final SimRandom random;
  private final String id;
  private final EffectLedger ledger;
  private final RoutedCommands commands;
  private final Map<Long, String> answers = new HashMap<>();
  private int remainingSignals;
  private int remainingUpdates;
  private int remainingNotes;
  private long acceptedNotes;
  private final boolean busy;
  private final boolean keepsSendingUpdates;
  private boolean sendsEndRequest;
  private boolean terminates;
  private boolean ended;
  private long run;
  private long acceptedSignals;
  private long acceptedUpdates;
  private int attempt;

  /** The request ID of the cancellation or termination. */
  static final String END = "end";

  static String signalId(long number) {
    return "s" + number;
  }

  static String updateId(long number) {
    return "u" + number;
  }

  static String noteId(long number) {
    return "n" + number;
  }

  private enum Step {
    SIGNAL,
    NOTE,
    UPDATE,
    ANSWER,
    END
  }

  WorkflowRequests(WorkloadContext shared, SimRandom random, String id, String program) {
    this.world = shared.world();
    this.cluster = shared.cluster();
    this.marks = shared.marks();
    this.ledger = shared.ledger();
    this.commands = shared.commands();
    this.busy = shared.busy();
    this.random = random;
    this.id = id;
    this.remainingSignals = Program.signals(program);
    this.remainingUpdates = Program.updates(program) + (random.chance(0.2) ? 3 : 0);
    this.remainingNotes = random.chance(0.2) ? (int) random.between(1, 3) : 0;
    this.keepsSendingUpdates = Program.needsUpdates(program);
    this.sendsEndRequest = random.chance(0.12);
    this.terminates = random.chance(0.4);
  }

  /** Whether the workflow may have been cancelled. */
  boolean cancels() {
    return sendsEndRequest && !terminates;
  }

  /** Whether the workflow may have been terminated. */
  boolean terminates() {
    return sendsEndRequest && terminates;
  }

  /** Returns the results of updates, by argument. */
  Map<Long, String> answers() {
    return answers;
  }

  /** The workflow runs: requests may be sent. */
  void start(long number) {
    run = number;
    later(THINK_NANOS, this::next);
  }

  /** The workflow has ended: no more requests are sent. */
  void stop() {
    ended = true;
  }

  /** Resumes sending after a restart, because the new run may need more messages. */
  void resume() {
    if (ended) {
      ended = false;
      // Ignore late responses, which may report that the old run has ended.
      attempt++;
      start(run);
    }
  }

  private void later(double meanNanos, Runnable action) {
    world.later(random.exponential(meanNanos), action);
  }

  /** Cancels or terminates the workflow now. */
  void end() {
    end(1 + random.nextInt(cluster.nodes()));
  }

  /** Cancels or terminates the workflow, trying this node first. */
  void end(int node) {
    if (!sendsEndRequest) {
      sendsEndRequest = true;
      terminates = random.chance(busy ? 0.8 : 0.2);
    }
    attempt(Step.END, node);
  }

  private void next() {
    int remainingMessages = remainingSignals + remainingNotes + remainingUpdates;
    if (ended || remainingMessages == 0 && !sendsEndRequest) {
      return;
    }
    if (sendsEndRequest && random.chance(1.0 / (remainingMessages + 1))) {
      attempt(Step.END);
    } else if (remainingMessages > 0) {
      int choice = random.nextInt(remainingMessages);
      attempt(
          choice < remainingSignals
              ? Step.SIGNAL
              : choice < remainingSignals + remainingNotes ? Step.NOTE : Step.UPDATE);
    } else {
      later(THINK_NANOS, this::next);
    }
  }

  /** Sends a request to a random node, and retries after a timeout. */
  private void attempt(Step step) {
    attempt(step, 1 + random.nextInt(cluster.nodes()));
  }

  private void attempt(Step step, int node) {
    if (ended) {
      return;
    }
    int thisAttempt = ++attempt;
    world.later(
        ATTEMPT_NANOS,
        () -> {
          if (thisAttempt == attempt) {
            // An update may wait for a branch that waits for the next signal.
            if (step == Step.ANSWER && random.chance(0.3)) {
              next();
            } else {
              attempt(step);
            }
          }
        });
    cluster.onNode(node, engine -> send(engine, step, thisAttempt));
  }

  private void send(WorkflowEngine engine, Step step, int thisAttempt) {
    if (ended) {
      // The node was paused for so long that another run may have the ID.
      return;
    }
    var _ =
        switch (step) {
          case SIGNAL ->
              commands
                  .execute(
                      engine,
                      new Request.Signal(
                          id,
                          signalId(acceptedSignals + 1),
                          Program.SIGNAL,
                          json(acceptedSignals + 1),
                          false))
                  .whenComplete(
                      (response, refusal) -> onResponse(step, thisAttempt, refusal, null));
          case NOTE ->
              commands
                  .execute(
                      engine,
                      new Request.Signal(
                          id,
                          noteId(acceptedNotes + 1),
                          Program.NOTE,
                          json(acceptedNotes + 1),
                          false))
                  .whenComplete(
                      (response, refusal) -> onResponse(step, thisAttempt, refusal, null));
          case UPDATE ->
              commands
                  .execute(
                      engine,
                      new Request.Signal(
                          id,
                          updateId(acceptedUpdates + 1),
                          Program.UPDATE,
                          json(acceptedUpdates + 1),
                          true))
                  .whenComplete(
                      (response, refusal) -> onResponse(step, thisAttempt, refusal, null));
          case ANSWER ->
              (hasCurrentRun(engine)
                      ? engine.waits().awaitUpdate(id, updateId(acceptedUpdates))
                      : noResponse())
                  .whenComplete(
                      (answer, refusal) -> onResponse(step, thisAttempt, refusal, answer));
          case END ->
              commands
                  .execute(engine, new Request.Cancel(id, END, "the client wants it", terminates))
                  .whenComplete((response, refusal) -> {
                    if (refusal == null && terminates) {
                      recordTermination(engine);
                    }
                    onResponse(step, thisAttempt, refusal, null);
                  });
        };
  }

  /** Records an acknowledged termination in the ledger, unless the workflow was restarted since. */
  private void recordTermination(WorkflowEngine engine) {
    RunDescription description = engine.views().describe(id);
    if (description != null && description.summary().status() == RunStatus.TERMINATED) {
      ledger.terminated(id, description.summary().run());
      cluster.traceWorkflow(0, "a client knows that " + id + " is terminated");
    }
  }

  /**
   * Whether a node has the current run. A lagging one may have an earlier run with the same request
   * IDs.
   */
  private boolean hasCurrentRun(WorkflowEngine engine) {
    RunDescription description = engine.views().describe(id);
    return description != null && description.summary().run() >= run;
  }

  private static CompletableFuture<Result> noResponse() {
    return new CompletableFuture<>();
  }

  private static String resultText(@Nullable Result answer) {
    if (answer instanceof Result.Value value) {
      return new String(value.json(), StandardCharsets.UTF_8);
    }
    return answer instanceof Result.Failure failure
            && failure.type().equals(Program.Declined.class.getName())
        ? Program.REFUSED
        : "" + answer;
  }

  private static byte[] json(long value) {
    return Long.toString(value).getBytes(StandardCharsets.UTF_8);
  }

  private void onResponse(
      Step step, int thisAttempt, @Nullable Throwable refusal, @Nullable Result answer) {
    later(
        300_000,
        () -> {
          if (thisAttempt != attempt) {
            return;
          }
          attempt++;
          if (refusal != null) {
            // Retry even if the run has reportedly ended: a lagging node may not know of its
            // restart.
            marks.hit(Mark.COMMAND_REFUSED);
            later(RETRY_NANOS, () -> attempt(step));
          } else {
            onAccepted(step, answer);
          }
        });
  }

  private void onAccepted(Step step, @Nullable Result answer) {
    switch (step) {
      case SIGNAL -> {
        remainingSignals--;
        acceptedSignals++;
      }
      case NOTE -> {
        remainingNotes--;
        acceptedNotes++;
      }
      case UPDATE -> {
        // Keep sending if the workflow needs an update, because it may have rejected this one.
        remainingUpdates -= keepsSendingUpdates ? 0 : 1;
        acceptedUpdates++;
        // Most clients await the result. The others continue, so that several updates are pending.
        if (random.chance(0.7)) {
          attempt(Step.ANSWER);
          return;
        }
      }
      case ANSWER -> {
        marks.hit(Mark.UPDATE_ANSWERED);
        String result = resultText(answer);
        String before = answers.putIfAbsent(acceptedUpdates, result);
        if (before != null && !before.equals(result)) {
          cluster.violated(
              Invariant.I9_JOURNAL,
              0,
              "update " + acceptedUpdates + " of " + id + " to stay " + before,
              result);
        }
      }
      // The client keeps sending until it learns that the workflow has ended.
      case END -> marks.hit(Mark.WORKFLOW_ASKED_TO_END);
    }
    later(THINK_NANOS, this::next);
  }
}

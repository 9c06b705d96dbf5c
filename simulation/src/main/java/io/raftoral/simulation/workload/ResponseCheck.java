package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Checks the responses to the requests and waits of {@link OperationsWorkload}. It never retries
 * them, so a later response cannot mask a lost or wrong one.
 */
final class ResponseCheck {
  /** How long a responsive cluster may take to respond. */
  private static final long RESPONSE_MS = 1_000;

  private record Pending(
      int node, Request request, long sentMs, CompletableFuture<Answer> response) {}

  private final WorkflowCluster cluster;
  private final RunRules runs;
  private final ValueStorage values;
  private final List<Pending> pending = new ArrayList<>();

  ResponseCheck(WorkflowCluster cluster, RunRules runs, ValueStorage values) {
    this.values = values;
    this.cluster = cluster;
    this.runs = runs;
  }

  void execute(int node, WorkflowEngine engine, Request.Command request) {
    pending.add(new Pending(node, request, cluster.nowMs(), engine.requests().execute(request)));
  }

  void await(int node, WorkflowEngine engine, Request.Wait wait) {
    pending.add(new Pending(node, wait, cluster.nowMs(), engine.waits().await(wait)));
  }

  void onDied(int node) {
    pending.removeIf(each -> each.node == node);
  }

  /** Returns a command without a response; null if there is none. */
  @Nullable Request unanswered() {
    return pending.stream()
        .map(Pending::request)
        .filter(Request.Command.class::isInstance)
        .findFirst()
        .orElse(null);
  }

  /**
   * Checks and removes the requests that have a response, and checks that the others may still
   * wait.
   */
  void check(SimRandom random) {
    List<Runnable> deferredChecks = new ArrayList<>();
    pending.removeIf(each -> {
      if (each.response.isDone()) {
        checkResponse(each);
        return true;
      }
      if (each.request instanceof Request.Wait wait) {
        if (random.chance(0.1)) {
          deferredChecks.add(() -> checkStillWaiting(each, wait));
        }
      } else {
        require(
            Math.min(cluster.nowMs() - each.sentMs, cluster.responsiveMs()) < RESPONSE_MS,
            Invariant.TIMELY,
            each,
            "a healthy cluster to respond to every request");
      }
      return false;
    });
    // These checks run after the iteration: they read the state, so a failing disk may stop the
    // node, which modifies the pending list.
    deferredChecks.forEach(Runnable::run);
  }

  private void checkStillWaiting(Pending old, Request.Wait wait) {
    cluster.onNode(
        old.node,
        engine ->
            require(
                old.response.isDone() || engine.waits().await(wait).cancel(false),
                Invariant.TIMELY,
                old,
                "a wait to end as soon as its node has applied the awaited event"));
  }

  private void checkResponse(Pending done) {
    if (done.response.isCompletedExceptionally()) {
      Throwable failure = done.response.exceptionNow();
      require(
          failure instanceof RefusedException,
          Invariant.COMMANDS,
          done,
          "a request to fail only with a refusal");
      if (done.request instanceof Request.Signal
          || done.request instanceof Request.Cancel
          || done.request instanceof Request.Restart) {
        require(
            !(failure instanceof RefusedException refused
                && refused.code() == RefusedException.Code.ID_IN_USE),
            Invariant.COMMANDS,
            done,
            "a repeated request to be recognized as the same");
      }
      return;
    }
    Answer answer = done.response.resultNow();
    boolean isCorrect =
        switch (done.request) {
          case Request.AwaitUpdate update ->
              !(answer instanceof Answer.Answered result)
                  || values.holds(result.json(), values.pad(update.requestId()));
          case Request.AwaitEnd end ->
              runs.open().stream().noneMatch(run -> run.info.run() == end.run())
                  && !(answer instanceof Answer.Failed failed
                      && failed.status() == RunStatus.CONTINUED_AS_NEW)
                  && (!(answer instanceof Answer.Completed result)
                      || values.holds(result.resultJson(), end.workflowId()));
          case Request.StartAgain start ->
              start.signal().isEmpty() || runs.hasSucceeded(start.workflowId(), start.requestId());
          case Request.Start _ -> answer instanceof Answer.Started;
          case Request.Command command ->
              runs.hasSucceeded(command.workflowId(), command.requestId());
          default -> true;
        };
    require(
        isCorrect,
        Invariant.COMMANDS,
        done,
        "a successful response to match what the log has done for its request");
  }

  private void require(boolean holds, Invariant invariant, Pending request, String expected) {
    if (!holds) {
      Object response =
          switch (request.response.state()) {
            case SUCCESS -> request.response.resultNow();
            case FAILED -> request.response.exceptionNow();
            case RUNNING, CANCELLED -> "no response";
          };
      cluster.violated(
          invariant,
          request.node,
          expected,
          request.request
              + ", sent "
              + (cluster.nowMs() - request.sentMs)
              + " ms ago: "
              + response);
    }
  }
}

package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.node.HostedRequestServer;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Sends clients' commands through a node's production request server, and checks its responses.
 *
 * <p>Some seeds pass commands straight to the node's engine instead. That tests the engine's
 * defence against a stale routing decision, which correct routing rarely produces.
 */
final class RoutedCommands {
  private static final double ROUTED_CHANCE = 0.7;

  private final World world;
  private final WorkflowCluster cluster;
  private final LogOrder order;
  private final FinishedRunLedger finishedRuns;
  private final SimRandom random;
  private final boolean routed;
  private final boolean leasesHold;

  /** How many attempts may have been executed, by workflow ID and request ID. */
  private final Map<List<String>, Integer> possibleExecutions = new HashMap<>();

  /** Retention disables routing, because a delayed command could reach the ID's next run. */
  RoutedCommands(
      World world,
      WorkflowCluster cluster,
      LogOrder order,
      FinishedRunLedger finishedRuns,
      boolean leasesHold) {
    this.finishedRuns = finishedRuns;
    this.world = world;
    this.cluster = cluster;
    this.order = order;
    this.leasesHold = leasesHold;
    random = world.random("routed commands");
    routed = !finishedRuns.hasRetention() && random.chance(ROUTED_CHANCE);
  }

  /** Sends a command to the node that runs {@code engine}. A refusal fails the future. */
  CompletableFuture<Answer> execute(WorkflowEngine engine, Request.Command command) {
    if (!routed) {
      return finishedRuns.hasRetention() && command instanceof Request.Start start
          ? startReusableId(engine, start)
          : engine.requests().execute(command);
    }
    int node = (int) engine.ownership().self().node();
    countExecutions(node, command, 1);
    return serve(node, command)
        .thenApply(answer -> {
          if (answer instanceof Answer.Refused refused) {
            if (refused.refusal().retryable()
                && refused.refusal() != Answer.Refusal.OUTCOME_UNKNOWN) {
              countExecutions(node, command, -1);
            }
            throw refused.refusal().toException(refused.message());
          }
          if (answer instanceof Answer.Started && leasesHold) {
            int reader = 1 + random.nextInt(cluster.nodes());
            world.after(
                0,
                reader,
                EventKind.CLIENT,
                () -> cluster.onNode(reader, _ -> checkVisible(reader, command.workflowId())));
          }
          return answer;
        });
  }

  /** Sends a start whose ID may have been reused, and checks that it finds no outdated run. */
  private CompletableFuture<Answer> startReusableId(WorkflowEngine engine, Request.Start start) {
    long newestRun = finishedRuns.newestBegun(start.workflowId());
    return executeWhenCaughtUp(engine, start)
        .thenApply(answer -> {
          if (leasesHold && answer instanceof Answer.Started(long run) && run < newestRun) {
            cluster.violated(
                Invariant.I8_LINEARIZABLE,
                (int) engine.ownership().self().node(),
                start.shown() + " to find run " + newestRun + " or a later one",
                "run " + run);
          }
          return answer;
        });
  }

  /**
   * Like the production router, waits for a read barrier before it returns an existing run. If the
   * run has expired meanwhile, the client must retry, because it may no longer expect a new run.
   */
  private static CompletableFuture<Answer> executeWhenCaughtUp(
      WorkflowEngine engine, Request.Start start) {
    CompletableFuture<Answer> proposed = engine.requests().execute(start, false);
    return proposed != null
        ? proposed
        : engine
            .readBarrier()
            .thenCompose(_ ->
                engine.views().exists(start.workflowId())
                    ? engine.requests().execute(start)
                    : CompletableFuture.failedFuture(
                        Answer.Refusal.NO_LEADER.toException("the run has expired")));
  }

  /** Checks that a signal is not in the log while all its attempts are reported as not executed. */
  private void countExecutions(int node, Request.Command command, int change) {
    if (command instanceof Request.Signal) {
      int count =
          possibleExecutions.merge(
              List.of(command.workflowId(), command.requestId()), change, Integer::sum);
      long index = order.request(command.workflowId(), command.requestId(), 0);
      if (Math.min(count, count - change) == 0 && index != LogOrder.NEVER) {
        cluster.violated(
            Invariant.COMMANDS,
            node,
            "a refused command to have no effect",
            command.shown() + " is at index " + index);
      }
    }
  }

  private void checkVisible(int node, String id) {
    var _ =
        serve(node, new Request.Describe(id))
            .thenAccept(answer -> {
              if (answer instanceof Answer.Refused refused
                  && refused.refusal() == Answer.Refusal.UNKNOWN_WORKFLOW) {
                cluster.violated(
                    Invariant.I8_LINEARIZABLE,
                    node,
                    "a read to see the acknowledged start of " + id,
                    refused.message());
              }
            });
  }

  private CompletableFuture<Answer> serve(int node, Request request) {
    // Short timeouts expire while the request is in flight.
    return cluster
        .serve(node, request, random.pick(10, 100, 350, 2_000))
        .thenApply(answer -> {
          if (HostedRequestServer.isInternalError(answer)
              && !answer.toString().contains("simulated disk")) {
            cluster.violated(Invariant.NO_CRASH, node, "no error in " + request, answer.toString());
          }
          return answer;
        });
  }
}

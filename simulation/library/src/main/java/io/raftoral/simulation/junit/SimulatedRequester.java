package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.SimWorker;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.client.Deadline;
import io.raftoral.workflow.client.Requester;
import io.raftoral.workflow.engine.WorkflowEngine;
import io.raftoral.workflow.engine.read.QueryTask;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Request.Replicas.Decision;
import io.raftoral.workflow.worker.WorkerRuntime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Sends client requests to the workflow's owner or to the leader, and advances virtual time until
 * the response arrives.
 */
final class SimulatedRequester implements Requester {
  /** The default client timeout. It is effectively infinite, so the session's timeout applies. */
  static final Duration DEFAULT_TIMEOUT = Duration.ofDays(36_500);

  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);
  private static final Duration QUERY_POLL = Duration.ofMillis(1);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);

  private final VirtualCluster cluster;

  SimulatedRequester(VirtualCluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public Answer ask(Request request, Deadline deadline) {
    Answer response = dispatch(request, deadline);
    if (response instanceof Answer.Refused refused) {
      throw refused.refusal().toException(refused.message());
    }
    return response;
  }

  private Answer dispatch(Request request, Deadline deadline) {
    return switch (request) {
      case Request.Strict strict -> {
        leaderEngine().views().strictJson().check(strict.asked());
        yield ask(
            strict.asked() instanceof Request.Command command ? command.strictly() : strict.asked(),
            deadline);
      }
      case Request.Command command -> execute(command);
      case Request.AskMembers ignored -> SimWorker.members(cluster.session().size());
      case Request.Wait wait -> await(wait, deadline);
      case Request.Query query -> query(query);
      case Request.Describe describe ->
          upToDateOwner(describe.workflowId()).views().answer(describe);
      case Request.History history -> upToDateOwner(history.workflowId()).views().answer(history);
      case Request.Read read -> answer(this::leaderEngine, read);
      case Request.Replicas replicas when replicas.decision() == Decision.NONE ->
          new Answer.Replicas(
              List.of(upToDateOwner(replicas.workflowId()).views().replica(replicas.workflowId())));
      default ->
          throw new UnsupportedOperationException(
              "operator requests are not simulated; use SimulatedCluster to find the leader and the running nodes");
    };
  }

  /**
   * Queries the workflow's owner, and lets time pass until the run has processed earlier requests
   * and the query can execute.
   */
  private Answer query(Request.Query query) {
    Session session = cluster.session();
    WorkflowEngine node = upToDateOwner(query.workflowId());
    QueryTask task = node.views().beginQuery(query);
    long untilMs = session.nowMs() + QUERY_TIMEOUT.toMillis();
    while (true) {
      try {
        if (task.advance() == QueryTask.Step.READY) {
          return task.execute();
        }
        if (session.nowMs() >= untilMs) {
          task.close();
          return task.timeoutResponse();
        }
        session.runFor(QUERY_POLL, () -> false);
      } catch (RefusedException refused) {
        if (refused.code() != RefusedException.Code.UNAVAILABLE || session.nowMs() >= untilMs) {
          throw refused;
        }
        session.runFor(RETRY_DELAY, () -> false);
      }
      WorkflowEngine owner = upToDateOwner(query.workflowId());
      if (owner != node) {
        task.close();
        node = owner;
        task = node.views().beginQuery(query);
      }
    }
  }

  private Answer answer(Supplier<WorkflowEngine> node, Request.Read readRequest) {
    while (true) {
      try {
        return node.get().views().answer(readRequest);
      } catch (RefusedException refused) {
        if (refused.code() != RefusedException.Code.UNAVAILABLE) {
          throw refused;
        }
        cluster.session().runFor(RETRY_DELAY, () -> false);
      }
    }
  }

  /** Sends a command to the responsible node, and retries until it is executed. */
  private Answer execute(Request.Command command) {
    Session session = cluster.session();
    while (true) {
      WorkflowEngine engine = command.isForOwner() ? ownerOf(command.workflowId()) : leaderEngine();
      CompletableFuture<Answer> future = engine.requests().execute(command);
      session.runFor(ATTEMPT_TIMEOUT, future::isDone);
      if (future.isDone() && !VirtualCluster.refused(future)) {
        return future.join();
      }
      session.runFor(RETRY_DELAY, () -> false);
    }
  }

  /** Waits on the leader until the client's deadline. */
  private Answer await(Request.Wait wait, Deadline deadline) {
    Session session = cluster.session();
    // Rounded up to whole seconds, so that elapsed real time does not affect the run.
    long remainingMs = (deadline.leftMs() + 999) / 1_000 * 1_000;
    long untilMs = session.nowMs() + remainingMs;
    while (true) {
      session.await("a leader", () -> session.control().active() != 0);
      int node = session.control().active();
      CompletableFuture<Answer> future = cluster.engine(node).waits().await(wait);
      if (remainingMs > DEFAULT_TIMEOUT.toMillis() / 2) {
        BooleanSupplier stopCondition = () -> future.isDone() || session.control().active() != node;
        if (wait instanceof Request.AwaitEnd end) {
          session.awaitEnd(end.workflowId(), stopCondition);
        } else {
          session.await("the client's response", stopCondition);
        }
      } else {
        session.awaitUntil(untilMs, () -> future.isDone() || session.control().active() != node);
      }
      if (future.isDone() && !VirtualCluster.refused(future)) {
        return future.join();
      }
      if (session.nowMs() >= untilMs) {
        return new Answer.StillRunning();
      }
    }
  }

  private WorkflowEngine ownerOf(String workflowId) {
    return cluster.engine(cluster.ownerOf(workflowId));
  }

  private WorkflowEngine upToDateOwner(String workflowId) {
    return cluster.engine(cluster.session().awaitUpToDateOwner(workflowId));
  }

  private WorkflowEngine leaderEngine() {
    Session session = cluster.session();
    session.await("a leader", () -> session.control().active() != 0);
    return cluster.engine(session.control().active());
  }

  /** Lets time pass until the node has responded. A long poll waits only briefly. */
  @Override
  public CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
    Session session = cluster.session();
    WorkflowEngine engine = session.control().engine(cluster.nodes().indexOf(address) + 1);
    if (engine == null || !(request instanceof Request.OfWorker ofWorker)) {
      return CompletableFuture.completedFuture(
          new Answer.Refused(Answer.Refusal.UNAVAILABLE, address + " is down"));
    }
    CompletableFuture<Answer> response = engine.requests().tasks().serve(ofWorker);
    boolean poll = request instanceof Request.AwaitTasks;
    session.runFor(poll ? RETRY_DELAY : Duration.ofMillis(timeoutMs), response::isDone);
    response.complete(
        poll
            ? new Answer.StillRunning()
            : new Answer.Refused(Answer.Refusal.UNAVAILABLE, address + " did not respond"));
    return response;
  }

  @Override
  public boolean needsCallerThread() {
    return true;
  }

  @Override
  public WorkerRuntime newWorkerRuntime() {
    return cluster.session().workers().newProcess();
  }

  /** Does nothing: the cluster lives on without its clients. */
  @Override
  public void close() {}
}

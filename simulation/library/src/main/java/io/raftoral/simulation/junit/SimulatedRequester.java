package io.raftoral.simulation.junit;

import io.raftoral.simulation.cluster.ClusterControl;
import io.raftoral.simulation.workflow.SimWorker;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolRelay;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.client.SimulationHost;
import io.raftoral.workflow.internal.node.HostedRequestServer;
import io.raftoral.workflow.internal.payload.ValueRelay;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.Replicas.Decision;
import io.raftoral.workflow.internal.worker.WorkerRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The client's side of a request: picks a node, passes the request to its production request
 * server, and advances virtual time until the response arrives.
 */
final class SimulatedRequester implements Requester {

  /** The default client timeout. It is effectively infinite, so the session's timeout applies. */
  static final Duration DEFAULT_TIMEOUT = Duration.ofDays(36_500);

  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);

  /** How long {@code awaitValue} waits for earlier messages. */
  private static final Duration BARRIER_TIMEOUT = Duration.ofSeconds(1);

  private final VirtualCluster cluster;

  /** Whether a fault plan may fail the requests. */
  private final boolean mayFail;

  /**
   * Identifies the requests with which the client explains a timeout. They are not the test's, so a
   * fault plan neither counts nor refuses them.
   */
  private @Nullable Deadline diagnosisDeadline;

  SimulatedRequester(VirtualCluster cluster) {
    this(cluster, false);
  }

  SimulatedRequester(VirtualCluster cluster, boolean mayFail) {
    this.cluster = cluster;
    this.mayFail = mayFail;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // one call's requests share the object
  public Answer ask(Request request, Deadline deadline) {
    Session session = cluster.session();
    ConcurrentClients.think();
    session.awaitJobs();
    // A job would only repeat its request, while the test's next one overtook it.
    boolean mayFailNow = mayFail && !session.jobs().isRunning();
    PlanExecution faults = session.faults();
    if (request instanceof Request.Replicas) {
      diagnosisDeadline = deadline;
    }
    Answer response =
        faults == null || deadline == diagnosisDeadline
            ? exchange(request, deadline)
            : faults.onRequest(request.plain(), mayFailNow, () -> exchange(request, deadline));
    if (response instanceof Answer.Refused refused) {
      throw refused.toException();
    }
    return response;
  }

  private Answer exchange(Request request, Deadline deadline) {
    return switch (request.plain()) {
      case Request.Command command -> send(request, command);
      case Request.Wait wait -> await(wait, deadline);
      case Request.Read ignored -> read(request);
      // The client asks this to explain a timeout, and must not wait for a quorum.
      case Request.Replicas replicas when replicas.decision() == Decision.NONE ->
          isBounded(deadline) && !cluster.session().control().hasQuorum()
              ? new Answer.Refused(Answer.Refusal.UNAVAILABLE, "the cluster has no quorum")
              : read(request);
      // An application's own client asks this before it uses the payload store.
      case Request.PrepareUpload upload ->
          ProtocolRelay.response(ValueRelay.UploadPolicy.unknown(upload.workflowId()));
      // Discovery works even if all nodes are down.
      case Request.AskMembers ignored -> SimWorker.members(cluster.session().size());
      default ->
          throw new UnsupportedOperationException(
              "operator requests are not simulated; use SimulatedCluster to find the leader and the running nodes");
    };
  }

  /** Whether the caller has set a timeout. */
  private static boolean isBounded(Deadline deadline) {
    return deadline.leftMs() <= DEFAULT_TIMEOUT.toMillis() / 2;
  }

  /**
   * Sends a command to the leader, which routes it, and retries until there is a final response.
   * After {@link Session#WAIT_TIMEOUT} it returns the last refusal, as a real client does at its
   * timeout.
   */
  private Answer send(Request request, Request.Command command) {
    Session session = cluster.session();
    long deadlineNanos = session.control().nowNanos() + Session.WAIT_TIMEOUT.toNanos();
    while (true) {
      if (RequestKind.isForOwner(command)) {
        // Fails the test if no node ever takes over.
        int owner = cluster.ownerOf(command.workflowId());
        if (command instanceof Request.Restart
            || command instanceof Request.Start
                && cluster.engine(owner).views().exists(command.workflowId())) {
          // The owner decides these from its own state.
          session.awaitUpToDateOwner(command.workflowId());
        }
      }
      int node = leader();
      CompletableFuture<Answer> response = serve(node, request, ATTEMPT_TIMEOUT);
      session.runFor(
          ATTEMPT_TIMEOUT.plus(RETRY_DELAY),
          () -> response.isDone() || !session.control().isUp(node));
      if (isFinal(response)) {
        return response.join();
      }
      if (session.control().nowNanos() > deadlineNanos && response.isDone()) {
        if (response.isCompletedExceptionally()) {
          throw (RefusedException) response.exceptionNow();
        }
        return response.join();
      }
      session.runFor(RETRY_DELAY, () -> false);
    }
  }

  /** Reads on a run's owner or on the leader, and starts again if another node takes over. */
  private Answer read(Request request) {
    Session session = cluster.session();
    ClusterControl control = session.control();
    String id =
        switch (request.plain()) {
          case Request.Query query -> query.workflowId();
          case Request.Describe describe -> describe.workflowId();
          case Request.History history -> history.workflowId();
          case Request.Replicas replicas -> replicas.workflowId();
          default -> null;
        };
    boolean retries =
        id == null || session.faults() != null || request.plain() instanceof Request.Query;
    Duration limit =
        request.plain() instanceof Request.Query query && query.asksForPosition()
            ? BARRIER_TIMEOUT
            : QUERY_TIMEOUT;
    long untilMs = session.uptimeMs() + (id == null ? Session.WAIT_TIMEOUT : limit).toMillis();
    while (true) {
      int node = id == null ? session.awaitUpToDateLeader() : session.awaitUpToDateOwner(id);
      Duration timeout = Duration.ofMillis(Math.max(1, untilMs - session.uptimeMs()));
      CompletableFuture<Answer> response = serve(node, request, timeout);
      session.runFor(
          timeout.plus(RETRY_DELAY),
          () -> response.isDone() || node != (id == null ? control.active() : control.ownerOf(id)));
      if (isFinal(response) || response.isDone() && (!retries || session.uptimeMs() >= untilMs)) {
        return response.join();
      }
      response.cancel(false);
      session.runFor(RETRY_DELAY, () -> false);
    }
  }

  /** Waits on the leader until the client's deadline. */
  private Answer await(Request.Wait wait, Deadline deadline) {
    Session session = cluster.session();
    // Rounded up to whole seconds, so that elapsed real time does not affect the run.
    long remainingMs = (deadline.leftMs() + 999) / 1_000 * 1_000;
    long untilMs = session.nowMs() + remainingMs;
    boolean isBounded = isBounded(deadline);
    while (true) {
      if (isBounded
          && session.control().active() == 0
          && !session.awaitUntil(untilMs, session.control()::hasQuorum)) {
        return timedOut(wait);
      }
      int node = session.awaitUpToDateLeader();
      CompletableFuture<Answer> served = serve(node, wait, DEFAULT_TIMEOUT);
      // Unlike a real client, a test may await a child or scheduled run that has yet to start.
      CompletableFuture<Answer> future =
          wait instanceof Request.AwaitEnd
                  && served.getNow(null) instanceof Answer.Refused refused
                  && refused.refusal() == Answer.Refusal.UNKNOWN_WORKFLOW
              ? cluster.engine(node).waits().await(wait)
              : served;
      if (!isBounded) {
        BooleanSupplier stopCondition = () -> future.isDone() || session.control().active() != node;
        if (wait instanceof Request.AwaitEnd end) {
          session.awaitEnd(end.workflowId(), stopCondition);
        } else if (wait instanceof Request.AwaitUpdate) {
          session.awaitUpdate(stopCondition);
        } else {
          session.await("the client's response", stopCondition);
        }
      } else {
        session.awaitUntil(untilMs, () -> future.isDone() || session.control().active() != node);
      }
      if (isFinal(future)) {
        if (isBounded && wait instanceof Request.AwaitEnd) {
          session.awaitLateCalls();
        }
        return future.join();
      }
      if (!future.cancel(false)) {
        session.runFor(RETRY_DELAY, () -> false);
      }
      if (session.nowMs() >= untilMs) {
        return timedOut(wait);
      }
    }
  }

  /** Ends a wait at its deadline. The test can then retry or fail a waiting step. */
  private Answer timedOut(Request.Wait wait) {
    OperatorWaits waits = cluster.session().operatorWaits();
    OperatorWaits.Wait step =
        wait instanceof Request.AwaitEnd end ? waits.find(end.workflowId()) : null;
    if (step == null) {
      return new Answer.StillRunning();
    }
    // awaitResult() gives up only if there is a problem.
    StillRunningException timeout =
        new StillRunningException(step.message(), waits.areAllRunsPassive() ? step.message() : "");
    timeout.initCause(step.cause());
    throw timeout;
  }

  private CompletableFuture<Answer> serve(int node, Request request, Duration timeout) {
    // Reads are not forwarded, because the other nodes may lag behind the chosen one.
    boolean local = !(request.plain() instanceof Request.Command);
    return cluster.session().control().serve(node, request, local, timeout.toMillis());
  }

  private static boolean isFinal(CompletableFuture<Answer> response) {
    return response.isDone()
        && !VirtualCluster.refused(response)
        && !(response.join() instanceof Answer.Refused refused
            && refused.refusal().retryable()
            && !HostedRequestServer.isInternalError(refused));
  }

  private int leader() {
    Session session = cluster.session();
    session.await("a leader", () -> session.control().active() != 0);
    return session.control().active();
  }

  /** Lets time pass until the node has responded. A long poll waits only briefly. */
  @Override
  public CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
    Session session = cluster.session();
    int node = cluster.nodes().indexOf(address) + 1;
    if (!session.control().isUp(node) || !(request instanceof Request.OfWorker)) {
      return CompletableFuture.completedFuture(
          new Answer.Refused(Answer.Refusal.UNAVAILABLE, address + " is down"));
    }
    CompletableFuture<Answer> response = serve(node, request, Duration.ofMillis(timeoutMs));
    boolean poll = request instanceof Request.AwaitTasks;
    session.runFor(poll ? RETRY_DELAY : Duration.ofMillis(timeoutMs), response::isDone);
    response.complete(
        poll
            ? new Answer.StillRunning()
            : new Answer.Refused(Answer.Refusal.UNAVAILABLE, address + " did not respond"));
    return response;
  }

  @Override
  public void checkStart(Request.Start start) {
    int leader = cluster.session().control().active();
    try {
      if (leader != 0) {
        cluster.engine(leader).requests().checkStart(start);
      }
    } catch (RaftoralException refused) {
      if (Answer.Refused.of(refused).refusal() == Answer.Refusal.ID_IN_USE) {
        throw refused;
      }
    }
  }

  @Override
  public SimulationHost simulation() {
    return cluster.session().jobs();
  }

  @Override
  public long nanoTime() {
    return cluster.session().nowMs() * 1_000_000;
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

package io.raftoral.workflow.internal.node;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes one command to the node that executes it, the leader or the workflow's owner, and retries
 * until the deadline. Commands are idempotent by ID, so a retry is safe even if an earlier attempt
 * may have been executed. In that case a timeout is reported as an unknown outcome.
 *
 * <p>A command is forwarded one hop. A node that receives a forwarded command and is not its
 * destination rejects it, and the first node retries.
 */
final class CommandRouter implements StartWindow.PacedStart {
  /** How often to check whether a node that has not responded yet still owns the workflow. */
  private static final long OWNER_CHECK_INTERVAL_MS = 250;

  private final Request.Command request;

  /** The request as it was received, for forwarding. */
  private final Request originalRequest;

  private final boolean forwarded;
  private final Deadline deadline;
  private final long timeoutMs;
  private final CompletableFuture<Answer> answer;
  private final Replica replica;
  private final Members members;
  private final RequestThreads threads;

  /** Whether an attempt is in flight or ended with an unknown outcome. */
  private volatile boolean maybeExecuted;

  /** Whether the command had to wait in the {@link StartWindow}. */
  private volatile boolean queued;

  /** The number of retries so far, which determines the backoff. */
  private volatile int retries;

  /** Whether this node's workflow types were announced when the last attempt began. */
  private volatile boolean wasAnnounced;

  /** Why the last attempt failed; null if none has failed. */
  private volatile @Nullable String lastFailure;

  CommandRouter(
      Request.Command request,
      RequestServer.PendingRequest pending,
      Replica replica,
      Members members,
      RequestThreads threads) {
    this.request = request;
    originalRequest = pending.request();
    forwarded = pending.forwarded();
    deadline = pending.deadline();
    timeoutMs = deadline.leftMs();
    answer = pending.answer();
    this.replica = replica;
    this.members = members;
    this.threads = threads;
  }

  void run() {
    threads.completeAtDeadline(deadline, answer, this::timeoutResponse);
    if (isPaced()) {
      Futures.whenEnded(answer, this::leaveWindow);
    }
    attemptWhenAdmitted();
  }

  /** Retries also pass the window, or an election would release a whole burst at once. */
  private void attemptWhenAdmitted() {
    if (!isPaced() || threads.startWindow().enter(this)) {
      attempt();
    } else {
      queued = true;
    }
    if (answer.isDone()) {
      // The request may have ended before it entered.
      leaveWindow();
    }
  }

  /** A forwarded start has already passed the first node's window. */
  private boolean isPaced() {
    return !forwarded
        && (request instanceof Request.Start || request instanceof Request.StartAgain);
  }

  private void leaveWindow() {
    StartWindow.PacedStart next = isPaced() ? threads.startWindow().leave(this) : null;
    if (next != null) {
      threads.schedule(0, next::attempt);
    }
  }

  @Override
  public boolean isNearDeadline() {
    return deadline.leftMs() < timeoutMs / 2;
  }

  @Override
  public void attempt() {
    if (answer.isDone()) {
      return;
    }
    wasAnnounced = replica.isAnnounced();
    if (!replica.needsDiskToRoute(request)) {
      route();
    } else if (!threads.trySubmit(
        answer,
        () -> {
          route();
          return null;
        })) {
      completeOrRetry(RequestThreads.OVERLOADED);
    }
  }

  /** A node that is cut off or stalled does not know the owner, and lets a peer find it. */
  private long relay() {
    long peer = replica.relay();
    return peer != Message.NOBODY
            && !forwarded
            && replica.avoidsSlowNodes()
            && RequestKind.isForOwner(request)
        ? peer
        : Message.NOBODY;
  }

  private long nextHop() {
    long peer = relay();
    return peer == Message.NOBODY ? replica.destination(request) : peer;
  }

  private void route() {
    long destination = nextHop();
    if (destination == members.self().id()) {
      executeLocally(false);
    } else if (forwarded) {
      refuseForwarded();
    } else if (destination == Message.NOBODY) {
      String why = replica.noDestinationReason(request);
      lastFailure =
          why == null ? members.self().name() + " cannot find a node that can execute it" : why;
      scheduleRetry();
    } else {
      forward(destination);
    }
  }

  /**
   * Identifies the retries of a command. Repeated signals have different request IDs, but would get
   * stuck in the same way.
   */
  private record RetryKey(Class<?> command, String workflowId) {}

  private void executeLocally(boolean caughtUp) {
    RetryKey key = new RetryKey(request.getClass(), request.workflowId());
    String stuckAt = threads.stuckWorkers().location(key);
    if (stuckAt != null) {
      // Each retry would leak one more thread.
      String why =
          "an earlier attempt of "
              + request.shown()
              + " is stuck on "
              + members.self().name()
              + " at "
              + stuckAt;
      completeOrRetry(new Answer.Refused(Refusal.UNAVAILABLE, why));
      return;
    }
    boolean previouslyMaybeExecuted = maybeExecuted;
    maybeExecuted = true;
    if (caughtUp && deadline.isOver()) {
      // The timer may have reported the command as not executed.
      maybeExecuted = previouslyMaybeExecuted;
      return;
    }
    boolean submitted =
        threads.trySubmit(
            key,
            answer,
            () -> {
              CompletableFuture<Answer> executed = replica.execute(request, caughtUp);
              if (executed == null) {
                maybeExecuted = previouslyMaybeExecuted;
                lastFailure = members.self().name() + " has not caught up with the leader";
                Futures.whenDone(
                    replica.readBarrier(),
                    _ -> executeLocally(true),
                    failure -> completeOrRetry(RequestThreads.refusal(failure)));
              } else {
                Futures.whenDone(
                    executed,
                    answer::complete,
                    failure -> onLocalFailure(failure, previouslyMaybeExecuted));
              }
              return null;
            });
    if (!submitted) {
      maybeExecuted = previouslyMaybeExecuted;
      completeOrRetry(RequestThreads.OVERLOADED);
    }
  }

  private void onLocalFailure(Throwable failure, boolean previouslyMaybeExecuted) {
    // A stopping node forgets its proposals, but they may still commit.
    Answer refused =
        Futures.unwrap(failure).getCause() instanceof RequestOutcomeUnknownException unknown
            ? Answer.Refused.of(unknown)
            : failure instanceof NodeStoppedException
                ? new Answer.Refused(Refusal.OUTCOME_UNKNOWN, String.valueOf(failure.getMessage()))
                : RequestThreads.refusal(failure);
    maybeExecuted = previouslyMaybeExecuted || isOutcomeUnknown(refused);
    completeOrRetry(refused);
  }

  private void forward(long destination) {
    boolean previouslyMaybeExecuted = maybeExecuted;
    maybeExecuted = true;
    if (deadline.isOver()) {
      // The timer may have read the flag already, and reported the command as not executed.
      maybeExecuted = previouslyMaybeExecuted;
      return;
    }
    String name = members.nameOf(destination) + " at " + members.addressOf(destination);
    CompletableFuture<Answer> response =
        destination == relay()
            ? members.relayThrough(destination, originalRequest, deadline.leftMs())
            : members.request(destination, originalRequest, deadline.leftMs());
    // The response and the check for a new owner race to set this flag. The winner decides what
    // happens next.
    AtomicBoolean settled = new AtomicBoolean();
    Futures.whenDone(
        response,
        reply -> {
          if (settled.compareAndSet(false, true)) {
            maybeExecuted = previouslyMaybeExecuted || isOutcomeUnknown(reply);
            completeOrRetry(reply);
          }
        },
        failure -> {
          if (settled.compareAndSet(false, true)) {
            onForwardFailure(name, failure, previouslyMaybeExecuted);
          }
        });
    if (RequestKind.isForOwner(request)) {
      scheduleOwnerCheck(destination, name, response, settled);
    }
  }

  /**
   * Schedules a check that retries the command if the workflow has a new owner. A node whose
   * applier hangs stays connected but never responds, and it loses its workflows long before the
   * request's deadline.
   */
  private void scheduleOwnerCheck(
      long destination, String name, CompletableFuture<Answer> response, AtomicBoolean settled) {
    Supplier<@Nullable Answer> ownerCheck =
        () -> {
          long currentDestination = nextHop();
          if (currentDestination == destination || currentDestination == Message.NOBODY) {
            scheduleOwnerCheck(destination, name, response, settled);
          } else if (settled.compareAndSet(false, true)) {
            lastFailure = name + " has not responded and no longer owns the workflow";
            attempt();
          }
          return null;
        };
    threads.schedule(
        OWNER_CHECK_INTERVAL_MS,
        response,
        () -> {
          if (!threads.trySubmit(answer, ownerCheck)) {
            scheduleOwnerCheck(destination, name, response, settled);
          }
        });
  }

  private void onForwardFailure(
      String destination, Throwable failure, boolean previouslyMaybeExecuted) {
    if (failure instanceof InvalidProtocolBufferException) {
      lastFailure =
          destination + " sent a response that this node cannot decode: " + failure.getMessage();
      scheduleRetry();
      return;
    }
    String failed = destination + ": " + failure.getMessage();
    lastFailure = failed;
    if (!(failure instanceof RequestFailedException network)) {
      answer.complete(RequestThreads.refusal(failure));
      return;
    }
    maybeExecuted = previouslyMaybeExecuted || network.maybeExecuted();
    switch (network.reason()) {
      case TOO_LARGE -> answer.complete(new Answer.Refused(Refusal.LIMIT_EXCEEDED, failed));
      case OVERLOADED -> completeOrRetry(new Answer.Refused(Refusal.OVERLOADED, failed));
      case UNREACHABLE, REFUSED, TIMED_OUT, CONNECTION_LOST, FAILED, CLOSED -> scheduleRetry();
    }
  }

  /**
   * Retries after transient failures, such as a leader change or a stopping node. Any other
   * response goes to the client.
   */
  private void completeOrRetry(Answer reply) {
    if (!(reply instanceof Answer.Refused refused)) {
      answer.complete(reply);
      return;
    }
    if (refused.refusal() == Refusal.UNKNOWN_TYPE
        && !wasAnnounced
        && request instanceof Request.CreateSchedule) {
      // The leader accepts a schedule of a type that it lacks once this node has announced the
      // type.
      lastFailure = refused.message();
      scheduleRetry();
      return;
    }
    switch (refused.refusal()) {
      case NO_LEADER, UNAVAILABLE, OUTCOME_UNKNOWN -> {
        lastFailure = refused.message();
        scheduleRetry();
      }
      // This attempt was not executed, but an earlier one may have been.
      case OVERLOADED ->
          answer.complete(
              maybeExecuted
                  ? new Answer.Refused(Refusal.OUTCOME_UNKNOWN, refused.message())
                  : refused);
      case UNKNOWN_WORKFLOW, UNKNOWN_TYPE, ID_IN_USE, BAD_REQUEST, RUN_ENDED, LIMIT_EXCEEDED ->
          answer.complete(refused);
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // attempts are sequential
  private void scheduleRetry() {
    // A start that no node can execute must not hold up the others.
    leaveWindow();
    threads.schedule(
        Math.min(threads.backoffMs(retries++), deadline.leftMs()), this::attemptWhenAdmitted);
  }

  private void refuseForwarded() {
    String message =
        members.self().name() + " is not the leader or owner that executes this command";
    answer.complete(
        new Answer.Refused(maybeExecuted ? Refusal.OUTCOME_UNKNOWN : Refusal.NO_LEADER, message));
  }

  private Answer timeoutResponse() {
    if (queued && !maybeExecuted && lastFailure == null) {
      return RequestThreads.OVERLOADED;
    }
    String withoutFailure =
        maybeExecuted
            ? "the attempt was still in progress"
            : members.self().name() + " knows no leader";
    String last = "; last: " + (lastFailure == null ? withoutFailure : lastFailure);
    return maybeExecuted
        ? new Answer.Refused(
            Refusal.OUTCOME_UNKNOWN,
            request.shown() + " was not confirmed in time, and may have been executed" + last)
        : new Answer.Refused(
            Refusal.NO_LEADER, "no leader accepted " + request.shown() + " in time" + last);
  }

  private static boolean isOutcomeUnknown(Answer answer) {
    return answer instanceof Answer.Refused refused && refused.refusal() == Refusal.OUTCOME_UNKNOWN;
  }
}

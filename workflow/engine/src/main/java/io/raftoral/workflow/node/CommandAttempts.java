package io.raftoral.workflow.node;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.client.Deadline;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Answer.Refusal;
import io.raftoral.workflow.wire.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes one command to the node that executes it, the leader or the workflow's owner, and retries until the deadline.
 * Commands are idempotent by ID, so a retry is safe even if an earlier attempt may have been executed. In that case a
 * timeout is reported as an unknown outcome.
 *
 * <p>A command is forwarded one hop. A node that receives a forwarded command and is not its destination rejects it,
 * and the first node retries.
 */
final class CommandAttempts {
  /** How often to check whether a node that has not responded yet still owns the workflow. */
  private static final long LOOK_MS = 250;

  private final Request.Command request;

  /** The request as it was received, for forwarding. */
  private final Request sent;

  private final boolean forwarded;
  private final Deadline deadline;
  private final CompletableFuture<Answer> answer;
  private final Replica replica;
  private final Members members;
  private final RequestThreads threads;

  /** Whether an attempt is in flight or ended with an unknown outcome. */
  private volatile boolean maybeExecuted;

  /** The number of retries so far, which determines the backoff. */
  private volatile int pauses;

  /** Why the last attempt failed; null if none has failed. */
  private volatile @Nullable String problem;

  CommandAttempts(
      Request.Command request, RequestServer.Pending asked, Replica replica, Members members, RequestThreads threads) {
    this.request = request;
    sent = asked.request();
    forwarded = asked.forwarded();
    deadline = asked.deadline();
    answer = asked.answer();
    this.replica = replica;
    this.members = members;
    this.threads = threads;
  }

  void run() {
    threads.atDeadline(deadline, answer, this::late);
    attempt();
  }

  private void attempt() {
    if (answer.isDone()) {
      return;
    }
    if (!replica.looksUpDestination(request)) {
      bring();
    } else if (!threads.tryWork(
        answer,
        () -> {
          bring();
          return null;
        })) {
      finishOrRepeat(RequestThreads.OVERLOADED);
    }
  }

  private void bring() {
    long destination = replica.destination(request);
    if (destination == members.self().id()) {
      here();
    } else if (forwarded) {
      refuseForwarded();
    } else if (destination == Message.NOBODY) {
      String why = replica.nobodyFor(request);
      problem = why == null ? members.self().name() + " knows no node that can execute it" : why;
      again();
    } else {
      there(destination);
    }
  }

  /** Identifies the retries of a command. Repeated signals have different request IDs, but would get stuck in the same way. */
  private record RetryKey(Class<?> command, String workflowId) {}

  private void here() {
    RetryKey key = new RetryKey(request.getClass(), request.workflowId());
    String stuckAt = threads.stuckWorkers().location(key);
    if (stuckAt != null) {
      // Each retry would leak one more thread.
      String why = "an earlier attempt of " + request.shown() + " is stuck on " + members.self().name() + " at " + stuckAt;
      finishOrRepeat(new Answer.Refused(Refusal.UNAVAILABLE, why));
      return;
    }
    boolean before = maybeExecuted;
    maybeExecuted = true;
    boolean underWay =
        threads.tryWork(
            key,
            answer,
            () -> {
              Futures.whenDone(
                  replica.execute(request),
                  answer::complete,
                  failure -> failedHere(failure, before));
              return null;
            });
    if (!underWay) {
      maybeExecuted = before;
      finishOrRepeat(RequestThreads.OVERLOADED);
    }
  }

  private void failedHere(Throwable failure, boolean before) {
    // A stopping node forgets its proposals, but they may still commit.
    Answer refused =
        failure instanceof NodeStoppedException
            ? new Answer.Refused(Refusal.OUTCOME_UNKNOWN, String.valueOf(failure.getMessage()))
            : RequestThreads.refusal(failure);
    maybeExecuted = before || isUnknown(refused);
    finishOrRepeat(refused);
  }

  private void there(long destination) {
    boolean before = maybeExecuted;
    maybeExecuted = true;
    String name = members.nameOf(destination) + " at " + members.addressOf(destination);
    CompletableFuture<Answer> asked = members.ask(destination, sent, deadline.leftMs());
    // The response and the check for a new owner race to set this flag. The winner decides what happens next.
    AtomicBoolean over = new AtomicBoolean();
    Futures.whenDone(
        asked,
        reply -> {
          if (over.compareAndSet(false, true)) {
            maybeExecuted = before || isUnknown(reply);
            finishOrRepeat(reply);
          }
        },
        failure -> {
          if (over.compareAndSet(false, true)) {
            failed(name, failure, before);
          }
        });
    if (request.isForOwner()) {
      lookLater(destination, name, asked, over);
    }
  }

  /**
   * Schedules a check that retries the command if the workflow has a new owner. A node whose applier hangs stays
   * connected but never responds, and it loses its workflows long before the request's deadline.
   */
  private void lookLater(long destination, String name, CompletableFuture<Answer> asked, AtomicBoolean over) {
    Supplier<@Nullable Answer> look =
        () -> {
          long present = replica.destination(request);
          if (present == destination || present == Message.NOBODY) {
            lookLater(destination, name, asked, over);
          } else if (over.compareAndSet(false, true)) {
            problem = name + " has not responded and no longer owns the workflow";
            attempt();
          }
          return null;
        };
    threads.later(
        LOOK_MS,
        asked,
        () -> {
          if (!threads.tryWork(answer, look)) {
            lookLater(destination, name, asked, over);
          }
        });
  }

  private void failed(String leader, Throwable failure, boolean before) {
    if (failure instanceof InvalidProtocolBufferException) {
      problem = leader + " sent a response that this node cannot decode: " + failure.getMessage();
      again();
      return;
    }
    String failed = leader + ": " + failure.getMessage();
    problem = failed;
    if (!(failure instanceof RequestFailedException network)) {
      answer.complete(RequestThreads.refusal(failure));
      return;
    }
    maybeExecuted = before || network.maybeExecuted();
    switch (network.reason()) {
      case TOO_LARGE -> answer.complete(new Answer.Refused(Refusal.LIMIT_EXCEEDED, failed));
      case OVERLOADED -> finishOrRepeat(new Answer.Refused(Refusal.OVERLOADED, failed));
      case UNREACHABLE, REFUSED, TIMED_OUT, CONNECTION_LOST, FAILED, CLOSED -> again();
    }
  }

  /**
   * Retries after transient failures, such as a leader change or a stopping node. Any other response goes to the
   * client.
   */
  private void finishOrRepeat(Answer reply) {
    if (!(reply instanceof Answer.Refused refused)) {
      answer.complete(reply);
      return;
    }
    switch (refused.refusal()) {
      case NO_LEADER, UNAVAILABLE, OUTCOME_UNKNOWN -> {
        problem = refused.message();
        again();
      }
      // This attempt was not executed, but an earlier one may have been.
      case OVERLOADED ->
          answer.complete(
              maybeExecuted ? new Answer.Refused(Refusal.OUTCOME_UNKNOWN, refused.message()) : refused);
      case UNKNOWN_WORKFLOW, UNKNOWN_TYPE, ID_IN_USE, BAD_REQUEST, RUN_ENDED, LIMIT_EXCEEDED -> answer.complete(refused);
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // attempts are sequential
  private void again() {
    threads.later(deadline.pauseLeftMs(pauses++), this::attempt);
  }

  private void refuseForwarded() {
    String message = members.self().name() + " is not the leader or owner that executes this command";
    answer.complete(new Answer.Refused(maybeExecuted ? Refusal.OUTCOME_UNKNOWN : Refusal.NO_LEADER, message));
  }

  private Answer late() {
    String last = "; last: " + (problem == null ? members.self().name() + " knows no leader" : problem);
    return maybeExecuted
        ? new Answer.Refused(
            Refusal.OUTCOME_UNKNOWN, request.shown() + " was not confirmed in time, and may have been carried out" + last)
        : new Answer.Refused(Refusal.NO_LEADER, "no leader accepted " + request.shown() + " in time" + last);
  }

  private static boolean isUnknown(Answer answer) {
    return answer instanceof Answer.Refused refused && refused.refusal() == Refusal.OUTCOME_UNKNOWN;
  }
}

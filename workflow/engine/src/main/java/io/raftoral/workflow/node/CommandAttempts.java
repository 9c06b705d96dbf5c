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
 * One command on its way to whoever carries it out: the leader, or the process that acts for the workflow, however often that
 * moves. Commands are idempotent by their ids, so one may be repeated even if an earlier attempt may have been executed; that one
 * may have been is remembered, for then the end of the time means "unknown".
 *
 * <p>One hop: a node that was sent a forwarded command and is not the one to carry it out refuses it, and the first node tries again.
 */
final class CommandAttempts {
  /** How often it is looked whether a node that has not answered yet still acts for the workflow. */
  private static final long LOOK_MS = 250;

  private final Request.Command request;

  /** The same as it came, for another node. */
  private final Request sent;

  private final boolean forwarded;
  private final Deadline deadline;
  private final CompletableFuture<Answer> answer;
  private final Replica replica;
  private final Members members;
  private final RequestThreads threads;

  /** Whether an attempt is under way, or ended without telling how. */
  private volatile boolean maybeExecuted;

  /** How often it has paused. */
  private volatile int pauses;

  /** What kept the last attempt from succeeding; null while none has failed. */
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
      problem = why == null ? members.self().name() + " knows nobody who could carry it out" : why;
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
    // A node that stops forgets what it proposed, and that may be committed all the same.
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
    // Whoever sets it says what comes next: the node's answer, or a look that has found another one in its place.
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

  /** A node whose applying hangs is there, and never answers. Others get its workflows long before the request's time is over. */
  private void lookLater(long destination, String name, CompletableFuture<Answer> asked, AtomicBoolean over) {
    Supplier<@Nullable Answer> look =
        () -> {
          long present = replica.destination(request);
          if (present == destination || present == Message.NOBODY) {
            lookLater(destination, name, asked, over);
          } else if (over.compareAndSet(false, true)) {
            problem = name + " has not answered, and does not act for the workflow any more";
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
      problem = leader + " answered what this node does not understand: " + failure.getMessage();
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

  /** Leadership moves, and nodes stop: those pass. Everything else is the client's to know. */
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
      // This attempt was not carried out; an earlier one may have been.
      case OVERLOADED ->
          answer.complete(
              maybeExecuted ? new Answer.Refused(Refusal.OUTCOME_UNKNOWN, refused.message()) : refused);
      case UNKNOWN_WORKFLOW, UNKNOWN_TYPE, ID_IN_USE, BAD_REQUEST, RUN_ENDED, LIMIT_EXCEEDED -> answer.complete(refused);
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // one attempt follows another
  private void again() {
    threads.later(deadline.pauseLeftMs(pauses++), this::attempt);
  }

  private void refuseForwarded() {
    String message = members.self().name() + " is not the one to carry it out";
    answer.complete(new Answer.Refused(maybeExecuted ? Refusal.OUTCOME_UNKNOWN : Refusal.NO_LEADER, message));
  }

  private Answer late() {
    String last = "; last: " + (problem == null ? members.self().name() + " knows no leader" : problem);
    return maybeExecuted
        ? new Answer.Refused(
            Refusal.OUTCOME_UNKNOWN, request.shown() + " was not confirmed in time, and may have been carried out" + last)
        : new Answer.Refused(Refusal.NO_LEADER, "no leader took " + request.shown() + " in time" + last);
  }

  private static boolean isUnknown(Answer answer) {
    return answer instanceof Answer.Refused refused && refused.refusal() == Refusal.OUTCOME_UNKNOWN;
  }
}

package io.raftoral.workflow.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Answer.Refusal;
import io.raftoral.workflow.wire.Request;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves read-only requests. A read waits until this node has applied all previously acknowledged commands. A wait for
 * a run's result stays on the node that received it. No method blocks: disk reads run on {@link RequestThreads}.
 */
final class ReadRequests {
  /** The delay before retrying a page of runs that this node cannot determine yet. */
  private static final long AGAIN_MS = 5;

  private static final String NOT_CONFIRMED = "no leader confirmed the read in time";

  private final Replica replica;
  private final Members members;
  private final RequestThreads threads;
  private final OtherNodes others;
  private final Backups backups;

  ReadRequests(Replica replica, Members members, RequestThreads threads) {
    this.replica = replica;
    this.members = members;
    this.threads = threads;
    others = new OtherNodes(replica, members, threads.workers());
    backups = new Backups(replica, members, threads);
  }

  /** Serves the request and completes its response by the deadline. */
  void answer(RequestServer.Pending asked) {
    switch (asked.request()) {
      case Request.Query query -> query(query, asked);
      case Request.Read read -> read(asked, () -> own(read, asked));
      case Request.Wait wait -> await(wait, asked);
      case Request.Replicas replicas -> {
        atDeadline(asked, "timed out while querying the other nodes");
        threads.work(asked.answer(), () -> replicas(replicas, asked));
      }
      case Request.TakeBackup backup -> backup(backup, asked);
      case Request.AskCluster ask -> {
        settle(others.statuses(ask.brief(), asked.deadline()), asked, Answer.Cluster::new);
        atDeadline(asked, "timed out while querying the other nodes");
      }
      case Request.AskMembers ask -> {
        if (ask.newest()) {
          read(asked, replica::members);
        } else {
          asked.answer().complete(replica.members());
        }
      }
      case Request.AskNode ask -> {
        settle(others.own(ask.brief()), asked, Answer.Node::new);
        atDeadline(asked, "the state's digest took too long");
      }
      case Request.Command _, Request.Strict _, Request.OfOwner _ ->
          throw new IllegalArgumentException(asked.request() + " is not a read-only request");
    }
  }

  /** A query runs application code, so it gets a thread of the {@link QueryExecutor}. */
  private void query(Request.Query query, RequestServer.Pending asked) {
    QueryExecutor.QueryCall call = threads.queries().new QueryCall(query, asked.deadline(), asked.answer());
    threads.atDeadline(asked.deadline(), asked.answer(), () -> Objects.requireNonNullElseGet(call.atDeadline(), () -> late(NOT_CONFIRMED)));
    afterBarrier(
        asked,
        () -> {
          if (asked.forwarded() || !others.answers(query, asked)) {
            call.submit(replica.workflowType(query.workflowId()), () -> replica.read(query));
          }
          return null;
        },
        0);
  }

  private void backup(Request.TakeBackup backup, RequestServer.Pending asked) {
    if (backup.view().isEmpty()) {
      if (backup.stale()) {
        // A node that has just started may still have much of its log to apply.
        atDeadline(asked, "the node has not applied its log in time");
        Futures.whenDone(
            replica.ownBarrier(),
            applied -> threads.work(asked.answer(), backups::begin),
            asked.answer()::completeExceptionally);
      } else {
        read(asked, backups::begin);
      }
      return;
    }
    atDeadline(asked, "a part of a backup was not read in time");
    ClusterMember holder = backups.elsewhere(backup.view());
    if (holder == null || asked.forwarded()) {
      threads.work(asked.answer(), () -> backups.read(backup));
    } else {
      settle(backups.ask(holder, backup, asked.deadline()), asked, Function.identity());
    }
  }

  private @Nullable Answer replicas(Request.Replicas question, RequestServer.Pending asked) {
    RunReplica own = replica.replica(question);
    if (asked.forwarded()) {
      return new Answer.Replicas(List.of(own));
    }
    settle(
        others.replicas(question, own, asked.deadline()),
        asked,
        all ->
            all.stream().anyMatch(one -> one.state() != RunReplica.State.UNKNOWN && one.state() != RunReplica.State.UNREACHABLE)
                ? new Answer.Replicas(all)
                : Answer.unknown(question.workflowId()));
    return null;
  }

  private void await(Request.Wait wait, RequestServer.Pending asked) {
    CompletableFuture<Answer> answer = asked.answer();
    threads.atDeadline(asked.deadline(), answer, Answer.StillRunning::new);
    Runnable waiting =
        () -> {
          CompletableFuture<Answer> event = replica.await(wait);
          settle(event, asked, Function.identity());
          Futures.whenEnded(answer, () -> event.cancel(false));
        };
    // A wait for an ID that was never started fails immediately.
    Supplier<@Nullable Answer> unknown =
        () ->
            wait instanceof Request.AwaitEnd end && !answer.isDone() && !replica.exists(end.workflowId(), end.run())
                ? Answer.unknown(end.workflowId())
                : null;
    if (wait instanceof Request.AwaitEnd end && end.run() != Request.AwaitEnd.ANY) {
      threads.work(
          answer,
          () -> {
            waiting.run();
            if (unknown.get() != null) {
              // This node may not have applied the start yet, so check again after a read barrier.
              afterBarrier(asked, unknown, 0);
            }
            return null;
          });
      return;
    }
    // Workflow IDs and request IDs can be reused. Without a barrier, a lagging node would return the previous result.
    AtomicBoolean begun = new AtomicBoolean();
    afterBarrier(
        asked,
        () -> {
          begun.set(true);
          waiting.run();
          return unknown.get();
        },
        0);
    if (wait instanceof Request.AwaitEnd) {
      // If no leader confirms the barrier in half of the time, the local state is the best available.
      threads.later(
          asked.deadline().leftMs() / 2,
          answer,
          () -> {
            if (!begun.get()) {
              threads.work(
                  answer,
                  () -> {
                    waiting.run();
                    return null;
                  });
            }
          });
    }
  }

  /**
   * Reads the local state. Returns null if the response comes later: from another node, or from a retry because the
   * matching runs are not known yet.
   */
  private @Nullable Answer own(Request.Read read, RequestServer.Pending asked) {
    try {
      Answer own = replica.read(read);
      return asked.forwarded() ? own : others.better(read, own, asked);
    } catch (RefusedException later) {
      boolean goesThroughRuns = read instanceof Request.ListRuns || read instanceof Request.Search;
      if (!goesThroughRuns || later.code() != RefusedException.Code.UNAVAILABLE) {
        throw later;
      }
      threads.later(AGAIN_MS, asked.answer(), () -> threads.work(asked.answer(), () -> own(read, asked)));
      return null;
    }
  }

  private void read(RequestServer.Pending asked, Supplier<@Nullable Answer> reading) {
    atDeadline(asked, NOT_CONFIRMED);
    afterBarrier(asked, reading, 0);
  }

  /**
   * Runs {@code reading} after a read barrier and responds with its result, unless that is null.
   *
   * @param pauses the number of failed barriers so far
   */
  private void afterBarrier(RequestServer.Pending asked, Supplier<@Nullable Answer> reading, int pauses) {
    if (asked.answer().isDone()) {
      return;
    }
    CompletableFuture<@Nullable Void> barrier = replica.readBarrier();
    Futures.whenEnded(asked.answer(), () -> barrier.cancel(false));
    Futures.whenDone(
        barrier,
        confirmed -> threads.work(asked.answer(), reading),
        failure -> threads.later(asked.deadline().pauseLeftMs(pauses), () -> afterBarrier(asked, reading, pauses + 1)));
  }

  private void atDeadline(RequestServer.Pending asked, String why) {
    threads.atDeadline(asked.deadline(), asked.answer(), () -> late(why));
  }

  private Answer late(String why) {
    return new Answer.Refused(Refusal.NO_LEADER, members.self().name() + ": " + why);
  }

  private static <T> void settle(CompletableFuture<T> future, RequestServer.Pending asked, Function<T, Answer> view) {
    Futures.whenDone(
        future,
        value -> asked.answer().complete(view.apply(value)),
        failure -> asked.answer().complete(RequestThreads.refusal(failure)));
  }

  /** Releases the open backups when the node stops. */
  void stop() {
    backups.close();
  }
}

package io.raftoral.workflow.internal.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves read-only requests. A read waits until this node has applied all previously acknowledged
 * commands. A wait for a run's result stays on the node that received it. No method blocks: disk
 * reads run on {@link RequestThreads}.
 */
final class ReadRequests {
  /** The delay before retrying a page of runs that this node cannot determine yet. */
  private static final long PAGE_RETRY_MS = 5;

  private static final String NOT_CONFIRMED = "no leader confirmed the read in time";

  private final Replica replica;
  private final Members members;
  private final RequestThreads threads;
  private final ClusterReads clusterReads;
  private final BackupServer backups;

  ReadRequests(Replica replica, Members members, RequestThreads threads) {
    this.replica = replica;
    this.members = members;
    this.threads = threads;
    clusterReads = new ClusterReads(replica, members, threads.workers());
    backups = new BackupServer(replica, members, threads);
  }

  /** Serves the request and completes its response by the deadline. */
  void serve(RequestServer.PendingRequest pending) {
    switch (pending.request()) {
      case Request.Query query -> query(query, pending);
      case Request.Read read -> read(pending, () -> readLocally(read, pending));
      case Request.Wait wait -> await(wait, pending);
      case Request.Replicas replicas -> {
        failAtDeadline(pending, "timed out while querying the other nodes");
        threads.submit(pending.answer(), () -> replicas(replicas, pending));
      }
      case Request.TakeBackup backup -> backup(backup, pending);
      case Request.AskCluster ask -> {
        respondWhenDone(clusterReads.clusterStatus(ask, pending), pending, Answer.Cluster::new);
        failAtDeadline(pending, "timed out while querying the other nodes");
      }
      case Request.AcceptBuild accept -> acceptBuild(accept, pending);
      case Request.AskMembers ask -> {
        if (ask.newest()) {
          read(pending, replica::appliedMembers);
        } else {
          pending.answer().complete(replica.members());
        }
      }
      case Request.AskNode ask -> {
        respondWhenDone(
            clusterReads.localStatus(ask.brief()),
            pending,
            status -> new Answer.Node(status, "", replica.impairedNodes()));
        failAtDeadline(pending, "the state's digest took too long");
      }
      case Request.Command _,
          Request.Strict _,
          Request.OfOwner _,
          Request.OfWorker _,
          Request.OfStore _,
          Request.ReadExport _,
          Request.OfWaitSession _ ->
          throw new IllegalArgumentException(pending.request() + " is not a read-only request");
    }
  }

  private void query(Request.Query query, RequestServer.PendingRequest pending) {
    PendingQuery call = new PendingQuery(query, pending, replica, members, threads);
    threads.completeAtDeadline(
        pending.deadline(),
        pending.answer(),
        () ->
            Objects.requireNonNullElseGet(call.atDeadline(), () -> timeoutResponse(NOT_CONFIRMED)));
    afterBarrier(
        pending,
        () -> {
          if (pending.forwarded() || !clusterReads.forwardIfCodeMissing(query, pending)) {
            call.start();
          }
          return null;
        },
        0);
  }

  /**
   * Overrides the replay check of the named node. This changes only that node's memory, so it needs
   * no leader.
   */
  private void acceptBuild(Request.AcceptBuild request, RequestServer.PendingRequest pending) {
    ClusterMember target = member(request.node());
    if (target != null && members.isSelf(target)) {
      replica.acceptBuild();
      pending.answer().complete(new Answer.Accepted());
    } else if (target == null || pending.forwarded()) {
      String why =
          "\""
              + request.node()
              + "\" is not a member of the cluster; raftoral cluster status lists the members";
      pending.answer().complete(new Answer.Refused(Refusal.BAD_REQUEST, why));
    } else {
      Answer unreachable =
          new Answer.Refused(Refusal.UNAVAILABLE, "node " + target.name() + " is not reachable");
      Futures.whenDone(
          members.request(target.id(), request, pending.deadline().leftMs()),
          pending.answer()::complete,
          _ -> pending.answer().complete(unreachable));
    }
  }

  private @Nullable ClusterMember member(String name) {
    for (ClusterMember member : members.all()) {
      if (member.name().equals(name)) {
        return member;
      }
    }
    return null;
  }

  private void backup(Request.TakeBackup backup, RequestServer.PendingRequest pending) {
    if (backup.view().isEmpty()) {
      if (backup.stale()) {
        // A node that has just started may still have much of its log to apply.
        failAtDeadline(pending, "the node did not apply its log in time");
        Futures.whenDone(
            replica.localBarrier(),
            applied -> threads.submit(pending.answer(), backups::openBackup),
            pending.answer()::completeExceptionally);
      } else {
        read(pending, backups::openBackup);
      }
      return;
    }
    failAtDeadline(pending, "a part of a backup was not read in time");
    ClusterMember holder = backups.remoteHolder(backup.view());
    if (holder == null || pending.forwarded()) {
      threads.submit(pending.answer(), () -> backups.readNextPart(backup));
    } else {
      respondWhenDone(
          backups.forward(holder, backup, pending.deadline()), pending, Function.identity());
    }
  }

  private @Nullable Answer replicas(
      Request.Replicas request, RequestServer.PendingRequest pending) {
    RunReplica localResult = replica.replica(request);
    if (pending.forwarded()) {
      return new Answer.Replicas(List.of(localResult));
    }
    respondWhenDone(
        clusterReads.replicas(request, localResult, pending.deadline()),
        pending,
        all ->
            all.stream()
                    .anyMatch(one ->
                        one.state() != RunReplica.State.UNKNOWN
                            && one.state() != RunReplica.State.UNREACHABLE)
                ? new Answer.Replicas(all)
                : Answer.unknown(request.workflowId()));
    return null;
  }

  private void await(Request.Wait wait, RequestServer.PendingRequest pending) {
    CompletableFuture<Answer> answer = pending.answer();
    threads.completeAtDeadline(pending.deadline(), answer, Answer.StillRunning::new);
    Runnable startWait =
        () -> {
          CompletableFuture<Answer> event = replica.await(wait);
          respondWhenDone(event, pending, Function.identity());
          Futures.whenEnded(answer, () -> event.cancel(false));
        };
    // A wait for an ID that was never started fails immediately.
    Supplier<@Nullable Answer> refusalIfUnknown =
        () ->
            wait instanceof Request.AwaitEnd end
                    && !answer.isDone()
                    && !replica.exists(end.workflowId(), end.run())
                ? Answer.unknown(end.workflowId())
                : null;
    if (wait instanceof Request.AwaitEnd end && end.run() != Request.AwaitEnd.ANY) {
      threads.submit(
          answer,
          () -> {
            startWait.run();
            if (refusalIfUnknown.get() != null) {
              // This node may not have applied the start yet, so check again after a read barrier.
              afterBarrier(pending, refusalIfUnknown, 0);
            }
            return null;
          });
      return;
    }
    // Workflow IDs and request IDs can be reused. Without a barrier, a lagging node would return
    // the previous result.

    afterBarrier(
        pending,
        () -> {
          startWait.run();
          return refusalIfUnknown.get();
        },
        0);
  }

  /**
   * Reads the local state. Returns null if the response comes later: from another node, or from a
   * retry because the matching runs are not known yet.
   */
  private @Nullable Answer readLocally(Request.Read read, RequestServer.PendingRequest pending) {
    try {
      Answer localResult = replica.read(read);
      return pending.forwarded()
          ? localResult
          : clusterReads.forwardIfBetterInformed(read, localResult, pending);
    } catch (RefusedException refusal) {
      boolean scansRuns = read instanceof Request.ListRuns || read instanceof Request.Search;
      if (!scansRuns || refusal.code() != RefusedException.Code.UNAVAILABLE) {
        throw refusal;
      }
      threads.schedule(
          PAGE_RETRY_MS,
          pending.answer(),
          () -> threads.submit(pending.answer(), () -> readLocally(read, pending)));
      return null;
    }
  }

  private void read(RequestServer.PendingRequest pending, Supplier<@Nullable Answer> reading) {
    failAtDeadline(pending, NOT_CONFIRMED);
    afterBarrier(pending, reading, 0);
  }

  /**
   * Runs {@code reading} after a read barrier and responds with its result, unless that is null.
   *
   * @param retries the number of failed barriers so far
   */
  private void afterBarrier(
      RequestServer.PendingRequest pending, Supplier<@Nullable Answer> reading, int retries) {
    if (pending.answer().isDone()) {
      return;
    }
    CompletableFuture<@Nullable Void> barrier = replica.readBarrier();
    Futures.whenEnded(pending.answer(), () -> barrier.cancel(false));
    Futures.whenDone(
        barrier,
        confirmed -> threads.submit(pending.answer(), reading),
        failure ->
            threads.schedule(
                Math.min(threads.backoffMs(retries), pending.deadline().leftMs()),
                () -> afterBarrier(pending, reading, retries + 1)));
  }

  private void failAtDeadline(RequestServer.PendingRequest pending, String why) {
    threads.completeAtDeadline(pending.deadline(), pending.answer(), () -> timeoutResponse(why));
  }

  private Answer timeoutResponse(String why) {
    return new Answer.Refused(Refusal.NO_LEADER, members.self().name() + ": " + why);
  }

  private static <T> void respondWhenDone(
      CompletableFuture<T> future, RequestServer.PendingRequest pending, Function<T, Answer> view) {
    Futures.whenDone(
        future,
        value -> pending.answer().complete(view.apply(value)),
        failure -> pending.answer().complete(RequestThreads.refusal(failure)));
  }

  /** Releases the open backups when the node stops. */
  void stop() {
    backups.close();
  }
}

package io.raftoral.workflow.internal.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.storage.StorageException;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.engine.state.store.StateImage;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.SearchConditions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves reads that involve other nodes: reads for which the run's owner or the leader has better
 * information than this node, and reads that are sent to all members.
 */
final class ClusterReads {
  /** How long a node has to respond before it is reported as unreachable. */
  private static final long NODE_TIMEOUT_MS = 3_000;

  /**
   * How long a status request waits for the state digest. Less than nodes wait for each other's
   * status.
   */
  private static final long DIGEST_TIMEOUT_MS = 1_000;

  /** How long this node waits to catch up on membership changes. */
  private static final long CATCH_UP_TIMEOUT_MS = 500;

  private final Replica replica;
  private final Members members;

  private final Executor workers;

  /**
   * The digest computation in flight. Concurrent callers share it because it reads the whole state.
   */
  private final AtomicReference<@Nullable CompletableFuture<StateImage.Digest>> digestInFlight =
      new AtomicReference<>();

  /** The latest digest; empty until the first one is computed. */
  private volatile StateImage.Digest lastDigest = new StateImage.Digest(0, "");

  /** Creates the reader; {@code workers} may block on the disk. */
  ClusterReads(Replica replica, Members members, Executor workers) {
    this.replica = replica;
    this.members = members;
    this.workers = workers;
  }

  /**
   * Forwards a read about what runs are doing to the owner or leader. A shadow usually waits at the
   * same point as the owner's replica, but it cannot tell whether that replica is progressing, and
   * a blocked shadow would report its own problem.
   *
   * @param local this node's response, which is used if the other node has no better one
   * @return {@code local}, or null if the request was forwarded and is completed asynchronously
   */
  @Nullable Answer forwardIfBetterInformed(
      Request.Read request, Answer local, RequestServer.PendingRequest pending) {
    if (reportsOldCodeUnused(request, local)) {
      Futures.whenDone(
          confirmOldCodeUnused(request, local, pending.deadline()),
          pending.answer()::complete,
          failure -> pending.answer().complete(local));
      return null;
    }
    RoleChange role = replica.role();
    long targetNode =
        request instanceof Request.Describe describe
            ? replica.owner(describe.workflowId())
            : role.leader();
    if (targetNode == members.self().id()
        || targetNode == Message.NOBODY
        || !needsAuthoritativeView(request, local)) {
      return local;
    }
    // Half of the time is reserved for falling back to the local response.
    Futures.whenDone(
        members.request(targetNode, request, pending.deadline().leftMs() / 2),
        response ->
            pending.answer().complete(response instanceof Answer.Refused ? local : response),
        failure -> pending.answer().complete(local));
    return null;
  }

  /**
   * Whether the request searches for runs that still need the old branch of a version marker, and
   * the response lists none.
   */
  private static boolean reportsOldCodeUnused(Request.Read request, Answer local) {
    return switch (request) {
      case Request.ListRuns list ->
          SearchConditions.asksForChange(list.filter())
              && local instanceof Answer.Listed listed
              && isEmpty(listed.page());
      case Request.Search search ->
          SearchConditions.asksForChange(search.search().filter())
              && local instanceof Answer.Matches found
              && found.page().matches().isEmpty()
              && found.page().nextPageToken().isEmpty();
      default -> false;
    };
  }

  private static boolean isEmpty(RunPage page) {
    return page.runs().isEmpty() && page.nextPageToken().isEmpty();
  }

  /**
   * Confirms with all nodes that no run needs the old code of a change. A node that still has the
   * older code would let more runs pass the changed point, and only some nodes have the code of
   * certain runs.
   *
   * @return the response of a node that disagrees, or {@code local} if none does
   */
  private CompletableFuture<Answer> confirmOldCodeUnused(
      Request.Read request, Answer local, Deadline deadline) {
    return requestFromAll(
            CompletableFuture.completedFuture(local),
            request,
            deadline,
            answer -> answer,
            member -> local)
        .thenApply(all ->
            all.stream()
                .filter(answer -> !reportsOldCodeUnused(request, answer))
                .findFirst()
                .orElse(local));
  }

  /**
   * Forwards a query to the workflow's owner if this node lacks the code. Returns whether it was
   * forwarded.
   */
  boolean forwardIfCodeMissing(Request.Query query, RequestServer.PendingRequest pending) {
    long owner =
        replica.lacksCode(query.workflowId()) ? replica.owner(query.workflowId()) : Message.NOBODY;
    if (owner == members.self().id() || owner == Message.NOBODY) {
      return false;
    }
    Futures.whenDone(
        members.request(owner, query, pending.deadline().leftMs()),
        pending.answer()::complete,
        failure ->
            pending
                .answer()
                .complete(
                    new Answer.Refused(
                        Answer.Refusal.UNAVAILABLE,
                        members.nameOf(owner)
                            + ", which has the workflow's code, did not respond; try again: "
                            + failure.getMessage())));
    return true;
  }

  private static boolean needsAuthoritativeView(Request.Read request, Answer local) {
    return request instanceof Request.ListRuns list && list.filter().stuckFor() != null
        || request instanceof Request.Search search && search.search().filter().stuckFor() != null
        || local instanceof Answer.Described described
            && described.description().summary().endedAt() == null;
  }

  /** Returns every node's replica of a run, ordered by node name; {@code local} is this node's. */
  CompletableFuture<List<RunReplica>> replicas(
      Request.Replicas request, RunReplica local, Deadline deadline) {
    return requestFromAll(
        CompletableFuture.completedFuture(local),
        request,
        deadline,
        answer ->
            answer instanceof Answer.Replicas one && one.replicas().size() == 1
                ? one.replicas().getFirst()
                : null,
        member -> new RunReplica(member.name(), RunReplica.State.UNREACHABLE, null, List.of(), 0));
  }

  /**
   * Returns this node's status without contacting other nodes.
   *
   * @param brief whether to reuse the last digest, regardless of its age
   */
  CompletableFuture<NodeStatus> localStatus(boolean brief) {
    return brief ? replica.status(lastDigest) : digest().thenCompose(replica::status);
  }

  /**
   * Computes the state digest, falling back to the previous one after {@link #DIGEST_TIMEOUT_MS}.
   */
  private CompletableFuture<StateImage.Digest> digest() {
    CompletableFuture<StateImage.Digest> computation = new CompletableFuture<>();
    CompletableFuture<StateImage.Digest> existingComputation =
        digestInFlight.compareAndExchange(null, computation);
    if (existingComputation == null) {
      Futures.whenEnded(computation, () -> digestInFlight.set(null));
      try {
        workers.execute(() -> digest(computation));
      } catch (RejectedExecutionException e) {
        computation.completeExceptionally(e);
      }
    }
    return (existingComputation == null ? computation : existingComputation)
        .copy()
        .completeOnTimeout(lastDigest, DIGEST_TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  private void digest(CompletableFuture<StateImage.Digest> computation) {
    try {
      lastDigest = replica.digest();
      computation.complete(lastDigest);
    } catch (RuntimeException e) {
      if (e instanceof StorageException storage
          && storage.kind() == StorageException.Kind.DAMAGED) {
        // The status warns of the corruption. An error would make this node look unreachable.
        computation.complete(lastDigest);
      } else {
        computation.completeExceptionally(e);
      }
    }
  }

  /**
   * Returns the cluster's status. A node that is cut off prefers the view of an up-to-date peer,
   * because its own would show no leader.
   */
  CompletableFuture<ClusterStatus> clusterStatus(
      Request.AskCluster request, RequestServer.PendingRequest pending) {
    CompletableFuture<ClusterStatus> local = clusterStatus(request.brief(), pending.deadline());
    long peer = replica.relay();
    if (peer == Message.NOBODY || pending.forwarded()) {
      return local;
    }
    return members
        .request(peer, request, Math.min(2 * NODE_TIMEOUT_MS, pending.deadline().leftMs() * 3 / 4))
        .exceptionally(_ -> new Answer.Refused(Answer.Refusal.UNAVAILABLE, "no response"))
        .thenCompose(answer ->
            answer instanceof Answer.Cluster cluster
                ? CompletableFuture.completedFuture(cluster.status())
                : local);
  }

  /**
   * Returns the status of all nodes, ordered by name. Nodes that do not respond in time are listed
   * as unreachable. A read barrier ensures that a client sees its own membership changes on any
   * node. If no leader is reachable, the local member list is used.
   */
  private CompletableFuture<ClusterStatus> clusterStatus(boolean brief, Deadline deadline) {
    long barrierTimeoutMs = Math.max(1, Math.min(CATCH_UP_TIMEOUT_MS, deadline.leftMs() / 4));
    return replica
        .readBarrier()
        .completeOnTimeout(null, barrierTimeoutMs, TimeUnit.MILLISECONDS)
        .handle((caughtUp, failure) -> brief)
        .thenCompose(quick ->
            requestFromAll(
                localStatus(quick),
                new Request.AskNode(brief),
                deadline,
                answer -> answer instanceof Answer.Node node ? node.status() : null,
                ClusterReads::unreachable))
        .thenApply(nodes -> new ClusterStatus(members.cluster(), nodes, replica.clusterId()));
  }

  private static NodeStatus unreachable(ClusterMember member) {
    return new NodeStatus(
        member.name(),
        member.address().toString(),
        false,
        "",
        0,
        null,
        false,
        0,
        0,
        0,
        "",
        0,
        0,
        -1,
        List.of(),
        null,
        0,
        null,
        0,
        0,
        List.of(),
        null);
  }

  /**
   * Sends a request to all members in parallel.
   *
   * @param local this node's result
   * @param read converts a response; returns null if the response is unexpected
   * @param missing supplies the result for a node without a usable response
   */
  private <T> CompletableFuture<List<T>> requestFromAll(
      CompletableFuture<T> local,
      Request request,
      Deadline deadline,
      Function<Answer, @Nullable T> read,
      Function<ClusterMember, T> missing) {
    // A quarter of the time is reserved for returning the response to the client.
    long timeoutMs = Math.max(1, Math.min(NODE_TIMEOUT_MS, deadline.leftMs() * 3 / 4));
    List<CompletableFuture<T>> responses = new ArrayList<>();
    for (ClusterMember member : members.all()) {
      CompletableFuture<T> response =
          members.isSelf(member)
              ? local
              : members
                  .request(member.id(), request, timeoutMs)
                  .thenApply(answer ->
                      Objects.requireNonNullElseGet(
                          read.apply(answer), () -> missing.apply(member)));
      responses.add(
          response
              .completeOnTimeout(missing.apply(member), timeoutMs, TimeUnit.MILLISECONDS)
              .exceptionally(failure -> missing.apply(member)));
    }
    return CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
        .thenApply(done -> responses.stream().map(CompletableFuture::join).toList());
  }
}

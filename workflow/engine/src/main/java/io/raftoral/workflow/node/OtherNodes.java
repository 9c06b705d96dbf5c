package io.raftoral.workflow.node;

import io.raftoral.node.ClusterMember;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.workflow.ClusterStatus;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.RunPage;
import io.raftoral.workflow.RunReplica;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.client.Deadline;
import io.raftoral.workflow.engine.state.store.StateImage;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.SearchConditions;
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
 * Serves reads that involve other nodes: those that the owner or leader answers better, and those sent to all members.
 */
final class OtherNodes {
  /** How long a node has to respond before it is reported as unreachable. */
  private static final long NODE_TIMEOUT_MS = 3_000;

  /** How long a status request waits for the state digest. Less than nodes wait for each other's status. */
  private static final long DIGEST_MS = 1_000;

  /** How long this node waits to catch up on membership changes. */
  private static final long CATCH_UP_MS = 500;

  private final Replica replica;
  private final Members members;

  private final Executor workers;

  /** The digest computation in flight. Concurrent callers share it because it reads the whole state. */
  private final AtomicReference<@Nullable CompletableFuture<StateImage.Digest>> digesting = new AtomicReference<>();

  /** The latest digest; empty until the first one is computed. */
  private volatile StateImage.Digest lastDigest = new StateImage.Digest(0, "");

  /** Creates the reader; {@code workers} may block on the disk. */
  OtherNodes(Replica replica, Members members, Executor workers) {
    this.replica = replica;
    this.members = members;
    this.workers = workers;
  }

  /**
   * Forwards a read about what runs are doing to the owner or leader. A shadow usually waits at the same point as the
   * owner's replica, but it cannot tell whether that replica is progressing, and a blocked shadow would report its own
   * problem.
   *
   * @param own this node's response, which is used if the other node has no better one
   * @return {@code own}, or null if the request was forwarded and is completed asynchronously
   */
  @Nullable Answer better(Request.Read question, Answer own, RequestServer.Pending asked) {
    if (saysThatCodeMayGo(question, own)) {
      Futures.whenDone(objection(question, own, asked.deadline()), asked.answer()::complete, failure -> asked.answer().complete(own));
      return null;
    }
    RoleChange role = replica.role();
    long best = question instanceof Request.Describe describe ? replica.owner(describe.workflowId()) : role.leader();
    if (best == members.self().id() || best == Message.NOBODY || !knowsBetter(question, own)) {
      return own;
    }
    // Half of the time is reserved for falling back to the local response.
    Futures.whenDone(
        members.ask(best, question, asked.deadline().leftMs() / 2),
        told -> asked.answer().complete(told instanceof Answer.Refused || isOlder(told, own) ? own : told),
        failure -> asked.answer().complete(own));
    return null;
  }

  private static boolean saysThatCodeMayGo(Request.Read question, Answer own) {
    return switch (question) {
      case Request.ListRuns list -> SearchConditions.asksForChange(list.filter()) && own instanceof Answer.Listed listed && isNone(listed.page());
      case Request.Search search ->
          SearchConditions.asksForChange(search.search().filter()) && own instanceof Answer.Matches found && found.page().matches().isEmpty()
              && found.page().nextPageToken().isEmpty();
      default -> false;
    };
  }

  private static boolean isNone(RunPage page) {
    return page.runs().isEmpty() && page.nextPageToken().isEmpty();
  }

  /**
   * Confirms with all nodes that no run needs the old code of a change. A node that still has the older code would let
   * more runs pass the changed point, and only some nodes have the code of certain runs.
   *
   * @return the response of a node that disagrees, or {@code own} if none does
   */
  private CompletableFuture<Answer> objection(Request.Read question, Answer own, Deadline deadline) {
    return askAll(CompletableFuture.completedFuture(own), question, deadline, answer -> answer, member -> own)
        .thenApply(all -> all.stream().filter(answer -> !saysThatCodeMayGo(question, answer)).findFirst().orElse(own));
  }

  /** Forwards a query to the workflow's owner if this node lacks the code. Returns whether it was forwarded. */
  boolean answers(Request.Query query, RequestServer.Pending asked) {
    long owner = replica.lacksCode(query.workflowId()) ? replica.owner(query.workflowId()) : Message.NOBODY;
    if (owner == members.self().id() || owner == Message.NOBODY) {
      return false;
    }
    Futures.whenDone(
        members.ask(owner, query, asked.deadline().leftMs()),
        asked.answer()::complete,
        failure -> asked.answer().complete(RequestThreads.refusal(failure)));
    return true;
  }

  private static boolean knowsBetter(Request.Read asked, Answer own) {
    return asked instanceof Request.ListRuns list && list.filter().stuckFor() != null
        || own instanceof Answer.Described described && described.description().summary().endedAt() == null;
  }

  /** Whether the remote response comes from an older release that does not report activities. */
  private static boolean isOlder(Answer told, Answer own) {
    return told instanceof Answer.Described leaders
        && own instanceof Answer.Described mine
        && leaders.description().summary().endedAt() == null
        && leaders.description().activities().isEmpty()
        && !mine.description().activities().isEmpty();
  }

  /** Returns every node's replica of a run, ordered by node name; {@code own} is this node's. */
  CompletableFuture<List<RunReplica>> replicas(Request.Replicas question, RunReplica own, Deadline deadline) {
    return askAll(
        CompletableFuture.completedFuture(own),
        question,
        deadline,
        answer -> answer instanceof Answer.Replicas one && one.replicas().size() == 1 ? one.replicas().getFirst() : null,
        member -> new RunReplica(member.name(), RunReplica.State.UNREACHABLE, null));
  }

  /**
   * Returns this node's status without contacting other nodes.
   *
   * @param brief whether to reuse the last digest, regardless of its age
   */
  CompletableFuture<NodeStatus> own(boolean brief) {
    return brief ? replica.status(lastDigest) : digest().thenCompose(replica::status);
  }

  /** Computes the state digest, falling back to the previous one after {@link #DIGEST_MS}. */
  private CompletableFuture<StateImage.Digest> digest() {
    CompletableFuture<StateImage.Digest> running = new CompletableFuture<>();
    CompletableFuture<StateImage.Digest> before = digesting.compareAndExchange(null, running);
    if (before == null) {
      Futures.whenEnded(running, () -> digesting.set(null));
      try {
        workers.execute(() -> digest(running));
      } catch (RejectedExecutionException e) {
        running.completeExceptionally(e);
      }
    }
    return (before == null ? running : before).copy().completeOnTimeout(lastDigest, DIGEST_MS, TimeUnit.MILLISECONDS);
  }

  private void digest(CompletableFuture<StateImage.Digest> running) {
    try {
      lastDigest = replica.digest();
      running.complete(lastDigest);
    } catch (RuntimeException e) {
      running.completeExceptionally(e);
    }
  }

  /**
   * Returns the status of all nodes, ordered by name. Nodes that do not respond in time are listed as unreachable. A
   * read barrier ensures that a client sees its own membership changes on any node. If no leader is reachable, the
   * local member list is used.
   */
  CompletableFuture<ClusterStatus> statuses(boolean brief, Deadline deadline) {
    long patienceMs = Math.max(1, Math.min(CATCH_UP_MS, deadline.leftMs() / 4));
    return replica
        .readBarrier()
        .completeOnTimeout(null, patienceMs, TimeUnit.MILLISECONDS)
        .handle((caughtUp, failure) -> brief)
        .thenCompose(
            quick ->
                askAll(
                    own(quick),
                    new Request.AskNode(brief),
                    deadline,
                    answer -> answer instanceof Answer.Node node ? node.status() : null,
                    OtherNodes::unreachable))
        .thenApply(nodes -> new ClusterStatus(members.cluster(), nodes, replica.clusterId()));
  }

  private static NodeStatus unreachable(ClusterMember member) {
    return new NodeStatus(
        member.name(), member.address().toString(), false, "", 0, null, false, 0, 0, 0, "", 0, 0);
  }

  /**
   * Sends a request to all members in parallel.
   *
   * @param own this node's result
   * @param read converts a response; returns null if the response is unexpected
   * @param missing supplies the result for a node without a usable response
   */
  private <T> CompletableFuture<List<T>> askAll(
      CompletableFuture<T> own,
      Request question,
      Deadline deadline,
      Function<Answer, @Nullable T> read,
      Function<ClusterMember, T> missing) {
    // A quarter of the time is reserved for returning the response to the client.
    long timeoutMs = Math.max(1, Math.min(NODE_TIMEOUT_MS, deadline.leftMs() * 3 / 4));
    List<CompletableFuture<T>> asked = new ArrayList<>();
    for (ClusterMember member : members.all()) {
      CompletableFuture<T> told =
          members.isSelf(member)
              ? own
              : members
                  .ask(member.id(), question, timeoutMs)
                  .thenApply(answer -> Objects.requireNonNullElseGet(read.apply(answer), () -> missing.apply(member)));
      asked.add(
          told.completeOnTimeout(missing.apply(member), timeoutMs, TimeUnit.MILLISECONDS)
              .exceptionally(failure -> missing.apply(member)));
    }
    return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
        .thenApply(done -> asked.stream().map(CompletableFuture::join).toList());
  }
}

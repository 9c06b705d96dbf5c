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
import io.raftoral.workflow.engine.state.StateImage;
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

/** Answers that this node does not give alone: what others know better, and what each node says of itself. */
final class OtherNodes {
  /** How long a node is given to answer before it counts as unreachable. */
  private static final long NODE_TIMEOUT_MS = 3_000;

  /** How long a status waits for the digest of the state: less than nodes wait for each other's status. */
  private static final long DIGEST_MS = 1_000;

  /** How long this node may take to find out what it has missed of the members. */
  private static final long CATCH_UP_MS = 500;

  private final Replica replica;
  private final Members members;

  private final Executor workers;

  /** The digest that is being computed, for all who ask meanwhile: that reads the whole state. */
  private final AtomicReference<@Nullable CompletableFuture<StateImage.Digest>> digesting = new AtomicReference<>();

  /** The newest one; of nothing if there was none yet. */
  private volatile StateImage.Digest lastDigest = new StateImage.Digest(0, "");

  /** Asks through {@code members}; {@code workers} may block on the disk. */
  OtherNodes(Replica replica, Members members, Executor workers) {
    this.replica = replica;
    this.members = members;
    this.workers = workers;
  }

  /**
   * What runs do, as the node sees it that acts for them. The threads of the others stand where its threads work, so they mostly know
   * that too. But they cannot tell whether that node's replica goes on, and if their own does not, they would speak of themselves.
   *
   * @param own this node's answer, which counts if the other one has no better one
   * @return {@code own}, or null if the other node is asked: that answers then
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
    // Half of the time is left for this node's own answer.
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
   * That no run needs some code is true only if every node says so: one that still has older code would let more runs pass a changed
   * place, and there are runs whose code some nodes alone have.
   *
   * @return what such a node says, or {@code own} if there is none
   */
  private CompletableFuture<Answer> objection(Request.Read question, Answer own, Deadline deadline) {
    return askAll(CompletableFuture.completedFuture(own), question, deadline, answer -> answer, member -> own)
        .thenApply(all -> all.stream().filter(answer -> !saysThatCodeMayGo(question, answer)).findFirst().orElse(own));
  }

  /** Whether the node that acts for a workflow is asked in place of this one, which lacks its code: that answers then. */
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

  /** Whether the leader has a release that does not say what runs do. */
  private static boolean isOlder(Answer told, Answer own) {
    return told instanceof Answer.Described leaders
        && own instanceof Answer.Described mine
        && leaders.description().summary().endedAt() == null
        && leaders.description().activities().isEmpty()
        && !mine.description().activities().isEmpty();
  }

  /** What all nodes do about a run, in the order of their names; this one does {@code own}. */
  CompletableFuture<List<RunReplica>> replicas(Request.Replicas question, RunReplica own, Deadline deadline) {
    return askAll(
        CompletableFuture.completedFuture(own),
        question,
        deadline,
        answer -> answer instanceof Answer.Replicas one && one.replicas().size() == 1 ? one.replicas().getFirst() : null,
        member -> new RunReplica(member.name(), RunReplica.State.UNREACHABLE, null));
  }

  /**
   * This node's view of itself, without asking the others.
   *
   * @param brief whether the digest that was computed last will do, however old it is
   */
  CompletableFuture<NodeStatus> own(boolean brief) {
    return brief ? replica.status(lastDigest) : digest().thenCompose(replica::status);
  }

  /** The state's digest, or the last one there is if this one takes long. */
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
   * All nodes, in the order of their names; those that do not answer in time are listed as unreachable. Who has changed the
   * members sees that here, whichever node is asked. Where no leader can be reached, the list is the one that this node knows.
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
   * Asks all members in parallel.
   *
   * @param own this node's answer
   * @param read gives null for an answer that makes no sense
   * @param missing stands for a node that has not answered
   */
  private <T> CompletableFuture<List<T>> askAll(
      CompletableFuture<T> own,
      Request question,
      Deadline deadline,
      Function<Answer, @Nullable T> read,
      Function<ClusterMember, T> missing) {
    // A quarter of the time is left for the answer's way back.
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

package io.raftoral.server;

import io.raftoral.node.MemberChangeException;
import io.raftoral.node.MemberChanges;
import io.raftoral.node.MemberTable;
import io.raftoral.node.ReplicatedMembership;
import io.raftoral.proto.Roster;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.message.Message;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.internal.ReplicaHost;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes requests for membership changes and leadership transfers. The server that receives a
 * request sends it to the current leader until it succeeds, is rejected as invalid, or times out.
 * All of them are idempotent. Thread-safe.
 */
final class AdminRequests {
  private static final int MAX_PENDING = 64;
  private static final long RETRY_MS = 100;
  private static final long ATTEMPT_TIMEOUT_MS = 3_000;

  private final ReplicatedMembership state;
  private final MemberTable members;
  private final MemberChanges changes;
  private final Group group;
  private final ReadQueue reads;
  private final BooleanSupplier formatPending;
  private final ReplicaHost host;
  private final Duration timeout;
  private final Set<PendingChange> pending = new LinkedHashSet<>();
  private @Nullable String stopReason;

  AdminRequests(
      ReplicatedMembership state,
      MemberTable members,
      Group group,
      ReadQueue reads,
      BooleanSupplier formatPending,
      ReplicaHost host,
      Duration timeout) {
    this.state = state;
    this.members = members;
    this.changes = new MemberChanges(state, group, members, members.roster(), host);
    this.group = group;
    this.reads = reads;
    this.formatPending = formatPending;
    this.host = host;
    this.timeout = timeout;
  }

  CompletableFuture<@Nullable Void> submit(
      ServerProto.Admin.Kind kind, String name, String address) {
    PendingChange change =
        new PendingChange(
            ServerProto.Admin.newBuilder().setKind(kind).setName(name).setAddress(address).build());
    synchronized (this) {
      if (stopReason != null) {
        return CompletableFuture.failedFuture(new NotAppliedException(Reason.STOPPED, stopReason));
      }
      if (pending.size() >= MAX_PENDING) {
        return CompletableFuture.failedFuture(
            new NotAppliedException(
                Reason.OVERLOADED,
                MAX_PENDING + " membership changes are pending; retry after some have completed"));
      }
      pending.add(change);
    }
    host.schedule(0, change::attempt);
    return change.future;
  }

  /** Fails the requests that have timed out. */
  void sweep() {
    for (PendingChange change : pending()) {
      if (host.nanoTime() - change.submittedNanos >= timeout.toNanos()) {
        change.giveUp(
            Reason.UNAVAILABLE,
            "timed out after " + timeout.toMillis() + " ms: " + change.lastProblem);
      }
    }
  }

  void stop(String reason) {
    synchronized (this) {
      stopReason = reason;
    }
    pending().forEach(change -> change.giveUp(Reason.STOPPED, reason));
  }

  private synchronized List<PendingChange> pending() {
    return List.copyOf(pending);
  }

  private synchronized boolean remove(PendingChange change) {
    return pending.remove(change);
  }

  /** Attempts and their responses are handled on the timer. */
  private final class PendingChange {
    final CompletableFuture<@Nullable Void> future = new CompletableFuture<>();
    final long submittedNanos = host.nanoTime();
    volatile ServerProto.Admin request;

    /** Whether the request still lacks the member ID that makes its retries safe. */
    volatile boolean needsMemberId;

    volatile String lastProblem = "no leader is known";

    /** Guarded by the enclosing instance. */
    boolean maybeExecuted;

    PendingChange(ServerProto.Admin request) {
      this.request = request;
      needsMemberId =
          request.getKind() != ServerProto.Admin.Kind.KIND_PROMOTE
              && request.getKind() != ServerProto.Admin.Kind.KIND_TRANSFER_LEADERSHIP;
    }

    void attempt() {
      long leader = state.leader();
      boolean executedBefore;
      synchronized (AdminRequests.this) {
        if (!pending.contains(this)) {
          return;
        }
        executedBefore = maybeExecuted;
        maybeExecuted |= leader != Message.NOBODY && !needsMemberId;
      }
      if (leader == Message.NOBODY) {
        host.schedule(RETRY_MS, this::attempt);
        return;
      }
      if (needsMemberId) {
        var ignored = currentRoster(leader).whenComplete(this::onRosterFetched);
        return;
      }
      CompletableFuture<ServerProto.PeerResponse> sent =
          leader == members.self().id()
              ? execute(request)
              : new PeerClient(host)
                  .send(
                      leader,
                      ServerProto.PeerRequest.newBuilder().setAdmin(request),
                      ATTEMPT_TIMEOUT_MS);
      var ignored =
          sent.exceptionally(failure -> failed(failure, PeerClient.maybeExecuted(failure)))
              .thenAccept(response -> host.schedule(0, () -> onResponse(response, executedBefore)));
    }

    private void onRosterFetched(Roster roster, @Nullable Throwable failure) {
      if (failure == null) {
        request =
            request.toBuilder()
                .setMemberId(roster.latestId(request.getName()))
                .setNextRevision(roster.revision() + 1)
                .build();
        needsMemberId = false;
      } else {
        lastProblem = String.valueOf(PeerClient.unwrap(failure).getMessage());
      }
      host.schedule(failure == null ? 0 : RETRY_MS, this::attempt);
    }

    private void onResponse(ServerProto.PeerResponse response, boolean executedBefore) {
      switch (response.getCode()) {
        case CODE_OK -> {
          if (remove(this)) {
            future.complete(null);
          }
        }
        case CODE_INVALID -> {
          if (remove(this)) {
            future.completeExceptionally(
                new NotAppliedException(Reason.INVALID_REQUEST, response.getMessage()));
          }
        }
        default -> {
          synchronized (AdminRequests.this) {
            maybeExecuted =
                executedBefore
                    || response.getCode() == ServerProto.PeerResponse.Code.CODE_IN_PROGRESS;
          }
          lastProblem = response.getMessage();
          host.schedule(RETRY_MS, this::attempt);
        }
      }
    }

    void giveUp(Reason reason, String problem) {
      boolean outcomeUnknown;
      synchronized (AdminRequests.this) {
        if (!pending.remove(this)) {
          return;
        }
        outcomeUnknown = maybeExecuted;
      }
      String message =
          "the request concerning "
              + request.getName()
              + " is incomplete and may be retried: "
              + problem;
      future.completeExceptionally(
          outcomeUnknown
              ? new UnknownOutcomeException(message)
              : new NotAppliedException(reason, message));
    }
  }

  private CompletableFuture<Roster> currentRoster(long leader) {
    if (leader == members.self().id()) {
      return reads.barrier().thenApply(caughtUp -> confirmedRoster());
    }
    return new PeerClient(host)
        .send(leader, PeerClient.getMembers(true), ATTEMPT_TIMEOUT_MS)
        .thenApply(response -> ServerLookup.decode(response).roster());
  }

  /** Returns the applied roster, which is current after a read barrier. */
  Roster confirmedRoster() {
    return members.confirmedRoster(state.roster());
  }

  // On the leader

  /** Executes one attempt. The future does not fail. */
  CompletableFuture<ServerProto.PeerResponse> execute(ServerProto.Admin request) {
    if (state.leader() != members.self().id()) {
      return CompletableFuture.completedFuture(
          PeerClient.response(
              ServerProto.PeerResponse.Code.CODE_NO_LEADER,
              members.self().name() + " is not the leader"));
    }
    // A transfer must not wait for the state machine, because it is the remedy for one that hangs.
    if (request.getKind() == ServerProto.Admin.Kind.KIND_TRANSFER_LEADERSHIP
        && members
            .roster()
            .member(request.getName())
            .filter(node ->
                node.id() != members.self().id()
                    && state.configuration().voters().contains(node.id()))
            .isPresent()) {
      return transferLeadership(request.getName());
    }
    // A server that does not support the format may misread a membership change.
    if (formatPending.getAsBoolean()) {
      return CompletableFuture.completedFuture(
          PeerClient.response(
              ServerProto.PeerResponse.Code.CODE_NO_LEADER, FormatNegotiation.PENDING));
    }
    // A new leader may still be replaying its log, and must not decide from an old roster.
    return reads
        .barrier()
        .thenCompose(caughtUp -> dispatch(request))
        .exceptionally(failure -> failed(failure, true));
  }

  private CompletableFuture<ServerProto.PeerResponse> dispatch(ServerProto.Admin request) {
    String name = request.getName();
    return switch (request.getKind()) {
      case KIND_ADD_VOTER ->
          ok(changes.add(name, request.getMemberId(), request.getAddress(), true));
      case KIND_ADD_LEARNER ->
          ok(changes.add(name, request.getMemberId(), request.getAddress(), false));
      case KIND_PROMOTE -> ok(changes.promote(name));
      case KIND_REMOVE -> ok(changes.remove(name, request.getMemberId()));
      case KIND_MOVE ->
          ok(
              changes.move(
                  name, request.getMemberId(), request.getNextRevision(), request.getAddress()));
      case KIND_TRANSFER_LEADERSHIP -> transferLeadership(name);
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          invalid("the leader's release does not support this request");
    };
  }

  private CompletableFuture<ServerProto.PeerResponse> transferLeadership(String name) {
    long target = members.roster().member(name).map(Roster.Node::id).orElse(Message.NOBODY);
    if (!state.configuration().voters().contains(target)) {
      return invalid(name + " is not a voter, so it cannot become the leader");
    }
    CompletableFuture<Status> status = new CompletableFuture<>();
    group.status(status::complete);
    return status.thenApply(raft -> {
      if (raft.leader() == target) {
        return PeerClient.response(ServerProto.PeerResponse.Code.CODE_OK, "");
      }
      // The leader rejects commands during a transfer, so it does not start one that cannot
      // finish.
      if (MemberChanges.successors(raft).noneMatch(peer -> peer.node() == target)) {
        return PeerClient.response(
            ServerProto.PeerResponse.Code.CODE_NO_LEADER,
            name + " is unresponsive or has not caught up");
      }
      state.transferLeadership(target);
      return PeerClient.response(
          ServerProto.PeerResponse.Code.CODE_IN_PROGRESS, name + " has not been elected yet");
    });
  }

  private static CompletableFuture<ServerProto.PeerResponse> ok(
      CompletableFuture<@Nullable Void> change) {
    return change.thenApply(done -> PeerClient.response(ServerProto.PeerResponse.Code.CODE_OK, ""));
  }

  private static CompletableFuture<ServerProto.PeerResponse> invalid(String message) {
    return CompletableFuture.completedFuture(
        PeerClient.response(ServerProto.PeerResponse.Code.CODE_INVALID, message));
  }

  private static ServerProto.PeerResponse failed(Throwable failure, boolean maybeExecuted) {
    Throwable cause = PeerClient.unwrap(failure);
    ServerProto.PeerResponse.Code code =
        cause instanceof MemberChangeException rejected
                && rejected.kind() == MemberChangeException.Kind.BAD_REQUEST
            ? ServerProto.PeerResponse.Code.CODE_INVALID
            : maybeExecuted
                ? ServerProto.PeerResponse.Code.CODE_IN_PROGRESS
                : ServerProto.PeerResponse.Code.CODE_NO_LEADER;
    return PeerClient.response(code, String.valueOf(cause.getMessage()));
  }
}

package io.raftoral.workflow.internal.node;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.node.ClusterMember;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.RequestHandler;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.Requester;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.metrics.Measurements;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of in-process and network clients on any node. Commands are routed to the
 * node that executes them; all other requests are {@linkplain ReadRequests served locally}. Only
 * in-process clients block, on their own threads.
 *
 * <p>Every request gets a response by its deadline, even if a component that it waits for fails.
 */
final class RequestServer implements RequestHandler {
  /**
   * A response must arrive before the client times out. The margin for that is the timeout divided
   * by this value, and at most {@link #MAX_REPLY_MARGIN_MS}.
   */
  private static final int REPLY_MARGIN_DIVISOR = 10;

  private static final long MAX_REPLY_MARGIN_MS = 250;

  /**
   * The cap on the timeout of a network request. The server is not notified when a client
   * disconnects, so that client's waits count against the limit until they expire. A client that is
   * still connected repeats its request.
   */
  static final long MAX_TIMEOUT_MS = 60_000;

  /**
   * How many control requests of members may be in flight. Each member has only a few at a time.
   */
  private static final int MAX_CONTROL_REQUESTS = 1_024;

  /**
   * How many long polls of workers may be in flight, and how many of their other requests. They
   * have limits of their own, so that a flood of starts cannot make leases expire.
   */
  private static final int MAX_WORKER_REQUESTS = 4_096;

  /** How many requests of wait sessions may be in flight. Each client has at most two. */
  private static final int MAX_SESSION_REQUESTS = 10_000;

  /**
   * The timeout of a command that this node itself sends to the leader. The caller retries after
   * it.
   */
  private static final Duration LEADER_COMMAND_TIMEOUT = Duration.ofSeconds(10);

  /** How long past the deadline an in-process client waits for its response. */
  private static final long GRACE_MS = 1_000;

  /** The caller holds a database transaction open while its start is checked. */
  private static final long START_CHECK_MS = 1_000;

  private static final long RELAY_CHECK_MS = 500;

  private final Replica replica;
  private final Members members;
  private final NodeAccess access;
  private final RequestThreads threads;
  private final ReadRequests reads;
  private final GatedReads gatedReads;
  private final ReadRelay readRelay;
  private final WaitSessions waitSessions;
  private final int maxRequests;
  private final int maxWaits;
  private final LatencyRecorder latencies;

  /** How many starts by this node's clients were rejected, by cause. */
  private final SortedMap<String, LongAdder> refusedStarts = new TreeMap<>();

  private final AtomicInteger requests = new AtomicInteger();
  private final AtomicInteger waits = new AtomicInteger();
  private final AtomicInteger controlRequests = new AtomicInteger();
  private final AtomicInteger sessionRequests = new AtomicInteger();
  private final AtomicInteger workerPolls = new AtomicInteger();
  private final AtomicInteger workerRequests = new AtomicInteger();

  /** Generates the keys of {@link #pending}. */
  private final AtomicLong requestSequence = new AtomicLong();

  /** The requests in flight, by sequence number. */
  private final Map<Long, PendingRequest> pending = new ConcurrentHashMap<>();

  /**
   * A request in flight.
   *
   * @param forwarded whether another node forwarded it, in which case it is not forwarded again
   * @param answer completes by the deadline
   */
  record PendingRequest(
      Request request, boolean forwarded, Deadline deadline, CompletableFuture<Answer> answer) {}

  /** Why the server has stopped; null while it is running. */
  private volatile @Nullable String stopReason;

  private volatile @Nullable StoreRequests storeRequests;
  private volatile @Nullable ExportReads exportReads;

  /**
   * Creates a server for {@code replica}.
   *
   * @param maxRequests the limit on concurrent requests, excluding waits for results
   * @param maxWaits the limit on concurrent waits for results
   */
  RequestServer(
      Replica replica,
      Members members,
      NodeAccess access,
      RequestThreads threads,
      int maxRequests,
      int maxWaits,
      LatencyRecorder latencies) {
    this.replica = replica;
    this.members = members;
    this.access = access;
    this.threads = threads;
    this.maxRequests = maxRequests;
    this.maxWaits = maxWaits;
    this.latencies = latencies;
    members.relayThroughLeader(() -> replica.role().leader());
    reads = new ReadRequests(replica, members, threads);
    waitSessions =
        new WaitSessions(
            replica,
            threads,
            (wait, deadline) -> serve(wait, false, deadline),
            WaitSessions.CHECK_MS);
    readRelay = new ReadRelay(replica, members);
    gatedReads = new GatedReads(replica, members, threads, reads);
    Measurements.refusalCauses().forEach(cause -> refusedStarts.put(cause, new LongAdder()));
  }

  /** Adds the handlers for data outside the cluster. Call this before serving requests. */
  void bind(StoreRequests store, @Nullable ExportReads exports) {
    storeRequests = store;
    exportReads = exports;
  }

  /** Periodically relays the pending reads if this node has fallen out of date. */
  void relayPendingReads() {
    threads.schedule(RELAY_CHECK_MS, this::relayPendingReads);
    readRelay.offerAll(pending.values());
  }

  @Override
  public void handle(byte[] body, long timeoutMs, Reply reply) {
    ClientCodec.Call call;
    try {
      call = ClientCodec.decodeCall(body);
    } catch (InvalidProtocolBufferException e) {
      String why = members.self().name() + " cannot read the request: " + e.getMessage();
      send(reply, new Answer.Refused(Refusal.BAD_REQUEST, why, RefusalDetail.UNSUPPORTED));
      return;
    }
    if (call.request() instanceof Request.Wait
        || call.request() instanceof Request.PollWaits
        || call.request() instanceof Request.AwaitTasks) {
      reply.markLongPoll();
    }
    long boundedMs = Math.min(timeoutMs, MAX_TIMEOUT_MS);
    long marginMs = Math.min(boundedMs / REPLY_MARGIN_DIVISOR, MAX_REPLY_MARGIN_MS);
    Deadline deadline = threads.deadlineAfter(Math.max(1, boundedMs - marginMs));
    Futures.whenDone(
        access.serve(
            reply.asker(),
            call,
            body.length,
            deadline,
            // The node that relays a request has counted it.
            request ->
                call.relayed()
                    ? admit(request, false, deadline)
                    : serve(request, call.forwarded(), deadline)),
        answer -> send(reply, answer),
        failure -> send(reply, RequestThreads.refusal(failure)));
  }

  /**
   * Serves one request and records its metrics.
   *
   * @param forwarded whether another node forwarded it, in which case it is not forwarded again
   * @return a future that completes by the deadline, never exceptionally
   */
  CompletableFuture<Answer> serve(Request request, boolean forwarded, Deadline deadline) {
    long beganNanos = threads.nanoTime();
    CompletableFuture<Answer> answer = admit(request, forwarded, deadline);
    // The waits of a session are counted individually.
    if (!forwarded && !(request instanceof Request.OfWaitSession)) {
      Futures.whenDone(
          answer,
          done -> recordMetrics(request.plain(), done, threads.nanoTime() - beganNanos),
          failure -> {});
    }
    return answer;
  }

  private void recordMetrics(Request request, Answer answer, long nanos) {
    latencies.requestEnded(RequestKind.of(request).operation(), outcome(answer), nanos);
    if ((request instanceof Request.Start || request instanceof Request.StartAgain)
        && answer instanceof Answer.Refused refused) {
      Objects.requireNonNull(refusedStarts.get(Measurements.causeTag(refused.refusal())))
          .increment();
    }
  }

  private static String outcome(Answer answer) {
    return switch (answer) {
      case Answer.Refused refused -> Measurements.causeTag(refused.refusal());
      case Answer.Failed _ -> "failed";
      case Answer.StillRunning _ -> "still_running";
      default -> "ok";
    };
  }

  /**
   * Returns how many starts by this node's clients were rejected, by {@linkplain
   * Measurements#refusalCauses cause}.
   */
  SortedMap<String, Long> refusedStarts() {
    SortedMap<String, Long> counts = new TreeMap<>();
    refusedStarts.forEach((cause, count) -> counts.put(cause, count.sum()));
    return counts;
  }

  /**
   * The in-flight count and limit for one kind of request, so that it cannot displace other kinds.
   */
  private record Quota(AtomicInteger inFlight, int limit) {}

  private Quota quotaOf(Request request) {
    return switch (RequestKind.of(request).quota()) {
      case GENERAL -> new Quota(requests, maxRequests);
      case WAITS -> new Quota(waits, maxWaits);
      case SESSIONS -> new Quota(sessionRequests, MAX_SESSION_REQUESTS);
      case WORKER_POLLS -> new Quota(workerPolls, MAX_WORKER_REQUESTS);
      case WORKERS -> new Quota(workerRequests, MAX_WORKER_REQUESTS);
      case CONTROL -> new Quota(controlRequests, MAX_CONTROL_REQUESTS);
    };
  }

  private CompletableFuture<Answer> admit(Request request, boolean forwarded, Deadline deadline) {
    boolean waiting = request instanceof Request.Wait;
    Quota quota = quotaOf(request);
    AtomicInteger count = quota.inFlight;
    int limit = quota.limit;
    if (count.incrementAndGet() > limit) {
      count.decrementAndGet();
      return CompletableFuture.completedFuture(
          new Answer.Refused(
              Refusal.OVERLOADED,
              members.self().name()
                  + " has "
                  + limit
                  + (waiting ? " waits for results" : " requests")
                  + " in flight, which is its limit: try again later"));
    }
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    PendingRequest call = new PendingRequest(request, forwarded, deadline, answer);
    long number = requestSequence.incrementAndGet();
    pending.put(number, call);
    Futures.whenEnded(
        answer,
        () -> {
          pending.remove(number);
          count.decrementAndGet();
        });
    String reason = stopReason;
    if (reason != null) {
      answer.complete(new Answer.Refused(Refusal.UNAVAILABLE, reason));
      return answer;
    }
    try {
      dispatch(call);
      readRelay.offer(call);
    } catch (RuntimeException e) {
      answer.complete(RequestThreads.refusal(e));
    }
    return answer;
  }

  /** Stops serving. Pending and later requests fail with {@code reason}. */
  void stop(String reason) {
    stopReason = reason;
    reads.stop();
    for (PendingRequest waiting : pending.values()) {
      // A command may already be in the log and commit without this node.
      boolean maybeExecuted = waiting.request().plain() instanceof Request.Command;
      waiting
          .answer()
          .complete(
              new Answer.Refused(
                  maybeExecuted ? Refusal.OUTCOME_UNKNOWN : Refusal.UNAVAILABLE, reason));
    }
  }

  /** Returns why the server has stopped; null while it is running. */
  @Nullable String stopReason() {
    return stopReason;
  }

  private void dispatch(PendingRequest call) {
    switch (call.request()) {
      case Request.Strict strict ->
          threads.submit(
              call.answer(),
              () -> {
                if (call.forwarded()
                    || !replica.isGated()
                    || replica.substitute() == Message.NOBODY) {
                  replica.checkFields(strict.asked());
                }
                if (strict.asked() instanceof Request.Command command) {
                  // Forwarded unchanged: this node may lack the type, and the destination may be
                  // able to check it.
                  new CommandRouter(command.strictly(), call, replica, members, threads).run();
                } else {
                  dispatch(
                      new PendingRequest(
                          strict.asked(), call.forwarded(), call.deadline(), call.answer()));
                }
                return null;
              });
      case Request.Command command ->
          new CommandRouter(command, call, replica, members, threads).run();
      case Request.OfOwner owner ->
          Futures.whenDone(
              replica.serve(owner),
              call.answer()::complete,
              failure -> call.answer().complete(RequestThreads.refusal(failure)));
      case Request.OfWorker worker -> serveWorker(worker, call);
      case Request.OfWaitSession session ->
          waitSessions.serve(session, call.deadline(), call.answer());
      case Request.OfStore store -> Objects.requireNonNull(storeRequests).serve(store, call);
      case Request.ReadExport read -> {
        ExportReads exports = exportReads;
        if (exports == null) {
          call.answer().complete(Answer.unknown(read.workflowId()));
        } else {
          exports.serve(read, call);
        }
      }
      default -> gatedReads.serve(call);
    }
  }

  /** Serves a worker's request, or forwards it to the node that it names. */
  private void serveWorker(Request.OfWorker request, PendingRequest call) {
    Answer unavailable =
        new Answer.Refused(
            Refusal.UNAVAILABLE, members.self().name() + " got no response from " + request.node());
    CompletableFuture<Answer> served = null;
    for (ClusterMember member : members.all()) {
      if (member.name().equals(request.node()) && (members.isSelf(member) || !call.forwarded())) {
        served =
            members.isSelf(member)
                ? replica.serve(request)
                : members.request(member.id(), request, call.deadline().leftMs());
      }
    }
    if (served == null) {
      call.answer()
          .complete(
              new Answer.Refused(
                  Refusal.UNAVAILABLE,
                  members.self().name() + " cannot forward to " + request.node()));
      return;
    }
    CompletableFuture<Answer> response = served;
    Futures.whenDone(response, call.answer()::complete, _ -> call.answer().complete(unavailable));
    if (request instanceof Request.AwaitTasks && !response.isDone()) {
      Futures.whenEnded(call.answer(), () -> response.cancel(false));
      threads.completeAtDeadline(call.deadline(), call.answer(), Answer.StillRunning::new);
    }
  }

  /**
   * Sends one of this node's own commands to the current leader. It does not count against the
   * request limits.
   */
  CompletableFuture<Answer> sendToLeader(Request.Command command) {
    String reason = stopReason;
    if (reason != null) {
      return CompletableFuture.completedFuture(new Answer.Refused(Refusal.UNAVAILABLE, reason));
    }
    PendingRequest call =
        new PendingRequest(
            command,
            false,
            threads.deadlineAfter(LEADER_COMMAND_TIMEOUT.toMillis()),
            new CompletableFuture<>());
    new CommandRouter(command, call, replica, members, threads).run();
    return call.answer();
  }

  private void send(Reply reply, Answer answer) {
    // Omitting the leader's address keeps the client on the node that holds the backup.
    long leader = answer instanceof Answer.BackupPart ? Message.NOBODY : replica.role().leader();
    String address = leader == Message.NOBODY ? "" : members.addressOf(leader);
    reply.send(ClientCodec.encode(new ClientCodec.Reply(answer, address)));
  }

  /** Returns a requester that calls this server directly, without a socket. */
  Requester requester() {
    return new Requester() {
      @Override
      public Answer ask(Request request, Deadline deadline) {
        return requestInProcess(request, deadline);
      }

      @Override
      public CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
        return serveInProcess(request, threads.deadlineAfter(timeoutMs));
      }

      @Override
      public void checkStart(Request.Start start) {
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        threads.completeAtDeadline(
            threads.deadlineAfter(START_CHECK_MS), answer, Answer.StillRunning::new);
        threads.submit(
            answer,
            () -> {
              replica.checkStart(start);
              return new Answer.StillRunning();
            });
        if (await(start, answer, START_CHECK_MS + GRACE_MS) instanceof Answer.Refused refused
            && refused.refusal() == Refusal.ID_IN_USE) {
          throw refused.toException();
        }
      }

      @Override
      public String localNode() {
        return members.self().name();
      }

      @Override
      public boolean isClosed() {
        return stopReason != null;
      }

      @Override
      public void close() {
        // Closing the client does not stop the node.
      }
    };
  }

  private CompletableFuture<Answer> serveInProcess(Request request, Deadline deadline) {
    // Read first: the gate may open at any time. The embedded client retries only OVERLOADED.
    boolean checking = replica.isCheckingBuild();
    String mismatch =
        switch (request.plain()) {
          case Request.Start _, Request.StartAgain _, Request.Signal _, Request.CreateSchedule _ ->
              replica.clientMismatch();
          default -> null;
        };
    return mismatch == null
        ? serve(request, false, deadline)
        : CompletableFuture.completedFuture(
            new Answer.Refused(
                checking ? Refusal.OVERLOADED : Refusal.BAD_REQUEST,
                members.self().name()
                    + (checking ? " has not finished" : " has failed")
                    + " its replay check: "
                    + mismatch));
  }

  private Answer requestInProcess(Request request, Deadline deadline) {
    for (int retries = 0; ; retries++) {
      Answer answer =
          await(request, serveInProcess(request, deadline), deadline.leftMs() + GRACE_MS);
      if (!(answer instanceof Answer.Refused refused)) {
        return answer;
      }
      String reason = stopReason;
      if (reason != null && refused.refusal() != Refusal.OUTCOME_UNKNOWN) {
        throw new NodeStoppedException(reason);
      }
      // The server retries internally where that helps, so only its own overload rejections are
      // retried here. An attempt that starts just before the deadline would end with an unknown
      // outcome.
      long pauseMs = Deadline.pauseMs(retries);
      if (refused.refusal() != Refusal.OVERLOADED || deadline.leftMs() <= 2 * pauseMs) {
        throw toException(request, refused);
      }
      pause(request, pauseMs);
    }
  }

  private static RaftoralException toException(Request request, Answer.Refused refused) {
    return request instanceof Request.AwaitEnd await && refused.refusal().retryable()
        ? new RequestOutcomeUnknownException(
            "result of \"" + await.workflowId() + "\": " + refused.message())
        : refused.toException();
  }

  private static Answer await(Request request, CompletableFuture<Answer> answer, long timeoutMs) {
    try {
      return answer.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      // Frees the request's capacity in the server now instead of at its deadline.
      answer.cancel(false);
      throw interrupted(request, e);
    } catch (ExecutionException | TimeoutException e) {
      throw new RequestOutcomeUnknownException(
          "the node did not respond: " + RequestKind.describe(request), e);
    }
  }

  private static void pause(Request request, long ms) {
    try {
      Thread.sleep(Math.max(0, ms));
    } catch (InterruptedException e) {
      throw interrupted(request, e);
    }
  }

  private static RaftoralException interrupted(Request request, InterruptedException e) {
    Thread.currentThread().interrupt();
    return new RequestOutcomeUnknownException(
        "the thread was interrupted while it waited for " + RequestKind.describe(request), e);
  }
}

package io.raftoral.server;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.proto.v1.ServerProto.ClientBatch;
import io.raftoral.proto.v1.ServerProto.ClientResult;
import io.raftoral.proto.v1.ServerProto.PeerResponse;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.internal.ClientHost;
import io.raftoral.transport.RequestFailedException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The pending commands, or the pending reads, of a {@link RaftClient}, without threads or sockets.
 * <b>Not a supported API:</b> it is public only so that the simulator can run the production code.
 * Thread-safe; futures complete under the monitor.
 *
 * <p>One batch is in flight at a time, and it starts at the oldest request. Requests leave the
 * queue in order, so a batch also tells the {@linkplain ClientSessions session} which results it
 * can drop.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // @hidden is a standard tag
public final class ClientQueue {
  private static final long SWEEP_MS = 20;
  private static final long MAX_BACKOFF_MS = 200;

  /** How long the client waits before it tries another server. Each timeout in a row doubles it. */
  private static final long ATTEMPT_MS = 1_000;

  private static final int MAX_BATCH_BYTES = 1 << 20;

  private static final String BACKLOG_TOO_LONG =
      "the state machine cannot keep up: this client's earlier requests need nearly the whole request timeout; retry after a delay";

  private final ClientHost host;
  private final ServerSelector servers;
  private final RequestLimits limits;
  private final ClientPace pace;
  private final boolean reads;
  private final long random;
  private final Deque<QueuedRequest> queue = new ArrayDeque<>();
  private long bytes;
  private long firstSequence = 1;
  private OptionalLong session = OptionalLong.empty();

  /** Whether a batch is in flight, or scheduled. */
  private boolean sending;

  private boolean sweeping;
  private boolean closed;

  /**
   * Grows while full batches succeed, so that large results and slow commands get small batches.
   */
  private int batchLimit = 8;

  private long attemptMs = ATTEMPT_MS;
  private long backoffMs;
  private long sentNanos;
  private @Nullable ReadAttempt readAttempt;
  private long probeDueNanos;
  private Reason lastReason = Reason.UNAVAILABLE;
  private String lastProblem = "no server has responded";

  private record ReadAttempt(
      String address, List<QueuedRequest> queries, CompletableFuture<PeerResponse> response) {
    boolean isRunning(ServerProto.ProbeResult status) {
      return status.hasRunningQueryHash()
          && queries.stream()
              .anyMatch(query ->
                  Arrays.hashCode(query.payload.toByteArray()) == status.getRunningQueryHash());
    }
  }

  private static final class QueuedRequest {
    final CompletableFuture<byte[]> future = new CompletableFuture<>();
    final ByteString payload;
    final long submittedNanos;

    /** The attempts that were not definitely rejected. */
    int possiblyApplied;

    QueuedRequest(ByteString payload, long submittedNanos) {
      this.payload = payload;
      this.submittedNanos = submittedNanos;
    }
  }

  /** Creates a queue with the default limits, for the simulator. */
  public ClientQueue(ClientHost host, List<String> addresses, boolean reads, long random) {
    this(host, new ServerSelector(host, addresses), RequestLimits.DEFAULTS, reads, random);
  }

  ClientQueue(
      ClientHost host, ServerSelector servers, RequestLimits limits, boolean reads, long random) {
    this.host = host;
    this.servers = servers;
    this.limits = limits;
    this.pace = new ClientPace(limits.timeout());
    this.reads = reads;
    this.random = random;
  }

  /** Queues a copy of a command or query. */
  public synchronized CompletableFuture<byte[]> add(byte[] payload) {
    NotAppliedException rejection =
        closed
            ? new NotAppliedException(Reason.STOPPED, "the client is closed")
            : limits.checkSize(reads ? "query" : "command", payload.length);
    if (rejection == null) {
      rejection =
          limits.checkCapacity(reads ? "reads" : "commands", queue.size(), bytes, payload.length);
    }
    if (rejection == null
        && !queue.isEmpty()
        && backoffMs == 0
        && pace.isBacklogTooLong(queue.size())) {
      rejection = new NotAppliedException(Reason.OVERLOADED, BACKLOG_TOO_LONG);
    }
    if (rejection != null) {
      return CompletableFuture.failedFuture(rejection);
    }
    QueuedRequest request = new QueuedRequest(ByteString.copyFrom(payload), host.nanoTime());
    queue.add(request);
    bytes += payload.length;
    if (!sweeping) {
      sweeping = true;
      host.schedule(SWEEP_MS, this::sweep);
    }
    if (!sending) {
      sending = true;
      host.schedule(0, this::send);
    }
    return request.future;
  }

  private long ageNanos(QueuedRequest request) {
    return host.nanoTime() - request.submittedNanos;
  }

  private synchronized void send() {
    failExpired();
    pace.recordBacklog(queue.size() > batchLimit ? ageNanos(queue.element()) : 0);
    // Otherwise a backlog would fill every batch with requests that time out before their results
    // arrive.
    failWhile(
        request ->
            backoffMs == 0
                && queue.size() > batchLimit
                && request.possiblyApplied == 0
                && pace.isTooLate(ageNanos(request)),
        Reason.OVERLOADED,
        BACKLOG_TOO_LONG);
    sending = !queue.isEmpty();
    if (!sending) {
      return;
    }
    ClientBatch.Builder batch =
        ClientBatch.newBuilder().setSession(session.orElse(random)).setFirstSequence(firstSequence);
    List<QueuedRequest> sent = new ArrayList<>();
    if (!reads && session.isEmpty()) {
      batch.setKind(ClientBatch.Kind.KIND_OPEN).addPayloads(ByteString.EMPTY);
    } else {
      batch.setKind(reads ? ClientBatch.Kind.KIND_READ : ClientBatch.Kind.KIND_SUBMIT);
      int batchBytes = 0;
      for (QueuedRequest request : queue) {
        batchBytes += request.payload.size();
        if (sent.size() == batchLimit || batchBytes > MAX_BATCH_BYTES && !sent.isEmpty()) {
          break;
        }
        request.possiblyApplied++;
        sent.add(request);
        batch.addPayloads(request.payload);
      }
    }
    String address = servers.current();
    sentNanos = host.nanoTime();
    CompletableFuture<PeerResponse> attempt =
        request(
            address, batch, reads ? Math.max(attemptMs, limits.timeout().toMillis()) : attemptMs);
    if (reads) {
      readAttempt = new ReadAttempt(address, sent, attempt);
      probeDueNanos = sentNanos + TimeUnit.MILLISECONDS.toNanos(attemptMs / 2);
    }
    var ignored =
        attempt.whenComplete((response, failure) -> completed(address, sent, response, failure));
  }

  /**
   * Ends an attempt to read after {@link #attemptMs}, unless its server is executing one of its
   * queries. Unlike a command, a query that is resent runs again, and would block the next server
   * too.
   */
  private void probeSlowRead(ReadAttempt attempt) {
    long intervalMs = attemptMs / 2;
    probeDueNanos = host.nanoTime() + TimeUnit.MILLISECONDS.toNanos(intervalMs);
    CompletableFuture<Boolean> running =
        servers
            .probe(attempt.address(), intervalMs)
            .handle((status, failure) -> failure == null && attempt.isRunning(status));
    host.schedule(
        intervalMs,
        () -> {
          if (!running.getNow(false)) {
            attempt
                .response()
                .completeExceptionally(
                    new RequestFailedException(
                        RequestFailedException.Reason.TIMED_OUT, "timed out", true));
          }
        });
  }

  private CompletableFuture<PeerResponse> request(
      String address, ClientBatch.Builder batch, long timeoutMs) {
    return host.request(
            address,
            ServerProto.PeerRequest.newBuilder().setClient(batch).build().toByteArray(),
            timeoutMs)
        .thenApply(PeerClient::decode);
  }

  /** Handles the end of an attempt; {@code sent} is empty if it was to open a session. */
  private synchronized void completed(
      String address,
      List<QueuedRequest> sent,
      PeerResponse response,
      @Nullable Throwable failure) {
    readAttempt = null;
    lastReason = Reason.UNAVAILABLE;
    if (failure != null) {
      attemptFailed(address, sent, PeerClient.unwrap(failure));
    } else if (response.getCode() == PeerResponse.Code.CODE_NO_LEADER
        || response.getCode() == PeerResponse.Code.CODE_INVALID) {
      sent.forEach(request -> request.possiblyApplied--);
      lastProblem = response.getMessage();
      if (response.getCode() == PeerResponse.Code.CODE_INVALID && servers.rejectedByAll(address)) {
        failWhile(request -> true, Reason.INVALID_REQUEST, lastProblem);
      }
    } else if (response.getClient().getResultsCount() != Math.max(1, sent.size())) {
      lastProblem = address + " is not a Raft server";
    } else {
      servers.responded(address, response.getClient());
      List<ClientResult> results = response.getClient().getResultsList();
      if (sent.isEmpty() ? acceptSession(results.getFirst()) : acceptResults(sent, results)) {
        backoffMs = 0;
        attemptMs = Math.max(ATTEMPT_MS, attemptMs - attemptMs / 8);
        lastProblem = "no response from " + servers.current();
        host.schedule(0, this::send);
        return;
      }
    }
    if (lastReason != Reason.OVERLOADED) {
      servers.failed(address);
    }
    backoffMs = Math.min(MAX_BACKOFF_MS, 2 * backoffMs + 5);
    host.schedule(backoffMs, this::send);
  }

  private void attemptFailed(String address, List<QueuedRequest> sent, Throwable failure) {
    lastProblem = String.valueOf(failure.getMessage());
    if (!PeerClient.maybeExecuted(failure)) {
      sent.forEach(request -> request.possiblyApplied--);
    }
    if (failure instanceof RequestFailedException failed
        && failed.reason() == RequestFailedException.Reason.TIMED_OUT) {
      lastProblem = address + " did not respond in time; it may be paused, or lack a quorum";
      attemptMs = Math.max(ATTEMPT_MS, Math.min(2 * attemptMs, limits.timeout().toMillis()));
      batchLimit = Math.max(1, sent.size() / 2);
    } else if (failure instanceof RequestFailedException failed
        && failed.reason() == RequestFailedException.Reason.REFUSED) {
      lastProblem = "this client was " + lastProblem + "; check its cluster(...) and tls(...)";
    }
  }

  private boolean acceptSession(ClientResult result) {
    if (result.getCode() == ClientResult.Code.CODE_OK && result.getValue().size() == Long.BYTES) {
      session = OptionalLong.of(result.getValue().asReadOnlyByteBuffer().getLong());
    } else {
      noteProblem(result);
    }
    return session.isPresent();
  }

  /**
   * Completes requests up to the first that must be resent. Returns false if that needs a backoff.
   */
  private boolean acceptResults(List<QueuedRequest> sent, List<ClientResult> results) {
    for (int i = 0; i < sent.size(); i++) {
      switch (results.get(i).getCode()) {
        case CODE_UNAVAILABLE, CODE_OVERLOADED, CODE_TOO_LARGE, CODE_SESSION_EXPIRED ->
            sent.get(i).possiblyApplied--;
        default -> {}
      }
    }
    for (int i = 0; i < sent.size(); i++) {
      if (!sent.get(i).equals(queue.peek())) {
        continue; // It has timed out.
      }
      ClientResult result = results.get(i);
      ByteString value = result.getValue();
      switch (result.getCode()) {
        case CODE_OK -> remove().future.complete(value.toByteArray());
        case CODE_RESULT_LOST ->
            remove()
                .future
                .completeExceptionally(new UnknownOutcomeException(value.toStringUtf8(), true));
        case CODE_QUERY_FAILED -> failFirst(Reason.QUERY_FAILED, value.toStringUtf8());
        case CODE_TOO_LARGE -> {
          failFirst(Reason.TOO_LARGE, value.toStringUtf8());
          return true; // The commands behind the gap were skipped.
        }
        case CODE_SESSION_EXPIRED -> {
          // A new session would not recognize the commands that this one has applied.
          session = OptionalLong.empty();
          failWhile(request -> true, Reason.UNAVAILABLE, value.toStringUtf8());
        }
        case CODE_RESPONSE_FULL, CODE_UNKNOWN, CODE_UNAVAILABLE, CODE_OVERLOADED, UNRECOGNIZED -> {
          noteProblem(result);
          batchLimit = Math.max(1, i);
          if (i > 0) {
            recordPace(i);
          }
          return i > 0;
        }
      }
    }
    batchLimit = Math.clamp(2L * sent.size(), batchLimit, ClientRequestHandler.MAX_BATCH_REQUESTS);
    recordPace(sent.size());
    return true;
  }

  private void recordPace(int completed) {
    // A retry may have been served from the session's stored results.
    if (backoffMs == 0) {
      pace.batchCompleted(completed, host.nanoTime() - sentNanos);
    }
    batchLimit = (int) Math.min(batchLimit, pace.maxBatchSize());
  }

  private void noteProblem(ClientResult result) {
    lastReason =
        result.getCode() == ClientResult.Code.CODE_OVERLOADED
            ? Reason.OVERLOADED
            : Reason.UNAVAILABLE;
    lastProblem = result.getValue().toStringUtf8();
  }

  private QueuedRequest remove() {
    QueuedRequest request = queue.remove();
    bytes -= request.payload.size();
    firstSequence++;
    return request;
  }

  private void failFirst(Reason reason, String message) {
    QueuedRequest request = remove();
    request.future.completeExceptionally(
        !reads && request.possiblyApplied > 0
            ? new UnknownOutcomeException("the command may or may not be applied: " + message)
            : new NotAppliedException(reason, message));
  }

  private void failWhile(Predicate<QueuedRequest> condition, Reason reason, String message) {
    while (!queue.isEmpty() && condition.test(queue.element())) {
      failFirst(reason, message);
    }
  }

  private void failExpired() {
    while (!queue.isEmpty() && ageNanos(queue.element()) >= limits.timeout().toNanos()) {
      failFirst(
          lastReason,
          "no result arrived within " + limits.timeout().toMillis() + " ms: " + lastProblem);
    }
  }

  private synchronized void sweep() {
    failExpired();
    if (readAttempt != null && !closed && host.nanoTime() - probeDueNanos >= 0) {
      probeSlowRead(readAttempt);
    }
    sweeping = !queue.isEmpty();
    if (sweeping) {
      host.schedule(SWEEP_MS, this::sweep);
    }
  }

  /**
   * Fails the pending requests, and makes one attempt to close the session. The future does not
   * fail.
   */
  public synchronized CompletableFuture<?> close() {
    boolean hasSession = !closed && session.isPresent();
    closed = true;
    servers.close();
    failWhile(request -> true, Reason.STOPPED, "the client is closed");
    return hasSession
        ? request(
                servers.current(),
                ClientBatch.newBuilder()
                    .setKind(ClientBatch.Kind.KIND_CLOSE)
                    .setSession(session.getAsLong())
                    .addPayloads(ByteString.EMPTY),
                ATTEMPT_MS)
            .handle((response, failure) -> true)
        : CompletableFuture.completedFuture(true);
  }
}

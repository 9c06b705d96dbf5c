package io.raftoral.workflow.internal.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.TransportException;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RefusedException.RefusalDetail;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sends a request to the nodes of a cluster in turn, until one responds.
 *
 * <p>Every request is idempotent and can be retried. If any attempt may have been executed, a
 * timeout is reported as "outcome unknown" instead of "refused". The first attempt goes to the
 * hinted leader, which saves a hop, or else to the node that responded last.
 */
final class NetworkRequester implements Requester {
  /**
   * The timeout per attempt, so that a hung node cannot use up the whole deadline. Long waits are
   * split into attempts of this length, which rotate over the nodes.
   */
  static final long ATTEMPT_MS = 5_000;

  /** The longest attempt of a request with a large value, whose transfer each retry repeats. */
  private static final long MAX_TRANSFER_ATTEMPT_MS = 60_000;

  /** How many connections are kept: the given addresses, and leaders that were hinted at. */
  static final int MAX_CHANNELS = 64;

  /**
   * How many starts are sent at a time, which is just below a connection's limit. Thousands of
   * callers that retried a full connection would use up the client's CPU.
   */
  static final int MAX_STARTS_IN_FLIGHT = 1_000;

  /** How many parts of large values are in flight at a time. A node can buffer them all. */
  private static final int MAX_PARTS_IN_FLIGHT = 4;

  /** The size from which a request may need more than {@link #ATTEMPT_MS} on a slow link. */
  private static final int LARGE_REQUEST_BYTES = 64 << 10;

  /** The extra time that a channel gets to report its own timeout. */
  private static final long CHANNEL_GRACE_MS = 200;

  /** The problem to report before the first attempt. */
  private static final String NO_ATTEMPT_YET = "no node was contacted";

  private static final Logger log = QueuedLog.of(NetworkRequester.class);

  /** The configured addresses. */
  private final List<HostPort> addresses;

  /** Opens a connection to a node. */
  private final Function<HostPort, RequestChannel> connector;

  /** Connections by address, opened when first needed. */
  private final Map<HostPort, RequestChannel> channels = new ConcurrentHashMap<>();

  /** Connections for workers and the wait session, which the application's calls cannot fill. */
  private final Map<HostPort, RequestChannel> reservedChannels = new ConcurrentHashMap<>();

  private final Semaphore startPermits = new Semaphore(MAX_STARTS_IN_FLIGHT, true);
  private final Semaphore partPermits = new Semaphore(MAX_PARTS_IN_FLIGHT, true);
  private final NodeRoutes routes;
  private final WaitMultiplexer waits;

  /** Counted down once, by {@link #close()}. */
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The address to try first: the hinted leader, or the node that responded last. */
  private volatile HostPort preferred;

  NetworkRequester(List<HostPort> addresses, Function<HostPort, RequestChannel> connector) {
    this.addresses = List.copyOf(addresses);
    this.connector = connector;
    routes =
        new NodeRoutes(
            this.addresses,
            target -> sendReserved(target, new Request.AskMembers(false), ATTEMPT_MS));
    waits =
        new WaitMultiplexer(
            (wait, deadline) -> new Attempts(wait, deadline).run(),
            new WaitSession(
                this.addresses,
                (target, request) ->
                    sendReserved(target, request, ATTEMPT_MS).thenApply(NetworkRequester::decode),
                this::isClosed));
    // Clients that are started together should not all talk to the first node of the list.
    preferred = addresses.get(ThreadLocalRandom.current().nextInt(addresses.size()));
  }

  @Override
  public Answer ask(Request request, Deadline deadline) {
    return request instanceof Request.Wait wait
        ? waits.await(wait, deadline)
        : new Attempts(request, deadline).run();
  }

  @Override
  public CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
    HostPort target = routes.choose(address);
    return sendReserved(target, request, timeoutMs)
        .whenComplete((bytes, failure) -> routes.onResponse(address, target, failure == null))
        .thenApply(NetworkRequester::decode);
  }

  private CompletableFuture<byte[]> sendReserved(HostPort target, Request request, long timeoutMs) {
    try {
      return channel(reservedChannels, target)
          .request(
              ClientCodec.encode(new ClientCodec.Call(request, false)),
              Duration.ofMillis(timeoutMs));
    } catch (TransportException forbidden) {
      return CompletableFuture.failedFuture(forbidden);
    }
  }

  private static Answer decode(byte[] reply) {
    try {
      return ClientCodec.decodeReply(reply).answer();
    } catch (InvalidProtocolBufferException unreadable) {
      throw new CompletionException(unreadable);
    }
  }

  @Override
  public boolean isClosed() {
    return closed.getCount() == 0;
  }

  @Override
  public void close() {
    closed.countDown();
    channels.values().forEach(RequestChannel::close);
    reservedChannels.values().forEach(RequestChannel::close);
  }

  private RequestChannel channel(Map<HostPort, RequestChannel> pool, HostPort address) {
    RequestChannel channel =
        pool.computeIfAbsent(address, to -> new WatchedChannel(connector.apply(to)));
    if (closed.getCount() == 0) {
      // A concurrent close() may have missed this channel.
      channel.close();
    }
    return channel;
  }

  /** Remembers which node to ask first next time: the leader, or else the one that answered. */
  private void prefer(HostPort responder, String leaderAddress) {
    preferred = responder;
    if (!leaderAddress.isEmpty()) {
      try {
        HostPort leader = HostPort.parse("leader", leaderAddress);
        if (!leader.equals(responder)
            && (channels.containsKey(leader) || channels.size() < MAX_CHANNELS)
            && !routes.isAvoided(leader)) {
          preferred = leader;
        }
      } catch (ConfigurationException e) {
        // Ignore a malformed hint. The response itself is valid.
        log.debug("{} named a leader address that cannot be read", responder, e);
      }
    }
  }

  private static boolean hasLargeValue(Request request) {
    return switch (request) {
      case Request.Start start -> ValueReference.is(start.inputJson());
      case Request.StartAgain again ->
          hasLargeValue(again.start()) || ValueReference.is(again.signalJson());
      case Request.Signal signal -> ValueReference.is(signal.json());
      case Request.Query query -> ValueReference.is(query.argumentJson());
      default -> isPart(request);
    };
  }

  private static boolean isPart(Request request) {
    return request instanceof Request.Upload || request instanceof Request.Download;
  }

  /** The retry state of one request. Confined to the caller's thread. */
  private final class Attempts {
    private final Request request;
    private final byte[] bytes;
    private final Deadline deadline;

    /** The number of backoffs since the last response. */
    private int pauses;

    /** Whether an attempt may have been executed without our knowing. */
    private boolean maybeExecuted;

    /** The last refusal, or null. */
    private Answer.@Nullable Refused refused;

    /** The source and reason of the last refusal, which a final timeout must not hide. */
    private String refusal = "";

    /** Whether a node has responded that the awaited result is not ready. */
    private boolean sawStillRunning;

    /** Whether the request or its response is known to need a long transfer. */
    private boolean isLarge;

    /** What went wrong last, for the message. */
    private String problem = NO_ATTEMPT_YET;

    Attempts(Request request, Deadline deadline) {
      this.request = request.plain();
      this.deadline = deadline;
      bytes = ClientCodec.encode(new ClientCodec.Call(request, false));
      isLarge = hasLargeValue(this.request) || bytes.length >= LARGE_REQUEST_BYTES;
    }

    Answer run() {
      HostPort target = preferred;
      for (int attemptCount = 1; ; attemptCount++) {
        if (closed.getCount() == 0) {
          throw finalFailure("the client was closed");
        }
        Answer answer =
            request instanceof Request.Start || request instanceof Request.StartAgain
                ? attemptWithPermit(target, startPermits, MAX_STARTS_IN_FLIGHT + " other starts")
                : isPart(request)
                    ? attemptWithPermit(target, partPermits, "other large values")
                    : attempt(target);
        if (answer != null) {
          return answer;
        }
        if (deadline.isOver()) {
          if (sawStillRunning) {
            return new Answer.StillRunning();
          }
          throw finalFailure("no response in time");
        }
        target = next(target);
        // Back off only after trying every node: a dead one fails fast, and the next may be
        // healthy.
        if (attemptCount % addresses.size() == 0) {
          pause();
        }
      }
    }

    private @Nullable Answer attemptWithPermit(HostPort target, Semaphore permits, String others) {
      try {
        // Under sustained overload, every start would otherwise be sent just before its deadline.
        if (!permits.tryAcquire(
            deadline.leftMs() - deadline.leftMs() / 10, TimeUnit.MILLISECONDS)) {
          throw finalFailure("this client has " + others + " in flight; try again later");
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        // Reported like an interrupt at any other moment of an attempt.
        maybeExecuted = true;
        throw finalFailure("the waiting thread was interrupted");
      }
      try {
        return attempt(target);
      } finally {
        permits.release();
      }
    }

    /** Sends the request to one node. Returns null if another node should be tried. */
    private @Nullable Answer attempt(HostPort target) {
      long limitMs =
          isLarge
              ? Math.clamp(deadline.leftMs() / 2, ATTEMPT_MS, MAX_TRANSFER_ATTEMPT_MS)
              : ATTEMPT_MS;
      long timeoutMs = Math.clamp(deadline.leftMs(), 1, limitMs);
      long lastSecondNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs - 1_000);
      try {
        byte[] reply =
            channel(channels, target)
                .request(bytes, Duration.ofMillis(timeoutMs))
                .get(timeoutMs + CHANNEL_GRACE_MS, TimeUnit.MILLISECONDS);
        return accept(target, ClientCodec.decodeReply(reply));
      } catch (ExecutionException e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        maybeExecuted |=
            !(cause instanceof RequestFailedException failure) || failure.maybeExecuted();
        if (cause instanceof RequestFailedException failure
            && (failure.reason() == RequestFailedException.Reason.TIMED_OUT
                || failure.reason() == RequestFailedException.Reason.UNREACHABLE)) {
          // The response may have been on its way.
          isLarge |= channel(channels, target).hasTransferredSince(lastSecondNanos);
          routes.avoid(target);
          // The deadline may leave this request no attempt on another node.
          if (target.equals(preferred)) {
            preferred = next(target);
          }
        }
        if (problem.equals(NO_ATTEMPT_YET) || !timedOutBeforeSending(cause)) {
          problem = describeFailure(target, cause);
        }
        if (cause instanceof RequestFailedException failure
            && failure.reason() == RequestFailedException.Reason.TOO_LARGE) {
          // A retry cannot help, because all nodes have the same size limit.
          throw new LimitExceededException(problem);
        }
      } catch (TimeoutException | CancellationException e) {
        maybeExecuted = true;
        // An attempt that the deadline has cut short is the last one, and must not hide why those
        // before it failed.
        boolean keepPreviousProblem = timeoutMs < ATTEMPT_MS && !problem.equals(NO_ATTEMPT_YET);
        problem = (keepPreviousProblem ? problem + "; then " : "") + target + " did not respond";
      } catch (InvalidProtocolBufferException e) {
        maybeExecuted = true;
        problem = target + " sent a response that this client cannot decode: " + e.getMessage();
      } catch (TransportException e) {
        // A hinted address may be forbidden, such as a remote host without TLS.
        problem = describeFailure(target, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        maybeExecuted = true;
        throw finalFailure("the waiting thread was interrupted");
      }
      return null;
    }

    /** Describes a failure, and adds the address unless the message contains it. */
    private static String describeFailure(HostPort target, Throwable cause) {
      String message = String.valueOf(cause.getMessage());
      return message.contains(target.toString()) ? message : target + ": " + message;
    }

    /**
     * Whether the attempt timed out before sending, so that the previous failure is the real cause.
     */
    private static boolean timedOutBeforeSending(Throwable cause) {
      return cause instanceof RequestFailedException failure
          && failure.reason() == RequestFailedException.Reason.TIMED_OUT
          && !failure.maybeExecuted();
    }

    private @Nullable Answer accept(HostPort target, ClientCodec.Reply reply) {
      Answer answer = reply.answer();
      if (answer instanceof Answer.Refused rejection) {
        if (maybeExecuted
            && request instanceof Request.Command
            && rejection.detail() == RefusalDetail.DENIED) {
          // A denial precedes deduplication, so it says nothing about the earlier attempt.
          throw finalFailure("a retry was denied: " + rejection.message());
        }
        if (!rejection.refusal().retryable()) {
          throw rejection.toException();
        }
        maybeExecuted |= rejection.refusal() == Refusal.OUTCOME_UNKNOWN;
        refused = rejection;
        refusal = target + ": " + rejection.message();
        problem = refusal;
        return null;
      }
      prefer(target, reply.leaderAddress());
      if (answer instanceof Answer.StillRunning && !deadline.isOver()) {
        pauses = 0;
        sawStillRunning = true;
        problem = target + " reports that it is still running";
        return null;
      }
      return answer;
    }

    /** The address after {@code target}; the first one if {@code target} was a hint. */
    private HostPort next(HostPort target) {
      return addresses.get((addresses.indexOf(target) + 1) % addresses.size());
    }

    private void pause() {
      try {
        if (closed.await(deadline.pauseLeftMs(pauses++), TimeUnit.MILLISECONDS)) {
          throw finalFailure("the client was closed");
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw finalFailure("the waiting thread was interrupted");
      }
    }

    /**
     * Returns the exception to throw after the last attempt. Reads and waits cannot have changed
     * anything.
     */
    private RaftoralException finalFailure(String why) {
      String before = refusal.isEmpty() || refusal.equals(problem) ? "" : "; before: " + refusal;
      String details = why + " (nodes " + addresses + "; last: " + problem + before + ")";
      return switch (request) {
        case Request.Command command when maybeExecuted ->
            new RequestOutcomeUnknownException(
                command.shown()
                    + ": "
                    + details
                    + ". It may have been executed; retrying with the same IDs is safe");
        case Request.Wait wait -> WaitMultiplexer.unknown(wait, details);
        default ->
            refused != null && refused.refusal() != Refusal.OUTCOME_UNKNOWN
                ? refused
                    .detail()
                    .attachTo(refused.refusal().toException(refused.message() + " (" + why + ")"))
                : new RefusedException(RefusedException.Code.UNAVAILABLE, details);
      };
    }
  }
}

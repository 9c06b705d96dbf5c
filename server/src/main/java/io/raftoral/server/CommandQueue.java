package io.raftoral.server;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.internal.ReplicaHost;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The commands that were submitted to this server and have no result yet, in submission order.
 *
 * <p>On the leader, commands are proposed directly. A follower forwards them in batches, one batch
 * in flight at a time. Either way a command completes when <em>this</em> server applies it, so
 * results never cross the network.
 *
 * <p>Commands beyond the {@link SendWindow} wait in a backlog. They have no sequence number yet, so
 * they can be rejected without leaving a gap.
 *
 * <p>Retries are go-back-N: after a rejection, a failed request or a leader change, the queue
 * resends from the first affected command. {@link Deduplication} skips the duplicates, and any
 * command that overtook an earlier one. All commands have the same timeout, so they expire in queue
 * order too.
 *
 * <p>Thread-safe. Futures are completed outside the monitor.
 */
final class CommandQueue {
  private static final int MAX_BATCH_COMMANDS = 4_096;
  private static final int MAX_BATCH_BYTES = 1 << 20;

  final RequestCounters counters = new RequestCounters();

  private final long node;
  private final long session;
  private final FormatNegotiation format;
  private final StateMachineAdapter state;
  private final Group group;
  private final SendWindow window;
  private final Deque<Pending> backlog = new ArrayDeque<>();
  private final ReplicaHost host;
  private final RequestLimits limits;
  private final long forwardTimeoutMs;

  // The commands in the window, as a linked list. "unsent" is the next command to send, and null if
  // all have been sent.
  private @Nullable Pending head;
  private @Nullable Pending tail;
  private @Nullable Pending unsent;
  private int size;
  private long bytes;
  private long lastSequence;

  private RoleChange role = new RoleChange(0, Message.NOBODY, false);

  /**
   * Counts leader changes, so that a late response from a former leader does not affect the current
   * batch.
   */
  private long epoch;

  private boolean forwarding;

  // The latest epochs in which a read index was requested, and confirmed.
  private long verifyingEpoch;
  private long verifiedEpoch;

  /** An attempt has failed; sending resumes at the next {@link #sweep}. */
  private boolean backingOff;

  private boolean leaderOverloaded;
  private @Nullable String stopReason;

  private final class Pending implements Group.ProposalListener {
    final CompletableFuture<byte[]> future = new CompletableFuture<>();
    final byte[] encoded;
    final int payloadBytes;
    long sequence;
    long submittedNanos;
    @Nullable Pending next;
    boolean removed;

    /**
     * Attempts that were not definitely rejected. Zero means that no log can contain the command.
     */
    int possiblyAppended;

    Pending(byte[] encoded, int payloadBytes) {
      this.encoded = encoded;
      this.payloadBytes = payloadBytes;
    }

    @Override
    public void appended(long term, long index) {}

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      synchronized (CommandQueue.this) {
        possiblyAppended--;
        retryFrom(this, reason == ProposalResult.Reason.OVERLOADED);
      }
    }
  }

  CommandQueue(
      long node,
      long session,
      FormatNegotiation format,
      Group group,
      StateMachineAdapter state,
      ReplicaHost host,
      RequestLimits limits,
      long forwardTimeoutMs) {
    this.node = node;
    this.session = session;
    this.format = format;
    this.group = group;
    this.state = state;
    // A period must span several round trips, or the window could not grow.
    window =
        new SendWindow(
            Math.clamp(limits.timeout().toNanos() / 20, 100_000_000, 1_000_000_000),
            host.nanoTime());
    this.host = host;
    this.limits = limits;
    this.forwardTimeoutMs = forwardTimeoutMs;
  }

  /** Submits a command; {@code requestId} is empty if it has none. */
  CompletableFuture<byte[]> submit(byte type, byte[] requestId, byte[] payload) {
    int payloadBytes =
        payload.length - (type == LogCommand.CLIENT ? ClientSessions.HEADER_BYTES : 0);
    NotAppliedException rejection = limits.checkSize("command", payloadBytes);
    if (rejection != null) {
      return counters.reject(rejection);
    }
    Pending command =
        new Pending(LogCommand.encode(type, node, session, requestId, payload), payloadBytes);
    rejection = enqueue(command);
    return rejection == null ? command.future : counters.reject(rejection);
  }

  private synchronized @Nullable NotAppliedException enqueue(Pending command) {
    NotAppliedException rejection =
        stopReason != null
            ? new NotAppliedException(Reason.STOPPED, stopReason)
            : limits.checkCapacity("commands", size(), bytes, command.payloadBytes);
    if (rejection != null) {
      return rejection;
    }
    command.submittedNanos = host.nanoTime();
    if (size >= window.limit() && isBacklogTooLong(size() + 1, command.submittedNanos)) {
      return limits.backlogRejection("commands");
    }
    backlog.add(command);
    bytes += command.payloadBytes;
    send();
    return null;
  }

  private boolean isBacklogTooLong(int commands, long nowNanos) {
    return head != null
        && limits.isBacklogTooLong(
            commands, state.nanosPerOwnCommand(), nowNanos - head.submittedNanos);
  }

  private void addToWindow(Pending command) {
    command.sequence = ++lastSequence;
    if (tail == null) {
      head = command;
    } else {
      tail.next = command;
    }
    tail = command;
    if (unsent == null) {
      unsent = command;
    }
    size++;
  }

  synchronized int size() {
    return size + backlog.size();
  }

  // Sending. The private methods require the monitor.

  private void send() {
    while (!backlog.isEmpty() && size < window.limit()) {
      addToWindow(backlog.remove());
    }
    if (stopReason != null || role.leader() == Message.NOBODY || format.isPending()) {
      return;
    }
    if (role.leads()) {
      for (Pending command = unsent; command != null && !backingOff; command = unsent) {
        format.propose(List.of(prepare(command)), role.term(), command);
      }
    } else if (verifiedEpoch != epoch) {
      verifyLog();
    } else if (unsent != null && !forwarding && !backingOff) {
      forward();
    }
  }

  /**
   * Results come from the local state, so this server's log must be the leader's. The driver
   * compares them before it confirms a read index.
   */
  private void verifyLog() {
    if (verifyingEpoch == epoch) {
      return;
    }
    long requestedInEpoch = epoch;
    verifyingEpoch = epoch;
    group.read(
        new Group.ReadListener() {
          @Override
          public void confirmed(long index) {
            synchronized (CommandQueue.this) {
              verifiedEpoch = Math.max(verifiedEpoch, requestedInEpoch);
              send();
            }
          }

          @Override
          public void failed() {
            synchronized (CommandQueue.this) {
              if (verifyingEpoch == requestedInEpoch) {
                verifyingEpoch = 0;
              }
            }
          }
        });
  }

  /**
   * Marks the next unsent command as sent, and returns its bytes, which the next attempt
   * overwrites.
   */
  private byte[] prepare(Pending command) {
    LogCommand.setSequence(
        command.encoded, command.sequence, Objects.requireNonNull(head).sequence);
    command.possiblyAppended++;
    unsent = command.next;
    return command.encoded;
  }

  private void forward() {
    List<Pending> batch = new ArrayList<>();
    ServerProto.Propose.Builder request =
        ServerProto.Propose.newBuilder().setOrigin(node).setTerm(role.term());
    int batchBytes = 0;
    for (Pending command = unsent;
        command != null && batch.size() < MAX_BATCH_COMMANDS;
        command = unsent) {
      batchBytes += command.encoded.length;
      if (batchBytes > MAX_BATCH_BYTES && !batch.isEmpty()) {
        break;
      }
      batch.add(command);
      request.addCommands(ByteString.copyFrom(prepare(command)));
    }
    forwarding = true;
    long sentInEpoch = epoch;
    var ignored =
        new PeerClient(host)
            .send(
                role.leader(),
                ServerProto.PeerRequest.newBuilder().setPropose(request),
                forwardTimeoutMs)
            .whenComplete((response, failure) -> forwarded(batch, sentInEpoch, response, failure));
  }

  private synchronized void forwarded(
      List<Pending> batch,
      long sentInEpoch,
      ServerProto.@Nullable PeerResponse response,
      @Nullable Throwable failure) {
    int appended = response == null ? 0 : Math.clamp(response.getAppended(), 0, batch.size());
    if (failure == null || !PeerClient.maybeExecuted(failure)) {
      batch.subList(appended, batch.size()).forEach(command -> command.possiblyAppended--);
    }
    if (sentInEpoch == epoch) {
      forwarding = false;
      if (appended < batch.size()) {
        retryFrom(
            batch.get(appended),
            response != null
                && response.getCode() == ServerProto.PeerResponse.Code.CODE_OVERLOADED);
      }
      send();
    }
  }

  private void retryFrom(Pending command, boolean overloaded) {
    backingOff = true;
    leaderOverloaded = overloaded;
    if (command.removed) {
      // Its successors were sent behind a gap, and are skipped until they are resent with a higher
      // oldestPending.
      unsent = head;
    } else if (unsent == null || command.sequence < unsent.sequence) {
      unsent = command;
    }
  }

  /** A new leader may lack any command that has not been applied, so all are resent. */
  synchronized void roleChanged(RoleChange change) {
    role = change;
    epoch++;
    forwarding = false;
    backingOff = false;
    leaderOverloaded = false;
    unsent = head;
    send();
  }

  // Completing

  private synchronized List<Pending> removeWhile(Predicate<Pending> condition) {
    List<Pending> removed = new ArrayList<>();
    for (Pending first = head; first != null && condition.test(first); first = head) {
      head = first.next;
      if (first.equals(unsent)) {
        unsent = head;
      }
      if (head == null) {
        tail = null;
      }
      first.next = null;
      first.removed = true;
      size--;
      bytes -= first.payloadBytes;
      removed.add(first);
    }
    return removed;
  }

  /** Completes commands that this server has applied. Some of them may have timed out already. */
  void applied(List<CommandApplier.AppliedCommand> results) {
    long last = results.getLast().sequence();
    long nowNanos = host.nanoTime();
    int next = 0;
    for (Pending command : removeApplied(last)) {
      while (results.get(next).sequence() < command.sequence) {
        next++;
      }
      if (results.get(next).sequence() != command.sequence) {
        throw new IllegalStateException("pending command " + command.sequence + " was skipped");
      }
      complete(command, results.get(next).outcome(), nowNanos);
    }
  }

  private synchronized List<Pending> removeApplied(long last) {
    List<Pending> removed = removeWhile(each -> each.sequence <= last);
    window.completed(removed.size());
    send();
    return removed;
  }

  private synchronized List<Pending> removeFromBacklog(
      Deque<Pending> end, Predicate<Pending> condition) {
    List<Pending> removed = new ArrayList<>();
    while (!end.isEmpty() && condition.test(end.getFirst())) {
      removed.add(end.removeFirst());
      bytes -= removed.getLast().payloadBytes;
    }
    return removed;
  }

  private void complete(Pending command, CommandOutcome outcome, long nowNanos) {
    switch (outcome) {
      case CommandOutcome.Returned(byte[] result) ->
          counters.succeed(command.future, result, nowNanos - command.submittedNanos);
      case CommandOutcome.NoResult reason ->
          counters.fail(
              command.future,
              reason.toException(LogCommand.decode(command.encoded, 0).requestId()));
    }
  }

  /**
   * Completes commands whose effect arrived in a snapshot. Only those with a request ID have a
   * stored result.
   */
  void restored(long last, RequestIdTable requests) {
    for (Pending command : removeApplied(last)) {
      LogCommand header = LogCommand.decode(command.encoded, 0);
      RequestIdTable.StoredRequest stored =
          header.requestId() == null ? null : requests.get(header.requestId());
      CommandOutcome outcome =
          stored == null
              ? command.encoded[0] == LogCommand.CLIENT
                  ? CommandOutcome.NoResult.CLIENT_COMMAND_IN_SNAPSHOT
                  : CommandOutcome.NoResult.IN_SNAPSHOT
              : stored.outcomeOfRetry(
                  RequestIdTable.checksum(
                      command.encoded, header.payloadOffset(), command.payloadBytes));
      complete(command, outcome.copy(), host.nanoTime());
    }
  }

  /**
   * Fails the commands that have timed out or would wait too long, and resumes sending after a
   * backoff.
   */
  void sweep() {
    long nowNanos = host.nanoTime();
    Predicate<Pending> timedOut =
        each -> nowNanos - each.submittedNanos >= limits.timeout().toNanos();
    List<Pending> expired;
    List<Pending> shed;
    boolean overloaded;
    boolean formatPending;
    synchronized (this) {
      expired = removeWhile(timedOut);
      expired.addAll(removeFromBacklog(backlog, timedOut));
      shed = removeFromBacklog(backlog.reversed(), each -> isBacklogTooLong(size(), nowNanos));
      overloaded = leaderOverloaded;
      formatPending = format.isPending() && role.leader() != Message.NOBODY;
      backingOff = false;
      window.advance(nowNanos);
      send();
    }
    shed.forEach(command -> counters.fail(command.future, limits.backlogRejection("commands")));
    if (!expired.isEmpty()) {
      String within = " within " + limits.timeout().toMillis() + " ms";
      fail(
          expired,
          overloaded ? Reason.OVERLOADED : Reason.UNAVAILABLE,
          formatPending
              ? FormatNegotiation.PENDING
              : (overloaded
                      ? "the leader was overloaded and did not accept the command"
                      : "no leader accepted the command")
                  + within,
          "no result arrived" + within);
    }
  }

  /** Rejects new commands. Those that were sent may still complete. */
  synchronized void rejectNew(String reason) {
    stopReason = reason;
  }

  void stop(String reason) {
    rejectNew(reason);
    fail(removeFromBacklog(backlog, each -> true), Reason.STOPPED, reason, reason);
    fail(removeWhile(each -> true), Reason.STOPPED, reason, reason);
  }

  private void fail(List<Pending> commands, Reason reason, String notApplied, String unknown) {
    for (Pending command : commands) {
      counters.fail(
          command.future,
          isPossiblyAppended(command)
              ? new UnknownOutcomeException("the command may or may not be applied: " + unknown)
              : new NotAppliedException(reason, notApplied));
    }
  }

  private synchronized boolean isPossiblyAppended(Pending command) {
    return command.possiblyAppended > 0;
  }
}

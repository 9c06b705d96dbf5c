package io.raftoral.simulation.cluster;

import io.raftoral.server.CommandContext;
import io.raftoral.server.NotAppliedException;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.UnknownOutcomeException;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.cluster.KvState.KvCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Compares what the callers of {@code RaftServer} were told with what the state machines applied.
 */
final class ServerLedger {
  private final SimCluster cluster;
  private final long retentionNanos;
  private final Map<KvCommand, Submission> submissions = new HashMap<>();

  /** By session: the number of its last applied command without a request ID. */
  private final Map<Long, Long> lastInSession = new HashMap<>();

  private CommandContext newestContext = new CommandContext(0, 0, Instant.EPOCH.plusMillis(1));

  /** A command and its retries. */
  private static final class Submission {
    final long session;
    final long firstNanos;
    final List<Long> appliedAt = new ArrayList<>();

    /**
     * The number of calls that may have taken effect: those that have not failed with a {@link
     * NotAppliedException}.
     */
    int possibleCalls;

    Submission(long session, long firstNanos) {
      this.session = session;
      this.firstNanos = firstNanos;
    }
  }

  ServerLedger(SimCluster cluster, Duration retention) {
    this.cluster = cluster;
    retentionNanos = retention.toNanos();
  }

  /**
   * Returns whether a command is submitted with a request ID. Such a command must be identical in
   * every retry, so its {@code attempt} field is 0. In other commands, that field increases in
   * submission order.
   */
  static boolean hasRequestId(KvCommand command) {
    return command.attempt() == 0;
  }

  void submitted(KvCommand command, long session) {
    submissions.computeIfAbsent(command, _ -> new Submission(session, cluster.nowNanos()))
        .possibleCalls++;
  }

  void applied(int node, KvCommand command, CommandContext context) {
    Submission submission = Objects.requireNonNull(submissions.get(command));
    if (context.sequence() <= newestContext.sequence()) {
      require(
          submission.appliedAt.contains(context.sequence()),
          node,
          "every server to apply the same commands",
          command);
      return;
    }
    require(
        !context.time().isBefore(newestContext.time()) && context.term() >= newestContext.term(),
        node,
        "a time and term no earlier than in " + newestContext,
        context);
    newestContext = context;
    // A leader's monotonic clock may run at up to twice the true rate.
    boolean mayHaveExpired =
        hasRequestId(command) && cluster.nowNanos() - submission.firstNanos > retentionNanos / 2;
    require(
        submission.appliedAt.isEmpty() || mayHaveExpired,
        node,
        "a command to be applied once",
        command);
    submission.appliedAt.add(context.sequence());
    checkCalls(node, command, submission);
    if (!hasRequestId(command)) {
      Long previous = lastInSession.put(submission.session, command.attempt());
      require(
          previous == null || previous < command.attempt(),
          node,
          "a server's commands to be applied in submission order",
          command);
    }
  }

  void completed(
      int node, KvCommand command, byte @Nullable [] result, @Nullable Throwable failure) {
    Submission submission = Objects.requireNonNull(submissions.get(command));
    if (result != null) {
      require(
          submission.appliedAt.contains(ServerRegisters.RegisterResult.decode(result).sequence()),
          node,
          "a command to return its own result",
          command);
    } else if (failure instanceof NotAppliedException rejection) {
      require(
          rejection.reason() == Reason.UNAVAILABLE || rejection.reason() == Reason.OVERLOADED,
          node,
          "a valid command to be accepted",
          rejection);
      submission.possibleCalls--;
      checkCalls(node, command, submission);
    } else if (failure instanceof UnknownOutcomeException unknown && unknown.isResultLost()) {
      require(
          !submission.appliedAt.isEmpty(),
          node,
          "a command whose result is lost to have been applied",
          command);
    }
  }

  private void checkCalls(int node, KvCommand command, Submission submission) {
    require(
        submission.appliedAt.size() <= submission.possibleCalls,
        node,
        "a call that fails as not applied to have no effect",
        command);
  }

  /** Whether the log has applied a command at or before an index. */
  boolean isAppliedBy(KvCommand command, long index) {
    List<Long> appliedAt = Objects.requireNonNull(submissions.get(command)).appliedAt;
    return !appliedAt.isEmpty() && ServerRegisters.indexOf(appliedAt.getFirst()) <= index;
  }

  /** Returns the highest sequence number that any server has applied. */
  long newestSequence() {
    return newestContext.sequence();
  }

  void require(boolean holds, int node, String expected, Object actual) {
    if (!holds) {
      cluster.violated(Invariant.SERVER_REQUESTS, node, expected, "violated by " + actual);
    }
  }
}

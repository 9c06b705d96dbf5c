package io.raftoral.workflow.internal.engine.deploy;

import io.raftoral.proto.v1.ClientProto.Replayed;
import io.raftoral.workflow.internal.engine.owners.PeerChannel;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Asks another member to replay the runs that this node cannot, and keeps its results. The instance
 * is replaced when the member's build changes. {@link ReplayGate} defines <em>gated</em>,
 * <em>witness</em> and <em>suspect</em>. Not thread-safe.
 */
final class Peer {
  private static final int RUNS_PER_REQUEST = 128;

  final long node;
  final String build;
  private final Holder self;
  private final long timeoutMs;

  /** For each run that the peer has reported on, whether it replayed the run. */
  private final Map<Long, Boolean> results = new HashMap<>();

  /**
   * For each run, what the peer's code does after the last journal entry. Release 0.4.0 does not
   * report this.
   */
  private final Map<Long, Replayed.Frontier> frontiers = new HashMap<>();

  private @Nullable CompletableFuture<Answer> request;
  private State state = State.UNKNOWN;
  private boolean accepted;

  /** For how long the peer has been asked without confirming that it is ungated. */
  private long unconfirmedMs;

  private enum State {
    UNKNOWN,
    UNGATED,
    /** The peer has just become gated, but its results count until they time out. */
    LAPSING,
    /** The peer is gated, or runs a release without the replay check. */
    DECLINED
  }

  /**
   * Creates the record of a member that stops counting when it has been unresponsive for {@code
   * timeoutMs}.
   */
  Peer(Holder self, long node, String build, long timeoutMs) {
    this.self = self;
    this.node = node;
    this.build = build;
    this.timeoutMs = timeoutMs;
  }

  /** Processes the last response, if it has arrived, and sends the next request. */
  void poll(PeerChannel channel, BlockedRuns blocked, long elapsedMs) {
    unconfirmedMs += elapsedMs;
    if (request != null && !request.isDone()) {
      return;
    }
    if (request != null && !request.isCompletedExceptionally()) {
      onResponse(request.join());
    }
    results.keySet().removeIf(run -> !blocked.contains(run));
    frontiers.keySet().removeIf(run -> !blocked.contains(run));
    List<Request.ReplayRuns.Run> runs =
        blocked.entries().stream()
            .filter(entry -> !results.containsKey(entry.run))
            .limit(RUNS_PER_REQUEST)
            .map(entry -> entry.target)
            .toList();
    request = channel.send(node, new Request.ReplayRuns(self, runs));
  }

  private void onResponse(Answer response) {
    if (response instanceof Answer.Replayed(Replayed report) && !report.getGated()) {
      state = State.UNGATED;
      accepted = report.getAccepted();
      unconfirmedMs = 0;
      report.getReplayedList().forEach(run -> results.put(run, true));
      report.getFailedList().forEach(run -> results.put(run, false));
      report.getFrontiersList().forEach(frontier -> frontiers.put(frontier.getRun(), frontier));
    } else if (response instanceof Answer.Replayed) {
      // Two nodes can gate each other at the same moment. If both then opened their gates at
      // once, they would gate each other again, so the node with the lower ID opens first.
      state = node < self.node() && isWitness() ? State.LAPSING : State.DECLINED;
    } else if (response instanceof Answer.Refused refused
        && refused.refusal() == Answer.Refusal.BAD_REQUEST) {
      state = State.DECLINED;
    }
  }

  private boolean isWitness() {
    return (state == State.UNGATED || state == State.LAPSING) && unconfirmedMs < timeoutMs;
  }

  /**
   * Whether the peer can replay the run, and is reachable and ungated, so that it could execute it.
   * For a suspect, the peer's code must also do less than this node's after the same journal
   * entries, for example wait where this node's code throws, or else be making another call.
   */
  boolean vouchesFor(BlockedRuns.Entry entry) {
    Replayed.Frontier peerFrontier = frontiers.get(entry.run);
    return isWitness()
        && results.getOrDefault(entry.run, false)
        && (entry.frontier == null
            || peerFrontier != null
                && peerFrontier.getPositions() == entry.frontier.positions()
                && (peerFrontier.getRank() < entry.frontier.kind().rank()
                    || entry.frontier.displacesAny(peerFrontier.getCallsList())));
  }

  /** Whether the peer cannot report on a run until the payload store is available. */
  boolean awaitsStore() {
    return isWitness() && !results.keySet().containsAll(frontiers.keySet());
  }

  /** Whether the peer is ungated, or may still turn out to be. */
  boolean mayWork() {
    return state != State.DECLINED && unconfirmedMs < timeoutMs;
  }

  /** Whether the peer may still report that it can replay the run. */
  boolean isUndecided(BlockedRuns.Entry entry) {
    // Any run with a side effect in flight can be a suspect, so suspects are common. Use a
    // shorter timeout for them if the peer has never responded.
    long limitMs = entry.frontier != null && state == State.UNKNOWN ? timeoutMs / 5 : timeoutMs;
    return (state == State.UNKNOWN || state == State.UNGATED)
        && unconfirmedMs < limitMs
        && !results.containsKey(entry.run);
  }

  /** Whether the peer has confirmed within {@code maxAgeMs} that it is ungated. */
  boolean isUngated(long maxAgeMs) {
    return state == State.UNGATED && unconfirmedMs <= maxAgeMs;
  }

  /** Whether an operator has accepted the peer's build. */
  boolean isAccepted() {
    return accepted;
  }
}

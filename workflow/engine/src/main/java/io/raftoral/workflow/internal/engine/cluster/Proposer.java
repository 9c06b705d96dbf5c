package io.raftoral.workflow.internal.engine.cluster;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.storage.log.LogStats;
import io.raftoral.workflow.internal.engine.owners.CommandRelay;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.state.codec.CommandCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the engine's commands to its Raft group. It also tracks whether this node is the active
 * leader and whether the log is overloaded. Thread-safe unless a method says otherwise.
 *
 * <p>It samples the latency from proposing a command to applying it locally. Only one command is
 * timed at once: every command on a quiet node, and one per round trip on a busy one. The others
 * cost one volatile read.
 */
public final class Proposer {
  /** The term value while this node is not the active leader. */
  public static final long PASSIVE = 0;

  /** How long new starts stay paused after a retry is due, in case the retry is refused too. */
  static final long OVERLOAD_GRACE_MS = 50;

  private static final long NOT_APPENDED = Long.MAX_VALUE;
  private static final long NANOS_PER_MICRO = 1_000;
  private static final long NANOS_PER_MS = 1_000_000;

  private final Group group;
  private final Ownership ownership;
  private final MessageHolds messageHolds;
  private final EngineRuntime runtime;
  private final LatencyRecorder latencies;
  private final AtomicReference<@Nullable Sample> currentSample = new AtomicReference<>();
  private final LogStats.Buckets latencyMicros = new LogStats.Buckets();

  /** Written by the apply thread. */
  private volatile long leaderTerm = PASSIVE;

  /** Written by the apply thread. */
  private volatile boolean isUpgrader;

  /** Written by the apply thread. */
  private volatile long appliedIndex;

  private final AtomicLong overloadedUntilNanos;

  /** Creates the proposer for {@code group}. */
  public Proposer(
      Group group, Ownership ownership, EngineRuntime runtime, LatencyRecorder latencies) {
    this.group = group;
    this.ownership = ownership;
    messageHolds = new MessageHolds(runtime);
    this.runtime = runtime;
    this.latencies = latencies;
    overloadedUntilNanos = new AtomicLong(runtime.nanoTime());
  }

  /** The listener of the command that is being timed. */
  private final class Sample implements CommandRelay.RetryableListener {
    private final ProposalListener listener;
    private final long startNanos = runtime.nanoTime();
    private volatile long index = NOT_APPENDED;

    Sample(ProposalListener listener) {
      this.listener = listener;
    }

    @Override
    public void appended(long term, long appendedAt) {
      index = appendedAt;
      listener.appended(term, appendedAt);
    }

    @Override
    public boolean isWanted() {
      return listener instanceof CommandRelay.RetryableListener retryable && retryable.isWanted();
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      currentSample.compareAndSet(this, null);
      listener.refused(reason, leader);
    }
  }

  /** Proposes a command without a listener. The caller must propose it again if it is lost. */
  public void propose(Command command) {
    propose(command, ProposalListener.IGNORE);
  }

  /** Proposes a command. */
  public void propose(Command command, ProposalListener listener) {
    propose(CommandCodec.encode(command), listener);
  }

  /**
   * Proposes an encoded command.
   *
   * @param command the encoded command, whose ownership passes to the driver
   */
  void propose(byte[] command, ProposalListener listener) {
    send(command, listener, false);
  }

  /**
   * Proposes a command for a workflow that this process owns, relaying it to the leader if
   * necessary.
   */
  public void proposeAsOwner(Command command, ProposalListener listener) {
    proposeAsOwner(CommandCodec.encode(command), listener);
  }

  /** Proposes an encoded command for a workflow that this process owns. */
  public void proposeAsOwner(byte[] command, ProposalListener listener) {
    send(command, listener, ownership.usesRelay());
  }

  private void send(byte[] command, ProposalListener listener, boolean relayed) {
    if (currentSample.get() == null) {
      Sample sample = new Sample(listener);
      if (currentSample.compareAndSet(null, sample)) {
        try {
          sendNow(command, sample, relayed);
        } catch (IllegalArgumentException tooLarge) {
          currentSample.set(null);
          throw tooLarge;
        }
        return;
      }
    }
    sendNow(command, listener, relayed);
  }

  private void sendNow(byte[] command, ProposalListener listener, boolean relayed) {
    if (relayed) {
      ownership.relay().propose(command, listener);
    } else {
      group.propose(command, listener);
    }
  }

  /**
   * Completes the latency sample if its command is at or before the applied {@code index}. Apply
   * thread only.
   */
  public void applied(long index) {
    appliedIndex = index;
    Sample sample = currentSample.get();
    if (sample != null && sample.index <= index) {
      long nanos = runtime.nanoTime() - sample.startNanos;
      latencyMicros.add(nanos / NANOS_PER_MICRO);
      latencies.commandApplied(nanos);
      currentSample.set(null);
    }
  }

  /** See {@link Group#announceCommit}. */
  public void announceCommit() {
    if (isLeader()) {
      group.announceCommit();
    }
  }

  /** Returns the last index that was passed to {@link #applied}. */
  public long appliedIndex() {
    return appliedIndex;
  }

  /** Discards the latency sample after a role change, which may have lost its command. */
  public void roleChanged() {
    currentSample.set(null);
  }

  /** Returns the histogram of command latencies, in microseconds. */
  public LogStats.Histogram latencyMicros() {
    return latencyMicros.read();
  }

  /**
   * Sets the term in which this node is the active leader, or {@link #PASSIVE}. Apply thread only.
   */
  public void setLeaderTerm(long term) {
    leaderTerm = term;
  }

  /**
   * Returns the term in which this node is the active leader, or {@link #PASSIVE}. A leader is
   * active once it has applied an entry of its term, so that its workflows can continue from the
   * end of their journals.
   */
  public long leaderTerm() {
    return leaderTerm;
  }

  /** Sets {@link #isUpgrader}. Apply thread only. */
  public void setUpgrader(boolean upgrades) {
    isUpgrader = upgrades;
  }

  /**
   * Whether this node would be the active leader, if the cluster's format were not too old for
   * that. It proposes only announcements, and the newer format.
   */
  public boolean isUpgrader() {
    return isUpgrader;
  }

  /** Returns whether this node is the active leader. */
  public boolean isLeader() {
    return leaderTerm != PASSIVE;
  }

  /** Returns whether this node is the active leader in exactly this {@code term}. */
  public boolean isLeader(long term) {
    return leaderTerm == term;
  }

  /**
   * Records that an overloaded leader refused a running workflow's command, to be retried in {@code
   * backoffMs}.
   */
  public void markOverloaded(long backoffMs) {
    long until = runtime.nanoTime() + (backoffMs + OVERLOAD_GRACE_MS) * NANOS_PER_MS;
    overloadedUntilNanos.updateAndGet(before -> until - before > 0 ? until : before);
  }

  /**
   * Returns whether refused commands are waiting for a retry. No new run starts meanwhile: running
   * work goes first.
   */
  public boolean isOverloaded() {
    return overloadedUntilNanos.get() - runtime.nanoTime() > 0;
  }

  public MessageHolds messageHolds() {
    return messageHolds;
  }
}

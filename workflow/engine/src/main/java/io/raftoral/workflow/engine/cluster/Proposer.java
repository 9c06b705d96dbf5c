package io.raftoral.workflow.engine.cluster;

import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.storage.log.LogStats;
import io.raftoral.workflow.engine.owners.CommandRelay;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.engine.state.codec.CommandCodec;
import io.raftoral.workflow.engine.state.model.Command;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The engine's end of its group's log: the way in for commands, whether this node is active, and whether it has more to propose
 * than the log can take. Any thread, where not said.
 *
 * <p>Takes the time of commands: from being proposed here until they are committed and applied here. One at a time, which is every
 * one on a quiet node and one a round trip on a busy one; the others pay one read.
 */
public final class Proposer {
  /** Stands for the term while this node is not active. */
  public static final long PASSIVE = 0;

  /** What is sent again has so long to be refused again before starts go on, in milliseconds. */
  static final long OVERLOAD_GRACE_MS = 50;

  private static final long NOT_APPENDED = Long.MAX_VALUE;
  private static final long NANOS_PER_MICRO = 1_000;
  private static final long NANOS_PER_MS = 1_000_000;

  private final Group group;
  private final Ownership ownership;
  private final EngineRuntime runtime;
  private final LatencyRecorder latencies;
  private final AtomicReference<@Nullable Sample> currentSample = new AtomicReference<>();
  private final LogStats.Buckets latencyMicros = new LogStats.Buckets();

  /** Written by the apply thread. */
  private volatile long leaderTerm = PASSIVE;

  private final AtomicLong overloadedUntilNanos;

  /** That of {@code group}. */
  public Proposer(Group group, Ownership ownership, EngineRuntime runtime, LatencyRecorder latencies) {
    this.group = group;
    this.ownership = ownership;
    this.runtime = runtime;
    this.latencies = latencies;
    overloadedUntilNanos = new AtomicLong(runtime.nanoTime());
  }

  /** The command whose time is taken. */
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
      return listener instanceof CommandRelay.RetryableListener lasting && lasting.isWanted();
    }

    @Override
    public void refused(ProposalResult.Reason reason, long leader) {
      currentSample.compareAndSet(this, null);
      listener.refused(reason, leader);
    }
  }

  // ------------------------------------------------------------------------------------------- commands

  /** Proposes a command that its caller proposes again if it is lost. */
  public void propose(Command command) {
    propose(command, ProposalListener.IGNORE);
  }

  /** Proposes a command. */
  public void propose(Command command, ProposalListener listener) {
    propose(CommandCodec.encode(command), listener);
  }

  /**
   * Proposes a command that is encoded.
   *
   * @param command owned by the driver from now on
   */
  void propose(byte[] command, ProposalListener listener) {
    send(command, listener, false);
  }

  /** Proposes a command of a workflow for which this process acts, whoever leads. */
  public void proposeAsOwner(Command command, ProposalListener listener) {
    proposeAsOwner(CommandCodec.encode(command), listener);
  }

  /** Likewise, encoded. */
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

  /** Everything up to {@code index} was applied. On the apply thread. */
  public void applied(long index) {
    Sample sample = currentSample.get();
    if (sample != null && sample.index <= index) {
      long nanos = runtime.nanoTime() - sample.startNanos;
      latencyMicros.add(nanos / NANOS_PER_MICRO);
      latencies.commandApplied(nanos);
      currentSample.set(null);
    }
  }

  /** The role changed: the command that is timed may have been lost with it. */
  public void roleChanged() {
    currentSample.set(null);
  }

  /** How long commands took, in microseconds. */
  public LogStats.Histogram latencyMicros() {
    return latencyMicros.read();
  }

  // ------------------------------------------------------------------------------- whether this node is active

  /** On the apply thread: this node is active in {@code term}, or no longer if that is {@link #PASSIVE}. */
  public void setLeaderTerm(long term) {
    leaderTerm = term;
  }

  /**
   * The term in which this node is active: it leads, and has applied an entry of that term, so its workflows go on where their
   * journals end. {@link #PASSIVE} if there is none.
   */
  public long leaderTerm() {
    return leaderTerm;
  }

  /** Whether this node is active. */
  public boolean isLeader() {
    return leaderTerm != PASSIVE;
  }

  /** Whether this node is active in {@code term}, and not in a later one or none. */
  public boolean isLeader(long term) {
    return leaderTerm == term;
  }

  // --------------------------------------------------------------------------- whether there is too much to do

  /** Running work was refused because the leader has too much to do, and is sent again in {@code backoffMs} milliseconds. */
  public void markOverloaded(long backoffMs) {
    long until = runtime.nanoTime() + (backoffMs + OVERLOAD_GRACE_MS) * NANOS_PER_MS;
    overloadedUntilNanos.updateAndGet(before -> until - before > 0 ? until : before);
  }

  /** Whether work that was refused still waits to be sent again. Until then no new runs begin: what has begun goes first. */
  public boolean isOverloaded() {
    return overloadedUntilNanos.get() - runtime.nanoTime() > 0;
  }
}

package io.raftoral.raft.driver;

import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverConfig.DriverLimits;
import io.raftoral.raft.driver.Group.ProposalListener;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.driver.Inbox.Quota;
import io.raftoral.raft.driver.Proposals.Proposal;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The thread-safe facade of a group. It checks limits, posts to the inbox, and exposes the state
 * that its {@link GroupLoop} has published.
 */
final class GroupHandle implements Group {
  /** The maximum number of pending status requests per group. */
  private static final int MAX_STATUS_REQUESTS = 1024;

  /** How many membership changes may wait in the inbox. */
  private static final int MAX_CHANGES = 64;

  private final GroupLoop loop;
  private final DriverContext driver;
  private final int maxCommandBytes;

  private volatile TransferStatus transfers = TransferStatus.NONE;

  final Quota proposals;
  final Quota reads;

  /**
   * Separate from {@link #reads}: leases depend on these confirmations, and a flood of client reads
   * must not crowd them out.
   */
  final Quota confirmations;

  private final Quota changes = new Quota(MAX_CHANGES, Long.MAX_VALUE);
  private final Quota statusRequests = new Quota(MAX_STATUS_REQUESTS, Long.MAX_VALUE);

  /** A requested transfer of leadership that the loop has not picked up yet. */
  private final AtomicReference<@Nullable TransferRequest> pendingTransfer =
      new AtomicReference<>();

  /**
   * A transfer to {@code node}; only if this node leads {@code term}, unless that is {@link
   * #ANY_TERM}.
   */
  private record TransferRequest(long node, long term) {}

  /**
   * The leader lease for {@code term}, with an expiry time on each clock; see {@link LeaseClock}.
   *
   * @param untilNanos the expiry on the monotonic clock, or {@code Long.MIN_VALUE} if there is no
   *     lease
   * @param untilMs the expiry on the wall clock
   */
  private record Lease(long term, long untilNanos, long untilMs) {}

  /** The lease expiry of a sole voter on both clocks: no other node can be elected without it. */
  private static final long ENDLESS = Long.MAX_VALUE;

  /**
   * The remaining time reported for an endless lease. Instants are compared by subtraction, which
   * must not overflow.
   */
  private static final long ENDLESS_NANOS = Long.MAX_VALUE / 4;

  private volatile Lease lease = new Lease(0, Long.MIN_VALUE, Long.MIN_VALUE);
  private volatile long leader = Message.NOBODY;
  private volatile Status lastStatus;

  GroupHandle(GroupLoop loop, DriverContext driver, Status status) {
    DriverLimits limits = driver.config.limits();
    this.loop = loop;
    this.driver = driver;
    this.maxCommandBytes = limits.maxCommandBytes();
    this.proposals = new Quota(limits.maxProposals(), limits.maxProposalBytes());
    this.reads = new Quota(limits.maxReads(), Long.MAX_VALUE);
    this.confirmations = new Quota(limits.maxReads(), Long.MAX_VALUE);
    this.lastStatus = status;
  }

  @Override
  public long id() {
    return loop.id();
  }

  @Override
  public void propose(List<byte[]> commands, long term, ProposalListener listener) {
    commands.forEach(this::checkSize);
    int admittedCommands = 0;
    long bytes = 0;
    while (admittedCommands < commands.size()
        && proposals.tryAcquire(commands.get(admittedCommands).length)) {
      bytes += commands.get(admittedCommands++).length;
    }
    Reason refusal =
        driver.isLeaving()
            ? Reason.STOPPED
            : admittedCommands < commands.size() ? Reason.OVERLOADED : null;
    if (refusal == null
        && !driver.inbox.post(new Proposals.Bundle(loop, commands, term, listener))) {
      refusal = Reason.STOPPED;
    }
    if (refusal != null) {
      proposals.release(admittedCommands, bytes);
      for (int i = 0; i < commands.size(); i++) {
        refuse(listener, refusal);
      }
    }
  }

  private void checkSize(byte[] command) {
    if (command.length > maxCommandBytes) {
      throw new IllegalArgumentException(
          "a command of "
              + command.length
              + " bytes is larger than maxCommandBytes="
              + maxCommandBytes);
    }
  }

  @Override
  public void propose(byte[] command, ProposalListener listener) {
    checkSize(command);
    if (driver.isLeaving()) {
      refuse(listener, Reason.STOPPED);
    } else if (!proposals.tryAcquire(command.length)) {
      refuse(listener, Reason.OVERLOADED);
    } else if (!driver.inbox.post(new Proposal(loop, command, listener))) {
      proposals.release(1, command.length);
      refuse(listener, Reason.STOPPED);
    }
  }

  @Override
  public void proposeChange(ConfChange change, ProposalListener listener) {
    if (driver.isLeaving()) {
      refuse(listener, Reason.STOPPED);
    } else if (!changes.tryAcquire(0)) {
      refuse(listener, Reason.OVERLOADED);
    } else {
      driver.inbox.call(
          loop,
          () -> {
            changes.release(1, 0);
            loop.propose(change, listener);
          },
          () -> {
            changes.release(1, 0);
            refuse(listener, Reason.STOPPED);
          });
    }
  }

  @Override
  public void read(ReadListener listener) {
    if (!reads.tryAcquire(0)) {
      listener.failed();
    } else {
      driver.inbox.call(loop, () -> loop.read(listener), listener::failed);
    }
  }

  @Override
  public void confirmLeadership(long term, ReadListener listener) {
    if (!confirmations.tryAcquire(0)) {
      listener.failed();
    } else {
      driver.inbox.call(loop, () -> loop.confirmLeadership(term, listener), listener::failed);
    }
  }

  @Override
  public void transferLeadership(long node, long term) {
    if (node <= 0) {
      throw new IllegalArgumentException("a node ID must be positive, but is " + node);
    }
    if (pendingTransfer.getAndSet(new TransferRequest(node, term)) == null) {
      driver.inbox.call(
          loop,
          () -> {
            TransferRequest newest = pendingTransfer.getAndSet(null);
            if (newest != null) {
              loop.transfer(newest.node, newest.term);
            }
          });
    }
  }

  @Override
  public long leaseUntilNanos(long term) {
    Lease currentLease = lease;
    if (currentLease.term != term || driver.host.nowMs() >= currentLease.untilMs) {
      return Long.MIN_VALUE;
    }
    return currentLease.untilMs == ENDLESS
        ? driver.host.nanoTime() + ENDLESS_NANOS
        : currentLease.untilNanos;
  }

  @Override
  public void announceCommit() {
    if (loop.commitNotifications.isDelayLong()) {
      driver.inbox.call(loop, loop.commitNotifications::expedite);
    }
  }

  @Override
  public void waiveLease() {
    driver.inbox.call(loop, loop::waiveLease);
  }

  @Override
  public void requestElectionGrace(long graceMs) {
    int ticks =
        Math.clamp(
            Math.ceilDiv(TimeUnit.MILLISECONDS.toNanos(graceMs), driver.config.tickNanos()),
            0,
            Integer.MAX_VALUE);
    driver.inbox.call(loop, () -> loop.requestElectionGrace(ticks));
  }

  @Override
  public void fail(String what, Throwable cause) {
    driver.fail("group " + id() + ": " + what + ": " + cause, cause);
  }

  @Override
  public TransferStatus transfers() {
    return transfers;
  }

  @Override
  public long applyLag(long node) {
    return loop.checksums.applyLag(node);
  }

  @Override
  public long logSyncNanos() {
    return loop.syncTimer.syncNanos(driver.host.nanoTime());
  }

  void publishTransfers(TransferStatus current) {
    transfers = current;
  }

  @Override
  public void status(Consumer<Status> consumer) {
    if (!statusRequests.tryAcquire(0)) {
      consumer.accept(lastStatus);
    } else {
      driver.inbox.call(
          loop,
          () -> {
            statusRequests.release(1, 0);
            lastStatus = loop.status();
            consumer.accept(lastStatus);
          },
          () -> consumer.accept(lastStatus));
    }
  }

  private void refuse(ProposalListener listener, Reason reason) {
    driver.refusedBeforeQueueing.increment();
    listener.refused(reason, leader);
  }

  // Only the loop calls the methods below.

  void publishLease(long term, long untilNanos, long untilMs) {
    Lease currentLease = lease;
    if (currentLease.term != term
        || currentLease.untilNanos != untilNanos
        || currentLease.untilMs != untilMs) {
      lease = new Lease(term, untilNanos, untilMs);
    }
  }

  /** This node leads {@code term} and is the only voter. */
  void publishEndlessLease(long term) {
    publishLease(term, ENDLESS, ENDLESS);
  }

  void endLease(long term) {
    publishLease(term, Long.MIN_VALUE, Long.MIN_VALUE);
  }

  void publishLeader(long leader) {
    this.leader = leader;
  }

  void publishStatus(Status status) {
    lastStatus = status;
  }
}

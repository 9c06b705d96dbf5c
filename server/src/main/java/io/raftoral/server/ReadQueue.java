package io.raftoral.server;

import io.raftoral.node.NodeTimer;
import io.raftoral.raft.driver.DriverHost;
import io.raftoral.raft.driver.Group;
import io.raftoral.server.NotAppliedException.Reason;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads by read index (Raft thesis, 6.4), on any server: the leader confirms its commit index, this server waits
 * until it has applied that index, and the read then runs on the apply thread. Thread-safe.
 */
final class ReadQueue {
  final RequestCounters counters = new RequestCounters();

  private final Group group;
  private final DriverHost driver;
  private final StateMachineAdapter state;
  private final NodeTimer timer;
  private final RequestLimits limits;

  /** Oldest first. Removing a read confers the right to complete it. */
  private final Set<PendingRead> pending = new LinkedHashSet<>();

  /** Reads that no leader confirmed; retried at the next {@link #sweep}. */
  private List<PendingRead> unconfirmed = new ArrayList<>();

  private long bytes;
  private @Nullable String stopReason;

  private final class PendingRead implements Group.ReadListener {
    final CompletableFuture<byte[]> future = new CompletableFuture<>();
    final long submittedNanos = timer.nanoTime();
    final Supplier<byte[]> action;
    final int queryBytes;
    volatile @Nullable CompletableFuture<@Nullable Void> applied;

    PendingRead(Supplier<byte[]> action, int queryBytes) {
      this.action = action;
      this.queryBytes = queryBytes;
    }

    @Override
    public void confirmed(long index) {
      if (!future.isDone()) {
        CompletableFuture<@Nullable Void> reached = state.whenApplied(index);
        applied = reached;
        // If the driver has stopped and rejects the task, stop() fails the read.
        var ignored = reached.thenRun(() -> driver.runApply(group.id(), this::execute));
      }
    }

    @Override
    public void failed() {
      synchronized (ReadQueue.this) {
        unconfirmed.add(this);
      }
    }

    private void execute() {
      try {
        byte[] result = action.get();
        if (remove(this)) {
          counters.succeed(future, result, timer.nanoTime() - submittedNanos);
        }
      } catch (NotAppliedException e) {
        if (remove(this)) {
          counters.fail(future, e);
        }
      }
    }
  }

  ReadQueue(Group group, DriverHost driver, StateMachineAdapter state, NodeTimer timer, RequestLimits limits) {
    this.group = group;
    this.driver = driver;
    this.state = state;
    this.timer = timer;
    this.limits = limits;
  }

  CompletableFuture<byte[]> read(byte[] query) {
    NotAppliedException rejection = limits.checkSize("query", query.length);
    if (rejection != null) {
      return counters.reject(rejection);
    }
    byte[] copy = query.clone();
    return start(new PendingRead(() -> state.query(copy), copy.length));
  }

  /** Completes when this server has applied everything that was committed before the call. */
  CompletableFuture<byte[]> barrier() {
    return start(new PendingRead(() -> new byte[0], 0));
  }

  private CompletableFuture<byte[]> start(PendingRead read) {
    NotAppliedException rejection = add(read);
    if (rejection != null) {
      return counters.reject(rejection);
    }
    group.read(read);
    return read.future;
  }

  private synchronized @Nullable NotAppliedException add(PendingRead read) {
    NotAppliedException rejection =
        stopReason != null
            ? new NotAppliedException(Reason.STOPPED, stopReason)
            : limits.checkCapacity("reads", pending.size(), bytes, read.queryBytes);
    if (rejection == null) {
      pending.add(read);
      bytes += read.queryBytes;
    }
    return rejection;
  }

  private synchronized boolean remove(PendingRead read) {
    boolean removed = pending.remove(read);
    bytes -= removed ? read.queryBytes : 0;
    return removed;
  }

  synchronized int size() {
    return pending.size();
  }

  /** Fails the reads that have timed out, and retries the unconfirmed ones. */
  void sweep() {
    long expiredBeforeNanos = timer.nanoTime() - limits.timeout().toNanos();
    List<PendingRead> expired;
    List<PendingRead> retries;
    synchronized (this) {
      expired = pending.stream().takeWhile(read -> read.submittedNanos - expiredBeforeNanos <= 0).toList();
      retries = unconfirmed;
      unconfirmed = new ArrayList<>();
    }
    for (PendingRead read : expired) {
      String problem = read.applied == null ? "no leader confirmed the read" : "this server did not catch up with the leader";
      fail(read, Reason.UNAVAILABLE, problem + " within " + limits.timeout().toMillis() + " ms");
    }
    if (!expired.isEmpty()) {
      state.removeCancelledWaiters();
    }
    retries.stream().filter(read -> !read.future.isDone()).forEach(group::read);
  }

  void stop(String reason) {
    List<PendingRead> all;
    synchronized (this) {
      stopReason = reason;
      all = List.copyOf(pending);
    }
    all.forEach(read -> fail(read, Reason.STOPPED, reason));
  }

  private void fail(PendingRead read, Reason reason, String message) {
    if (remove(read)) {
      CompletableFuture<@Nullable Void> applied = read.applied;
      if (applied != null) {
        applied.cancel(false);
      }
      counters.fail(read.future, new NotAppliedException(reason, message));
    }
  }
}

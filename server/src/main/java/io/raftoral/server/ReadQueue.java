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
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads by read index (Raft thesis, 6.4), on any server: the leader confirms its
 * commit index, this server waits until it has applied that index, and the read then runs on the
 * apply thread. A local read skips the leader, and waits for a position that its caller supplies.
 * Thread-safe.
 */
final class ReadQueue {
  /**
   * The minimum time for which reads may occupy the apply thread before committed commands get a
   * turn.
   */
  private static final long SLICE_NANOS = 1_000_000;

  final RequestCounters counters = new RequestCounters();

  private final Group group;
  private final DriverHost driver;
  private final StateMachineAdapter state;
  private final NodeTimer timer;
  private final RequestLimits limits;

  /** The unfinished reads, oldest first. Only the thread that removes a read may complete it. */
  private final Set<PendingRead> pending = new LinkedHashSet<>();

  /** The pending reads that wait only for the apply thread, in execution order. */
  private final LinkedHashSet<PendingRead> runnable = new LinkedHashSet<>();

  private long runnableSinceNanos;

  /** Whether the apply thread has a task that will execute {@code runnable}. */
  private boolean draining;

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
        var ignored = reached.thenRun(() -> makeRunnable(this));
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

  ReadQueue(
      Group group,
      DriverHost driver,
      StateMachineAdapter state,
      NodeTimer timer,
      RequestLimits limits) {
    this.group = group;
    this.driver = driver;
    this.state = state;
    this.timer = timer;
    this.limits = limits;
  }

  CompletableFuture<byte[]> read(byte[] query) {
    return query(query, group::read);
  }

  CompletableFuture<byte[]> readLocal(byte[] query, long minSequence) {
    return query(
        query,
        read ->
            read.confirmed(
                minSequence <= state.appliedSequence() ? 0 : CommandApplier.indexOf(minSequence)));
  }

  private CompletableFuture<byte[]> query(byte[] query, Consumer<PendingRead> confirm) {
    NotAppliedException rejection = limits.checkSize("query", query.length);
    if (rejection != null) {
      return counters.reject(rejection);
    }
    byte[] copy = query.clone();
    return start(new PendingRead(() -> state.query(copy), copy.length), confirm);
  }

  /** Completes when this server has applied everything that was committed before the call. */
  CompletableFuture<byte[]> barrier() {
    return start(new PendingRead(() -> new byte[0], 0), group::read);
  }

  private CompletableFuture<byte[]> start(PendingRead read, Consumer<PendingRead> confirm) {
    NotAppliedException rejection = add(read);
    if (rejection != null) {
      return counters.reject(rejection);
    }
    confirm.accept(read);
    return read.future;
  }

  private synchronized @Nullable NotAppliedException add(PendingRead read) {
    NotAppliedException rejection =
        stopReason != null
            ? new NotAppliedException(Reason.STOPPED, stopReason)
            : limits.checkCapacity("reads", pending.size(), bytes, read.queryBytes);
    if (rejection == null && isBacklogTooLong(runnable.size() + 1)) {
      rejection = limits.backlogRejection("reads");
    }
    if (rejection == null) {
      pending.add(read);
      bytes += read.queryBytes;
    }
    return rejection;
  }

  private synchronized boolean remove(PendingRead read) {
    boolean removed = pending.remove(read);
    runnable.remove(read);
    bytes -= removed ? read.queryBytes : 0;
    return removed;
  }

  private synchronized boolean isBacklogTooLong(int reads) {
    return limits.isBacklogTooLong(
        reads, state.queryTime.nanos(), timer.nanoTime() - runnableSinceNanos);
  }

  private void makeRunnable(PendingRead read) {
    synchronized (this) {
      if (!pending.contains(read)) {
        return;
      }
      runnable.add(read);
      if (draining) {
        return;
      }
      draining = true;
      runnableSinceNanos = timer.nanoTime();
    }
    scheduleDrain();
  }

  private void scheduleDrain() {
    long nowNanos = timer.nanoTime();
    try {
      driver.runApply(group.id(), () -> drain(nowNanos));
    } catch (RejectedExecutionException expected) {
      // The driver has stopped, and stop() fails the reads.
    }
  }

  private void drain(long scheduledNanos) {
    long startNanos = timer.nanoTime();
    // Reads get as much time as the commands before them took, so that neither starves.
    long sliceNanos = Math.max(SLICE_NANOS, startNanos - scheduledNanos);
    for (PendingRead read = nextRunnable(); read != null; read = nextRunnable()) {
      read.execute();
      if (timer.nanoTime() - startNanos >= sliceNanos) {
        scheduleDrain();
        return;
      }
    }
  }

  private synchronized @Nullable PendingRead nextRunnable() {
    draining = !runnable.isEmpty();
    return draining ? runnable.removeFirst() : null;
  }

  synchronized int size() {
    return pending.size();
  }

  /**
   * Fails the reads that have timed out or would wait too long, and retries the unconfirmed ones.
   */
  void sweep() {
    long expiredBeforeNanos = timer.nanoTime() - limits.timeout().toNanos();
    List<PendingRead> expired;
    List<PendingRead> retries;
    List<PendingRead> shed = new ArrayList<>();
    synchronized (this) {
      while (isBacklogTooLong(runnable.size())) {
        shed.add(runnable.removeLast());
      }
      expired =
          pending.stream()
              .takeWhile(read -> read.submittedNanos - expiredBeforeNanos <= 0)
              .toList();
      retries = unconfirmed;
      unconfirmed = new ArrayList<>();
    }
    for (PendingRead read : shed) {
      if (remove(read)) {
        counters.fail(read.future, limits.backlogRejection("reads"));
      }
    }
    for (PendingRead read : expired) {
      String problem =
          read.applied == null
              ? "no leader confirmed the read"
              : "this server did not apply the preceding commands and run the query";
      fail(read, Reason.UNAVAILABLE, problem + " within " + limits.timeout().toMillis() + " ms");
    }
    if (!expired.isEmpty()) {
      state.removeCancelledWaiters();
    }
    retries.stream().filter(read -> !read.future.isDone()).forEach(group::read);
  }

  /** Rejects new reads. Pending ones may still complete. */
  synchronized void rejectNew(String reason) {
    stopReason = reason;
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

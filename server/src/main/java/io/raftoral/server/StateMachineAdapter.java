package io.raftoral.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.node.NodeTimer;
import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.driver.LogChecksum;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.server.internal.SnapshotStore;
import io.raftoral.storage.Identity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Adapts a {@link RaftStateMachine} and the server's own replicated state to the driver.
 *
 * <p>Commands, queries and restores run on the driver's apply thread, and snapshots are captured on
 * the snapshot thread. {@code lock} keeps the two apart; a snapshot is synced to disk after the
 * lock has been released.
 *
 * <p>A <em>checkpoint</em> here is a snapshot without the application's data, for an application
 * that {@linkplain RaftStateMachine#flush keeps its state on disk}. <em>Legacy</em> refers to the
 * format of release 0.4.0.
 */
final class StateMachineAdapter implements StateMachine {
  private static final Logger log = QueuedLog.of(StateMachineAdapter.class);
  private static final byte[] EMPTY = {};

  /** A server counts as a source of load for this long after its last command. */
  private static final long ACTIVE_NANOS = TimeUnit.SECONDS.toNanos(3);

  final ServiceTime queryTime = new ServiceTime();

  private final ServiceTime applyTime = new ServiceTime();
  private final RaftStateMachine application;
  private final SnapshotStore snapshots;
  private final NodeTimer timer;
  private final Identity self;
  private final long session;
  private final long snapshotThresholdBytes;
  private final boolean onDisk;
  private final ReentrantLock lock = new ReentrantLock(true);
  private final Object commitLock = new Object();
  private final AtomicLong progress = new AtomicLong();
  private final AtomicInteger snapshotCalls = new AtomicInteger();
  private final AtomicLong snapshotProgress = new AtomicLong();
  private final AtomicLong bytesSinceSnapshot = new AtomicLong();
  private final AtomicBoolean snapshotDue = new AtomicBoolean();

  @GuardedBy("waiters")
  private final PriorityQueue<IndexWaiter> waiters =
      new PriorityQueue<>(Comparator.comparingLong(IndexWaiter::index));

  /** When a command of each active server was last applied. Confined to the apply thread. */
  private final Map<Long, Long> activeServers = new HashMap<>();

  /** Changed only by the apply thread, under the lock. */
  private volatile CommandApplier applier;

  /**
   * The application has thrown, so its state may be inconsistent. It must not be queried or written
   * to a snapshot.
   */
  private boolean broken;

  private volatile SnapshotMetadata applied = SnapshotMetadata.EMPTY;
  private volatile Roster roster = Roster.NONE;
  private volatile ReplicatedSettings settings = ReplicatedSettings.LEGACY;
  private volatile long appliedSequence;
  private volatile long requestIdBytes;
  private volatile long nanosPerOwnCommand;
  private volatile long snapshotIndex;
  private volatile long snapshotBytes;
  private volatile boolean closed;
  private volatile boolean driverStopped;
  private volatile boolean restoring;
  private volatile boolean exporting;
  private volatile int clientSessions;
  private volatile OptionalInt runningQueryHash = OptionalInt.empty();
  private volatile LogChecksum checksum = LogChecksum.EMPTY;

  /** The snapshot thread, while it calls the application. */
  private volatile @Nullable Thread snapshotCaller;

  private volatile LongConsumer onDurable = index -> {};
  private volatile @Nullable PendingSnapshot pendingSnapshot;
  private volatile Thread caller = Thread.currentThread();
  private volatile @Nullable Observer observer;

  private record IndexWaiter(long index, CompletableFuture<@Nullable Void> reached) {}

  /** Called on the apply thread and without the lock, unless stated otherwise. */
  interface Observer {
    void applied(List<CommandApplier.AppliedCommand> commands);

    /**
     * A snapshot was installed that contains this process's commands up to {@code lastSequence}.
     */
    void restored(long lastSequence, RequestIdTable requests);

    void rosterApplied(Roster roster);

    void roleChanged(RoleChange role);

    /** A follower needs a snapshot. */
    void viewRequested(Consumer<SnapshotView> opened);

    /** The log has grown enough for a snapshot. Called on any thread. */
    void snapshotDue();

    /** The server must stop. Called on the snapshot thread. */
    void flushFailed(RaftServerException failure);
  }

  /** Restores the latest snapshot, or resumes from the application's on-disk state. */
  StateMachineAdapter(
      RaftStateMachine application,
      SnapshotStore snapshots,
      NodeTimer timer,
      Identity self,
      long session,
      long snapshotThresholdBytes)
      throws IOException {
    this.application = application;
    this.snapshots = snapshots;
    this.timer = timer;
    this.self = self;
    this.session = session;
    this.snapshotThresholdBytes = snapshotThresholdBytes;
    OptionalLong flushed = application.flush();
    onDisk = flushed.isPresent();
    if (onDisk && !usesContext(application)) {
      throw new RaftServerException(
          applicationName()
              + " overrides flush, so it must override apply(command, context) and store context.sequence()",
          null);
    }
    applier = new CommandApplier(application, session, SnapshotFormat.Contents.EMPTY, 0);
    boolean resumed = false;
    try (SnapshotStore.Blob latest = snapshots.openLatest()) {
      if (latest != null) {
        resumed = load(latest, flushed.orElse(0));
        snapshotIndex = applied.index();
        snapshotBytes = latest.size();
      } else if (flushed.orElse(0) != 0) {
        throw new RaftServerException(
            applicationName()
                + " has state on disk, but the data directory has no record of it. Use the original data directory, or move the state aside too if the other servers are healthy",
            null);
      }
    }
    if (onDisk && !resumed) {
      storeCheckpoint();
    }
  }

  static boolean usesContext(RaftStateMachine machine) {
    try {
      return machine
              .getClass()
              .getMethod("apply", byte[].class, CommandContext.class)
              .getDeclaringClass()
          != RaftStateMachine.class;
    } catch (NoSuchMethodException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  private String applicationName() {
    return application.getClass().getName();
  }

  /** Must be called before the driver starts. */
  void observe(Observer newObserver) {
    observer = newObserver;
  }

  private Observer observer() {
    return Objects.requireNonNull(observer);
  }

  Roster roster() {
    return roster;
  }

  ReplicatedSettings settings() {
    return settings;
  }

  long appliedSequence() {
    return appliedSequence;
  }

  long requestIdBytes() {
    return requestIdBytes;
  }

  /**
   * Estimates the time per queued command of this server, which shares the state machine with the
   * other active servers.
   */
  long nanosPerOwnCommand() {
    return nanosPerOwnCommand;
  }

  /** Returns a number that changes whenever the application makes progress. */
  long progress() {
    return progress.get();
  }

  OptionalInt runningQueryHash() {
    return runningQueryHash;
  }

  boolean isBusy() {
    return lock.isLocked();
  }

  /** Returns whether commands are waiting for a snapshot to be written or restored. */
  boolean isInSnapshot() {
    return snapshotCalls.get() > 0;
  }

  /** Returns the current stack of the thread that last called the application. */
  Throwable callerStack() {
    return lock.isLocked() ? stackOf(caller) : snapshotStack();
  }

  Throwable snapshotStack() {
    return stackOf(Objects.requireNonNullElse(snapshotCaller, caller));
  }

  private static Throwable stackOf(Thread thread) {
    Throwable stack = new RaftServerException("stack of thread " + thread.getName(), null);
    stack.setStackTrace(thread.getStackTrace());
    return stack;
  }

  boolean isRestoring() {
    return restoring;
  }

  boolean isWritingSnapshot() {
    return snapshotCaller != null;
  }

  /** Returns whether the latest snapshot is for a follower or a backup. */
  boolean isExporting() {
    return exporting;
  }

  /** Returns a number that changes whenever the application writes to a snapshot. */
  long snapshotProgress() {
    return snapshotProgress.get();
  }

  boolean isCallingOnCurrentThread() {
    return lock.isHeldByCurrentThread() || Thread.currentThread().equals(snapshotCaller);
  }

  /** Waits until the application has returned from any call under the lock; false on a timeout. */
  boolean awaitIdle(long nanos) throws InterruptedException {
    boolean idle = lock.tryLock(nanos, TimeUnit.NANOSECONDS);
    if (idle) {
      lock.unlock();
    }
    return idle;
  }

  RequestIdTable requests() {
    return applier.requests();
  }

  int clientSessions() {
    return clientSessions;
  }

  @Override
  public LogChecksum checksum() {
    return checksum;
  }

  @Override
  public void driverStopped() {
    driverStopped = true;
  }

  long snapshotBytes() {
    return snapshotBytes;
  }

  @Override
  public SnapshotMetadata applied() {
    return applied;
  }

  @Override
  public long previouslyAppliedIndex() {
    return CommandApplier.indexOf(appliedSequence);
  }

  /**
   * An on-disk state that is ahead of the log could not be backed up until a leader resends the
   * entries, and there may never be one again.
   */
  @Override
  public boolean allowsEarlyApply() {
    return !onDisk;
  }

  @Override
  public void founded(ConfState members) {
    applied = new SnapshotMetadata(0, 0, members);
  }

  @Override
  public void roleChanged(RoleChange change) {
    observer().roleChanged(change);
  }

  // Commands and queries

  @Override
  public void apply(List<Committed> batch) {
    List<CommandApplier.AppliedCommand> ownOutcomes = new ArrayList<>();
    boolean wasLegacy = settings.isLegacy();
    lock.lock();
    try {
      beforeApplicationCall();
      broken = true;
      ConfState configuration = applied.confState();
      Committed last = batch.getFirst();
      for (Committed entry : batch) {
        switch (entry) {
          case Committed.Configuration change -> configuration = change.confState();
          case Committed.Commands commands -> {
            commands.read(
                (bytes, offset, length) -> applyCommand(entry, bytes, offset, length, ownOutcomes));
            bytesSinceSnapshot.addAndGet(commands.sizeBytes());
          }
        }
        applier.finishEntry(entry);
        checksum = applier.checksum();
        last = entry;
        if (driverStopped) {
          break; // Between entries, the state is fit for a last snapshot.
        }
      }
      setApplied(new SnapshotMetadata(last.index(), last.term(), configuration));
      if (onDisk && wasLegacy && requestIdBytes > 0) {
        // An on-disk state cannot resume among legacy request IDs, so a restart should not replay
        // them.
        snapshotDue.set(true);
      }
      broken = false;
    } finally {
      lock.unlock();
      if (!ownOutcomes.isEmpty()) {
        observer().applied(ownOutcomes);
      }
    }
    long nowNanos = timer.nanoTime();
    activeServers.values().removeIf(lastNanos -> nowNanos - lastNanos > ACTIVE_NANOS);
    publish();
  }

  private void applyCommand(
      Committed entry,
      byte[] bytes,
      int offset,
      int length,
      List<CommandApplier.AppliedCommand> ownOutcomes) {
    if (closed) {
      throw new NotAppliedException(Reason.STOPPED, "the server is closed");
    }
    long startNanos = timer.nanoTime();
    long origin = applier.apply(entry.index(), entry.term(), bytes, offset, length, ownOutcomes);
    progress.incrementAndGet();
    if (origin != Message.NOBODY) {
      applyTime.record(timer.nanoTime() - startNanos);
      activeServers.put(origin, startNanos);
      nanosPerOwnCommand = applyTime.nanos() * activeServers.size();
    }
  }

  /** Publishes the position last, so that a thread that sees it also sees the other fields. */
  private void setApplied(SnapshotMetadata position) {
    roster = applier.roster();
    settings = applier.settings();
    appliedSequence = applier.appliedSequence();
    requestIdBytes = applier.requests().sizeBytes();
    clientSessions = applier.clients().size();
    checksum = applier.checksum();
    applied = position;
  }

  /**
   * Queries the applied state.
   *
   * @throws NotAppliedException if the application throws, or has failed before
   */
  byte[] query(byte[] query) {
    lock.lock();
    try {
      beforeApplicationCall();
      long startNanos = timer.nanoTime();
      runningQueryHash = OptionalInt.of(Arrays.hashCode(query));
      try {
        return Objects.requireNonNullElse(application.query(query), EMPTY).clone();
      } catch (Exception | Error e) {
        throw new NotAppliedException(
            Reason.QUERY_FAILED, applicationName() + ".query threw " + e, e);
      } finally {
        runningQueryHash = OptionalInt.empty();
        queryTime.record(timer.nanoTime() - startNanos);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Precedes each call to the application, under the lock. */
  private void beforeApplicationCall() {
    if (broken || closed) {
      throw new NotAppliedException(
          Reason.STOPPED, broken ? "the state machine has failed" : "the server is closed");
    }
    caller = Thread.currentThread();
    progress.incrementAndGet();
  }

  /**
   * Completes when {@code index} has been applied. A caller that stops waiting cancels the future.
   */
  CompletableFuture<@Nullable Void> whenApplied(long index) {
    CompletableFuture<@Nullable Void> reached = new CompletableFuture<>();
    synchronized (waiters) {
      if (applied.index() < index) {
        waiters.add(new IndexWaiter(index, reached));
        return reached;
      }
    }
    reached.complete(null);
    return reached;
  }

  void removeCancelledWaiters() {
    synchronized (waiters) {
      waiters.removeIf(waiter -> waiter.reached().isDone());
    }
  }

  private void publish() {
    observer().rosterApplied(roster);
    List<IndexWaiter> reached = new ArrayList<>();
    synchronized (waiters) {
      for (IndexWaiter next = waiters.peek();
          next != null && next.index() <= applied.index();
          next = waiters.peek()) {
        reached.add(waiters.remove());
      }
    }
    reached.forEach(waiter -> waiter.reached().complete(null));
  }

  // Snapshots

  @Override
  public long durableIndex() {
    return snapshotIndex;
  }

  /** Only schedules the snapshot; {@link #commit} reports it. */
  @Override
  public void requestDurable(LongConsumer durable) {
    onDurable = durable;
    snapshotDue.set(true);
    observer().snapshotDue();
    durable.accept(snapshotIndex);
  }

  /**
   * Returns whether a periodic snapshot should be written now, in which case the caller must write
   * it.
   */
  boolean takeSnapshotDue() {
    // A large state is rewritten only after the log has grown by as much, which bounds write
    // amplification (thesis, 5.1.3).
    boolean tooEarly =
        snapshotBytes > snapshotThresholdBytes && bytesSinceSnapshot.get() < snapshotBytes;
    return !tooEarly && snapshotDue.getAndSet(false) && applied.index() > snapshotIndex;
  }

  /**
   * Requests a new snapshot for a follower. The stored snapshot may predate that follower's
   * membership, and the follower would then reject it.
   */
  @Override
  public void openView(Consumer<SnapshotView> opened) {
    observer().viewRequested(opened);
  }

  @Override
  public SnapshotView view() {
    throw new UnsupportedOperationException("snapshots are written asynchronously; call openView");
  }

  /**
   * Fixes the contents of a snapshot, which the caller must pass to {@link #write} before it
   * captures another.
   *
   * @param export whether the snapshot leaves this server, and must therefore include an on-disk
   *     state
   */
  PendingSnapshot capture(boolean export) throws IOException {
    lock.lock();
    try {
      snapshotCalls.incrementAndGet();
      beforeApplicationCall();
      exporting = export;
      snapshotProgress.incrementAndGet();
      snapshotCaller = Thread.currentThread();
      PendingSnapshot checkpoint = onDisk && !export ? captureCheckpointOrStop() : null;
      PendingSnapshot pending = checkpoint != null ? checkpoint : captureFullState();
      if (!export) {
        bytesSinceSnapshot.set(0);
        snapshotDue.set(false);
      }
      return pending;
    } finally {
      snapshotCaller = null;
      progress.incrementAndGet();
      snapshotCalls.decrementAndGet();
      lock.unlock();
    }
  }

  private PendingSnapshot captureFullState() throws IOException {
    if (applier.isResuming()) {
      throw new NotAppliedException(
          Reason.UNAVAILABLE, "the server is still replaying its log; retry later");
    }
    Optional<RaftStateMachine.SnapshotWriter> concurrent = application.captureSnapshot();
    PendingSnapshot pending =
        new PendingSnapshot(
            snapshots, applier.capture(applied), concurrent.orElse(application::writeSnapshot));
    pendingSnapshot = pending;
    if (closed) {
      pending.cancel();
    }
    if (concurrent.isEmpty()) {
      var ignored =
          pending.write(() -> {
            progress.incrementAndGet();
            snapshotProgress.incrementAndGet();
          });
    }
    return pending;
  }

  /**
   * Captures a checkpoint, and stops the server if the flush fails. A retry is unsafe, because it
   * could succeed although the failed sync lost writes.
   */
  private @Nullable PendingSnapshot captureCheckpointOrStop() {
    try {
      return captureCheckpoint();
    } catch (RaftServerException e) {
      broken = true;
      observer().flushFailed(e);
      throw new NotAppliedException(Reason.STOPPED, String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Returns null if the state has no sequence number although commands were applied, as after a
   * snapshot of an in-memory state machine. A checkpoint could not tell that state from a lost one.
   */
  private @Nullable PendingSnapshot captureCheckpoint() {
    long flushed;
    try {
      flushed = application.flush().orElseThrow();
    } catch (Exception | Error e) {
      throw new RaftServerException(applicationName() + ".flush failed: " + e, e);
    }
    if (flushed != 0 && CommandApplier.indexOf(flushed) <= 0
        || flushed > applier.appliedSequence()) {
      throw new RaftServerException(
          applicationName()
              + ".flush returned "
              + flushed
              + ", which is not the sequence number of an applied command; store context.sequence() in apply, and replace it in restore",
          null);
    }
    if (flushed == 0 && applier.appliedSequence() > 0) {
      return null;
    }
    return new PendingSnapshot(
        snapshots, applier.capture(applied).asCheckpoint(flushed), out -> {});
  }

  private void storeCheckpoint() throws IOException {
    PendingSnapshot checkpoint = captureCheckpoint();
    if (checkpoint == null) {
      return;
    }
    try (WrittenSnapshot written = checkpoint.write(progress::incrementAndGet)) {
      commit(written.blob(), written.metadata().index());
    }
  }

  /** Finishes a captured snapshot, concurrently with commands. */
  WrittenSnapshot write(PendingSnapshot pending) throws IOException {
    try {
      snapshotCaller = Thread.currentThread();
      return pending.write(snapshotProgress::incrementAndGet);
    } finally {
      snapshotCaller = null;
      pendingSnapshot = null;
    }
  }

  /**
   * Makes {@code blob} the stored snapshot. A periodic snapshot and one received from the leader
   * may finish in either order; the newer one wins.
   */
  void commit(SnapshotStore.Blob blob, long index) throws IOException {
    synchronized (commitLock) {
      if (closed) {
        throw new NotAppliedException(Reason.STOPPED, "the server is closed");
      }
      if (index >= snapshotIndex) {
        blob.commit();
        snapshotBytes = blob.size();
        snapshotIndex = index;
      }
    }
    onDurable.accept(snapshotIndex);
  }

  /**
   * Prevents further calls to the application and changes to the stored snapshot, without waiting
   * for the application.
   */
  void close() {
    synchronized (commitLock) {
      closed = true;
    }
    PendingSnapshot pending = pendingSnapshot;
    if (pending != null) {
      pending.cancel();
    }
  }

  /** Cancels a captured snapshot, and waits until the application has released it. */
  void releaseSnapshot() {
    PendingSnapshot pending = pendingSnapshot;
    if (pending != null) {
      pending.release();
    }
  }

  @Override
  public SnapshotStaging stage(SnapshotMetadata metadata) {
    try {
      return new ReceivedSnapshot(snapshots.create());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a snapshot file", e);
    }
  }

  @Override
  public void restore(SnapshotStaging staging) {
    lock.lock();
    try (ReceivedSnapshot received = (ReceivedSnapshot) staging) {
      snapshotCalls.incrementAndGet();
      beforeApplicationCall();
      broken = true;
      restoring = true;
      releaseSnapshot();
      install(received.blob());
      broken = false;
      log.info(
          "Server {} installed a snapshot from the leader at log entry {}: {} bytes",
          self.node(),
          applied.index(),
          received.blob().size());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot store the leader's snapshot: " + e, e);
    } finally {
      restoring = false;
      progress.incrementAndGet();
      snapshotCalls.decrementAndGet();
      lock.unlock();
    }
    observer()
        .restored(applier.sessions().lastSequence(self.nodeId(), session), applier.requests());
    publish();
  }

  private void install(SnapshotStore.Blob received) throws IOException {
    if (onDisk) {
      // Stored first, so that a crash in the middle of the application's restore repeats it.
      commit(
          received,
          SnapshotFormat.open(received, this::continueRestore).contents().header().getIndex());
      try (SnapshotStore.Blob stored = Objects.requireNonNull(snapshots.openLatest())) {
        load(stored, 0);
      }
      storeCheckpoint();
    } else {
      // Restored first, so that a snapshot that the application cannot read does not replace the
      // stored one.
      load(received, 0);
      commit(received, applied.index());
    }
  }

  /**
   * Returns whether the snapshot was a checkpoint, so that the application has kept its on-disk
   * state.
   */
  private boolean load(SnapshotStore.Blob blob, long flushedSequence) {
    try {
      SnapshotFormat.OpenedSnapshot opened = SnapshotFormat.open(blob, this::continueRestore);
      SnapshotFormat.Contents contents = opened.contents();
      if (!contents.isCheckpoint()) {
        application.restore(opened.applicationData());
        // The application may have swallowed the exception from an aborted stream.
        continueRestore();
      } else if (flushedSequence < contents.header().getFlushedSequence()) {
        throw new RaftServerException(
            applicationName()
                + " had flushed its state up to sequence number "
                + contents.header().getFlushedSequence()
                + ", but now has "
                + flushedSequence
                + ". If that state is lost and the other servers are healthy, empty both the state and this server's data directory",
            null);
      } else if (!onDisk && contents.header().getLastSequence() > 0) {
        throw new RaftServerException(
            applicationName()
                + " keeps its state in memory, but the data directory was last used with a state on disk and has no copy of it. Use that state machine again or, if the other servers are healthy, move this server's data directory aside",
            null);
      }
      applier =
          new CommandApplier(
              application, session, contents, contents.isCheckpoint() ? flushedSequence : 0);
      setApplied(contents.metadata());
      bytesSinceSnapshot.set(0);
      return contents.isCheckpoint();
    } catch (RaftServerException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      throw new RaftServerException(
          "cannot restore " + applicationName() + " from snapshot " + blob + ": " + e, e);
    }
  }

  /**
   * Records progress, or aborts the restore if the server is closing. The next start repeats it.
   */
  private void continueRestore() {
    if (driverStopped) {
      throw new NotAppliedException(Reason.STOPPED, "the server is closed");
    }
    progress.incrementAndGet();
  }

  private record ReceivedSnapshot(SnapshotStore.Blob blob) implements SnapshotStaging {
    @Override
    public void add(byte[] data) {
      try {
        blob.append(data, 0, data.length);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write snapshot " + blob, e);
      }
    }

    @Override
    public void close() {
      blob.close();
    }
  }
}

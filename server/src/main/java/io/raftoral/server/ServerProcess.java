package io.raftoral.server;

import io.raftoral.node.MemberTable;
import io.raftoral.node.NodeAssembly;
import io.raftoral.node.NodeIdentity;
import io.raftoral.node.TransferMonitor;
import io.raftoral.proto.Roster;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.log.Workers;
import io.raftoral.raft.driver.TransferStatus;
import io.raftoral.raft.message.Message;
import io.raftoral.server.internal.ReplicaHost;
import io.raftoral.storage.Identity;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.transport.PeerAddress;
import io.raftoral.transport.TransportLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Runs a {@link ServerReplica} on real threads, sockets and files, and owns their lifecycle. */
final class ServerProcess implements ReplicaHost {
  private static final Logger log = QueuedLog.of(ServerProcess.class);

  /** Events that the listener has not received yet. Further ones are dropped, with a warning. */
  private static final int MAX_QUEUED_EVENTS = 10_000;

  // How long closing waits for a call of the state machine: from its start, and at least after it
  // has aborted the call.
  private static final long CLOSE_MS = 10_000;
  private static final long CLOSE_DURING_RESTORE_MS = 60_000;
  private static final long ABORT_MS = 2_000;

  /**
   * Installing a snapshot briefly needs a second table, so request IDs must stay below half of the
   * heap.
   */
  private static final long REQUEST_ID_HEAP_BYTES = Runtime.getRuntime().maxMemory() / 5 * 2;

  /** The servers that share this JVM's heap. */
  private static final List<ServerProcess> RUNNING = new CopyOnWriteArrayList<>();

  final ServerSettings settings;
  final ServerReplica replica;
  final CallbackDispatcher callbacks;

  private final RaftServerListener listener;
  private final NodeAssembly assembly = new NodeAssembly();
  private final NodeAssembly.Storage storage;
  private final NodeAssembly.Replication replication;
  private final ServerFiles files;
  private final ScheduledThreadPoolExecutor timer;
  private final Workers events;
  private final ExecutorService snapshotThread;
  private final AtomicBoolean closing = new AtomicBoolean();
  private final CompletableFuture<Boolean> started = new CompletableFuture<>();
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private volatile long closingSinceNanos;
  private volatile boolean closeRequested;
  private volatile @Nullable OutOfMemoryError taskFailure;

  /** Runs when the members have changed. */
  final List<Runnable> memberObservers = new CopyOnWriteArrayList<>();

  /** Opens all components and starts them. If that fails, nothing stays open. */
  ServerProcess(
      ServerSettings settings, RaftStateMachine application, RaftServerListener listener) {
    this.settings = settings;
    this.listener = listener;
    String threadPrefix = "raftoral-" + settings.name();
    callbacks = new CallbackDispatcher(threadPrefix);
    events =
        new Workers(
            1,
            MAX_QUEUED_EVENTS,
            Thread.ofPlatform().daemon().name(threadPrefix + "-listener").factory());
    snapshotThread =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name(threadPrefix + "-snapshot").factory());
    timer =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name(threadPrefix + "-timer").factory());
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    timer.setContinueExistingPeriodicTasksAfterShutdownPolicy(true);
    try {
      Roster stored = ServerFiles.readRoster(settings.dataDir());
      NodeIdentity self =
          settings.join().isEmpty()
              ? NodeIdentity.ofPeers(
                  settings.cluster(), settings.name(), settings.peers(), settings.dataDir(), stored)
              : NodeIdentity.ofJoiningNode(
                  settings.cluster(),
                  settings.name(),
                  settings.dataDir(),
                  stored,
                  new ClusterDiscovery(settings),
                  settings.limits().timeout());
      storage = assembly.openStorage(settings.dataDir(), self.identity(), settings.logLayout());
      Identity identity = storage.directory().identity();
      files =
          assembly.open("snapshot files", new ServerFiles(storage.directory()), ServerFiles::close);
      // Closed after the driver, so that the last snapshot contains every applied command.
      assembly.open("snapshot thread", this, ServerProcess::finishSnapshots);
      // Started now, so that the server survives if the process later reaches its thread limit.
      snapshotThread.execute(() -> {});
      events.prestartCoreThread();
      long session = new SecureRandom().nextLong();
      StateMachineAdapter state =
          new StateMachineAdapter(
              application, files, this, identity, session, settings.snapshotThresholdBytes());
      MemberTable members =
          new MemberTable(
              settings.cluster(),
              identity.origin(),
              identity.nodeId(),
              settings.peers(),
              newestRoster(state.roster(), self));
      members.overrideAddresses(settings.addresses());
      NodeAssembly.Options options =
          new NodeAssembly.Options(
              settings.listen(),
              settings.security(),
              TransportLimits.defaults(),
              settings.electionTimeout(),
              settings.snapshotThresholdBytes(),
              settings.snapshotTransferBytesPerSecond(),
              settings.bootstrap());
      replication = assembly.openReplication(storage, options, members, state, this::failed);
      replication.failures().watch("a timer or snapshot task failed", () -> taskFailure);
      ServerReplica.OpenGroup group =
          new ServerReplica.OpenGroup(replication.group(), replication.host());
      replica =
          new ServerReplica(
              identity,
              members,
              session,
              state,
              group,
              this,
              settings.limits(),
              settings.replica());
      replication
          .bootstrap()
          .reportTo(
              replica.locator(new ServerLookup(replication.transport(), storage.directory())));
      replication.transport().start(replication.driver(), replica.requestHandler());
      replication.transport().connectAhead();
      replication.host().start(replication.driver());
      replica.start();
      new TransferMonitor(replication.group(), members, this).start();
      replication.bootstrap().listening(this);
      RUNNING.add(this);
      started.complete(true);
      replication.bootstrap().awaitIfAlone();
    } catch (IOException | RuntimeException e) {
      throw new RaftServerException(
          "server " + settings.name() + " cannot start: " + e.getMessage(), e);
    } finally {
      if (started.complete(false)) {
        events.shutdown();
        timer.shutdown();
        assembly.close();
      }
    }
  }

  private Roster newestRoster(Roster inSnapshot, NodeIdentity self) throws IOException {
    Roster stored = ServerFiles.readRoster(settings.dataDir());
    Roster newest = stored.revision() > inSnapshot.revision() ? stored : inSnapshot;
    if (newest.revision() == 0) {
      newest = self.roster().get();
      if (!newest.equals(stored)) {
        files.writeRoster(newest);
      }
    }
    return newest;
  }

  TransferStatus transfers() {
    return replication.group().transfers();
  }

  /** Returns a measurement of the log store; NaN once the server is closing. */
  double measureLog(ToDoubleFunction<DiskLogStore> measurement) {
    try {
      return closing.get() ? Double.NaN : measurement.applyAsDouble(storage.log());
    } catch (StorageException closedMeanwhile) {
      return Double.NaN;
    }
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    try {
      var ignored = timer.schedule(() -> runOrFail(task), delayMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      log.debug("Server {} is closed and drops a timer", settings.name());
    }
  }

  @Override
  public void runSnapshotTask(Runnable task) {
    try {
      snapshotThread.execute(() -> runOrFail(task));
    } catch (RejectedExecutionException e) {
      log.debug("Server {} is closed and drops a snapshot", settings.name());
    }
  }

  private void finishSnapshots() {
    if (!started.getNow(false)) {
      snapshotThread.shutdown();
      return;
    }
    if (closeRequested
        && settings.snapshotOnClose().isPositive()
        && replica.state.applied().index() > replica.state.durableIndex()) {
      try {
        replica
            .snapshot()
            .orTimeout(settings.snapshotOnClose().toMillis(), TimeUnit.MILLISECONDS)
            .join();
      } catch (CompletionException e) {
        log.warn(
            "Server {} stored no snapshot within {} ms of closing, and will replay its log after entry {}: {}",
            settings.name(),
            settings.snapshotOnClose().toMillis(),
            replica.state.durableIndex(),
            e.getMessage());
      }
    }
    replica.snapshots.stop("server " + settings.name() + " is closed");
    snapshotThread.shutdown();
    awaitStateMachine();
  }

  /** Waits for calls in progress, because the application may release its resources next. */
  private void awaitStateMachine() {
    long limitMs = replica.state.isRestoring() ? CLOSE_DURING_RESTORE_MS : CLOSE_MS;
    long nowNanos = System.nanoTime();
    long deadlineNanos =
        nowNanos
            + Math.max(
                TimeUnit.MILLISECONDS.toNanos(ABORT_MS),
                closingSinceNanos + TimeUnit.MILLISECONDS.toNanos(limitMs) - nowNanos);
    try {
      if (snapshotThread.awaitTermination(deadlineNanos - nowNanos, TimeUnit.NANOSECONDS)
          && replica.state.awaitIdle(deadlineNanos - System.nanoTime())) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    RaftServerException hung =
        new RaftServerException(
            "server "
                + settings.name()
                + " is closed, but a call of its state machine has not returned within "
                + limitMs
                + " ms. Do not release what that call uses; end the process instead",
            replica.state.callerStack());
    log.error("The {}", hung.getMessage(), hung.getCause());
    notifyListener(() -> listener.failed(hung));
  }

  @Override
  public int maxClientSessions() {
    return settings.maxClientSessions();
  }

  @Override
  public boolean isRequestIdMemoryFull() {
    long bytes = 0;
    for (ServerProcess server : RUNNING) {
      bytes += server.replica.state.requests().heapBytes();
    }
    return bytes >= REQUEST_ID_HEAP_BYTES;
  }

  private void runOrFail(Runnable task) {
    try {
      task.run();
    } catch (OutOfMemoryError e) {
      taskFailure = e;
    } catch (RuntimeException | Error e) {
      failed(e);
    }
  }

  @Override
  public CompletableFuture<byte[]> request(long node, byte[] body, long timeoutMs) {
    return NodeAssembly.requestChannel(replication.transport(), node)
        .request(body, Duration.ofMillis(timeoutMs));
  }

  @Override
  public void membersChanged(Roster roster, SortedMap<Long, PeerAddress> peers) {
    if (closing.get()) {
      return;
    }
    try {
      files.writeRoster(roster);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot store the roster", e);
    }
    replication.transport().updatePeers(peers);
    memberObservers.forEach(this::notifyListener);
  }

  @Override
  public void leadershipChanged() {
    RaftServerStatus status = replica.status();
    notifyListener(() -> listener.leadershipChanged(status));
  }

  @Override
  public void removed() {
    String reason = "server " + settings.name() + " was removed from cluster " + settings.cluster();
    if (beginClose(reason, listener::removed)) {
      log.warn(
          "The {} and closes. Its directory {} cannot be used again, but keep it until the remaining servers are healthy",
          reason,
          settings.dataDir());
    }
  }

  private void failed(Throwable cause) {
    String reason =
        "server "
            + settings.name()
            + " has stopped: "
            + cause.getMessage()
            + ". Its log and latest snapshot in "
            + settings.dataDir()
            + " are kept; fix the cause and start it again";
    if (beginClose(reason, () -> listener.failed(new RaftServerException(reason, cause)))) {
      log.error("The {}", reason, cause);
    }
  }

  /** Closes the server and waits until it has released its port and its directory. */
  void close() {
    closeRequested = true;
    beginClose("server " + settings.name() + " is closed", () -> {});
    if (!replica.state.isCallingOnCurrentThread()) {
      closed.join();
      callbacks.flush();
    }
  }

  /**
   * Closes on a separate thread, because the components wait for their own threads and the caller
   * may be one of those.
   */
  private boolean beginClose(String reason, Runnable lastEvent) {
    if (!closing.compareAndSet(false, true)) {
      return false;
    }
    try {
      Thread.ofPlatform()
          .daemon(false)
          .name("raftoral-" + settings.name() + "-close")
          .start(() -> shutDown(reason, lastEvent));
    } catch (OutOfMemoryError e) {
      // Lets the caller try again.
      closing.set(false);
      throw e;
    }
    return true;
  }

  private void shutDown(String reason, Runnable lastEvent) {
    closingSinceNanos = System.nanoTime();
    try {
      if (started.join()) {
        replica.commands.rejectNew(reason);
        replica.reads.rejectNew(reason);
        // Closing may wait long for the state machine, and pending requests must still time out.
        var timeouts =
            timer.scheduleWithFixedDelay(
                () -> runOrFail(replica::sweepRequests),
                ServerReplica.SWEEP_MS,
                ServerReplica.SWEEP_MS,
                TimeUnit.MILLISECONDS);
        timer.shutdown();
        try {
          assembly.close();
        } finally {
          timeouts.cancel(false);
        }
        replica.stop(reason);
        if (replica.role().leader() != Message.NOBODY) {
          leadershipChanged();
        }
        QueuedLog.awaitWritten();
        notifyListener(lastEvent);
      }
    } finally {
      events.allowCoreThreadTimeOut(true);
      RUNNING.remove(this);
      closed.complete(true);
    }
  }

  private void notifyListener(Runnable event) {
    try {
      events.execute(() -> {
        try {
          event.run();
        } catch (RuntimeException e) {
          log.warn("{} threw an exception, which is ignored", listener.getClass().getName(), e);
        }
      });
    } catch (RejectedExecutionException e) {
      log.warn("{} is blocked and misses an event", listener.getClass().getName());
    }
  }
}

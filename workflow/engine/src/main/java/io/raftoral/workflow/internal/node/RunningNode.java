package io.raftoral.workflow.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.storage.StorageException;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.client.ProtocolClient;
import io.raftoral.workflow.internal.engine.EngineStatus;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import io.raftoral.workflow.internal.engine.owners.Ownership;
import io.raftoral.workflow.internal.metrics.Measurements;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import io.raftoral.workflow.internal.spi.Current;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The implementation of {@link RaftoralNode}, which manages a node's lifecycle. A failed node keeps
 * its port and directory until it is closed, and rejects requests with the reason: an unresponsive
 * node would be harder to diagnose.
 */
final class RunningNode implements RaftoralNode, MetricsSource {
  private static final Duration DEFAULT_DRAIN = Duration.ofSeconds(20);
  private static final Logger log = QueuedLog.of(RunningNode.class);

  /**
   * How many leadership transfers a closing leader attempts, for one election timeout each, before
   * it stops anyway.
   */
  private static final int TRANSFER_ATTEMPTS = 2;

  /** The polling interval while waiting for a leadership transfer or a drain. */
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** How long a measurement waits for the driver loop before the previous one is reused. */
  private static final long MEASURE_TIMEOUT_MS = 250;

  /** How long the first measurement waits for the driver loop. */
  private static final long FIRST_MEASURE_TIMEOUT_MS = 10_000;

  /** A driver loop that has not responded for this long is considered hung. */
  private static final long UNRESPONSIVE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** What follows the node's name in the names of its threads that run application code. */
  private static final String OWN_THREAD_SUFFIX =
      "/.*|-(listener|(queries|requests|payloads)-\\d+|export-reads|store-check|erase)";

  private final NodeSettings settings;
  private final ListenerThread listener;
  private final NodeComponents components;
  private final RaftoralClient client;
  private final ConsoleProvider.@Nullable Console console;
  private final AtomicReference<State> state = new AtomicReference<>(State.RUNNING);
  private volatile boolean failureReported;

  /** Completed when the port and the data directory are released. */
  private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();

  private volatile @Nullable Thread stoppingThread;

  /** The commit index that the driver loop last reported. */
  private volatile long commitIndex;

  /**
   * Whether this node has lost its data and does not vote yet, as the driver loop last reported.
   */
  private volatile boolean rejoining;

  private volatile boolean hasCaughtUp;

  /** The latest measurements, which remain available after the node has stopped. */
  @GuardedBy("this")
  private @Nullable Measurements lastMeasurements;

  /** The latest status request to the driver loop for a measurement. */
  @GuardedBy("this")
  private @Nullable CompletableFuture<Status> statusRequest;

  @GuardedBy("this")
  private long statusRequestedNanos;

  private enum State {
    RUNNING,
    FAILED,
    STOPPED
  }

  private RunningNode(
      NodeSettings settings,
      ListenerThread listener,
      NodeEnvironment environment,
      ConsoleProvider.@Nullable Console console) {
    this.settings = settings;
    this.console = console;
    this.listener = listener;
    CompletableFuture<RunningNode> started = new CompletableFuture<>();
    String consoleUrl = console == null ? null : console.url();
    components =
        new NodeComponents(
            settings,
            listener,
            environment,
            consoleUrl,
            cause -> {
              if (started.isDone()) {
                // A future would swallow the OutOfMemoryError that makes the driver call again.
                onFailure(cause);
              } else {
                Futures.whenEnded(started, () -> onFailure(cause));
              }
            });
    client =
        new ProtocolClient(
                components.server.requester(),
                settings.clientTimeout(),
                settings.clientInterceptors(),
                settings.valueCodec())
            .withPayloadStore(settings.payloadStore());
    // A failure during assembly is handled only once the node is fully constructed.
    started.complete(this);
  }

  /**
   * Starts a node.
   *
   * @throws ConfigurationException if the port or the directory is unavailable; nothing is left
   *     open
   */
  public static RaftoralNode start(NodeSettings settings) {
    return start(settings, NodeEnvironment.REAL);
  }

  /** Starts a node with a substitute disk or clock. */
  static RaftoralNode start(NodeSettings settings, NodeEnvironment environment) {
    return start(settings, environment, null);
  }

  /** Starts a node with a console, which is closed together with the node. */
  static RaftoralNode start(
      NodeSettings settings,
      NodeEnvironment environment,
      ConsoleProvider.@Nullable Console console) {
    List<AnnotatedSchedule> schedules = AnnotatedSchedule.of(settings.types());
    ListenerThread listener = new ListenerThread(settings.name(), settings.listener());
    RunningNode node;
    try {
      node = new RunningNode(settings, listener, environment, console);
    } catch (RuntimeException | Error e) {
      listener.close();
      throw e;
    }
    if (settings.tls() != null && settings.accessFile() == null) {
      log.warn(
          "Node {} has no access file, so every client certificate has full access to its port."
              + " Grant roles with accessFile(...) (--access-file, raftoral.access-file)",
          settings.name());
    }
    log.info(
        "Node {} of cluster {} listens on {}, is reached at {}, and keeps its data in {}",
        settings.name(),
        settings.cluster(),
        node.address(),
        node.components.members.self().address(),
        settings.dataDir());
    for (AnnotatedSchedule schedule : schedules) {
      // A build that fails its replay check is never ready, and so changes no schedule.
      var _ =
          schedule
              .declaration(node.client)
              .start(node::isReady, () -> node.state.get() != State.RUNNING);
    }
    return node;
  }

  @Override
  public String name() {
    return settings.name();
  }

  @Override
  public String address() {
    return new HostPort(settings.listen().host(), components.port()).toString();
  }

  @Override
  public RaftoralClient client() {
    return client;
  }

  @Override
  public synchronized Measurements measurements() {
    Measurements previousMeasurements = lastMeasurements;
    if (state.get() == State.STOPPED && previousMeasurements != null) {
      return previousMeasurements;
    }
    try {
      // The disk and certificate metrics of a failed node still show what has to be fixed.
      Status raft =
          state.get() == State.FAILED && previousMeasurements != null
              ? previousMeasurements.raft()
              : requestRaftStatus()
                  .get(
                      previousMeasurements == null ? FIRST_MEASURE_TIMEOUT_MS : MEASURE_TIMEOUT_MS,
                      TimeUnit.MILLISECONDS);
      lastMeasurements = components.measurements(settings, raft);
    } catch (ExecutionException | TimeoutException | StorageException e) {
      if (previousMeasurements == null) {
        throw new NodeStoppedException("node " + name() + " did not report its metrics");
      }
      log.debug("Node {} cannot be measured at present", name(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return Objects.requireNonNull(lastMeasurements, "the node was measured once");
  }

  /**
   * Requests the Raft status, with at most one request in flight so that they do not pile up at a
   * hung loop.
   */
  @GuardedBy("this")
  private CompletableFuture<Status> requestRaftStatus() {
    CompletableFuture<Status> last = statusRequest;
    if (last != null && !last.isDone()) {
      return last;
    }
    CompletableFuture<Status> next = new CompletableFuture<>();
    statusRequest = next;
    statusRequestedNanos = System.nanoTime();
    components.group.status(next::complete);
    return next;
  }

  @Override
  public synchronized boolean isResponsive() {
    boolean hangs =
        statusRequest != null
            && !statusRequest.isDone()
            && System.nanoTime() - statusRequestedNanos > UNRESPONSIVE_AFTER_NANOS;
    return state.get() == State.RUNNING && !hangs;
  }

  @Override
  public LatencyRecorder.Composite latencies() {
    return components.engine.latencies();
  }

  @Override
  public NodeStatus status() {
    Deadline deadline = Deadline.after(settings.clientTimeout());
    return switch (components.server.requester().ask(new Request.AskNode(), deadline)) {
      case Answer.Node node -> node.status();
      case Answer other ->
          throw new IllegalStateException("unexpected response to a status request: " + other);
    };
  }

  @Override
  public NodeHealth health() {
    RoleChange role = components.engine.leadership().role();
    EngineStatus engine = components.engine.status();
    long committed = refreshCommitIndex();
    return new NodeHealth(
        components.server.stopReason(),
        role.leader() == Message.NOBODY ? null : components.members.nameOf(role.leader()),
        role.leads(),
        role.term(),
        role.leader() != Message.NOBODY
            && components.engine.leadership().appliedTerm() == role.term()
            && !rejoining,
        engine.appliedIndex(),
        Math.max(0, committed - engine.appliedIndex()),
        engine.openRuns(),
        engine.blockedRuns(),
        engine.stuckRuns(),
        components.engine.healthChecks().problems(),
        components.engine.replayGate().withholdsReadiness());
  }

  @Override
  public boolean isReady() {
    NodeHealth health = health();
    if (health.caughtUp()) {
      hasCaughtUp = true;
    }
    return hasCaughtUp
        && health.failure() == null
        && !health.gated()
        && health.problems().stream().noneMatch(problem -> problem.kind().equals("not-serving"));
  }

  /**
   * Requests a fresh commit index and returns the last reported one. Waits only while none has been
   * reported.
   */
  private long refreshCommitIndex() {
    if (state.get() == State.RUNNING) {
      CompletableFuture<Status> raft = new CompletableFuture<>();
      components.group.status(status -> {
        commitIndex = status.commit();
        rejoining = status.amnesic();
        raft.complete(status);
      });
      if (commitIndex == 0) {
        raft.completeOnTimeout(null, MEASURE_TIMEOUT_MS, TimeUnit.MILLISECONDS).join();
      }
    }
    return commitIndex;
  }

  @Override
  public void transferLeadership() {
    if (state.get() == State.RUNNING && !tryTransferLeadership()) {
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          "node " + name() + " is still the leader: no other node took over in time; try again");
    }
  }

  @Override
  public void close(Duration drain) {
    // A side effect that closes its node would wait for itself.
    if (drain.isPositive() && !Current.EFFECT.isBound()) {
      Deadline deadline = Deadline.after(drain);
      await(
          () -> state.get() != State.RUNNING || components.engine.tryDrain(deadline.leftMs()),
          deadline);
    }
    stopOnce();
  }

  private static void await(BooleanSupplier condition, Deadline deadline) {
    while (!condition.getAsBoolean()
        && !deadline.isOver()
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
    }
  }

  @Override
  public void close() {
    close(DEFAULT_DRAIN);
  }

  private void stopOnce() {
    State before = state.getAndSet(State.STOPPED);
    if (before != State.STOPPED) {
      runStop(() -> shutDown(before));
    } else if (!isOwnThread(Thread.currentThread())) {
      stopped.join();
    }
  }

  private void runStop(Runnable stop) {
    stoppingThread = Thread.currentThread();
    try {
      stop.run();
    } finally {
      stopped.complete(true);
    }
  }

  /** Whether the shutdown may be waiting for a thread that runs application code. */
  private boolean isOwnThread(Thread thread) {
    return thread.equals(stoppingThread)
        || thread.getName().matches("(?s)" + Pattern.quote(name()) + "(" + OWN_THREAD_SUFFIX + ")");
  }

  private void shutDown(State before) {
    if (before == State.RUNNING) {
      await(
          components.engine.requests().tasks()::tryRecordAll,
          Deadline.after(settings.electionTimeout()));
    }
    components.server.stop("node " + name() + " was closed");
    if (before == State.RUNNING) {
      // Stop side effects first, so that none is running at close even if the transfer fails.
      components.engine.stopEffects();
      // Transfer before draining: this node no longer serves requests, and the others need a leader
      // to renew their leases.
      boolean isFollower = tryTransferLeadership();
      Ownership ownership = components.engine.ownership();
      if (ownership.isShared()) {
        // Another closing node may transfer leadership to this one in the meantime.
        BooleanSupplier elected = () -> isFollower && components.engine.leadership().role().leads();
        await(
            () -> elected.getAsBoolean() || components.engine.tryDrain(),
            Deadline.after(settings.electionTimeout()));
        if (elected.getAsBoolean()) {
          var _ = tryTransferLeadership();
        }
      } else if (isFollower && !ownership.execution().followsLeadership()) {
        // Only the leader may own workflows, so they could not be handed off before the transfer.
        ownership.lease().beginShutdown(false);
        await(() -> !ownership.ownsAnyWorkflows(), Deadline.after(settings.electionTimeout()));
      }
    }
    components.closeAll();
    closeConsole();
    listener.close();
    log.info("Node {} is closed", name());
    QueuedLog.awaitWritten();
  }

  @Override
  public void kill() {
    if (state.getAndSet(State.STOPPED) == State.STOPPED) {
      return;
    }
    runStop(() -> {
      components.killAll();
      closeConsole();
      listener.kill();
      components.server.stop("node " + name() + " was killed");
    });
  }

  private void closeConsole() {
    if (console != null) {
      console.close();
    }
  }

  /**
   * Handles a fatal error of the driver, which has already stopped. Runs on the driver's thread and
   * must not block.
   */
  void onFailure(Throwable cause) {
    state.compareAndSet(State.RUNNING, State.FAILED);
    if (state.get() != State.FAILED || failureReported) {
      return;
    }
    log.error(
        "Node {} has stopped, because continuing would be unsafe: {}. It serves nothing until it is restarted; its data"
            + " is in {}",
        name(),
        cause.getMessage(),
        settings.dataDir(),
        cause);
    components.server.stop(
        "node " + name() + " has failed and must be restarted: " + cause.getMessage());
    Thread.ofPlatform()
        .daemon()
        .name(name() + "-failed")
        .start(() -> {
          try {
            components.engine.kill();
            // Flush the log first: the listener may exit the process, and the log has the
            // reason.
            QueuedLog.awaitWritten();
          } finally {
            listener.failed(name(), cause);
          }
        });
    failureReported = true;
  }

  /**
   * Transfers leadership to the most up-to-date follower and waits a bounded time for the transfer.
   *
   * @return whether this node is no longer the leader
   */
  private boolean tryTransferLeadership() {
    try {
      for (int i = 0; i < TRANSFER_ATTEMPTS && components.engine.leadership().role().leads(); i++) {
        Optional<Status.Peer> successor = awaitSuccessor();
        if (successor.isEmpty()) {
          break;
        }
        components.engine.transferLeadership(successor.get().node());
        // The core abandons a transfer after an election timeout. Another follower may be the best
        // choice by then.
        for (Deadline deadline = Deadline.after(settings.electionTimeout());
            components.engine.leadership().role().leads() && !deadline.isOver(); ) {
          LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        }
      }
    } catch (ExecutionException | TimeoutException e) {
      log.info(
          "Node {} cannot transfer leadership because its driver loop is unresponsive", name());
    } catch (InterruptedException e) {
      // The caller does not want to wait. The cluster elects a new leader without a transfer.
      Thread.currentThread().interrupt();
    } catch (NodeStoppedException e) {
      log.debug("Node {} stopped before it could transfer leadership", name(), e);
    }
    return !components.engine.leadership().role().leads();
  }

  /** After an election or a quorum check, no follower counts as active until it responds again. */
  private Optional<Status.Peer> awaitSuccessor()
      throws ExecutionException, InterruptedException, TimeoutException {
    Deadline deadline = Deadline.after(settings.electionTimeout().dividedBy(2));
    while (true) {
      CompletableFuture<Status> request = new CompletableFuture<>();
      components.group.status(request::complete);
      Status status = request.get(settings.electionTimeout().toMillis(), TimeUnit.MILLISECONDS);
      Optional<Status.Peer> successor = components.group.successors(status).stream().findFirst();
      if (successor.isPresent()
          || status.confState().voters().size() < 2
          || !components.engine.leadership().role().leads()
          || deadline.isOver()) {
        return successor;
      }
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
    }
  }
}

package io.raftoral.simulation.cluster;

import io.raftoral.proto.Roster;
import io.raftoral.simulation.plan.Fault.Traffic;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.Cancellable;
import io.raftoral.workflow.internal.node.HostedRequestServer;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production request server in one simulated process.
 *
 * <p>In Raftoral's own simulations, tasks take time, and forwarded requests suffer the network's
 * faults. In an application's test, routing is <i>instant</i>: it fails at partitions and dead
 * nodes, but takes no virtual time, so that a test can act at an exact step of a workflow.
 */
final class SimRequestHost implements HostedRequestServer.Host {
  private static final double TASK_NANOS = 50_000;

  private final SimCluster cluster;
  private final World world;
  private final SimNode node;
  private final SimProcess process;
  private final WorkflowEngine engine;
  private final SimRandom random;
  private boolean instant;
  private final HostedRequestServer server;
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private @Nullable Cancellable nextDrain;

  SimRequestHost(SimCluster cluster, World world, SimProcess process, WorkflowEngine engine) {
    this.cluster = cluster;
    this.world = world;
    this.process = process;
    this.engine = engine;
    node = cluster.node(process.nodeId());
    random = world.random("routing." + node.id + "." + node.incarnation);
    instant = cluster.workload() == null;
    List<Roster.Node> nodes =
        IntStream.rangeClosed(1, cluster.nodes())
            .mapToObj(id -> new Roster.Node(id, "n" + id, "n" + id + ":1", Roster.Standing.VOTER))
            .toList();
    server = new HostedRequestServer(engine, node.id, new Roster(1, nodes), this);
  }

  /** Gives a test the delays and read barriers of Raftoral's own simulations. */
  void disableInstantRouting() {
    instant = false;
  }

  CompletableFuture<Answer> serve(Request request, boolean local, long timeoutMs) {
    CompletableFuture<Answer> response = server.serve(request, local, timeoutMs);
    if (instant) {
      drain();
    }
    return response;
  }

  @Override
  public long nanoTime() {
    return process.nanoTime();
  }

  @Override
  public RandomGenerator jitter() {
    return random;
  }

  @Override
  public Cancellable schedule(long delayMs, Runnable task) {
    // Without a minimum, retries at a deadline could keep virtual time from advancing.
    return after(Math.max(1, delayMs) * 1_000_000, task);
  }

  private Cancellable after(long nanos, Runnable task) {
    World.Event event =
        instant
            ? world.firstAfter(
                nanos, node.id, EventKind.CLIENT, () -> process.withEngine(_ -> task.run()))
            : process.after(nanos, EventKind.CLIENT, task);
    return event::cancel;
  }

  @Override
  public void execute(Runnable task) {
    if (!instant) {
      after(random.exponential(TASK_NANOS), task);
      return;
    }
    tasks.add(task);
    if (nextDrain == null) {
      nextDrain = after(0, this::drain);
    }
  }

  /** Whether instant tasks are queued, so that idle time must not be skipped. */
  boolean isBusy() {
    return !tasks.isEmpty();
  }

  private void drain() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
    if (nextDrain != null) {
      nextDrain.cancel();
      nextDrain = null;
    }
  }

  /** An application's test needs no barrier, because its client picks an up-to-date node. */
  @Override
  public CompletableFuture<@Nullable Void> readBarrier() {
    boolean outOfDate = engine.ownership().slowNodes().relay() != 0;
    return instant && !outOfDate
        ? CompletableFuture.<@Nullable Void>completedFuture(null)
        : engine.readBarrier();
  }

  @Override
  public RequestChannel channel(long peer) {
    return new RequestChannel() {
      @Override
      public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
        return send((int) peer, body, timeout.toMillis());
      }

      @Override
      public void close() {}
    };
  }

  private CompletableFuture<byte[]> send(int to, byte[] body, long timeoutMs) {
    SimProcess receiver = cluster.node(to).process;
    if (receiver == null || cluster.network().isCut(node.id, to)) {
      return CompletableFuture.failedFuture(
          new RequestFailedException(Reason.UNREACHABLE, "no connection", false));
    }
    CompletableFuture<byte[]> response = new CompletableFuture<>();
    Runnable expire =
        () ->
            response.completeExceptionally(
                new RequestFailedException(Reason.TIMED_OUT, "no response", true));
    Futures.whenEnded(response, schedule(timeoutMs, expire)::cancel);
    SimRequestHost peer = receiver.requests();
    carry(
        peer,
        Traffic.REQUESTS,
        () ->
            peer.server.handle(
                body,
                timeoutMs,
                reply -> peer.carry(this, Traffic.RESPONSES, () -> response.complete(reply))));
    return response;
  }

  /** Delivers a message at most once and only to the given process, as a connection does. */
  private void carry(SimRequestHost to, Traffic traffic, Runnable delivery) {
    if (!instant) {
      AtomicBoolean delivered = new AtomicBoolean();
      cluster
          .network()
          .carry(
              node.id,
              to.node.id,
              traffic,
              () -> {
                if (!delivered.getAndSet(true)) {
                  to.after(0, delivery);
                }
              });
    } else if (!cluster.network().isCut(node.id, to.node.id)) {
      to.execute(delivery);
    }
  }
}

package io.raftoral.simulation.server;

import io.raftoral.node.MemberTable;
import io.raftoral.node.NodeAssembly;
import io.raftoral.node.NodeIdentity;
import io.raftoral.proto.Roster;
import io.raftoral.raft.driver.DriverConfig;
import io.raftoral.raft.driver.DriverHost;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.RaftDriver;
import io.raftoral.raft.driver.Transport;
import io.raftoral.raft.message.Message;
import io.raftoral.server.RaftStateMachine;
import io.raftoral.server.ServerReplica;
import io.raftoral.server.internal.ReplicaHost;
import io.raftoral.server.internal.ReplicaOptions;
import io.raftoral.simulation.disk.DiskObserver;
import io.raftoral.simulation.disk.LogImage;
import io.raftoral.simulation.disk.MemorySnapshots;
import io.raftoral.simulation.disk.SimDisk;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.storage.LogLayout;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.PeerAddress;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.RequestHandler;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A simulated machine: a disk that survives crashes, and the server process that currently runs on
 * it.
 */
final class SimulatedServer {
  private static final String CLUSTER = "simulation";
  private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(250);
  private static final long START_MS = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

  /** Tiny, so that even short runs take snapshots and send them in several parts. */
  private static final int SNAPSHOT_ENTRIES = 2;

  private static final int SNAPSHOT_PART_BYTES = 256;

  private final World world;
  private final ServerNetwork network;
  private final List<SimulatedServer> cluster;
  private final int id;
  private final NodeIdentity identity;
  private final Supplier<? extends RaftStateMachine> stateMachines;
  private final SimDisk disk;
  private final MemorySnapshots snapshots = new MemorySnapshots();
  private @Nullable ServerProcess process;
  private int starts;
  private @Nullable AssertionError failure;

  /**
   * The settings of the next process. Snapshots are not staggered, so that partitions do not delay
   * them.
   */
  ReplicaOptions options =
      new ReplicaOptions(
          ELECTION_TIMEOUT,
          ReplicaOptions.REQUEST_ID_RETENTION,
          ReplicaOptions.MAX_REQUEST_ID_BYTES,
          false);

  Duration requestTimeout = Duration.ofSeconds(1);
  long keepEntries;
  long snapshotEntries = SNAPSHOT_ENTRIES;
  int maxClientSessions;
  boolean requestIdMemoryFull;

  /** The error of the wall clock. */
  long clockOffsetMs;

  /** The virtual time that the current task has spent. */
  private long spentNanos;

  SimulatedServer(
      World world,
      ServerNetwork network,
      List<SimulatedServer> cluster,
      int id,
      int size,
      Supplier<? extends RaftStateMachine> stateMachines) {
    this.world = world;
    this.network = network;
    this.cluster = cluster;
    this.id = id;
    this.stateMachines = stateMachines;
    Map<String, NetworkAddress> peers = new TreeMap<>();
    IntStream.rangeClosed(1, size)
        .forEach(peer -> peers.put("n" + peer, new NetworkAddress("simulated", peer)));
    identity = NodeIdentity.ofInitialMember(CLUSTER, "n" + id, peers);
    disk = new SimDisk(world, id, LogLayout.ROCKSDB, 20, 200, new StorageCheck());
  }

  void start() {
    try {
      process = new ServerProcess(world.random("process." + id + "." + ++starts));
    } catch (IOException | RuntimeException e) {
      throw new AssertionError("server " + id + " cannot start: " + e.getMessage(), e);
    }
  }

  boolean isUp() {
    return process != null;
  }

  ServerReplica replica() {
    return Objects.requireNonNull(process).replica;
  }

  void crash(boolean power) {
    Objects.requireNonNull(process).alive = false;
    process = null;
    disk.crash(power);
  }

  /**
   * Takes a volume snapshot. The returned action is the fault "the disk returns from an old copy";
   * the server must be down for it.
   */
  Runnable copyDisk() {
    List<Runnable> parts = List.of(disk.copy(), snapshots.copy());
    return () -> parts.forEach(Runnable::run);
  }

  void slowDisk(Duration sync) {
    disk.slowDown(sync.toNanos());
  }

  /** Begins a graceful shutdown, which transfers the leadership. */
  void leave() {
    Objects.requireNonNull(process).driver.leave();
  }

  /** Returns and forgets the reason for which the process has stopped; null if it has not. */
  @Nullable AssertionError takeFailure() {
    AssertionError taken = failure;
    failure = null;
    return taken;
  }

  /** Called by a state machine: keeps its thread busy for some virtual time. */
  void spend(Duration time) {
    spentNanos += time.toNanos();
  }

  /** Returns the virtual time that the current task has spent. */
  Duration spent() {
    return Duration.ofNanos(spentNanos);
  }

  void throwIfFailed() {
    if (failure != null) {
      throw failure;
    }
  }

  private void deliver(long to, Consumer<ServerProcess> action) {
    SimulatedServer receiver = cluster.get((int) to - 1);
    network.send(
        id,
        receiver.id,
        () -> {
          if (receiver.process != null) {
            action.accept(receiver.process);
          }
        });
  }

  /**
   * One process: the production replica and driver, hosted by the event queue instead of threads.
   */
  private final class ServerProcess implements ReplicaHost, DriverHost, Transport {
    private final SimRandom random;
    private final RaftDriver driver;
    private final ServerReplica replica;
    private boolean alive = true;

    private final TaskThread applyThread = new TaskThread(EventKind.APPLY, 20_000);
    private final TaskThread backgroundThread = new TaskThread(EventKind.DISK_SYNC, 200_000);
    private final TaskThread snapshotThread = new TaskThread(EventKind.DISK_SYNC, 50_000);

    /**
     * Runs tasks in order, each after a random delay and the time that its predecessor has spent.
     */
    private final class TaskThread {
      private final Deque<Runnable> tasks = new ArrayDeque<>();
      private final EventKind kind;
      private final double meanDelayNanos;
      private long busyUntilNanos;

      TaskThread(EventKind kind, double meanDelayNanos) {
        this.kind = kind;
        this.meanDelayNanos = meanDelayNanos;
      }

      void execute(Runnable task) {
        tasks.add(task);
        if (tasks.size() == 1) {
          scheduleNext();
        }
      }

      private void scheduleNext() {
        after(
            Math.max(0, busyUntilNanos - world.nowNanos()) + 1 + random.exponential(meanDelayNanos),
            kind,
            () -> {
              tasks.element().run();
              tasks.remove();
              busyUntilNanos = nanoTime();
              spentNanos = 0;
              if (!tasks.isEmpty()) {
                scheduleNext();
              }
            });
      }
    }

    ServerProcess(SimRandom random) throws IOException {
      this.random = random;
      DriverConfig productionConfig = NodeAssembly.driverConfig(id, ELECTION_TIMEOUT);
      DriverConfig.SnapshotTransfer transfer = productionConfig.transfer();
      DriverConfig config =
          productionConfig.withTransfer(
              new DriverConfig.SnapshotTransfer(
                  SNAPSHOT_PART_BYTES,
                  transfer.bytesPerTick(),
                  transfer.retryTicks(),
                  transfer.timeoutTicks()));
      driver = new RaftDriver(config, disk.open(), this, this);
      GroupConfig group =
          NodeAssembly.groupConfig(identity.identity(), random)
              .withCompaction(snapshotEntries, 1L << 30, keepEntries);
      replica =
          ServerReplica.open(
              identity.identity(),
              new MemberTable(CLUSTER, "", id, Map.of(), identity.roster().get()),
              random.nextLong(),
              stateMachines.get(),
              snapshots,
              this,
              options,
              requestTimeout,
              machine ->
                  new ServerReplica.OpenGroup(
                      driver.open(NodeAssembly.GROUP, group, machine), this));
      replica.start();
      after(random.between(0, config.tickNanos()), EventKind.TICK, () -> tick(config.tickNanos()));
    }

    private void after(long nanos, EventKind kind, Runnable task) {
      world.after(
          nanos,
          id,
          kind,
          () -> {
            if (alive) {
              task.run();
            }
          });
    }

    private void tick(long tickNanos) {
      after(tickNanos, EventKind.TICK, () -> tick(tickNanos));
      driver.tick();
      driver.pump();
    }

    @Override
    public void wake() {
      wakeWithin(random.exponential(3_000));
    }

    @Override
    public void wakeWithin(long nanos) {
      after(nanos, EventKind.PUMP, () -> driver.pump());
    }

    @Override
    public void runApply(long group, Runnable task) {
      applyThread.execute(task);
    }

    @Override
    public void runBackground(long group, Runnable task) {
      backgroundThread.execute(task);
    }

    @Override
    public void runSnapshotTask(Runnable task) {
      snapshotThread.execute(task);
    }

    @Override
    public long nowMs() {
      return START_MS + clockOffsetMs + nanoTime() / 1_000_000;
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
      after(TimeUnit.MILLISECONDS.toNanos(delayMs), EventKind.CLIENT, task);
    }

    @Override
    public long nanoTime() {
      return world.nowNanos() + spentNanos;
    }

    @Override
    public void failed(Throwable cause) {
      failure = new AssertionError("server " + id + " has stopped: " + cause.getMessage(), cause);
    }

    /** The simulated snapshot store never fails, so this is a bug in the state machine. */
    @Override
    public void snapshotFailed(Exception cause) {
      failure = new AssertionError("server " + id + " cannot write a snapshot: " + cause, cause);
    }

    @Override
    public void send(long group, List<Message> messages) {
      messages.forEach(
          message -> deliver(message.to(), receiver -> receiver.driver.received(group, message)));
    }

    @Override
    public CompletableFuture<byte[]> request(long node, byte[] body, long timeoutMs) {
      CompletableFuture<byte[]> response = new CompletableFuture<>();
      if (!cluster.get((int) node - 1).isUp()) {
        schedule(
            1,
            () ->
                response.completeExceptionally(
                    new RequestFailedException(
                        RequestFailedException.Reason.UNREACHABLE, "down", false)));
        return response;
      }
      RequestHandler.Reply reply =
          bytes -> network.send((int) node, id, () -> schedule(0, () -> response.complete(bytes)));
      deliver(node, receiver -> receiver.replica.requestHandler().handle(body, timeoutMs, reply));
      schedule(
          timeoutMs,
          () ->
              response.completeExceptionally(
                  new RequestFailedException(
                      RequestFailedException.Reason.TIMED_OUT, "timed out", true)));
      return response;
    }

    @Override
    public int maxClientSessions() {
      return maxClientSessions;
    }

    @Override
    public boolean isRequestIdMemoryFull() {
      return requestIdMemoryFull;
    }

    // The members of a simulation never change, and it has no listener.

    @Override
    public void membersChanged(Roster roster, SortedMap<Long, PeerAddress> peers) {}

    @Override
    public void removed() {}

    @Override
    public void leadershipChanged() {}
  }

  /** Reports only storage errors; the simulator's own runs check Raft's invariants. */
  private final class StorageCheck implements DiskObserver {
    @Override
    public void wronglyStored(int node, String expected, String actual) {
      failure =
          new AssertionError(
              "log of server " + node + ": expected " + expected + ", but found " + actual);
    }

    @Override
    public long committedHash(long group, long index) {
      return index;
    }

    @Override
    public void issued(
        int node, long group, LogStore.LogWrite write, LogImage issued, boolean overwritten) {}

    @Override
    public void durable(int node, long group, LogImage media) {}

    @Override
    public void compacted(int node, long group, long index) {}

    @Override
    public void outstanding(int node, int writes) {}
  }
}

package io.raftoral.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.driver.DriverConfig;
import io.raftoral.raft.driver.DriverException;
import io.raftoral.raft.driver.DriverThread;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.raft.driver.RaftDriver;
import io.raftoral.raft.driver.StateMachine;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.transport.NettyTransport;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.Security;
import io.raftoral.transport.TransportConfig;
import io.raftoral.transport.TransportException;
import io.raftoral.transport.TransportLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Opens the components of a node in dependency order and closes them in reverse order. The data
 * directory comes first, because its lock excludes other processes. The caller then opens its state
 * machine, and the transport and driver last.
 */
public final class NodeAssembly {
  /** The ID of a node's only Raft group. */
  public static final long GROUP = 1;

  /** The default rate limit for sending snapshots. */
  public static final long TRANSFER_BYTES_PER_SECOND = 64L << 20;

  /**
   * Ticks per election timeout: enough that the randomized timeouts of several nodes rarely
   * coincide.
   */
  static final int ELECTION_TICKS = 50;

  /** Ticks between heartbeats: a tenth of the election timeout, so that a few may be lost. */
  static final int HEARTBEAT_TICKS = 5;

  /** Enough that a follower keeps receiving and applying entries during a slow log sync. */
  private static final int MAX_APPENDS_IN_FLIGHT = 4096;

  private static final Logger log = QueuedLog.of(NodeAssembly.class);

  /** The open components, newest first. */
  private final Deque<Opened> opened = new ArrayDeque<>();

  private record Opened(String what, Runnable close) {}

  /** The locked data directory and the Raft log in it. */
  public record Storage(DataDirectory directory, DiskLogStore log) {}

  /**
   * The transport, the driver and its threads, and the node's Raft group. The caller starts the
   * transport and the host.
   */
  public record Replication(
      NettyTransport transport,
      DriverThread host,
      RaftDriver driver,
      Group group,
      BootstrapGuard bootstrap,
      FailureMonitor failures) {}

  /**
   * How a node communicates and replicates.
   *
   * @param logBytes the log is compacted each time this many bytes have been applied
   */
  public record Options(
      NetworkAddress listen,
      Security security,
      TransportLimits limits,
      Duration electionTimeout,
      long logBytes,
      long snapshotTransferBytesPerSecond,
      BootstrapGuard.Settings bootstrap) {}

  /** Creates an assembly with nothing open. */
  public NodeAssembly() {}

  /** Locks the data directory and opens the Raft log. */
  public Storage openStorage(Path dataDir, Identity identity, @Nullable LogLayout layout) {
    DataDirectory directory =
        open("directory", DataDirectory.open(dataDir, identity), DataDirectory::close);
    return new Storage(
        directory,
        open("log store", DiskLogStore.open(directory.logPath(), layout), DiskLogStore::close));
  }

  /**
   * Creates the transport and the driver, and opens the Raft group on {@code machine}.
   *
   * @param onFailure called once if the driver stops because of an error; must not block
   */
  public Replication openReplication(
      Storage storage,
      Options options,
      MemberTable members,
      StateMachine machine,
      Consumer<Throwable> onFailure) {
    Identity self = storage.directory().identity();
    TransportConfig transportConfig =
        TransportConfig.of(
                self.cluster(),
                self.node(),
                self.nodeId(),
                options.listen().host(),
                options.listen().port(),
                members.peers())
            .withOrigin(self.origin())
            .withLimits(options.limits())
            .withSecurity(options.security());
    NettyTransport transport =
        open("transport", new NettyTransport(transportConfig), NettyTransport::close);
    members.corrections(transport::foundElsewhere);
    if (options.security().equals(Security.loopbackOnly())) {
      members.restrictToLoopback();
    }
    DriverConfig driverConfig =
        driverConfig(
            self.nodeId(), options.electionTimeout(), options.snapshotTransferBytesPerSecond());
    DriverThread host =
        open(
            "driver",
            new DriverThread(self.node(), driverConfig, 1, onFailure),
            DriverThread::close);
    host.reportTo(warning -> log.error("Node {}: {}", self.node(), warning), members::nameOf);
    FailureMonitor failures =
        open(
            "failure monitor",
            new FailureMonitor(self.node(), host::failed),
            FailureMonitor::close);
    failures.watch(
        "writing the log failed, so this node can no longer guarantee durability",
        storage.log()::failure);
    failures.watch(
        "a network thread has died",
        () ->
            transport.hasLostThread()
                ? new DriverException("the heap may have been full; restart the process")
                : null);
    RaftDriver driver = new RaftDriver(driverConfig, storage.log(), transport, host);
    GroupConfig defaults = groupConfig(self, RandomGenerator.of("L64X128MixRandom"));
    GroupConfig config =
        defaults.withCompaction(
            defaults.snapshotEntries(), options.logBytes(), defaults.keepEntries());
    BootstrapGuard bootstrap = new BootstrapGuard(self, members, options.bootstrap());
    transport.observeHandshakes(bootstrap);
    transport.storeDuplicateMarkIn(storage.directory().duplicateMarkPath());
    return new Replication(
        transport,
        host,
        driver,
        driver.open(GROUP, config, machine, bootstrap),
        bootstrap,
        failures);
  }

  /**
   * Returns the driver configuration of a production node, with the default snapshot transfer rate.
   */
  public static DriverConfig driverConfig(long node, Duration electionTimeout) {
    return driverConfig(node, electionTimeout, TRANSFER_BYTES_PER_SECOND);
  }

  static DriverConfig driverConfig(
      long node, Duration electionTimeout, long transferBytesPerSecond) {
    DriverConfig config =
        DriverConfig.defaults(node).withTick(electionTimeout.dividedBy(ELECTION_TICKS));
    DriverConfig.SnapshotTransfer transfer = config.transfer();
    long bytesPerTick = Math.round(transferBytesPerSecond * (config.tickNanos() / 1e9));
    return config.withTransfer(
        new DriverConfig.SnapshotTransfer(
            transfer.partBytes(), bytesPerTick, transfer.retryTicks(), transfer.timeoutTicks()));
  }

  /** Returns the group configuration of a production node, with default compaction thresholds. */
  public static GroupConfig groupConfig(Identity identity, RandomGenerator random) {
    RaftConfig defaults = RaftConfig.defaults(identity.nodeId());
    RaftConfig raft =
        defaults
            .withMaxInFlight(MAX_APPENDS_IN_FLIGHT, defaults.maxInFlightBytes())
            .withTicks(ELECTION_TICKS, HEARTBEAT_TICKS)
            .withLeaderLease(true)
            .withMaxSizePerMessageBytes(GroupConfig.MESSAGE_BYTES);
    // A node with an empty directory cannot know whether it has voted before, even if it is not an
    // initial member.
    return GroupConfig.of(raft, List.copyOf(identity.initialMembers().values()), random)
        .withMayHaveLostData(true);
  }

  /**
   * Returns the request channel to a member. If the member has just been removed, every request on
   * the channel fails as unreachable.
   */
  public static RequestChannel requestChannel(NettyTransport transport, long node) {
    return channelOrUnreachable(() -> transport.requestChannel(node));
  }

  /**
   * Like {@link #requestChannel}, for {@linkplain NettyTransport#controlChannel control requests}.
   */
  public static RequestChannel controlChannel(NettyTransport transport, long node) {
    return channelOrUnreachable(() -> transport.controlChannel(node));
  }

  private static RequestChannel channelOrUnreachable(Supplier<RequestChannel> channel) {
    try {
      return channel.get();
    } catch (TransportException unknownPeer) {
      return new RequestChannel() {
        @Override
        public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
          return CompletableFuture.failedFuture(
              new RequestFailedException(
                  RequestFailedException.Reason.UNREACHABLE,
                  String.valueOf(unknownPeer.getMessage()),
                  false));
        }

        @Override
        public void close() {}
      };
    }
  }

  /** Registers an open component for {@link #close} and returns it. */
  public <T> T open(String what, T component, Consumer<T> close) {
    opened.addFirst(new Opened(what, () -> close.accept(component)));
    return component;
  }

  /** Closes all components gracefully, newest first. */
  public void close() {
    while (!opened.isEmpty()) {
      Opened component = opened.removeFirst();
      safely("close", component.what(), component.close());
    }
  }

  /**
   * Stops the node as if its process had been killed. The network stops first and the driver
   * second, so nothing is sent or written that a dead process could not have sent or written.
   *
   * @param killApplication stops the components that the caller registered
   */
  public void kill(Storage storage, Replication replication, Runnable killApplication) {
    replication.failures().close();
    safely("kill", "transport", replication.transport()::kill);
    safely("kill", "driver", replication.host()::kill);
    safely("kill", "application", killApplication);
    safely("kill", "log store", storage.log()::abandon);
    safely("kill", "directory", storage.directory()::close);
    opened.clear();
  }

  /**
   * Stops one component and logs a failure: the others must still stop, or the port and the
   * directory would stay in use.
   */
  public static void safely(String verb, String what, Runnable stop) {
    try {
      stop.run();
    } catch (RuntimeException e) {
      log.warn("Could not {} the {} cleanly", verb, what, e);
    }
  }
}

package io.raftoral.workflow.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverConfig;
import io.raftoral.raft.driver.DriverException;
import io.raftoral.raft.driver.DriverThread;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.raft.driver.RaftDriver;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.transport.NettyTransport;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.transport.Security;
import io.raftoral.transport.TransportConfig;
import io.raftoral.transport.TransportException;
import io.raftoral.transport.TransportLimits;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeSettings;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.bytecode.CodePrint;
import io.raftoral.workflow.bytecode.CodeRelease;
import io.raftoral.workflow.client.Certificates;
import io.raftoral.workflow.client.WatchedChannel;
import io.raftoral.workflow.engine.WorkflowEngine;
import io.raftoral.workflow.engine.run.EngineConfig;
import io.raftoral.workflow.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.payload.Envelopes;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Roster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The parts of a node, opened in the order of their dependence and closed in the reverse one. Directory first, because
 * it keeps everybody else out; then stores, engine, driver; the port last, because from then on others talk to the node.
 */
final class NodeParts {
  /** The workflow group's id: there is one. */
  static final long GROUP = 1;

  /** How many waits for a result are allowed for each request: they cost memory and nothing else. */
  private static final int WAITS_PER_REQUEST = 16;

  /** Ticks in an election time-out: fine enough that random time-outs of several nodes seldom coincide. */
  static final int ELECTION_TICKS = 50;

  /**
   * A shadow's thread reads its journal up to so much later, and eight times as much if hundreds of workflows are busy. They take several
   * steps in that time, which cost one waking of the thread instead of one each. That is less than the default election timeout.
   */
  private static final int SHADOW_LAG_MS = 50;

  /** Ticks between heartbeats: a tenth of the election time-out, so that a few may be lost. */
  static final int HEARTBEAT_TICKS = 5;

  private static final Logger log = QueuedLog.of(NodeParts.class);

  final Members members;
  final RequestServer server;
  final WorkflowEngine engine;
  final Group group;
  private final DataDirectory directory;
  private final DiskLogStore logStore;
  private final RocksStateStore stateStore;
  private final VirtualThreadRuntime runtime;
  private final NettyTransport transport;
  private final RaftDriver driver;
  private final DriverThread host;
  private final RequestThreads requestThreads;
  private final DiskWatch disk;
  private final ClockWatch clock;
  private final CertificateWatch certificates;
  private final PauseWatch pauses;
  private final EngineReplica replica;

  /** How other nodes are asked, by their numbers. */
  private final Map<Long, WatchedChannel> watched = new ConcurrentHashMap<>();

  /** What is open, the newest first. */
  private final Deque<Opened> opened = new ArrayDeque<>();

  /** A part that was opened. */
  private record Opened(String what, Runnable close) {}

  /**
   * Opens everything, and lets it run.
   *
   * @param environment what the node finds on its machine
   * @param console where the node's console is, null if it has none
   * @param onFailure told, on a thread that must not be blocked, when the node cannot go on
   * @throws ConfigurationException if something cannot be opened; whatever was is closed again
   */
  NodeParts(
      NodeSettings settings,
      NodeListener listener,
      NodeEnvironment environment,
      @Nullable String console,
      Consumer<Throwable> onFailure) {
    boolean complete = false;
    try {
      NodeIdentity self = NodeIdentity.of(settings);
      long id = self.identity().nodeId();
      directory = open("directory", DataDirectory.open(settings.dataDir(), self.identity()), DataDirectory::close);
      logStore =
          open(
              "log store",
              DiskLogStore.open(directory.logPath(), LogLayout.valueOf(settings.logStore().name())),
              DiskLogStore::close);
      stateStore =
          open(
              "state store",
              RocksStateStore.open(directory.statePath()),
              RocksStateStore::close);
      runtime = open("runtime", new VirtualThreadRuntime(settings.name(), environment.wallClock()), VirtualThreadRuntime::close);
      engine =
          open(
              "engine",
              new WorkflowEngine(engineConfig(settings, new Holder(id, directory.nextLife(System.currentTimeMillis()))), settings.types(), stateStore, runtime, listener),
              WorkflowEngine::close);
      settings.types().forEach(NodeParts::readCode);
      engine.clock().compare();
      logStore.onSync(engine.latencies()::synced);
      Roster known = engine.roster();
      Roster founders = known.revision() == 0 ? self.roster().get() : known;
      members = new Members(settings.cluster(), directory.identity().origin(), id, settings.peers(), founders, this::channel);
      TransportConfig transportConfig = transportConfig(settings, id, members);
      transport = open("transport", new NettyTransport(transportConfig), NettyTransport::close);
      transport.wallClock(environment.wallClock());
      members.corrections(transport::foundElsewhere);
      DriverConfig driverConfig = DriverConfig.defaults(id).withTick(tick(settings.electionTimeout()));
      host = open("driver", new DriverThread(settings.name(), driverConfig, 1, onFailure), DriverThread::close);
      driver = new RaftDriver(driverConfig, logStore, transport, host);
      group = driver.open(GROUP, groupConfig(settings, directory.identity()), engine);
      engine.courier((node, request) -> ask(node, request, settings.electionTimeout()));
      engine.bind(group);

      int maxWaits = settings.maxConcurrentRequests() * WAITS_PER_REQUEST;
      requestThreads =
          open(
              "request threads",
              new RequestThreads(settings.name(), settings.maxConcurrentRequests() + maxWaits),
              RequestThreads::close);
      MemberChanges changes = new MemberChanges(engine, group, members, founders);
      NodeEnvironment.DiskSpace given = environment.space();
      NodeEnvironment.DiskSpace room = given == null ? NodeEnvironment.DiskSpace.of(directory) : given;
      disk = open("disk watch", new DiskWatch(directory, room, members, group, engine, transport, settings.retention() == null), DiskWatch::close);
      clock =
          open("clock watch", new ClockWatch(runtime, members, group, engine, transport), ClockWatch::close);
      certificates =
          open(
              "certificate watch",
              new CertificateWatch(runtime, settings.name(), transportConfig.security()),
              CertificateWatch::close);
      pauses =
          open(
              "pause watch",
              new PauseWatch(settings.name(), settings.electionTimeout(), engine.latencies()),
              PauseWatch::close);
      replica =
          new EngineReplica(
              engine, group, members, changes, directory.identity(), disk, clock, certificates, transport, console,
              settings.labels(), requestThreads.workers());
      server =
          new RequestServer(
              replica,
              members,
              requestThreads,
              settings.maxConcurrentRequests(),
              maxWaits,
              engine.latencies());
      transport.start(driver, server);
      if (settings.owners().equals(Owners.EVERY_NODE)) {
        transport.connectAhead();
      }
      members.listensOn(transport.localAddress().getPort());
      MembershipRefresher refresher = new MembershipRefresher(settings, listener, members, transport, engine, server, requestThreads);
      refresher.follow();
      clock.begin();
      host.start(driver);
      disk.begin();
      certificates.begin();
      pauses.begin();
      new Reports(members.self(), engine, server, requestThreads).begin(!settings.join().isEmpty());
      new RejoinReport(members, group, requestThreads).begin();
      refresher.begin();
      complete = true;
    } catch (StorageException | TransportException | DriverException | IOException e) {
      throw new ConfigurationException("node " + settings.name() + ": " + e.getMessage(), e);
    } finally {
      if (!complete) {
        closeAll();
      }
    }
  }

  /** What all layers have counted. */
  Measurements measurements(NodeSettings settings, Status raft) {
    return new Measurements(
        settings.cluster(),
        settings.name(),
        raft,
        driver.stats(),
        logStore.stats(),
        logStore.sizeBytes(),
        stateStore.sizeBytes(),
        transport.stats(),
        engine.status(),
        engine.leadership().changes(),
        engine.snapshotsInstalled(),
        engine.commandMicros(),
        server.refusedStarts(),
        disk.condition(),
        clock.offSeconds(),
        clock.groupAheadSeconds(),
        certificates.leftSeconds(),
        engine.views().queues().stream().collect(Collectors.toMap(QueueDescription::name, queue -> queue)),
        replica.warnings().size(),
        engine.healthChecks().results());
  }

  /** The port that was really bound. */
  int port() {
    return transport.localAddress().getPort();
  }

  /** Closes everything in order, handing over and writing down what there is. */
  void closeAll() {
    while (!opened.isEmpty()) {
      Opened part = opened.removeFirst();
      safely("close", part.what(), part.close());
    }
  }

  /**
   * Stops everything as if the process had been killed. The network goes silent first, then the loop, so that nothing
   * is sent or written that a dead process could not have sent or written; what is left is abandoned.
   */
  void killAll() {
    safely("kill", "transport", transport::kill);
    safely("kill", "driver", host::kill);
    safely("kill", "disk watch", disk::close);
    safely("kill", "clock watch", clock::close);
    safely("kill", "certificate watch", certificates::close);
    safely("kill", "pause watch", pauses::close);
    safely("kill", "engine", engine::kill);
    safely("kill", "log store", logStore::abandon);
    safely("kill", "state store", stateStore::abandon);
    safely("kill", "runtime", runtime::close);
    safely("kill", "request threads", requestThreads::close);
    safely("kill", "directory", directory::close);
    opened.clear();
  }

  /** Whatever goes wrong with one part, the others have to be stopped, or port and directory would stay taken. */
  private static void safely(String verb, String what, Runnable stop) {
    try {
      stop.run();
    } catch (RuntimeException e) {
      log.warn("Could not {} the {} cleanly", verb, what, e);
    }
  }

  private <T> T open(String what, T part, Consumer<T> close) {
    opened.addFirst(new Opened(what, () -> close.accept(part)));
    return part;
  }

  private RequestChannel channel(long node) {
    try {
      RequestChannel channel = transport.requestChannel(node);
      // Mostly without the map's locks, which workflows' threads would share with the timer that asks for permits.
      WatchedChannel known = watched.get(node);
      return known != null && known.watches(channel)
          ? known
          : watched.compute(node, (_, before) -> before != null && before.watches(channel) ? before : new WatchedChannel(channel));
    } catch (TransportException gone) {
      // It was removed, or this node was, while a request was on its way.
      return new RequestChannel() {
        @Override
        public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
          return CompletableFuture.failedFuture(
              new RequestFailedException(
                  RequestFailedException.Reason.UNREACHABLE, String.valueOf(gone.getMessage()), false));
        }

        @Override
        public void close() {}
      };
    }
  }

  /** Reads the files that tell codes and releases apart: a release may be put in their place while this process goes on. */
  private static void readCode(WorkflowType<?, ?> type) {
    var _ = CodePrint.of(type.code());
    var _ = CodeRelease.of(type.code());
  }

  static Duration tick(Duration electionTimeout) {
    return electionTimeout.dividedBy(ELECTION_TICKS);
  }

  /** Asks another node on behalf of the workflows that this one acts for. */
  private CompletableFuture<Answer> ask(long node, Request.OfOwner request, Duration electionTimeout) {
    return members.ask(node, request, electionTimeout.toMillis() / 2);
  }

  private static EngineConfig engineConfig(NodeSettings settings, Holder self) {
    return EngineConfig.of(settings.cluster(), settings.name(), GROUP)
        .withShadowLagMs(SHADOW_LAG_MS)
        .withSharing(
            new EngineConfig.Sharing(
                settings.owners().equals(Owners.EVERY_NODE), self, settings.electionTimeout().toMillis(), settings.labels()))
        .withLimits(settings.limits())
        .withInterceptors(settings.interceptors())
        .withEnvelopes(Envelopes.of(settings.valueCodec()))
        .withRetentionMs(settings.retention() == null ? EngineConfig.KEEP : settings.retention().toMillis());
  }

  private static GroupConfig groupConfig(NodeSettings settings, Identity identity) {
    RaftConfig raft =
        RaftConfig.defaults(identity.nodeId())
            .withTicks(ELECTION_TICKS, HEARTBEAT_TICKS)
            .withLeaderLease(true)
            .withMaxSizePerMessageBytes(GroupConfig.MESSAGE_BYTES);
    GroupConfig defaults =
        GroupConfig.of(raft, List.copyOf(identity.initialMembers().values()), RandomGenerator.of("L64X128MixRandom"));
    // A node that joins is not known to have voted, and cannot know itself.
    return defaults
        .withMayHaveLostData(true)
        .withCompaction(defaults.snapshotEntries(), settings.logBytes(), defaults.keepEntries());
  }

  private static TransportConfig transportConfig(NodeSettings settings, long id, Members members) {
    return TransportConfig.of(
            settings.cluster(), settings.name(), id, settings.listen().host(), settings.listen().port(), members.peers())
        .withOrigin(members.origin())
        .withLimits(TransportLimits.defaults().withMaxClients(settings.maxClients()))
        .withSecurity(security(settings));
  }

  private static Security security(NodeSettings settings) {
    return Certificates.security(settings.tls(), settings.insecure());
  }
}

package io.raftoral.workflow.internal.node;

import io.raftoral.node.BootstrapGuard;
import io.raftoral.node.ClusterLocator;
import io.raftoral.node.MemberChanges;
import io.raftoral.node.MembershipRefresher;
import io.raftoral.node.NodeAssembly;
import io.raftoral.node.NodeIdentity;
import io.raftoral.node.TransferMonitor;
import io.raftoral.proto.Roster;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverException;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.RaftDriver;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.disk.DiskLogStore;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.transport.NettyTransport;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.TransportException;
import io.raftoral.transport.TransportLimits;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeProblem;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.export.JdbcExporter;
import io.raftoral.workflow.internal.access.AccessFile;
import io.raftoral.workflow.internal.bytecode.CodeFingerprint;
import io.raftoral.workflow.internal.bytecode.CodeRelease;
import io.raftoral.workflow.internal.client.Certificates;
import io.raftoral.workflow.internal.client.WatchedChannel;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.RetentionPolicy;
import io.raftoral.workflow.internal.engine.owners.LeaseTimes;
import io.raftoral.workflow.internal.engine.runtime.VirtualThreadRuntime;
import io.raftoral.workflow.internal.metrics.Measurements;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.payload.ValueRelay;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The components of a node, opened in dependency order and closed in reverse. The data directory
 * comes first because its lock excludes other processes. The stores, engine and driver follow. The
 * port comes last because it admits requests.
 */
final class NodeComponents {
  /** The ID of the node's only Raft group. */
  static final long GROUP = NodeAssembly.GROUP;

  /**
   * The limit on waits for results, as a multiple of the request limit. A wait costs only memory.
   */
  private static final int WAITS_PER_REQUEST = 32;

  /**
   * How long a shadow may delay reading its journal; eight times as long if hundreds of workflows
   * are busy. The steps taken in that time cost one thread wakeup instead of one each. The delay
   * stays below the default election timeout.
   */
  private static final int SHADOW_LAG_MS = 50;

  final Members members;
  final RequestServer server;
  final WorkflowEngine engine;
  final Group group;
  private final NodeAssembly assembly = new NodeAssembly();
  private final NodeAssembly.Storage storage;
  private final NodeAssembly.Replication replication;
  private final DiskLogStore logStore;
  private final RocksStateStore stateStore;
  private final VirtualThreadRuntime runtime;
  private final NettyTransport transport;
  private final RaftDriver driver;
  private final RequestThreads requestThreads;
  private final Monitors monitors;
  private final StandbyMonitor standbys;
  private final EngineReplica replica;

  /** The request channels to other nodes, by node ID. */
  private final Map<Long, WatchedChannel> channels = new ConcurrentHashMap<>();

  /** The checks of this node's machine, which have timers or threads to stop. */
  private record Monitors(
      DiskSpaceMonitor disk,
      ClockSkewMonitor clock,
      CertificateMonitor certificates,
      PauseMonitor pauses,
      UserCodeMonitor userCode) {}

  /**
   * Opens and starts all components.
   *
   * @param environment the disk space and wall clock
   * @param console the URL of the node's console; null if it has none
   * @param onFailure called after a fatal error; it must not block
   * @throws ConfigurationException if a component cannot be opened; those already opened are closed
   */
  NodeComponents(
      NodeSettings settings,
      NodeListener listener,
      NodeEnvironment environment,
      @Nullable String console,
      Consumer<Throwable> onFailure) {
    boolean complete = false;
    try {
      AccessFile accessFile = openAccessFile(settings);
      NodeIdentity self = MembershipRequests.identity(settings);
      long id = self.identity().nodeId();
      LogStoreType store = settings.logStore();
      storage =
          assembly.openStorage(
              settings.dataDir(),
              self.identity(),
              store == null ? null : LogLayout.valueOf(store.name()));
      DataDirectory directory = storage.directory();
      logStore = storage.log();
      stateStore =
          open("state store", RocksStateStore.open(directory.statePath()), RocksStateStore::close);
      runtime =
          open(
              "runtime",
              new VirtualThreadRuntime(settings.name(), environment.wallClock()),
              VirtualThreadRuntime::close);
      SharedStore sharedStore =
          open(
              "payload store check",
              new SharedStore(settings, this::engine, this::members),
              SharedStore::stop);
      engine = openEngine(settings, id, listener, sharedStore);
      RetryUpgradeCheck retries = new RetryUpgradeCheck(engine, settings.name(), settings.types());
      retries.enforce();

      RosterFile rosterFile = new RosterFile(directory);
      Roster storedRoster = RosterFile.read(directory.path());
      Roster initialRoster = initialRoster(settings, self, storedRoster);
      members =
          new Members(
              settings.cluster(),
              directory.identity().origin(),
              id,
              settings.peers(),
              initialRoster,
              this::channel,
              this::controlChannel);
      if (!initialRoster.equals(storedRoster)) {
        rosterFile.write(initialRoster);
      }
      members.overrideAddresses(Members.addresses(settings.addresses()));
      NodeAssembly.Options options = options(settings);
      replication = assembly.openReplication(storage, options, members, engine, onFailure);
      transport = replication.transport();
      transport.wallClock(environment.wallClock());
      driver = replication.driver();
      group = replication.group();
      configureEngine(settings, sharedStore);

      requestThreads =
          open(
              "request threads",
              new RequestThreads(
                  settings.name(), settings.maxConcurrentRequests() + maxWaits(settings)),
              RequestThreads::close);
      replication.failures().watch("a task of the workflow engine failed", runtime::failure);
      replication.failures().watch("the request timer failed", requestThreads::failure);
      registerHealthCheck("corrupt-state", stateStore::damage);
      AccessMonitor access = new AccessMonitor(members, accessFile);
      EngineMembership membership = new EngineMembership(engine);
      MemberChanges changes =
          new MemberChanges(membership, group, members, initialRoster, requestThreads::schedule);
      monitors = openMonitors(settings, environment, options);
      replica =
          new EngineReplica(
              engine,
              group,
              members,
              changes,
              directory.identity(),
              monitors.disk(),
              monitors.clock(),
              monitors.certificates(),
              access,
              transport,
              console,
              settings.labels(),
              requestThreads.workers());
      server = openRequestServer(settings, accessFile, sharedStore);
      MembershipRefresher refresher = watchMembership(settings, listener, membership, rosterFile);

      openPort(settings, access);
      engine.onRosterChanged(() -> refresher.learned(engine.roster()));
      monitors.clock().start();
      replication.host().start(driver);
      standbys = new StandbyMonitor(engine::standbys);
      startMonitors(settings, sharedStore, retries);
      refresher.start();
      replication.bootstrap().awaitIfAlone();
      complete = true;
    } catch (StorageException | TransportException | DriverException | IOException e) {
      throw new ConfigurationException("node " + settings.name() + ": " + e.getMessage(), e);
    } finally {
      if (!complete) {
        closeAll();
      }
    }
  }

  private WorkflowEngine openEngine(
      NodeSettings settings, long id, NodeListener listener, SharedStore sharedStore) {
    DataDirectory directory = storage.directory();
    WorkflowEngine opened =
        open(
            "engine",
            new WorkflowEngine(
                engineConfig(
                    settings,
                    sharedStore,
                    new Holder(id, directory.nextLife(System.currentTimeMillis()))),
                settings.types(),
                stateStore,
                runtime,
                listener),
            WorkflowEngine::close);
    settings.types().forEach(NodeComponents::preloadCodeIdentity);
    opened.clock().enableSkewCheck();
    logStore.onSync(opened.latencies()::logSynced);
    return opened;
  }

  /** Returns the newest roster that this node has, and refuses a standby that is a voter in it. */
  private Roster initialRoster(NodeSettings settings, NodeIdentity self, Roster storedRoster) {
    Roster newest =
        storedRoster.revision() > engine.roster().revision() ? storedRoster : engine.roster();
    Roster initialRoster = newest.revision() == 0 ? self.roster().get() : newest;
    if (engine.isStandby()
        && initialRoster
            .node(self.identity().nodeId())
            .filter(node -> node.standing() == Roster.Standing.VOTER)
            .isPresent()) {
      throw new ConfigurationException(
          "node "
              + settings.name()
              + " cannot be a standby, because it is a voter. Add a standby with `raftoral cluster add --learner`, and start it with join and a new directory");
    }
    return initialRoster;
  }

  /** Passes the settings to the engine, and connects it to its group and the transport. */
  private void configureEngine(NodeSettings settings, SharedStore sharedStore) {
    engine.peerChannel((node, request) ->
        members.request(node, request, timeoutMs(request, settings.electionTimeout())));
    engine.guardAgainstCrashes(new CrashFiles(storage.directory().path()), settings.safeMode());
    engine.setReplayCheck(settings.replayCheck());
    engine.setAvoidSlowNodes(settings.avoidSlowNodes());
    engine.setExporters(settings.exporters());
    engine.setOrigin(members.origin());
    engine.sharedSettings().setLocal(settings);
    engine.bind(group);
    registerHealthCheck("payload-store", sharedStore::healthProblem);
    engine.ownership().observeConnections(new TransportConnections(transport));
  }

  private Monitors openMonitors(
      NodeSettings settings, NodeEnvironment environment, NodeAssembly.Options options)
      throws IOException {
    return new Monitors(
        open("disk watch", diskSpaceMonitor(settings, environment), DiskSpaceMonitor::close),
        open(
            "clock watch",
            new ClockSkewMonitor(runtime, members, group, engine, transport),
            ClockSkewMonitor::close),
        open(
            "certificate watch",
            new CertificateMonitor(runtime, settings.name(), options.security()),
            CertificateMonitor::close),
        open(
            "pause watch",
            new PauseMonitor(settings.name(), settings.electionTimeout(), engine.latencies()),
            PauseMonitor::close),
        open(
            "user code watch",
            new UserCodeMonitor(runtime, engine, group, members, requestThreads),
            UserCodeMonitor::close));
  }

  private DiskSpaceMonitor diskSpaceMonitor(NodeSettings settings, NodeEnvironment environment)
      throws IOException {
    DataDirectory directory = storage.directory();
    NodeEnvironment.DiskSpace override = environment.space();
    return new DiskSpaceMonitor(
        directory,
        override == null ? NodeEnvironment.DiskSpace.of(directory) : override,
        stateStore,
        members,
        group,
        engine,
        transport,
        settings.retention() == null && settings.retentionRules().isEmpty());
  }

  private RequestServer openRequestServer(
      NodeSettings settings, @Nullable AccessFile accessFile, SharedStore sharedStore) {
    RequestServer opened =
        new RequestServer(
            replica,
            members,
            new NodeAccess(
                members,
                accessFile,
                accessFile == null
                    ? NodeAudit.bestEffort(settings.name())
                    : NodeAudit.mandatory(settings.name())),
            requestThreads,
            settings.maxConcurrentRequests(),
            maxWaits(settings),
            engine.latencies());
    // A runtime image without an exporter may lack the module java.sql.
    boolean hasDatabase =
        settings.exporters().values().stream().anyMatch(each -> each instanceof JdbcExporter);
    opened.bind(
        new StoreRequests(engine, members, sharedStore, requestThreads),
        hasDatabase
            ? open(
                "export reads",
                new ExportReads(settings, engine::clusterId, requestThreads),
                ExportReads::close)
            : null);
    return opened;
  }

  private static int maxWaits(NodeSettings settings) {
    return settings.maxConcurrentRequests() * WAITS_PER_REQUEST;
  }

  /**
   * Creates the parts that notice membership changes and other clusters. It starts none of them.
   */
  private MembershipRefresher watchMembership(
      NodeSettings settings,
      NodeListener listener,
      EngineMembership membership,
      RosterFile rosterFile) {
    MembershipRequests requests =
        new MembershipRequests(
            settings, listener, members, transport, server, requestThreads, rosterFile);
    MembershipRefresher refresher =
        new MembershipRefresher(members, membership, requestThreads::schedule, requests);
    ClusterLocator locator =
        new ClusterLocator(
            storage.directory().identity(),
            members,
            membership,
            refresher,
            group,
            requestThreads::schedule,
            requests);
    replication.bootstrap().reportTo(locator);
    registerHealthCheck("second-cluster", locator::healthProblem);
    return refresher;
  }

  /** Starts to accept requests and connections from other nodes. */
  private void openPort(NodeSettings settings, AccessMonitor access) {
    transport.start(driver, server);
    access.start(requestThreads);
    server.relayPendingReads();
    if (settings.owners().equals(Owners.EVERY_NODE)) {
      transport.connectAhead();
    }
    members.listensOn(transport.localAddress().getPort());
    replication.bootstrap().listening(requestThreads::schedule);
  }

  /** Starts the periodic checks, which need the running driver. */
  private void startMonitors(
      NodeSettings settings, SharedStore sharedStore, RetryUpgradeCheck retries) {
    monitors.disk().start();
    monitors.certificates().start();
    monitors.pauses().start();
    monitors.userCode().start();
    engine.startProbes();
    sharedStore.start();
    new NodeReporter(members.self(), engine, group, server, requestThreads, retries)
        .start(!settings.join().isEmpty() || !storage.directory().identity().isInitialMember());
    new RejoinLogger(members, group, requestThreads).scheduleCheck();
    TransferMonitor transfers = new TransferMonitor(group, members, requestThreads::schedule);
    registerHealthCheck("snapshot-transfer", transfers::healthProblem);
    transfers.start();
    registerHealthCheck("standby-lag", standbys::healthProblem);
    standbys.poll(group, requestThreads::schedule);
  }

  private void registerHealthCheck(String name, Supplier<@Nullable String> problem) {
    engine.healthChecks().register(name, NodeProblem.Severity.DEGRADED, problem);
  }

  /** Collects the metrics of all layers. */
  Measurements measurements(NodeSettings settings, Status raft) {
    return new Measurements(
        settings.cluster(),
        settings.name(),
        raft,
        driver.stats(),
        group.transfers(),
        logStore.stats(),
        logStore.sizeBytes(),
        stateStore.sizeBytes(),
        transport.stats(),
        engine.status(),
        engine.leadership().leaderChanges(),
        engine.snapshotsInstalled(),
        engine.commandMicros(),
        server.refusedStarts(),
        monitors.disk().condition(),
        monitors.clock().skewSeconds(),
        monitors.clock().workflowTimeAheadSeconds(),
        monitors.certificates().remainingSeconds(),
        engine.views().queues().stream()
            .collect(Collectors.toMap(QueueDescription::name, queue -> queue)),
        engine.requests().tasks().status(),
        engine.requests().tasks().expiredLeases(),
        engine.failingSteps(),
        replica.warnings().size(),
        engine.exportStats(),
        engine.healthChecks().results(),
        engine.replayGate().status(),
        standbys.lagSeconds(),
        engine.ownership().slowNodes().ownImpairment());
  }

  /** Returns the port that was actually bound. */
  int port() {
    return transport.localAddress().getPort();
  }

  /** Closes all components in order, handing off work and flushing pending writes. */
  void closeAll() {
    assembly.close();
  }

  /** Stops everything as if the process had been killed. */
  void killAll() {
    assembly.kill(storage, replication, this::killEngine);
  }

  private void killEngine() {
    NodeAssembly.safely("kill", "disk watch", monitors.disk()::close);
    NodeAssembly.safely("kill", "clock watch", monitors.clock()::close);
    NodeAssembly.safely("kill", "certificate watch", monitors.certificates()::close);
    NodeAssembly.safely("kill", "pause watch", monitors.pauses()::close);
    NodeAssembly.safely("kill", "user code watch", monitors.userCode()::close);
    NodeAssembly.safely("kill", "engine", engine::kill);
    NodeAssembly.safely("kill", "state store", stateStore::abandon);
    NodeAssembly.safely("kill", "runtime", runtime::close);
    NodeAssembly.safely("kill", "request threads", requestThreads::close);
  }

  private <T> T open(String what, T part, Consumer<T> close) {
    return assembly.open(what, part, close);
  }

  private RequestChannel channel(long node) {
    RequestChannel channel = NodeAssembly.requestChannel(transport, node);
    // The fast path avoids the map's locks, which workflow threads would share with the timer that
    // renews the owner lease.
    WatchedChannel cachedChannel = channels.get(node);
    return cachedChannel != null && cachedChannel.watches(channel)
        ? cachedChannel
        : channels.compute(
            node,
            (_, before) ->
                before != null && before.watches(channel) ? before : new WatchedChannel(channel));
  }

  /**
   * Returns the timeout of an owner's request. A late response to a lease renewal ({@code
   * AskPermit}) still extends the grace period of running side effects, so it is awaited for that
   * whole period. So is a probe, which has to measure slow links.
   */
  private static long timeoutMs(Request.OfOwner request, Duration electionTimeout) {
    return request instanceof Request.AskPermit || request instanceof Request.Probe
        ? new LeaseTimes(electionTimeout.toMillis()).graceMs()
        : electionTimeout.toMillis() / 2;
  }

  private WorkflowEngine engine() {
    return engine;
  }

  private Members members() {
    return members;
  }

  private RequestChannel controlChannel(long node) {
    return NodeAssembly.controlChannel(transport, node);
  }

  /**
   * Reads the fingerprint and release of the code now, because a deployment may replace its files
   * while this process runs.
   */
  private static void preloadCodeIdentity(WorkflowType<?, ?> type) {
    var _ = CodeFingerprint.of(type.code());
    var _ = CodeRelease.of(type.code());
  }

  private static EngineConfig engineConfig(NodeSettings settings, ValueRelay relay, Holder self) {
    return EngineConfig.of(settings.cluster(), settings.name(), GROUP)
        .withShadowLagMs(SHADOW_LAG_MS)
        .withSharing(
            new EngineConfig.Sharing(
                settings.owners().equals(Owners.EVERY_NODE),
                self,
                settings.electionTimeout().toMillis(),
                settings.labels()))
        .withLimits(settings.limits())
        .withInterceptors(settings.interceptors())
        .withEnvelopes(
            Envelopes.of(settings.valueCodec()).withStore(settings.payloadStore()).withRelay(relay))
        .withRetention(
            new RetentionPolicy(
                settings.retention() == null
                    ? EngineConfig.KEEP_FOREVER
                    : settings.retention().toMillis(),
                settings.retentionRules()));
  }

  private static NodeAssembly.Options options(NodeSettings settings) {
    return new NodeAssembly.Options(
        new NetworkAddress(settings.listen().host(), settings.listen().port()),
        Certificates.security(settings.tls(), settings.insecure()),
        TransportLimits.defaults().withMaxClients(settings.maxClients()),
        settings.electionTimeout(),
        settings.logBytes(),
        settings.snapshotTransferBytesPerSecond(),
        bootstrap(settings));
  }

  private static BootstrapGuard.Settings bootstrap(NodeSettings settings) {
    if (!settings.join().isEmpty()) {
      return BootstrapGuard.Settings.JOINING;
    }
    // No member of an existing cluster can be dialing a port that has just been chosen.
    return BootstrapGuard.Settings.of(
        settings.bootstrap(),
        settings.listen().port() == 0 ? Duration.ZERO : settings.bootstrapWait());
  }

  private @Nullable AccessFile openAccessFile(NodeSettings settings) {
    if (settings.accessFile() == null) {
      return null;
    }
    AccessFile file =
        open("access file", AccessFile.read(settings.accessFile()), AccessFile::close);
    file.watch();
    return file;
  }
}

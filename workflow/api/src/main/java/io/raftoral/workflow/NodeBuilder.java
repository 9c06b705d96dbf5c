package io.raftoral.workflow;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import io.raftoral.workflow.internal.spi.HostPort;
import io.raftoral.workflow.internal.spi.Names;
import io.raftoral.workflow.internal.spi.NodeProvider;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.internal.spi.Providers;
import io.raftoral.workflow.lint.LintPolicy;
import java.lang.reflect.Constructor;
import java.lang.reflect.Parameter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Configures and starts a node; see {@link Raftoral#node}. This class is not thread-safe.
 *
 * <p>Each method rejects a malformed setting immediately. {@link #start()} checks that the settings
 * are consistent with each other and usable on this host.
 */
public final class NodeBuilder {
  private static final Duration MAX_RETENTION = Duration.ofDays(365_000);

  private static final String SOLE_NAME = "n1";

  /** The first port that the CLI tries. */
  private static final int SOLE_PORT = 7101;

  private final String name;
  private final boolean isNamed;
  private @Nullable String restoreId;
  private final List<WorkflowType<?, ?>> types = new ArrayList<>();
  private String cluster = "raftoral";
  private boolean isClusterNamed;
  private @Nullable HostPort listen;
  private @Nullable HostPort advertise;
  private @Nullable SortedMap<String, HostPort> peers;
  private List<HostPort> join = List.of();
  private SortedMap<String, HostPort> addressOverrides = new TreeMap<>();
  private BootstrapPolicy bootstrap = BootstrapPolicy.ALL;
  private @Nullable Duration bootstrapWait;
  private @Nullable Path dataDir;
  private @Nullable TlsSource tls;
  private @Nullable Path accessFile;
  private boolean insecure;
  private boolean safeMode;
  private boolean avoidSlowNodes = true;
  private ReplayCheck replayCheck = ReplayCheck.ENFORCE;
  private boolean weaving = true;
  private LintPolicy lint = LintPolicy.DEFAULT;
  private Duration electionTimeout = Duration.ofSeconds(1);
  private Duration clientTimeout = ClientOptions.DEFAULT_TIMEOUT;
  private RunLimits limits = RunLimits.DEFAULT;
  private int maxConcurrentRequests = 4096;
  private int maxClients = 5_000;
  private long logBytes = 64 << 20;
  private long snapshotTransferBytesPerSecond = 64 << 20;
  private @Nullable LogStoreType logStore;
  private @Nullable Duration retention;
  private final List<NodeSettings.RetentionRule> retentionRules = new ArrayList<>();
  private final Map<String, HistoryExporter> exporters = new TreeMap<>();
  private Owners owners = Owners.LEADER;
  private final Set<String> labels = new TreeSet<>();
  private NodeListener listener = NodeListener.NONE;
  private final List<WorkflowInterceptor> interceptors = new ArrayList<>();
  private final List<ClientInterceptor> clientInterceptors = new ArrayList<>();
  private @Nullable Function<Parameter, Object> dependencies;
  private @Nullable ConsoleOptions console;
  private volatile @Nullable ValueCodec valueCodec;
  private @Nullable PayloadStore payloadStore;
  private volatile @Nullable RaftoralNode startedNode;

  NodeBuilder(@Nullable String name) {
    isNamed = name != null;
    this.name = name == null ? SOLE_NAME : Names.check("node", name);
  }

  /**
   * Sets the listen address as {@code host:port}, with IPv6 addresses in brackets. {@code 0.0.0.0}
   * or {@code [::]} listens on all interfaces. Port 0 picks a free port and is allowed only in a
   * single-node cluster.
   *
   * @throws ConfigurationException if the address is malformed
   */
  public NodeBuilder listen(String address) {
    listen = HostPort.parse("listen", address);
    return this;
  }

  /**
   * Sets the address at which other nodes and clients reach this node. It defaults to this node's
   * entry in {@link #peers(String)} and must match that entry.
   *
   * @throws ConfigurationException if the address is malformed
   */
  public NodeBuilder advertise(String address) {
    advertise = HostPort.parse("advertise", address);
    return this;
  }

  /**
   * Sets the cluster's initial members, including this node, as {@code n1=host:port,n2=host:port}.
   * Each address is the one at which this node reaches that member. Semicolons, spaces and line
   * breaks are also accepted as separators. Every node must list the same names. A named node needs
   * them unless it {@linkplain #join joins} an existing cluster. After a membership change, a node
   * that has its data also accepts the names of the current members.
   *
   * @throws ConfigurationException if the list is malformed or names a node twice
   */
  public NodeBuilder peers(String peers) {
    SortedMap<String, HostPort> parsed = new TreeMap<>();
    for (String peer : items("peers", peers)) {
      int equals = peer.indexOf('=');
      if (equals < 0) {
        throw new ConfigurationException(
            "peers: \""
                + peer
                + "\" is not name=host:port. Write n1=host:port,n2=host:port,… with all nodes");
      }
      addPeer(parsed, peer.substring(0, equals).strip(), peer.substring(equals + 1));
    }
    this.peers = parsed;
    return this;
  }

  private static List<String> items(String what, String list) {
    List<String> items = Texts.items(list);
    if (items.contains("")) {
      throw new ConfigurationException(
          what
              + ": \""
              + list
              + "\" has an empty entry: write name=host:port for each node. Is a variable unset?");
    }
    return items;
  }

  /**
   * Sets the cluster's initial members as a map from name to address; see {@link #peers(String)}.
   */
  public NodeBuilder peers(Map<String, String> peers) {
    SortedMap<String, HostPort> parsed = new TreeMap<>();
    peers.forEach((peer, address) -> addPeer(parsed, peer, address));
    this.peers = parsed;
    return this;
  }

  /**
   * Joins an existing cluster to which this node was added with {@link RaftoralClient#addNode}. Use
   * this instead of {@link #peers(String)}. The node becomes a voter once it has caught up, unless
   * it was added as a learner.
   *
   * @param addresses the {@code host:port} addresses of cluster nodes, at least one of which must
   *     be reachable; name prefixes, as in {@code n1=host:port}, are allowed
   * @throws ConfigurationException if an address is malformed
   */
  public NodeBuilder join(String addresses) {
    List<HostPort> parsed = new ArrayList<>();
    for (String address : items("join", addresses)) {
      parsed.add(HostPort.parse("join", address.substring(address.indexOf('=') + 1).strip()));
    }
    join = parsed;
    return this;
  }

  /**
   * Overrides the addresses of any members locally, as {@code n4=host:port,n5=host:port}. This
   * reconnects a cluster whose members have moved, and needs no quorum. An empty string sets no
   * overrides.
   */
  public NodeBuilder addresses(String members) {
    SortedMap<String, HostPort> parsed = new TreeMap<>();
    for (String member : members.isBlank() ? List.<String>of() : items("addresses", members)) {
      int equals = member.indexOf('=');
      if (equals < 0) {
        throw new ConfigurationException("addresses: \"" + member + "\" is not name=host:port");
      }
      HostPort address = HostPort.parse("addresses", member.substring(equals + 1));
      if (address.port() == 0
          || parsed.containsValue(address)
          || parsed.put(Names.check("node", member.substring(0, equals).strip()), address)
              != null) {
        throw new ConfigurationException(
            "addresses: \"" + member + "\" has port 0, or repeats a name or an address");
      }
    }
    addressOverrides = parsed;
    return this;
  }

  /**
   * Sets when this node may help to create a new cluster if its directory is empty. The default is
   * {@link BootstrapPolicy#ALL}. A node that uses {@link #join} never does.
   */
  public NodeBuilder bootstrap(BootstrapPolicy policy) {
    bootstrap = Objects.requireNonNull(policy, "policy");
    return this;
  }

  /**
   * Sets how long an initial member with an empty directory listens for an existing cluster before
   * it helps to create one: zero to one hour. The default is 2 s, or the system property {@code
   * io.raftoral.bootstrapWaitMs}. A sole initial member waits in {@link #start}. Shorten it only in
   * tests. For a node without a name, address or peers, the default is zero.
   */
  public NodeBuilder bootstrapWait(Duration wait) {
    bootstrapWait = Objects.requireNonNull(wait, "wait");
    return this;
  }

  /** Sets the directory for this node's log and state, which is created if missing. Required. */
  public NodeBuilder dataDir(Path directory) {
    dataDir = directory;
    return this;
  }

  /** Sets the cluster name, which must be the same on every node. Default: {@code raftoral}. */
  public NodeBuilder cluster(String name) {
    cluster = Names.check("cluster", name);
    isClusterNamed = true;
    return this;
  }

  /**
   * Enables mutual TLS for all connections, using {@code ca.pem}, {@code NAME.pem} and {@code
   * NAME.key} in a directory. NAME is the node's name. The files are checked for changes once per
   * second, and new connections use the updated certificates.
   */
  public NodeBuilder tls(Path directory) {
    return tls(Tls.in(directory, name));
  }

  /**
   * Enables mutual TLS for all connections, using certificates from a key store, an {@code
   * SSLContext} or files.
   */
  public NodeBuilder tls(TlsSource source) {
    tls = source;
    return this;
  }

  /**
   * Allows unencrypted connections to other hosts. Not needed on loopback or with {@link
   * #tls(Path)}.
   */
  public NodeBuilder insecure() {
    return insecure(true);
  }

  /** Allows or forbids unencrypted connections to other hosts. */
  public NodeBuilder insecure(boolean allowed) {
    insecure = allowed;
    return this;
  }

  /**
   * Starts the node without executing workflow code, side effects or queries, so that an operator
   * can inspect and terminate runs that kill the process. The node still votes, replicates and
   * serves requests. It hands its runs to nodes that are not in safe mode, and its {@linkplain
   * RaftoralNode#health() health} reports the problem {@code safe-mode}. Off by default.
   */
  public NodeBuilder safeMode(boolean enabled) {
    safeMode = enabled;
    return this;
  }

  /**
   * Moves work away from a node that is much slower than its peers, or whose side effects fail
   * while theirs succeed. The cluster then sets at most one node aside until it recovers, which may
   * transfer leadership, and normally retries a failed side effect on another node. A node that
   * cannot serve its callers reports the {@linkplain RaftoralNode#health() health} problem {@code
   * not-serving}.
   *
   * <p>On by default. While any member has it off, as release 0.10.0 does by default, slow nodes
   * are only reported.
   *
   * <p>A failed side effect's retry stays on its node if:
   *
   * <ul>
   *   <li>The effect's latest attempt has also failed on every other available node.
   *   <li>It is the second attempt, and the effect has succeeded on this node in the meantime, or
   *       is beyond the 128 effect names that a node tracks.
   *   <li>Another effect is running in the workflow's slot. This is common with parallel branches,
   *       thousands of concurrent effects, and types with {@code runsOn}, which have only 16 slots.
   *   <li>The move takes longer than the backoff plus one second, for example because the node
   *       stalls.
   * </ul>
   *
   * <p>After an operator's {@code retryStep}, a failed run first leaves the node on which its step
   * failed, unless the step has since succeeded there. A run that was waiting moves if it fails
   * again.
   */
  public NodeBuilder avoidSlowNodes(boolean enabled) {
    avoidSlowNodes = enabled;
    return this;
  }

  /**
   * Makes this node a standby for disaster recovery, usually in another region. It replicates the
   * state asynchronously and serves {@linkplain RaftoralClient#backup stale backups}, but never
   * votes or executes workflow code, and deployments do not wait for it. First {@linkplain
   * RaftoralClient#addNode(String, String, boolean) add it as a learner}, and start it with {@link
   * #join}. Off by default.
   */
  public NodeBuilder standby(boolean enabled) {
    if (enabled) {
      labels.add(NodeSettings.STANDBY_LABEL);
    } else {
      labels.remove(NodeSettings.STANDBY_LABEL);
    }
    return this;
  }

  /**
   * Sets how the node checks its workflow code when it starts. Unless the check is off, it replays
   * the open runs, including sleeping ones, without side effects, and reports the result in {@link
   * NodeStatus#build()}. Default: {@link ReplayCheck#ENFORCE}.
   */
  public NodeBuilder replayCheck(ReplayCheck check) {
    replayCheck = Objects.requireNonNull(check, "check");
    return this;
  }

  /**
   * Sets how long followers wait without contact from the leader before one starts an election. The
   * leader sends ten heartbeats per timeout. A failed leader is replaced after slightly more than
   * one timeout, or up to two if an election fails. Use the same value on every node, from 100 ms
   * to 60 s. Default: 1 s.
   */
  public NodeBuilder electionTimeout(Duration timeout) {
    electionTimeout = timeout;
    return this;
  }

  /** Sets the default request timeout of {@link RaftoralNode#client()}. Default: 30 s. */
  public NodeBuilder clientTimeout(Duration timeout) {
    clientTimeout = timeout;
    return this;
  }

  /**
   * Sets the maximum JSON size of an input, value or result, in bytes; 1 KiB to 2 MiB. Default: 1
   * MiB.
   */
  public NodeBuilder maxPayloadBytes(int bytes) {
    limits = limits.withMaxPayloadBytes(bytes);
    return this;
  }

  /**
   * Sets the maximum number of open runs, including suspended ones. Further starts are refused with
   * {@link RefusedException.Code#OVERLOADED}, except for children of running workflows. Use the
   * same value on every node. Default: 1,000,000.
   */
  public NodeBuilder maxOpenRuns(int runs) {
    limits = limits.withMaxOpenRuns(runs);
    return this;
  }

  /**
   * Sets the heap budget for this node's runs, in bytes; at least 1 MiB. Above it the node evicts
   * shadows, then evicts runs that are waiting and replays them when they can continue, and finally
   * rejects starts with {@link RefusedException.Code#OVERLOADED}. Sizes are estimated from the JSON
   * of inputs, results, signals and variables. Use the same value on every node. Default: a quarter
   * of the maximum heap.
   */
  public NodeBuilder maxRunMemoryBytes(long bytes) {
    limits = limits.withMaxRunMemoryBytes(bytes);
    return this;
  }

  /**
   * Sets the heap budget of the search index; at least 1 MiB. Above it the index omits the runs
   * that finished first, and search results say so ({@link RunMatches.IndexState}). Default: an
   * eighth of the maximum heap.
   */
  public NodeBuilder maxIndexBytes(long bytes) {
    limits = limits.withMaxIndexBytes(bytes);
    return this;
  }

  /**
   * Sets the maximum number of starts in flight on this node; 1 to 1,000,000. The same number of
   * signals, updates and cancellations may be in flight. Further requests are refused with {@link
   * RefusedException.Code#OVERLOADED}. Default: 10,000.
   */
  public NodeBuilder maxOutstandingStarts(int starts) {
    limits = limits.withMaxOutstandingStarts(starts);
    return this;
  }

  /**
   * Sets the maximum number of durable operations per run, across all its branches; 100 to
   * 1,000,000. Further operations throw {@link LimitExceededException}, but saga compensations may
   * use the same number again. Replay processes the whole journal, so a run that never ends should
   * {@linkplain WorkflowContext#continueAsNew continue as new}. Use the same value on every node.
   * Default: 50,000.
   */
  public NodeBuilder maxJournal(int positions) {
    limits = limits.withMaxJournal(positions);
    return this;
  }

  /**
   * Sets the maximum number of requests that this node processes concurrently; 1 to 1,000,000. 32
   * times as many may be waiting for results. Further requests are refused with {@link
   * RefusedException.Code#OVERLOADED}. Default: 4096.
   */
  public NodeBuilder maxConcurrentRequests(int requests) {
    maxConcurrentRequests = requests;
    return this;
  }

  /**
   * Sets the maximum number of clients connected to this node; 1 to 1,000,000. Further clients are
   * refused and try another node. Most processes have one client, and all clients may connect to
   * the leader. Default: 5000.
   */
  public NodeBuilder maxClients(int clients) {
    maxClients = clients;
    return this;
  }

  /**
   * Sets how many bytes the log grows by before the state is persisted and the log is compacted.
   * The same amount is retained for slightly lagging followers; followers further behind receive a
   * snapshot. At least 1 MiB. Default: 64 MiB.
   */
  public NodeBuilder logBytes(long bytes) {
    logBytes = bytes;
    return this;
  }

  /**
   * Limits the rate at which this node sends snapshots while it leads, shared by all receiving
   * followers: at least 1 MiB per second, 64 MiB by default. A higher rate replaces a member
   * sooner, and leaves less disk and network bandwidth for requests.
   */
  public NodeBuilder snapshotTransferBytesPerSecond(long bytes) {
    snapshotTransferBytesPerSecond = bytes;
    return this;
  }

  /**
   * Sets the storage format of this node's log. An existing log in the other format is migrated at
   * startup. The nodes of a cluster may use different formats. By default, an existing data
   * directory keeps its format, and a new one uses {@link LogStoreType#ROCKSDB}.
   */
  public NodeBuilder logStore(LogStoreType type) {
    logStore = type;
    return this;
  }

  /**
   * Sets which nodes own and execute workflows. {@link Owners#EVERY_NODE} is in effect only while
   * all members are configured with it. Open workflows continue when the policy changes. Default:
   * {@link Owners#LEADER}.
   */
  public NodeBuilder owners(Owners policy) {
    owners = policy;
    return this;
  }

  /**
   * Adds labels that describe this node's capabilities, such as {@code gpu}. Workflow types that
   * {@linkplain WorkflowType#withRunsOn require a label} are executed only on nodes that have it.
   * Repeated calls accumulate labels.
   */
  public NodeBuilder label(String... names) {
    for (String each : names) {
      labels.add(Names.check("label", each));
    }
    return this;
  }

  /**
   * Sets how long finished runs are kept; at least one second. After that the workflow ID can be
   * reused, and a repeated start begins another run. Use the same retention settings on every node:
   * the leader's apply. Default: forever.
   *
   * <p>If the nodes' settings differ, the longest period among the reachable voters applies. A
   * voter without a period does not count, but deletes nothing while it leads.
   *
   * <p>An idle cluster deletes up to 25,000 runs per second, and more under load. Parents,
   * children, and runs with signals, updates or over 128 journal positions must be read first,
   * which limits the rate to 3,200.
   */
  public NodeBuilder retention(Duration time) {
    retention = checkRetention(time);
    return this;
  }

  /**
   * Sets how long runs with this final status are kept, unless a rule names their workflow type.
   */
  public NodeBuilder retention(RunStatus status, Duration time) {
    return addRetentionRule(null, Objects.requireNonNull(status, "status"), time);
  }

  /**
   * Sets how long finished runs of this workflow type are kept, unless a rule names both their type
   * and their status.
   */
  public NodeBuilder retention(String type, Duration time) {
    return addRetentionRule(Objects.requireNonNull(type, "type"), null, time);
  }

  /** Sets how long runs of this workflow type with this final status are kept. */
  public NodeBuilder retention(String type, RunStatus status, Duration time) {
    return addRetentionRule(
        Objects.requireNonNull(type, "type"), Objects.requireNonNull(status, "status"), time);
  }

  private NodeBuilder addRetentionRule(
      @Nullable String type, @Nullable RunStatus status, Duration time) {
    if (status != null && !status.ended()) {
      throw new ConfigurationException(
          "retention applies to finished runs, not to status "
              + status
              + "; use a run timeout to end open runs");
    }
    retentionRules.add(new NodeSettings.RetentionRule(type, status, checkRetention(time)));
    return this;
  }

  private static Duration checkRetention(Duration time) {
    if (time.compareTo(Duration.ofSeconds(1)) < 0) {
      throw new ConfigurationException("retention must be at least one second, but is " + time);
    }
    // ChronoUnit.FOREVER does not fit in milliseconds.
    return time.compareTo(MAX_RETENTION) > 0 ? MAX_RETENTION : time;
  }

  /**
   * Adds an exporter, which receives every finished run, starting with those that have not expired
   * yet. Configure it on every node. No run is deleted before it is exported, even if the exporter
   * is later removed from the configuration: {@linkplain RaftoralClient#detachExporter detach} it
   * to release the runs.
   *
   * @param name identifies the exporter's progress in the cluster; use a new name for a new
   *     destination
   */
  public NodeBuilder exporter(String name, HistoryExporter exporter) {
    if (exporters.putIfAbsent(
            Names.check("exporter", name), Objects.requireNonNull(exporter, "exporter"))
        != null) {
      throw new ConfigurationException(
          "exporter " + name + " is added twice; give each its own name");
    }
    return this;
  }

  /**
   * Registers a workflow type. Register the same types on every node, unless {@link
   * WorkflowType#withRunsOn} restricts a type to some nodes.
   */
  public NodeBuilder register(WorkflowType<?, ?> type) {
    Providers.annotated().checkValues(type, lint);
    types.add(type);
    return this;
  }

  /**
   * Registers a class annotated with {@link io.raftoral.workflow.annotation.DistributedWorkflow},
   * and weaves it (rewrites its bytecode) unless it was woven at build time.
   *
   * @param dependencies the constructor arguments, typically services that its side effects call;
   *     they are shared by all runs
   * @throws ConfigurationException if the class is not a valid workflow; the message lists every
   *     problem
   */
  public NodeBuilder register(Class<?> workflow, Object... dependencies) {
    Object[] arguments = dependencies.length == 0 ? resolveDependencies(workflow) : dependencies;
    return register(Providers.annotated().type(workflow, weaving, lint, arguments));
  }

  private Object[] resolveDependencies(Class<?> workflow) {
    Function<Parameter, Object> resolver = dependencies;
    Constructor<?>[] constructors = workflow.getDeclaredConstructors();
    return resolver == null || constructors.length != 1
        ? new Object[0]
        : Arrays.stream(constructors[0].getParameters()).map(resolver).toArray();
  }

  /**
   * Sets a resolver for the constructor arguments of workflow classes that are registered without
   * explicit dependencies. Example: {@code parameter -> injector.getInstance(parameter.getType())}.
   * Call this before {@link #register(Class, Object...)}. A class with several constructors must be
   * registered with explicit dependencies.
   */
  public NodeBuilder dependencies(Function<Parameter, Object> resolver) {
    dependencies = resolver;
    return this;
  }

  /** Adds an interceptor for workflow code and side effects. The first one added is outermost. */
  public NodeBuilder interceptor(WorkflowInterceptor interceptor) {
    interceptors.add(interceptor);
    return this;
  }

  /**
   * Sets a codec, such as {@link AesGcm}, that encrypts values before they are stored or sent. All
   * nodes and clients of the cluster need the same codec. By default, values are stored
   * unencrypted.
   */
  public NodeBuilder valueCodec(ValueCodec codec) {
    valueCodec = codec;
    return this;
  }

  /**
   * Keeps large values in an object store instead of the log. The store's size limit then replaces
   * {@link #maxPayloadBytes}, except for progress reports and the inputs of schedules. All nodes
   * need the same store. By default, there is none.
   */
  public NodeBuilder payloadStore(PayloadStore store) {
    payloadStore = store;
    return this;
  }

  /**
   * Adds an interceptor for calls made through {@link RaftoralNode#client()} and {@link #client()}.
   * The first one added is outermost.
   */
  public NodeBuilder clientInterceptor(ClientInterceptor interceptor) {
    clientInterceptors.add(interceptor);
    return this;
  }

  /**
   * Returns a client for the node that {@link #start()} will start, so that it can be passed to
   * workflow dependencies in advance. Its methods throw {@link NodeStoppedException} before the
   * node starts and after it closes. It uses the timeout and interceptors configured at the time of
   * this call. The value codec may be set later.
   */
  public RaftoralClient client() {
    return valueCodec != null
        ? client(valueCodec)
        : Providers.clients().withCodec(client(null), () -> valueCodec);
  }

  private RaftoralClient client(@Nullable ValueCodec codec) {
    RaftoralClient client =
        Providers.clients()
            .of(
                () -> {
                  RaftoralNode node = startedNode;
                  if (node == null) {
                    throw new NodeStoppedException("node " + name + " has not started yet");
                  }
                  return node;
                },
                clientTimeout,
                clientInterceptors,
                codec);
    return payloadStore == null
        ? client
        : Providers.clients().withPayloadStore(client, payloadStore);
  }

  /**
   * Sets how {@link #register(Class, Object...)} handles nondeterministic code. Call this before
   * registering. Default: {@link LintPolicy#DEFAULT}, which rejects some findings and logs the
   * rest.
   */
  public NodeBuilder lint(LintPolicy policy) {
    lint = policy;
    return this;
  }

  /**
   * Sets whether {@link #register(Class, Object...)} weaves classes that were not woven at build
   * time. Call this before registering. If false, such classes are rejected, which enforces
   * build-time weaving. Default: true.
   */
  public NodeBuilder weaveAtRegistration(boolean weave) {
    weaving = weave;
    return this;
  }

  /**
   * Starts the web console and its HTTP API together with the node, accessible only from this host.
   * Requires the {@code raftoral-console} artifact.
   *
   * @param address a loopback {@code host:port}
   */
  public NodeBuilder console(String address) {
    return console(ConsoleOptions.on(address));
  }

  /**
   * Starts the web console together with the node, using the given options; see {@link
   * #console(String)}.
   */
  public NodeBuilder console(ConsoleOptions options) {
    console = options;
    return this;
  }

  /**
   * Enforces roles on the node port and the console. Each line of the file grants roles, such as
   * {@code operator certificate mia}; all other clients are denied. Changes apply without a
   * restart. Give every member the same file. Requires TLS. See {@code docs/security.md}.
   *
   * <p>Without a file, every client certificate has full access. The node's own {@link #client()}
   * always has full access.
   */
  public NodeBuilder accessFile(Path file) {
    accessFile = Objects.requireNonNull(file, "file");
    return this;
  }

  /** Sets a listener for events on this node, for monitoring displays and tests. */
  public NodeBuilder listener(NodeListener listener) {
    this.listener = listener;
    return this;
  }

  /**
   * Starts the node and returns once it is listening. The cluster elects a leader once a majority
   * of nodes has started.
   *
   * @throws ConfigurationException if a setting is missing or invalid, a port is in use, or the
   *     data directory is locked or belongs to another node or cluster; no resources are left open
   */
  public RaftoralNode start() {
    requireSettings();
    HostPort address = listen != null ? listen : soleAddress();
    SortedMap<String, HostPort> members =
        peers != null ? peers : new TreeMap<>(isAlone() ? Map.of(name, address) : Map.of());
    HostPort ownPeerAddress = addressOverrides.getOrDefault(name, members.get(name));
    if (advertise != null && ownPeerAddress != null && !advertise.equals(ownPeerAddress)) {
      throw new ConfigurationException(
          "advertise: "
              + advertise
              + " is not the address that peers gives for "
              + name
              + ", "
              + ownPeerAddress
              + ": remove advertise, or make the two addresses equal");
    }
    HostPort advertisedAddress =
        advertise != null ? advertise : ownPeerAddress != null ? ownPeerAddress : address;
    RaftoralNode node =
        start(
            new NodeSettings(
                cluster,
                name,
                address,
                advertisedAddress,
                members,
                join,
                required(dataDir, "dataDir", "a directory for the node's log and state"),
                tls,
                accessFile,
                insecure,
                electionTimeout,
                clientTimeout,
                limits,
                maxConcurrentRequests,
                maxClients,
                logBytes,
                snapshotTransferBytesPerSecond,
                logStore,
                retention,
                retentionRules,
                exporters,
                owners,
                labels,
                types,
                listener,
                interceptors,
                clientInterceptors,
                valueCodec,
                payloadStore,
                safeMode,
                avoidSlowNodes,
                replayCheck,
                bootstrap,
                // A cluster that has grown needs named nodes, so this one cannot be a lost member.
                bootstrapWait == null && isAlone() ? Duration.ZERO : bootstrapWait,
                addressOverrides));
    startedNode = node;
    if (isAlone()) {
      Providers.clients()
          .logger(NodeBuilder.class)
          .info(
              "No peers are set, so this node is a cluster of one, {} at {}. To replicate it, see \"Growing from one node\" in docs/failover.md",
              name,
              node.address());
    }
    return node;
  }

  private boolean isAlone() {
    return !isNamed && listen == null && advertise == null && peers == null && join.isEmpty();
  }

  private void requireSettings() {
    List<String> missing = new ArrayList<>();
    if (!isAlone()) {
      if (!isNamed) {
        missing.add("the name is not set: pass it to Raftoral.node(…)");
      }
      if (peers == null && join.isEmpty()) {
        missing.add(
            "peers is not set: it is all nodes of the cluster, such as n1=127.0.0.1:7101,n2=…");
      }
      if (listen == null) {
        missing.add("listen is not set: it is the address to listen on, such as 127.0.0.1:7101");
      }
    }
    if (dataDir == null) {
      missing.add("dataDir is not set: it is a directory for the node's log and state");
    }
    if (!missing.isEmpty()) {
      throw new ConfigurationException(
          (isNamed ? "node " + name + ": " : "") + String.join("; ", missing));
    }
  }

  private HostPort soleAddress() {
    Providers.nodes().requireSoleMember(Objects.requireNonNull(dataDir), name);
    return new HostPort(
        "127.0.0.1", Providers.nodes().isLoopbackPortFree(SOLE_PORT) ? SOLE_PORT : 0);
  }

  private RaftoralNode start(NodeSettings settings) {
    if (console == null) {
      return Providers.nodes().start(settings);
    }
    // Open the console first, so that the node does not start if the console's port is in use.
    ConsoleProvider.Home home =
        new ConsoleProvider.Home(
            cluster,
            name,
            settings.advertise().host(),
            settings.dataDir().resolve("console"),
            valueCodec);
    ConsoleProvider.Console runningConsole =
        Providers.consoles()
            .open(
                console, client(console.values() ? valueCodec : null), home, accessFile, client());
    try {
      return Providers.nodes().start(settings, runningConsole);
    } catch (RuntimeException e) {
      runningConsole.close();
      throw e;
    }
  }

  /**
   * Names one restore, which {@link #restore} then performs. Use the same ID on all nodes, and a
   * new one for each restore. Nodes with different IDs refuse each other, so a node that is left
   * over from an earlier restore cannot bring back discarded data. Starting a node does not need
   * the ID.
   *
   * @param id 1 to 128 ASCII letters, digits, dots, underscores and dashes
   */
  public NodeBuilder restoreId(String id) {
    restoreId = Names.check("restore", id);
    return this;
  }

  /**
   * Restores a backup into the data directory, without starting the node. Restore the same backup
   * on every node of a new cluster. First set the {@link #restoreId}, and the {@link #peers} and
   * {@link #dataDir} with which the node will be started. The number and names of the nodes may
   * differ from the old cluster's. The cluster keeps the backup's name unless you have set {@link
   * #cluster}; another name changes all operation keys.
   *
   * <p>Side effects that ran after the backup may run again with new keys. The new cluster
   * therefore executes no workflow until it is resumed through {@link RaftoralClient#recovery}.
   *
   * @param backup a file written by {@link RaftoralClient#backup}
   * @throws ConfigurationException if the backup is corrupt or the directory is not empty
   */
  public Backup restore(Path backup) {
    String id =
        required(restoreId, "restoreId", "a new name for this restore, the same on all nodes");
    Backup restored = Providers.nodes().restore(restoreTarget(), backup, id, !isClusterNamed);
    cluster = isClusterNamed ? cluster : restored.cluster();
    return restored;
  }

  /** Does the same as {@link #restore}, which always holds the workflows. */
  public Backup restoreAndHold(Path backup) {
    return restore(backup);
  }

  /**
   * Restores a node that lost its data from a backup of its running cluster, so that it can rejoin.
   * The node no longer knows its votes or the entries it acknowledged, so do this only while all
   * other nodes are up.
   *
   * @param backup a file written by {@link RaftoralClient#backup}
   * @throws ConfigurationException if the backup is corrupt or the directory is not empty
   */
  public Backup rejoin(Path backup) {
    return Providers.nodes().rejoin(restoreTarget(), backup);
  }

  private NodeProvider.Restored restoreTarget() {
    SortedMap<String, Long> ids =
        NodeSettings.ids(
            isAlone()
                ? Set.of(name)
                : required(
                        peers, "peers", "all nodes of the cluster, such as n1=127.0.0.1:7101,n2=…")
                    .keySet());
    if (!ids.containsKey(name)) {
      throw new ConfigurationException(
          "peers: this node is named \"" + name + "\", but the peers are " + ids.keySet());
    }
    return new NodeProvider.Restored(
        required(dataDir, "dataDir", "the directory to restore into"), cluster, name, ids);
  }

  private static void addPeer(SortedMap<String, HostPort> peers, String peer, String address) {
    Names.check("peer", peer);
    if (peers.put(peer, HostPort.parse("peers: " + peer, address)) != null) {
      throw new ConfigurationException("peers: " + peer + " is listed twice");
    }
  }

  private <T> T required(@Nullable T value, String setting, String meaning) {
    if (value == null) {
      throw new ConfigurationException(
          "node " + name + ": " + setting + " is not set: it is " + meaning);
    }
    return value;
  }
}

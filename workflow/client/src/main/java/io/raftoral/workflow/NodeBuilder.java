package io.raftoral.workflow;

import io.raftoral.workflow.base.Texts;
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
 * Configures and starts a node; see {@link Raftoral#node}. Not safe for use by several threads.
 *
 * <p>Each method refuses a malformed setting at once. {@link #start()} checks whether the settings fit together, and fit the
 * machine.
 */
public final class NodeBuilder {
  private static final Duration MAX_RETENTION = Duration.ofDays(365_000);

  private final String name;
  private final List<WorkflowType<?, ?>> types = new ArrayList<>();
  private String cluster = "raftoral";
  private @Nullable HostPort listen;
  private @Nullable HostPort advertise;
  private @Nullable SortedMap<String, HostPort> peers;
  private List<HostPort> join = List.of();
  private @Nullable Path dataDir;
  private @Nullable TlsSource tls;
  private boolean insecure;
  private boolean safeMode;
  private boolean weaving = true;
  private LintPolicy lint = LintPolicy.DEFAULT;
  private Duration electionTimeout = Duration.ofSeconds(1);
  private Duration clientTimeout = ClientOptions.DEFAULT_TIMEOUT;
  private RunLimits limits = RunLimits.DEFAULT;
  private int maxConcurrentRequests = 4096;
  private int maxClients = 5_000;
  private long logBytes = 64 << 20;
  private LogStoreType logStore = LogStoreType.SEGMENTS;
  private @Nullable Duration retention;
  private final List<NodeSettings.RetentionRule> retentionRules = new ArrayList<>();
  private Owners owners = Owners.LEADER;
  private final Set<String> labels = new TreeSet<>();
  private NodeListener listener = NodeListener.NONE;
  private final List<WorkflowInterceptor> interceptors = new ArrayList<>();
  private final List<ClientInterceptor> clientInterceptors = new ArrayList<>();
  private @Nullable Function<Parameter, Object> dependencies;
  private @Nullable ConsoleOptions console;
  private @Nullable ValueCodec valueCodec;
  private volatile @Nullable RaftoralNode started;

  NodeBuilder(String name) {
    this.name = Names.check("node", name);
  }

  /**
   * Sets where to accept connections: {@code host:port}, IPv6 addresses in brackets. {@code 0.0.0.0} or {@code [::]} is every
   * interface. Port 0 picks a free port, which only the single node of a cluster may do. Required.
   *
   * @throws ConfigurationException if the address is malformed
   */
  public NodeBuilder listen(String address) {
    listen = HostPort.parse("listen", address);
    return this;
  }

  /**
   * Sets the address at which others reach this node. Default: its entry in {@link #peers(String)}, from which it must not
   * differ.
   *
   * @throws ConfigurationException if the address is malformed
   */
  public NodeBuilder advertise(String address) {
    advertise = HostPort.parse("advertise", address);
    return this;
  }

  /**
   * Sets all nodes that found the cluster, this one included, with the address at which this node reaches each: {@code
   * n1=host:port,n2=host:port}; semicolons, spaces and line ends separate them too. Every node needs the same names. Required,
   * unless the node {@linkplain #join joins}.
   *
   * @throws ConfigurationException if the list is malformed, or names a node twice
   */
  public NodeBuilder peers(String peers) {
    SortedMap<String, HostPort> parsed = new TreeMap<>();
    for (String peer : items("peers", peers)) {
      int equals = peer.indexOf('=');
      if (equals < 0) {
        throw new ConfigurationException(
            "peers: \"" + peer + "\" is not name=host:port. Write n1=host:port,n2=host:port,… with all nodes");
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
          what + ": \"" + list + "\" lacks a node: nothing is not name=host:port. Is a variable not set?");
    }
    return items;
  }

  /** Sets all nodes that found the cluster, as a map of names to addresses; see {@link #peers(String)}. */
  public NodeBuilder peers(Map<String, String> peers) {
    SortedMap<String, HostPort> parsed = new TreeMap<>();
    peers.forEach((peer, address) -> addPeer(parsed, peer, address));
    this.peers = parsed;
    return this;
  }

  /**
   * Joins an existing cluster, to which this node was added with {@link RaftoralClient#addNode}; replaces {@link
   * #peers(String)}. The node begins to vote when it has caught up, unless it was added as a learner.
   *
   * @param addresses {@code host:port} of nodes of the cluster, one of which has to answer; names before them, as in
   *     {@code n1=host:port}, are allowed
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

  /** Sets the directory of this node's log and state, which is created if missing. Required. */
  public NodeBuilder dataDir(Path directory) {
    dataDir = directory;
    return this;
  }

  /** Sets the cluster's name, the same on every node. Default: {@code raftoral}. */
  public NodeBuilder cluster(String name) {
    cluster = Names.check("cluster", name);
    return this;
  }

  /**
   * Encrypts and authenticates all connections, with this node's certificate in a directory: {@code ca.pem}, {@code
   * NAME.pem} and {@code NAME.key}, NAME being the node's name. They are checked once a second, and new connections
   * use what has changed.
   */
  public NodeBuilder tls(Path directory) {
    return tls(Tls.in(directory, name));
  }

  /** Encrypts and authenticates all connections, with certificates in any files; see {@link #tls(Path)}. */
  public NodeBuilder tls(Tls files) {
    return tls((TlsSource) files);
  }

  /** Encrypts and authenticates all connections, with certificates from a key store, an {@code SSLContext} or files. */
  public NodeBuilder tls(TlsSource source) {
    tls = source;
    return this;
  }

  /** Allows unencrypted connections to other machines. Not needed on loopback, nor with {@link #tls(Path)}. */
  public NodeBuilder insecure() {
    return insecure(true);
  }

  /** Allows or forbids unencrypted connections to other machines. */
  public NodeBuilder insecure(boolean allowed) {
    insecure = allowed;
    return this;
  }

  /**
   * Starts the node without executing workflow code, side effects or queries, so that an operator can inspect and terminate runs that
   * kill the process. The node still votes, replicates and serves requests. It hands its runs to nodes that are not in safe mode, and
   * its {@linkplain RaftoralNode#health() health} reports the problem {@code safe-mode}. Off by default.
   */
  public NodeBuilder safeMode(boolean enabled) {
    safeMode = enabled;
    return this;
  }

  /**
   * Sets how long followers hear nothing from a leader before the first of them campaigns. The leader sends heartbeats ten times
   * as often. A dead leader is replaced after little more than one timeout, and after up to two if a campaign comes to nothing.
   * The same on every node; 100 ms to 60 s. Default: one second.
   */
  public NodeBuilder electionTimeout(Duration timeout) {
    electionTimeout = timeout;
    return this;
  }

  /** Sets how long requests of {@link RaftoralNode#client()} may take, unless the call says otherwise. Default: 30 s. */
  public NodeBuilder clientTimeout(Duration timeout) {
    clientTimeout = timeout;
    return this;
  }

  /** Sets the largest size of an input, value or result as JSON, in bytes; 1 KiB to 2 MiB. Default: 1 MiB. */
  public NodeBuilder maxPayloadBytes(int bytes) {
    limits = limits.withMaxPayloadBytes(bytes);
    return this;
  }

  /**
   * Sets how many runs may be open, sleeping ones included. Beyond it, starts are refused with {@link
   * RefusedException.Code#OVERLOADED}; children of running workflows are not. The same on every node. Default: a million.
   */
  public NodeBuilder maxOpenRuns(int runs) {
    limits = limits.withMaxOpenRuns(runs);
    return this;
  }

  /**
   * Sets the heap budget for this node's runs, in bytes; at least 1 MiB. Above it the node evicts shadows, then evicts runs that are
   * waiting and replays them when they can continue, and finally rejects starts with {@link RefusedException.Code#OVERLOADED}. Sizes
   * are estimated from the JSON of inputs, results, signals and variables. Use the same value on every node. Default: a quarter of
   * the maximum heap.
   */
  public NodeBuilder maxRunMemoryBytes(long bytes) {
    limits = limits.withMaxRunMemoryBytes(bytes);
    return this;
  }

  /**
   * Sets the heap budget of the search index; at least 1 MiB. Above it the index omits the runs that finished first, and search results say so
   * ({@link RunMatches.IndexState}). Default: an eighth of the maximum heap.
   */
  public NodeBuilder maxIndexBytes(long bytes) {
    limits = limits.withMaxIndexBytes(bytes);
    return this;
  }

  /**
   * Sets how many starts this node processes at once, and as many signals, updates and cancellations; 1 to a million. Beyond
   * it they are refused with {@link RefusedException.Code#OVERLOADED}. Default: 10 000.
   */
  public NodeBuilder maxOutstandingStarts(int starts) {
    limits = limits.withMaxOutstandingStarts(starts);
    return this;
  }

  /**
   * Sets how many durable operations one run may have, in all its branches together; 100 to 1 000 000. Beyond it they throw
   * {@link LimitExceededException}, but compensations of sagas may take as many again. Rebuilding a run's thread goes through
   * all of them, so a run without end should {@linkplain WorkflowContext#continueAsNew continue as new}. The same on every
   * node. Default: 50 000.
   */
  public NodeBuilder maxJournal(int positions) {
    limits = limits.withMaxJournal(positions);
    return this;
  }

  /**
   * Sets how many requests this node serves at once; 16 times as many may wait for results. Further ones are refused with
   * {@link RefusedException.Code#OVERLOADED}. 1 to 1 000 000. Default: 4096.
   */
  public NodeBuilder maxConcurrentRequests(int requests) {
    maxConcurrentRequests = requests;
    return this;
  }

  /**
   * Sets how many clients may be connected to this node; 1 to 1 000 000. Further ones are refused, and ask another node. Most
   * processes have one, and all may be connected to the leader. Default: 5000.
   */
  public NodeBuilder maxClients(int clients) {
    maxClients = clients;
    return this;
  }

  /**
   * Sets by how many bytes the log grows before the state is made durable and the log compacted. As much again stays for
   * followers that are a little behind; others get a snapshot. At least 1 MiB. Default: 64 MiB.
   */
  public NodeBuilder logBytes(long bytes) {
    logBytes = bytes;
    return this;
  }

  /**
   * Sets how this node stores its log. A node that used the other type before takes its log over when it starts. The nodes of a
   * cluster may differ. Default: {@link LogStoreType#SEGMENTS}.
   */
  public NodeBuilder logStore(LogStoreType type) {
    logStore = type;
    return this;
  }

  /**
   * Sets which nodes act for workflows. {@link Owners#EVERY_NODE} takes effect as soon as all members have it, and ends when one does
   * not any more; workflows that are open go on meanwhile. Default: {@link Owners#LEADER}.
   */
  public NodeBuilder owners(Owners policy) {
    owners = policy;
    return this;
  }

  /**
   * Says something of this node that some workflows need, such as {@code gpu}: types that {@linkplain WorkflowType#withRunsOn run on}
   * that label act only on nodes which have it. Adds to those that were given before.
   */
  public NodeBuilder label(String... names) {
    for (String each : names) {
      labels.add(Names.check("label", each));
    }
    return this;
  }

  /**
   * Sets how long finished runs are kept; at least one second. After that the workflow ID can be reused, and a repeated start begins another
   * run. Use the same retention settings on every node: the leader's apply. Default: forever.
   */
  public NodeBuilder retention(Duration time) {
    retention = checkRetention(time);
    return this;
  }

  /** Sets how long runs with this final status are kept, unless a rule names their workflow type. */
  public NodeBuilder retention(RunStatus status, Duration time) {
    return addRetentionRule(null, Objects.requireNonNull(status, "status"), time);
  }

  /** Sets how long finished runs of this workflow type are kept, unless a rule names both their type and their status. */
  public NodeBuilder retention(String type, Duration time) {
    return addRetentionRule(Objects.requireNonNull(type, "type"), null, time);
  }

  /** Sets how long runs of this workflow type with this final status are kept. */
  public NodeBuilder retention(String type, RunStatus status, Duration time) {
    return addRetentionRule(Objects.requireNonNull(type, "type"), Objects.requireNonNull(status, "status"), time);
  }

  private NodeBuilder addRetentionRule(@Nullable String type, @Nullable RunStatus status, Duration time) {
    if (status != null && !status.ended()) {
      throw new ConfigurationException("retention applies to finished runs, not to status " + status + "; use a run timeout to end open runs");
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

  /** Registers a workflow. Every node of a cluster needs the same ones. */
  public NodeBuilder register(WorkflowType<?, ?> type) {
    Providers.annotated().checkValues(type, lint);
    types.add(type);
    return this;
  }

  /**
   * Registers a class with {@link io.raftoral.workflow.annotation.DistributedWorkflow}, and weaves it if that was not done at
   * build time.
   *
   * @param dependencies the arguments of its constructor: services that its side effects call. All runs share them
   * @throws ConfigurationException if it cannot be a workflow; the message lists all that has to be changed
   */
  public NodeBuilder register(Class<?> workflow, Object... dependencies) {
    Object[] given = dependencies.length == 0 ? resolved(workflow) : dependencies;
    return register(Providers.annotated().type(workflow, weaving, lint, given));
  }

  private Object[] resolved(Class<?> workflow) {
    Function<Parameter, Object> resolver = dependencies;
    Constructor<?>[] constructors = workflow.getDeclaredConstructors();
    return resolver == null || constructors.length != 1
        ? new Object[0]
        : Arrays.stream(constructors[0].getParameters()).map(resolver).toArray();
  }

  /**
   * Where {@link #register(Class, Object...)} finds what the constructor of a workflow class takes if it is told nothing, such
   * as an injector: {@code parameter -> injector.getInstance(parameter.getType())}. To be called before it. A class with
   * several constructors has to be registered with its dependencies.
   */
  public NodeBuilder dependencies(Function<Parameter, Object> resolver) {
    dependencies = resolver;
    return this;
  }

  /** Adds an interceptor of workflow code and side effects, inside those that there are. */
  public NodeBuilder interceptor(WorkflowInterceptor interceptor) {
    interceptors.add(interceptor);
    return this;
  }

  /**
   * Encrypts values before they are stored or sent, with {@link AesGcm} or another codec. All nodes and clients of the cluster need the
   * same one. Default: values are stored as they are.
   */
  public NodeBuilder valueCodec(ValueCodec codec) {
    valueCodec = codec;
    return this;
  }

  /** Adds an interceptor of the calls of {@link RaftoralNode#client()} and of {@link #client()}, inside those that there are. */
  public NodeBuilder clientInterceptor(ClientInterceptor interceptor) {
    clientInterceptors.add(interceptor);
    return this;
  }

  /**
   * A client of the node that {@link #start()} is going to start, to be handed to what workflows depend on. Until then, and
   * when the node has closed, its methods throw {@link NodeStoppedException}. It takes the timeout and the interceptors that
   * are set now.
   */
  public RaftoralClient client() {
    return client(valueCodec);
  }

  private RaftoralClient client(@Nullable ValueCodec codec) {
    return Providers.clients()
        .of(
            () -> {
              RaftoralNode node = started;
              if (node == null) {
                throw new NodeStoppedException("node " + name + " has not started yet");
              }
              return node;
            },
            clientTimeout,
            clientInterceptors,
            codec);
  }

  /**
   * Sets what {@link #register(Class, Object...)} does about code that is not deterministic; call this before it. Default:
   * {@link LintPolicy#DEFAULT}, which refuses some of it and logs the rest.
   */
  public NodeBuilder lint(LintPolicy policy) {
    lint = policy;
    return this;
  }

  /**
   * Sets whether {@link #register(Class, Object...)} weaves classes that were not woven at build time; call this before it.
   * False refuses them, for builds that weave and must not forget to. Default: true.
   */
  public NodeBuilder weaveAtRegistration(boolean weave) {
    weaving = weave;
    return this;
  }

  /**
   * Opens a console with the node: a page in the browser and an HTTP interface, for this machine alone. Needs the artifact {@code
   * raftoral-console}.
   *
   * @param address {@code host:port} on loopback
   */
  public NodeBuilder console(String address) {
    return console(ConsoleOptions.on(address));
  }

  /** Opens a console with the node; see {@link #console(String)}. */
  public NodeBuilder console(ConsoleOptions options) {
    console = options;
    return this;
  }

  /** Sets a listener for events on this node, for displays and tests. */
  public NodeBuilder listener(NodeListener listener) {
    this.listener = listener;
    return this;
  }

  /**
   * Starts the node, and returns when it listens. The cluster has a leader once a majority has started.
   *
   * @throws ConfigurationException if a setting is missing or cannot work, a port is in use, or the directory is locked
   *     or belongs to another node or cluster; nothing is left open
   */
  public RaftoralNode start() {
    SortedMap<String, HostPort> members =
        join.isEmpty() || peers != null
            ? required(peers, "peers", "all nodes of the cluster, such as n1=127.0.0.1:7101,n2=…")
            : new TreeMap<>();
    HostPort address = required(listen, "listen", "where to accept connections, such as 127.0.0.1:7101");
    HostPort own = members.get(name);
    if (advertise != null && own != null && !advertise.equals(own)) {
      throw new ConfigurationException(
          "advertise: " + advertise + " is not the address that peers gives for " + name + ", " + own
              + ": all nodes must find it in the same place; leave advertise out, or make them equal");
    }
    HostPort reachedAt = advertise != null ? advertise : own != null ? own : address;
    RaftoralNode node = start(
        new NodeSettings(
            cluster,
            name,
            address,
            reachedAt,
            members,
            join,
            required(dataDir, "dataDir", "a directory for the node's log and state"),
            tls,
            insecure,
            electionTimeout,
            clientTimeout,
            limits,
            maxConcurrentRequests,
            maxClients,
            logBytes,
            logStore,
            retention,
            retentionRules,
            owners,
            labels,
            types,
            listener,
            interceptors,
            clientInterceptors,
            valueCodec,
            safeMode));
    started = node;
    return node;
  }

  private RaftoralNode start(NodeSettings settings) {
    if (console == null) {
      return Providers.nodes().start(settings);
    }
    // First the console, so that nothing has begun if its port is taken.
    ConsoleProvider.Home home =
        new ConsoleProvider.Home(cluster, name, settings.advertise().host(), settings.dataDir().resolve("console"), valueCodec);
    ConsoleProvider.Console open = Providers.consoles().open(console, client(console.values() ? valueCodec : null), home);
    try {
      return Providers.nodes().start(settings, open);
    } catch (RuntimeException e) {
      open.close();
      throw e;
    }
  }

  /**
   * Fills the data directory from a backup, without starting the node. Do this for all nodes of a new cluster with the same
   * backup; the cluster then begins where the backup ends. Needs the {@link #peers}, {@link #dataDir} and {@link #cluster} with
   * which the node will be started; number and names of nodes may differ from the old cluster's.
   *
   * <p>Open runs continue from their last checkpoint in the backup. Side effects that ran after it run again, with the same
   * idempotency keys if the cluster has the same name.
   *
   * @param backup a file that {@link RaftoralClient#backup} wrote
   * @throws ConfigurationException if the backup is damaged, or the directory is not empty
   */
  public Backup restore(Path backup) {
    return Providers.nodes().restore(restored(), backup);
  }

  /**
   * Fills the data directory of a node that has lost its data, from a backup of the running cluster to which it returns. The
   * node has forgotten its votes and what it acknowledged, so do this while all others are up.
   *
   * @param backup a file that {@link RaftoralClient#backup} wrote
   * @throws ConfigurationException if the backup is damaged, or the directory is not empty
   */
  public Backup rejoin(Path backup) {
    return Providers.nodes().rejoin(restored(), backup);
  }

  private NodeProvider.Restored restored() {
    SortedMap<String, Long> ids =
        NodeSettings.ids(required(peers, "peers", "all nodes of the cluster, such as n1=127.0.0.1:7101,n2=…").keySet());
    if (!ids.containsKey(name)) {
      throw new ConfigurationException("peers: this node is called \"" + name + "\", but the peers are " + ids.keySet());
    }
    return new NodeProvider.Restored(required(dataDir, "dataDir", "the directory to fill"), cluster, name, ids);
  }

  private static void addPeer(SortedMap<String, HostPort> peers, String peer, String address) {
    Names.check("peer", peer);
    if (peers.put(peer, HostPort.parse("peers: " + peer, address)) != null) {
      throw new ConfigurationException("peers: " + peer + " is named twice");
    }
  }

  private <T> T required(@Nullable T value, String setting, String meaning) {
    if (value == null) {
      throw new ConfigurationException("node " + name + ": " + setting + " is not set: it is " + meaning);
    }
    return value;
  }
}

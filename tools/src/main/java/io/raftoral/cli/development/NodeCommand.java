package io.raftoral.cli.development;

import io.raftoral.cli.command.ConsoleFlags;
import io.raftoral.cli.command.ExitCode;
import io.raftoral.cli.command.UsageException;
import io.raftoral.cli.text.Screen;
import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.FileLedger;
import io.raftoral.examples.service.HttpLedger;
import io.raftoral.examples.service.Ledger;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ReplayCheck;
import io.raftoral.workflow.RunProblem;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The {@code node} command, which runs a node with the sample workflows until it is stopped. */
@Command(
    name = "node",
    description = "Run one node of a cluster, with the sample workflows, until SIGTERM or Ctrl-C.",
    mixinStandardHelpOptions = true)
final class NodeCommand implements Callable<Integer> {
  private static final Duration SERVICE_LATENCY = Duration.ofMillis(2);

  private final Screen screen;

  @Option(
      names = "--id",
      required = true,
      paramLabel = "NAME",
      description = "This node's name, as listed in --peers.")
  private String id = "";

  @Option(
      names = "--listen",
      required = true,
      paramLabel = "HOST:PORT",
      description = "Address to listen on.")
  private String listen = "";

  @Option(
      names = "--advertise",
      paramLabel = "HOST:PORT",
      description = "Address that other nodes and clients connect to, if it differs from --listen.")
  private @Nullable String advertise;

  @Option(
      names = "--peers",
      paramLabel = "LIST",
      description = {
        "The initial members that bootstrap the cluster, including this node: n1=host:port,n2=host:port,n3=host:port.",
        "Use the same list on every restart."
      })
  private @Nullable String peers;

  @Option(
      names = "--join",
      paramLabel = "LIST",
      description = {
        "Join an existing cluster through these nodes, instead of using --peers. Run cluster add first.",
        "The host:port of one reachable member is enough."
      })
  private @Nullable String join;

  @Option(
      names = "--addresses",
      paramLabel = "LIST",
      description =
          "Override members' addresses on this node, after they have moved: n4=host:port,n5=host:port.")
  private @Nullable String addresses;

  @Option(
      names = "--bootstrap",
      converter = BootstrapArgument.class,
      paramLabel = "POLICY",
      description =
          "Which initial members must be running and empty to create a new cluster: all (default), majority or never.")
  private BootstrapPolicy bootstrap = BootstrapPolicy.ALL;

  @Option(
      names = "--bootstrap-wait",
      paramLabel = "TIME",
      description = "How long an empty node first listens for an existing cluster (default: 2s).")
  private @Nullable Duration bootstrapWait;

  @Option(
      names = "--data",
      required = true,
      paramLabel = "DIR",
      description = "Data directory for the Raft log and state.")
  private Path data = Path.of("");

  @Option(
      names = "--log-store",
      paramLabel = "TYPE",
      description =
          "Raft log storage, segments or rocksdb; see docs/storage.md (default: the existing store, or rocksdb).")
  private @Nullable String logStore;

  @Option(
      names = "--owners",
      paramLabel = "POLICY",
      description = {
        "Which nodes own and execute workflows: leader or every-node (default: ${DEFAULT-VALUE}).",
        "every-node takes effect once it is set on all nodes."
      })
  private String owners = Owners.LEADER.toString();

  @Option(
      names = "--label",
      paramLabel = "NAME",
      split = ",",
      description = "A node label that workflow types can require, such as gpu. May be repeated.")
  private List<String> labels = List.of();

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "The cluster's name (default: ${DEFAULT-VALUE}).")
  private String cluster = "raftoral";

  @Option(
      names = "--tls",
      paramLabel = "DIR",
      description = {
        "Use mutual TLS for all connections, with ca.pem, NAME.pem and NAME.key from this directory.",
        "See certs --help."
      })
  private @Nullable Path tls;

  @Option(
      names = "--keys",
      paramLabel = "FILE",
      description = "Encrypt values with the keys in this file: see docs/security.md.")
  private @Nullable Path keys;

  @Option(
      names = "--metrics",
      paramLabel = "HOST:PORT",
      description =
          "Serve Prometheus metrics at /metrics on this address, without authentication; see docs/metrics.md.")
  private @Nullable String metricsAddress;

  @Option(
      names = "--console",
      paramLabel = "HOST:PORT",
      description = "Serve the web console on this address; see docs/runs.md.")
  private @Nullable String console;

  @Mixin private final ConsoleFlags consoleFlags = new ConsoleFlags();

  @Option(names = "--insecure", description = "Allow unencrypted connections to other hosts.")
  private boolean insecure;

  @Option(
      names = "--safe-mode",
      description = "Execute no workflow code, so that runs that crash the node can be terminated.")
  private boolean safeMode;

  @Option(
      names = "--avoid-slow-nodes",
      arity = "0..1",
      defaultValue = "true",
      fallbackValue = "true",
      description = "Move work away from a slow or failing node (default: true).")
  private boolean avoidSlowNodes;

  @Option(
      names = "--standby",
      description =
          "Only replicate, for disaster recovery. Needs --join, after 'cluster add --learner'.")
  private boolean standby;

  @Option(
      names = "--replay-check",
      converter = ReplayCheckArgument.class,
      paramLabel = "MODE",
      description =
          "How a new build handles open runs that it cannot replay: off, report or enforce (default).")
  private ReplayCheck replayCheck = ReplayCheck.ENFORCE;

  @Option(
      names = "--effects-url",
      paramLabel = "URL",
      description = "POST the side effects of the sample workflows to this URL, as JSON.")
  private @Nullable String effectsUrl;

  @Option(
      names = "--ledger",
      paramLabel = "FILE",
      description =
          "Without --effects-url: append the side effects to this file (default: DIR/ledger.jsonl).")
  private @Nullable Path ledgerFile;

  NodeCommand(Screen screen) {
    this.screen = screen;
  }

  @Override
  public Integer call() throws InterruptedException {
    CountDownLatch failed = new CountDownLatch(1);
    Ledger ledger = ledger();
    RaftoralNode node;
    MetricsServer metrics = null;
    try {
      metrics = metricsAddress == null ? null : MetricsServer.open(metricsAddress);
      node = builder(ledger, failed).start();
      if (metrics != null) {
        metrics.serve(node);
      }
    } catch (RuntimeException e) {
      if (metrics != null) {
        metrics.close();
      }
      ledger.close();
      throw e;
    }
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(node, ledger), "stop"));
    screen.line(
        id
            + " is ready: listens on "
            + node.address()
            + ", cluster "
            + cluster
            + (tls == null ? "" : ", with TLS")
            + ", data in "
            + data.toAbsolutePath()
            + (console == null ? "" : ", console at " + console));
    // This wait ends only if the node fails. Signals are handled on another thread.
    failed.await();
    screen
        .err()
        .println(
            "raftoral: node " + id + " stopped because it could not continue safely; see its log");
    return ExitCode.FAILED;
  }

  private NodeBuilder builder(Ledger ledger, CountDownLatch failed) {
    NodeBuilder builder =
        Raftoral.node(id)
            .listen(listen)
            .dataDir(data)
            .cluster(cluster)
            .owners(owners())
            .label(labels.toArray(String[]::new))
            .listener(new LoggingListener(failed));
    if (logStore != null) {
      builder.logStore(logStore(logStore));
    }
    if (peers == null && join == null) {
      throw new UsageException(
          "specify --peers with all nodes of a new cluster, or --join with members of an existing cluster");
    }
    if (peers != null) {
      builder.peers(peers);
    }
    if (join != null) {
      builder.join(join);
    }
    if (addresses != null) {
      builder.addresses(addresses);
    }
    builder.bootstrap(bootstrap);
    if (bootstrapWait != null) {
      builder.bootstrapWait(bootstrapWait);
    }
    if (advertise != null) {
      builder.advertise(advertise);
    }
    if (tls != null) {
      builder.tls(tls);
    }
    if (keys != null) {
      builder.valueCodec(AesGcm.withKeysIn(keys));
    }
    builder
        .safeMode(safeMode)
        .standby(standby)
        .replayCheck(replayCheck)
        .avoidSlowNodes(avoidSlowNodes);
    if (insecure) {
      builder.insecure();
    }
    Path accessFile = consoleFlags.accessFile();
    if (accessFile != null) {
      builder.accessFile(accessFile);
    }
    if (console != null) {
      builder.console(consoleFlags.options(console));
    }
    SampleWorkflows.all(ledger, SERVICE_LATENCY).forEach(builder::register);
    return builder;
  }

  private static LogStoreType logStore(String name) {
    try {
      return LogStoreType.named(name);
    } catch (IllegalArgumentException e) {
      throw new UsageException("--log-store: " + e.getMessage());
    }
  }

  private Owners owners() {
    try {
      return Owners.of(owners);
    } catch (ConfigurationException e) {
      throw new UsageException("--" + e.getMessage());
    }
  }

  private Ledger ledger() {
    if (effectsUrl != null) {
      try {
        return new HttpLedger(effectsUrl);
      } catch (IllegalArgumentException e) {
        throw new UsageException("--effects-url: " + e.getMessage());
      }
    }
    return new FileLedger(ledgerFile == null ? data.resolve("ledger.jsonl") : ledgerFile);
  }

  private void stop(RaftoralNode node, Ledger ledger) {
    Logger log = QueuedLog.of(NodeCommand.class);
    log.info("stopping");
    node.close();
    ledger.close();
    log.info("stopped");
    QueuedLog.awaitWritten();
  }

  /** Logs node events for operators. */
  private static final class LoggingListener implements NodeListener {
    private static final Logger LOG = QueuedLog.of("node");

    private final CountDownLatch failed;

    LoggingListener(CountDownLatch failed) {
      this.failed = failed;
    }

    @Override
    public void activated(String node, long term) {
      LOG.info("{} is active in term {}", node, term);
    }

    @Override
    public void deactivated(String node, long term) {
      LOG.info("{} is passive; it was active in term {}", node, term);
    }

    @Override
    public void runBlocked(String node, String workflowId, RunProblem problem) {
      LOG.error("{} is blocked on run {}: {}", node, workflowId, problem.message());
    }

    @Override
    public void failed(String node, Throwable cause) {
      LOG.error("{} is stopping", node, cause);
      failed.countDown();
    }
  }

  /** Parses a replay check mode, ignoring case as the Spring property does. */
  static final class ReplayCheckArgument implements ITypeConverter<ReplayCheck> {
    @Override
    public ReplayCheck convert(String text) {
      return Stream.of(ReplayCheck.values())
          .filter(mode -> mode.name().equalsIgnoreCase(text))
          .findFirst()
          .orElseThrow(
              () -> new TypeConversionException("'" + text + "' is not off, report or enforce"));
    }
  }

  /** Parses a bootstrap policy, ignoring case. */
  static final class BootstrapArgument implements ITypeConverter<BootstrapPolicy> {
    @Override
    public BootstrapPolicy convert(String text) {
      return Stream.of(BootstrapPolicy.values())
          .filter(policy -> policy.name().equalsIgnoreCase(text))
          .findFirst()
          .orElseThrow(
              () -> new TypeConversionException("'" + text + "' is not majority, all or never"));
    }
  }
}

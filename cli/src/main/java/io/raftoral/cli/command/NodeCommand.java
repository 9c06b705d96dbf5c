package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.FileLedger;
import io.raftoral.examples.service.HttpLedger;
import io.raftoral.examples.service.Ledger;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ReplayCheck;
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

/** {@code node}: one node of a cluster, with the sample workflows, until it is told to stop. */
@Command(
    name = "node",
    description = "Run one node of a cluster, with the sample workflows, until SIGTERM or Ctrl-C.",
    mixinStandardHelpOptions = true)
public final class NodeCommand implements Callable<Integer> {
  private static final Duration SERVICE_LATENCY = Duration.ofMillis(2);

  private final Screen screen;

  @Option(
      names = "--id",
      required = true,
      paramLabel = "NAME",
      description = "This node's name, one of --peers.")
  private String id = "";

  @Option(
      names = "--listen",
      required = true,
      paramLabel = "HOST:PORT",
      description = "Where to accept connections.")
  private String listen = "";

  @Option(
      names = "--advertise",
      paramLabel = "HOST:PORT",
      description = "Where others reach this node, if that is not where it listens.")
  private @Nullable String advertise;

  @Option(
      names = "--peers",
      paramLabel = "LIST",
      description = {
        "All nodes that found the cluster, this one included: n1=host:port,n2=host:port,n3=host:port.",
        "The same list whenever they are started again."
      })
  private @Nullable String peers;

  @Option(
      names = "--join",
      paramLabel = "LIST",
      description = {
        "Instead of --peers: join the cluster of these nodes, to which this one was added with cluster add.",
        "host:port of one that answers is enough."
      })
  private @Nullable String join;

  @Option(
      names = "--data",
      required = true,
      paramLabel = "DIR",
      description = "Where it keeps its log and state.")
  private Path data = Path.of("");

  @Option(
      names = "--log-store",
      paramLabel = "TYPE",
      description =
          "How it keeps its log, segments or rocksdb: see docs/storage.md (default: ${DEFAULT-VALUE}).")
  private String logStore = "segments";

  @Option(
      names = "--owners",
      paramLabel = "WHO",
      description = {
        "Which nodes act for workflows, leader or every-node (default: ${DEFAULT-VALUE}).",
        "Every node does as soon as all nodes of the cluster have this option."
      })
  private String owners = Owners.LEADER.toString();

  @Option(
      names = "--label",
      paramLabel = "NAME",
      split = ",",
      description =
          "What this node has and some workflow types need, such as gpu. May be repeated.")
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
        "Encrypt and authenticate all connections, with ca.pem, NAME.pem and NAME.key in this directory.",
        "See certs --help."
      })
  private @Nullable Path tls;

  @Option(
      names = "--keys",
      paramLabel = "FILE",
      description = "Encrypt values with the keys in this file: see docs/encryption.md.")
  private @Nullable Path keys;

  @Option(
      names = "--metrics",
      paramLabel = "HOST:PORT",
      description =
          "Serve metrics there for Prometheus, at /metrics, to whoever asks: see docs/metrics.md.")
  private @Nullable String metricsAddress;

  @Option(
      names = "--console",
      paramLabel = "HOST:PORT",
      description =
          "Open a console there, to see workflows and put them right in a browser: see docs/console.md.")
  private @Nullable String console;

  @Mixin private final ConsoleFlags consoleFlags = new ConsoleFlags();

  @Option(
      names = "--insecure",
      description = "Allow unencrypted connections to other machines than this one.")
  private boolean insecure;

  @Option(
      names = "--safe-mode",
      description = "Execute no workflow code, so that runs which kill the node can be terminated.")
  private boolean safeMode;

  @Option(
      names = "--replay-check",
      converter = ReplayCheckArgument.class,
      paramLabel = "MODE",
      description =
          "What a new build does about open runs that it cannot replay: off, report (default) or enforce.")
  private ReplayCheck replayCheck = ReplayCheck.REPORT;

  @Option(
      names = "--effects-url",
      paramLabel = "URL",
      description = "POST the side effects of the sample workflows there, as JSON.")
  private @Nullable String effectsUrl;

  @Option(
      names = "--ledger",
      paramLabel = "FILE",
      description =
          "Without --effects-url: append the side effects to this file (default: DIR/ledger.jsonl).")
  private @Nullable Path ledgerFile;

  /** The command, writing to {@code screen}. */
  public NodeCommand(Screen screen) {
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
    // A signal ends the process from elsewhere; this thread is woken only when the node gives up.
    failed.await();
    screen
        .err()
        .println(
            "raftoral: node "
                + id
                + " stopped because going on would have been unsafe; see its log");
    return ExitCode.FAILED;
  }

  private NodeBuilder builder(Ledger ledger, CountDownLatch failed) {
    NodeBuilder builder =
        Raftoral.node(id)
            .listen(listen)
            .dataDir(data)
            .cluster(cluster)
            .logStore(logStore())
            .owners(owners())
            .label(labels.toArray(String[]::new))
            .listener(new LoggingListener(failed));
    if (peers == null && join == null) {
      throw new UsageException(
          "give --peers with all nodes of a new cluster, or --join with some of one that exists");
    }
    if (peers != null) {
      builder.peers(peers);
    }
    if (join != null) {
      builder.join(join);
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
    builder.safeMode(safeMode).replayCheck(replayCheck);
    if (insecure) {
      builder.insecure();
    }
    if (console != null) {
      builder.console(consoleFlags.options(console));
    }
    SampleWorkflows.all(ledger, SERVICE_LATENCY).forEach(builder::register);
    return builder;
  }

  private LogStoreType logStore() {
    try {
      return LogStoreType.named(logStore);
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

  /** Says in the log what an operator wants to know. */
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
    public void runBlocked(String node, String workflowId, String problem) {
      LOG.error("{} cannot go on with {}: {}", node, workflowId, problem);
    }

    @Override
    public void failed(String node, Throwable cause) {
      LOG.error("{} stops", node, cause);
      failed.countDown();
    }
  }

  /** Reads a mode in either case, as the Spring property does. */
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
}

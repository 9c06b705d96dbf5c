package io.raftoral.spring.boot;

import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LogStoreType;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.TlsSource;
import io.raftoral.workflow.internal.node.kubernetes.ManagedCluster;
import io.raftoral.workflow.internal.node.kubernetes.PodStartup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/** Configures a node or a client from {@link RaftoralProperties}. */
final class PropertyMapping {
  private static final Log log = LogFactory.getLog(PropertyMapping.class);

  private final RaftoralProperties properties;
  private final MembershipProperties membership;
  private final AccessProperties access;
  private final Environment environment;
  private final BundleCertificates certificates;

  PropertyMapping(
      RaftoralProperties properties,
      MembershipProperties membership,
      AccessProperties access,
      Environment environment,
      BundleCertificates certificates) {
    this.properties = properties;
    this.membership = membership;
    this.access = access;
    this.environment = environment;
    this.certificates = certificates;
    SettingChecks.of(environment).forEach(log::warn);
  }

  /** Returns a node builder with the properties applied, but no workflows registered. */
  NodeBuilder node() {
    String name =
        required(
            "raftoral.node",
            properties.node(),
            "this node's name, such as n1, different for each instance of the service");
    Path data =
        required(
            "raftoral.data-dir",
            properties.dataDir(),
            "a directory for the node's log and state, on a disk that outlives the process");
    if (data.startsWith("~") && !Files.exists(data)) {
      throw new ConfigurationException(
          "raftoral.data-dir is "
              + data
              + ", but ~ is not expanded in properties: write ${user.home}"
              + data.toString().substring(1));
    }
    NodeBuilder builder =
        Raftoral.node(name)
            .cluster(cluster())
            .dataDir(data)
            .insecure(properties.insecure())
            .safeMode(properties.safeMode())
            .replayCheck(properties.replayCheck())
            .electionTimeout(properties.electionTimeout())
            .clientTimeout(properties.client().timeout())
            .maxPayloadBytes(Math.toIntExact(properties.limits().payload().toBytes()))
            .maxOpenRuns(properties.limits().openRuns())
            .maxOutstandingStarts(properties.limits().outstandingStarts())
            .maxJournal(properties.limits().journal())
            .maxConcurrentRequests(properties.limits().concurrentRequests())
            .maxClients(properties.limits().clients())
            .logBytes(properties.logSize().toBytes())
            .owners(properties.owners())
            .label(properties.labels().toArray(String[]::new));
    membership.applyTo(builder);
    LogStoreType logStore = properties.logStore();
    if (logStore != null) {
      builder.logStore(logStore);
    }
    String listen = properties.listen();
    if (membership.kubernetes().managed()) {
      if (properties.peers().isEmpty() || !properties.join().isEmpty()) {
        throw new ConfigurationException(
            "raftoral.kubernetes.managed needs raftoral.peers, and excludes raftoral.join");
      }
      PeerSources.check(properties.peers().keySet(), data, environment);
      ManagedCluster pods =
          new ManagedCluster(
              cluster(),
              new TreeMap<>(properties.peers()),
              certificates.source(),
              properties.insecure(),
              ManagedCluster.TIMEOUT);
      new PodStartup(pods, name, data)
          .configure(builder, membership.bootstrap(), membership.kubernetes().restoreRequest());
    } else if (properties.join().isEmpty()) {
      if (properties.peers().isEmpty()) {
        throw new ConfigurationException(
            "raftoral.peers is not set: it is the address of each node by its name, such as raftoral.peers."
                + name
                + "=127.0.0.1:7101");
      }
      if (!StringUtils.hasText(listen) && !properties.peers().containsKey(name)) {
        throw new ConfigurationException(
            "raftoral.node is \""
                + name
                + "\", but raftoral.peers names "
                + properties.peers().keySet()
                + ": write one of these. Names that come from environment variables are in lower case, without dashes");
      }
      builder.peers(properties.peers());
      listen = listenAddress(name);
      // Only a single node can use port 0. A customizer then replaces any peers, as in tests.
      if (listen == null || !listen.endsWith(":0")) {
        PeerSources.check(properties.peers().keySet(), data, environment);
      }
    } else {
      builder.join(String.join(",", properties.join()));
      listen = listenAddress(name);
    }
    builder.listen(
        required(
            "raftoral.listen", listen, "where the node accepts connections, such as 0.0.0.0:7101"));
    if (StringUtils.hasText(properties.advertise())) {
      builder.advertise(properties.advertise());
    }
    access.applyTo(builder, properties.console());
    TlsSource tls = certificates.source();
    if (tls != null) {
      builder.tls(tls);
    }
    DataSize runMemory = properties.limits().runMemory();
    if (runMemory != null) {
      builder.maxRunMemoryBytes(runMemory.toBytes());
    }
    DataSize indexMemory = properties.limits().indexMemory();
    if (indexMemory != null) {
      builder.maxIndexBytes(indexMemory.toBytes());
    }
    if (properties.retention() != null) {
      builder.retention(properties.retention());
    }
    properties.retentionRules().forEach(rule -> addRetentionRule(builder, rule));
    return builder;
  }

  /** Returns {@code raftoral.listen}, or else the address at which the node is listed. */
  private @Nullable String listenAddress(String name) {
    return StringUtils.hasText(properties.listen())
        ? properties.listen()
        : membership.addresses().getOrDefault(name, properties.peers().get(name));
  }

  private static void addRetentionRule(NodeBuilder builder, RaftoralProperties.RetentionRule rule) {
    Duration period = rule.period();
    if (period != null && rule.type() != null && rule.status() != null) {
      builder.retention(rule.type(), rule.status(), period);
    } else if (period != null && rule.type() != null) {
      builder.retention(rule.type(), period);
    } else if (period != null && rule.status() != null) {
      builder.retention(rule.status(), period);
    } else {
      throw new ConfigurationException(
          "each of raftoral.retention-rules needs a period, and a type, a status or both, but one is "
              + rule);
    }
  }

  /** Returns the connection options for client mode. */
  ClientOptions client() {
    List<String> addresses =
        properties.client().addresses().isEmpty()
            ? List.copyOf(properties.peers().values())
            : properties.client().addresses();
    if (addresses.isEmpty()) {
      throw new ConfigurationException(
          "raftoral.client.addresses is not set: it lists addresses of cluster nodes, such as 127.0.0.1:7101");
    }
    return ClientOptions.of(addresses)
        .withTimeout(properties.client().timeout())
        .withCluster(cluster())
        .withTls(certificates.source())
        .withInsecure(properties.insecure());
  }

  private String cluster() {
    String configuredName = properties.cluster();
    return StringUtils.hasText(configuredName)
        ? configuredName
        : required(
            "raftoral.cluster",
            environment.getProperty("spring.application.name"),
            "the cluster's name, the same on every node; it defaults to spring.application.name, which is not set either");
  }

  private static <T> T required(String property, @Nullable T value, String meaning) {
    if (value == null || value.toString().isBlank()) {
      throw new ConfigurationException(property + " is not set: it is " + meaning);
    }
    return value;
  }
}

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
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/** Configures a node or a client from {@link RaftoralProperties}. */
final class PropertyMapping {
  private static final Log log = LogFactory.getLog(PropertyMapping.class);

  private static final String NO_LISTEN =
      "raftoral.listen is not set: it is where the node accepts connections, such as 0.0.0.0:7101";
  private static final String NO_CLUSTER =
      "raftoral.cluster is not set: it is the cluster's name, the same on every node; it defaults to spring.application.name, which is not set either";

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
    boolean isAlone =
        Stream.of(properties.node(), properties.listen(), properties.advertise())
                .noneMatch(StringUtils::hasText)
            && properties.peers().isEmpty()
            && properties.join().isEmpty()
            && !membership.kubernetes().managed();
    requireSettings(isAlone);
    Path data = Objects.requireNonNull(properties.dataDir());
    if (data.startsWith("~") && !Files.exists(data)) {
      throw new ConfigurationException(
          "raftoral.data-dir is "
              + data
              + ", but ~ is not expanded in properties: write ${user.home}"
              + data.toString().substring(1));
    }
    NodeBuilder builder =
        (isAlone ? Raftoral.node() : Raftoral.node(Objects.requireNonNull(properties.node())))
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
    if (StringUtils.hasText(clusterName())) {
      builder.cluster(cluster());
    }
    membership.applyTo(builder);
    LogStoreType logStore = properties.logStore();
    if (logStore != null) {
      builder.logStore(logStore);
    }
    if (!isAlone) {
      applyAddresses(builder, Objects.requireNonNull(properties.node()), data);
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

  private void requireSettings(boolean isAlone) {
    List<String> missing = new ArrayList<>();
    if (!isAlone) {
      if (!StringUtils.hasText(properties.node())) {
        missing.add(
            "raftoral.node is not set: it is this node's name, such as n1, different for each instance of the service");
      }
      if (properties.peers().isEmpty() && properties.join().isEmpty()) {
        missing.add(
            "raftoral.peers is not set: it is the address of each node by its name, such as raftoral.peers.n1=127.0.0.1:7101");
      } else if (properties.peers().isEmpty()
          && membership.addresses().isEmpty()
          && !StringUtils.hasText(properties.listen())) {
        missing.add(NO_LISTEN);
      }
      if (!StringUtils.hasText(clusterName())) {
        missing.add(NO_CLUSTER);
      }
    }
    if (Objects.toString(properties.dataDir(), "").isBlank()) {
      missing.add(
          "raftoral.data-dir is not set: it is a directory for the node's log and state, on a disk that outlives the process");
    }
    if (!missing.isEmpty()) {
      throw new ConfigurationException(String.join("\n", missing));
    }
  }

  private void applyAddresses(NodeBuilder builder, String name, Path data) {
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
    builder.listen(required(listen, NO_LISTEN));
    if (StringUtils.hasText(properties.advertise())) {
      builder.advertise(properties.advertise());
    }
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

  private @Nullable String clusterName() {
    return StringUtils.hasText(properties.cluster())
        ? properties.cluster()
        : environment.getProperty("spring.application.name");
  }

  private String cluster() {
    return required(clusterName(), NO_CLUSTER);
  }

  private static String required(@Nullable String value, String problem) {
    if (value == null || value.isBlank()) {
      throw new ConfigurationException(problem);
    }
    return value;
  }
}

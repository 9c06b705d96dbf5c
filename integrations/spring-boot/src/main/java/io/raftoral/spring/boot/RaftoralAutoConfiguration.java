package io.raftoral.spring.boot;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.lint.LintPolicy;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;

/**
 * Auto-configures a Raftoral node or client from {@link RaftoralProperties}. Each public bean backs
 * off if the application defines its own.
 */
@AutoConfiguration(after = SslAutoConfiguration.class)
@ConditionalOnBooleanProperty(name = "raftoral.enabled", matchIfMissing = true)
@Import(PayloadStoreConfiguration.class)
@EnableConfigurationProperties({
  RaftoralProperties.class,
  ExportProperties.class,
  MembershipProperties.class,
  AccessProperties.class,
  IdentityProperties.class,
  WorkerProperties.class
})
public final class RaftoralAutoConfiguration {
  /** Refuses Spring Boot 3, whose readiness and liveness probes would silently ignore the node. */
  public RaftoralAutoConfiguration() {
    if (SpringBootVersion.getVersion().startsWith("3.")) {
      throw new IllegalStateException(
          "Raftoral's starter needs Spring Boot 4: upgrade from " + SpringBootVersion.getVersion());
    }
  }

  @Bean
  @ConfigurationPropertiesBinding
  static PeerList.Converter raftoralPeerListConverter() {
    return new PeerList.Converter();
  }

  @Bean
  BundleCertificates raftoralCertificates(
      RaftoralProperties properties, IdentityProperties ssl, SslBundles bundles) {
    return new BundleCertificates(bundles, properties.ssl().bundle(), ssl.identities());
  }

  @Bean
  PropertyMapping raftoralPropertyMapping(
      RaftoralProperties properties,
      MembershipProperties membership,
      AccessProperties access,
      Environment environment,
      BundleCertificates certificates) {
    return new PropertyMapping(properties, membership, access, environment, certificates);
  }

  /** Encrypts values, if there are keys. */
  @Bean
  @ConditionalOnMissingBean
  @ConditionalOnProperty("raftoral.encryption-keys")
  ValueCodec raftoralValueCodec(RaftoralProperties properties) {
    return AesGcm.withKeysIn(Objects.requireNonNull(properties.encryptionKeys()));
  }

  /** The client's schedule API. */
  @Bean
  @ConditionalOnMissingBean
  Schedules raftoralSchedules(QueueDeclarations queues) {
    return queues.schedules();
  }

  /** The client's queue API. */
  @Bean
  @ConditionalOnMissingBean
  Queues raftoralQueues(RaftoralClient client) {
    return client.queues();
  }

  @Bean
  QueueDeclarations raftoralQueueDeclarations(
      RaftoralProperties properties, RaftoralClient client) {
    return new QueueDeclarations(
        client,
        properties.queues().entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, queue -> queue.getValue().limits())));
  }

  /** The workflow types for real and simulated nodes. */
  @Bean
  @ConditionalOnMissingBean
  Workflows raftoralWorkflows(
      RaftoralProperties properties,
      Environment environment,
      ConfigurableListableBeanFactory beans) {
    String lint = properties.workflows().lint();
    return new Workflows(
        beans,
        environment,
        properties.workflows().packages(),
        lint == null ? LintPolicy.DEFAULT : LintPolicy.parse(lint));
  }

  @Bean
  TaskHandlers raftoralTaskHandlers(ConfigurableListableBeanFactory beans) {
    return new TaskHandlers(beans);
  }

  @Bean
  WorkerLifecycle raftoralWorkerLifecycle(
      RaftoralClient client, TaskHandlers handlers, WorkerProperties properties) {
    return new WorkerLifecycle(client, handlers, properties);
  }

  /** A node of the cluster in this process. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnProperty(name = "raftoral.mode", havingValue = "node", matchIfMissing = true)
  static class NodeConfiguration {

    @Bean
    @ConditionalOnMissingBean(RaftoralNode.class)
    NodeLifecycle raftoralNodeLifecycle(
        RaftoralProperties properties,
        PropertyMapping settings,
        ObjectProvider<Workflows> workflows,
        ObjectProvider<WorkflowInterceptor> interceptors,
        ObjectProvider<ClientInterceptor> clientInterceptors,
        ObjectProvider<ValueCodec> codec,
        ObjectProvider<PayloadStore> payloadStore,
        ObjectProvider<NodeBuilderCustomizer> customizers) {
      NodeBuilder node = settings.node();
      codec.ifAvailable(node::valueCodec);
      payloadStore.ifAvailable(node::payloadStore);
      clientInterceptors.orderedStream().forEach(node::clientInterceptor);
      return new NodeLifecycle(
          node,
          builder -> {
            workflows.getObject().types().forEach(builder::register);
            interceptors.orderedStream().forEach(builder::interceptor);
            customizers.orderedStream().forEach(each -> each.customize(builder));
          },
          properties.shutdown().drainTimeout());
    }

    @Bean
    ExporterSetup raftoralExporterSetup(
        ExportProperties properties, ConfigurableListableBeanFactory beans) {
      return new ExporterSetup(properties, beans);
    }

    /** A lazy proxy, because the node starts after the beans are created. */
    @Bean
    @ConditionalOnMissingBean
    RaftoralNode raftoralNode(NodeLifecycle lifecycle) {
      return LazyProxy.of(RaftoralNode.class, lifecycle::node);
    }

    /** Does not depend on a running node, so that the dependencies of workflows can inject it. */
    @Bean
    @ConditionalOnMissingBean
    RaftoralClient raftoralClient(
        ObjectProvider<NodeLifecycle> lifecycle, ObjectProvider<RaftoralNode> node) {
      NodeLifecycle nodeLifecycle = lifecycle.getIfAvailable();
      return nodeLifecycle == null ? node.getObject().client() : nodeLifecycle.client();
    }
  }

  /** Configuration for client mode. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnProperty(name = "raftoral.mode", havingValue = "client")
  static class ClientConfiguration {

    @Bean
    @ConditionalOnMissingBean
    RaftoralClient raftoralClient(
        PropertyMapping settings,
        ObjectProvider<ClientInterceptor> interceptors,
        ObjectProvider<ValueCodec> codec,
        ObjectProvider<PayloadStore> payloadStore) {
      ClientOptions options = settings.client();
      ValueCodec valueCodec = codec.getIfAvailable();
      options = valueCodec == null ? options : options.withValueCodec(valueCodec);
      for (ClientInterceptor each : interceptors.orderedStream().toList()) {
        options = options.withInterceptor(each);
      }
      PayloadStore store = payloadStore.getIfAvailable();
      return store == null
          ? RaftoralClient.connect(options)
          : RaftoralClient.connect(options, store);
    }
  }
}

package io.raftoral.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.raftoral.spring.boot.injected.Injected;
import io.raftoral.spring.boot.parameters.Greeting;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.OldRules;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.SystemEnvironmentPropertySource;

class RaftoralAutoConfigurationTest {
  private static final Duration DAY = Duration.ofDays(1);

  @TempDir private Path directory;

  /** Returns an application with a single-node cluster. */
  private ApplicationContextRunner application() {
    return nodeOne().withPropertyValues("raftoral.peers.n1=127.0.0.1:0");
  }

  private ApplicationContextRunner withPeersString(String peers) {
    return nodeOne().withPropertyValues("raftoral.peers=" + peers);
  }

  private ApplicationContextRunner nodeOne() {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(RaftoralAutoConfiguration.class, SslAutoConfiguration.class))
        .withPropertyValues(
            "spring.application.name=shop", "raftoral.node=n1", "raftoral.data-dir=" + directory);
  }

  private static String advice(@Nullable Throwable failure) {
    FailureAnalysis analysis =
        new RaftoralFailureAnalyzer().analyze(Objects.requireNonNull(failure));
    return Objects.requireNonNull(analysis).getDescription() + "\n" + analysis.getAction();
  }

  @Test
  void startupFailsWithoutAClusterName() {
    application()
        .withPropertyValues("spring.application.name=")
        .run(context ->
            assertThat(advice(context.getStartupFailure())).contains("Set raftoral.cluster"));
  }

  @Test
  void accessControlThatCannotBeEnforcedStopsTheApplication() {
    application()
        .withPropertyValues("raftoral.access-file=access")
        .run(context ->
            assertThat(advice(context.getStartupFailure())).contains("access file needs TLS"));
    application()
        .withPropertyValues("raftoral.access-file=")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("raftoral.access-file is empty"));
    application()
        .withPropertyValues("raftoral.console=127.0.0.1:0", "raftoral.console-tls=no-certificates")
        .run(context ->
            assertThat(advice(context.getStartupFailure())).contains("console", "no-certificates"));
  }

  @Test
  void theConsoleListensOnTheConfiguredAddress() throws IOException {
    try (ServerSocket occupiedSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + occupiedSocket.getLocalPort();
      application()
          .withPropertyValues("raftoral.console=" + address)
          .run(context ->
              assertThat(advice(context.getStartupFailure())).contains("console", address));
    }
  }

  @Test
  void theLogStoreIsRocksDbUntilThePropertySelectsAnother() {
    // Only the RocksDB log store keeps this file.
    Path marker = directory.resolve("log.newest");
    application()
        .run(context -> {
          // A linearizable read needs a leader, which has synced its log.
          context.getBean(RaftoralClient.class).queues().list();
          assertThat(marker).exists();
        });
    application()
        .withPropertyValues("raftoral.log-store=segments")
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(marker).doesNotExist();
    application()
        .run(context ->
            assertThat(context.getBean(RaftoralClient.class).queues().list()).isNotNull());
    assertThat(marker).as("an existing directory keeps its store").doesNotExist();
    application()
        .withPropertyValues("raftoral.log-store=paper")
        .run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("raftoral.log-store"));
  }

  @Test
  void thePropertyEnablesOwnershipOnEveryNode() {
    application()
        .withPropertyValues("raftoral.owners=every-node", "raftoral.labels=gpu,eu")
        .run(context -> {
          assertThat(context.getBean(RaftoralProperties.class).owners())
              .isSameAs(Owners.EVERY_NODE);
          assertThat(context.getBean(RaftoralProperties.class).labels())
              .containsExactly("gpu", "eu");
        });
    application()
        .withPropertyValues("raftoral.owners=all")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("raftoral.owners", "\"leader\" or \"every-node\"", "\"all\""));
  }

  @Test
  void theMemoryBudgetReachesTheNode() {
    application()
        .withPropertyValues("raftoral.limits.run-memory=2KB")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("must be at least 1048576, but is 2048"));
  }

  @Test
  void renamingTheApplicationReportsTheStoredClusterName() {
    application().run(context -> assertThat(context).hasNotFailed());
    application()
        .withPropertyValues("spring.application.name=store")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("Set raftoral.cluster=shop on every node"));
  }

  /**
   * Returns an application whose packaged properties list one peer, and whose environment adds
   * {@code names}.
   */
  private ApplicationContextRunner withEnvironmentPeers(String... names) {
    Map<String, Object> variables = new TreeMap<>();
    List<Integer> ports = FreePorts.find(names.length + 1);
    for (int i = 0; i < names.length; i++) {
      variables.put("RAFTORAL_PEERS_" + names[i], "127.0.0.1:" + ports.get(i));
    }
    return withEnvironment(variables)
        .withPropertyValues("raftoral.peers.n1=127.0.0.1:" + ports.getLast());
  }

  private ApplicationContextRunner withEnvironment(Map<String, Object> variables) {
    return application()
        .withInitializer(context ->
            context
                .getEnvironment()
                .getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", variables)));
  }

  @Test
  void peersMergedFromSeveralPropertySourcesCannotBootstrapACluster() {
    withEnvironmentPeers("SHOP0", "SHOP1", "SHOP2")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains(
                    "a cluster of 4 nodes",
                    "n1 from test",
                    "shop0, shop1, shop2 from systemEnvironment",
                    "in one of these sources"));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aPropertySourceThatListsAllPeersMayOverrideAddresses() {
    withEnvironmentPeers("N1").run(context -> assertThat(context).hasNotFailed());
    withEnvironmentPeers("N1", "N2")
        .run(context ->
            assertThat(advice(context.getStartupFailure())).doesNotContain("property sources"));
  }

  /** The CLI reads this variable, so a shell may pass it to the application too. */
  @Test
  void aPeersStringThatSpringIgnoresPreventsBootstrap() {
    withEnvironment(Map.of("RAFTORAL_PEERS", "n1=127.0.0.1:7101,n2=127.0.0.1:7102"))
        .withPropertyValues("raftoral.peers.n1=127.0.0.1:7101")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("a single string in systemEnvironment", "[n1]"));
  }

  @Test
  void peersCanBeOneStringInTheCliFormat() {
    withPeersString("n1=127.0.0.1:0").run(context -> assertThat(context).hasNotFailed());
    withPeersString("n1=127.0.0.1:7101,127.0.0.1:7102")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("\"127.0.0.1:7102\" is not name=host:port", "raftoral.peers"));
    withPeersString("n1=127.0.0.1:7101 n1=127.0.0.1:7102")
        .run(context -> assertThat(advice(context.getStartupFailure())).contains("names n1 twice"));
  }

  @Test
  void aNodeMissingFromThePeersFailsAndListsThem() {
    application()
        .withPropertyValues("raftoral.node=N1")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("\"N1\"", "[n1]", "lower case"));
  }

  @Test
  void anUnexpandedHomeDirectoryIsRejected() {
    application()
        .withPropertyValues("raftoral.data-dir=~/data")
        .run(context ->
            assertThat(advice(context.getStartupFailure())).contains("${user.home}/data"));
  }

  @Test
  void misspelledPropertiesAreReported() {
    withEnvironment(
            Map.of(
                "RAFTORAL_ELECTION_TIMEOUT",
                "3s",
                "RAFTORAL_LIMITS_OPENRUNS",
                "7",
                "RAFTORAL_RETENSION",
                "30d",
                "RAFTORAL_SERVICE_HOST",
                "10.0.0.1",
                "RAFTORAL_PORT_7101_TCP",
                "tcp://10.0.0.1:7101"))
        .withPropertyValues(
            "raftoral.encryption-key=keys",
            "raftoral.labels[0]=gpu",
            "raftoral.dataDir=" + directory,
            "raftoral.transactions.create-tables=true",
            "raftoral.own.thing=1")
        .run(context ->
            assertThat(SettingChecks.of(context.getEnvironment()))
                // Ignore warnings about the system properties that the build sets.
                .filteredOn(each ->
                    System.getProperties().stringPropertyNames().stream()
                        .noneMatch(each::startsWith))
                .extracting(each -> each.replaceAll(" \\(.*?\\)", ""))
                .containsExactlyInAnyOrder(
                    "raftoral.retension is not a Raftoral property, and is ignored: write raftoral.retention",
                    "raftoral.encryption-key is not a Raftoral property, and is ignored: write raftoral.encryption-keys",
                    "raftoral.own.thing is not a Raftoral property, and is ignored"));
  }

  @Test
  void ambiguousDurationsAreRefused() {
    application()
        .withPropertyValues(
            "raftoral.client.timeout=30000",
            "raftoral.retention=${month:1M}",
            "raftoral.retention-rules[0].type=Checkout",
            "raftoral.retention-rules[0].period=6M")
        .run(context ->
            assertThat(advice(context.getStartupFailure()).replaceAll(" \\(.*?\\)", ""))
                .contains(
                    "raftoral.retention=1M could mean months or minutes: write 30d, or 1m for minutes",
                    "raftoral.retention-rules[0].period=6M could mean months or minutes",
                    "raftoral.client.timeout=30000 has no unit: write one, as in 30s or 30d"));
  }

  @Test
  void theIndexBudgetReachesTheNode() {
    application()
        .withPropertyValues("raftoral.limits.index-memory=2KB")
        .run(context -> assertThat(advice(context.getStartupFailure())).contains("2048"));
  }

  @Test
  void retentionRulesReachTheNodeAndIncompleteOnesAreRejected() {
    String rule = "raftoral.retention-rules[0].";
    application()
        .withPropertyValues(rule + "type=Checkout", rule + "status=failed", rule + "period=30d")
        .run(context -> assertThat(context).hasNotFailed());
    application()
        .withPropertyValues(rule + "status=running", rule + "period=30d")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("finished runs, not to status RUNNING"));
    application()
        .withPropertyValues(rule + "type=Checkout")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("raftoral.retention-rules needs a period"));
  }

  /** A cluster that was already bootstrapped with merged peers must still start. */
  @Test
  void theBootstrapPeerCheckIsSkippedForAnExistingDataDirectory() {
    withEnvironmentPeers().run(context -> assertThat(context).hasNotFailed());
    // The peers must still match those stored in the directory.
    withEnvironmentPeers("N2")
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("n2")
                .doesNotContain("property sources"));
  }

  @Test
  void fieldInjectionIntoAWorkflowIsRejectedWithTheFix() {
    application()
        .withPropertyValues("raftoral.workflows.packages=" + Injected.class.getPackageName())
        .run(context ->
            assertThat(advice(context.getStartupFailure()))
                .contains("field bank: inject a Runnable through the constructor"));
  }

  @Configuration(proxyBeanMethods = false)
  static class GreetingBeans {
    @Bean
    String loud() {
      return "HELLO";
    }

    @Bean
    String quiet() {
      return "hello";
    }

    @Bean
    WorkflowType<String, String> echo() {
      return WorkflowType.of("Echo", 1, String.class, String.class, (run, input) -> input);
    }

    @Bean
    NodeBuilderCustomizer more() {
      return builder ->
          builder.register(
              WorkflowType.of("More", 1, String.class, String.class, (run, input) -> input + "!"));
    }
  }

  @Test
  void constructorInjectionFollowsSpringsRulesAndWorkflowTypeBeansAreRegistered() {
    application()
        .withUserConfiguration(GreetingBeans.class)
        .withPropertyValues(
            "raftoral.workflows.packages=" + Greeting.class.getPackageName(), "whom=world")
        .run(context -> {
          RaftoralClient client = context.getBean(RaftoralClient.class);
          assertThat(client.start(Greeting::run, "g").result()).isEqualTo("hello, world");
          assertThat(client.start("Echo", "e", "\"x\"").result()).isEqualTo("\"x\"");
          assertThat(client.start("More", "m", "\"x\"").result()).isEqualTo("\"x!\"");
        });
  }

  @Test
  void aBeanAcceptsTheDefaultRetriesOfAClassThatHasStoredRuns() {
    ApplicationContextRunner scanning =
        application()
            .withPropertyValues("raftoral.workflows.packages=" + Greeting.class.getPackageName());
    var type =
        WorkflowType.of(
            Greeting.class,
            "hello",
            "Ann",
            new StaticListableBeanFactory().getBeanProvider(Runnable.class));
    scanning
        .withBean(WorkflowType.class, () -> type.withOldRules(OldRules.EDITION_2))
        .run(context ->
            assertThat(
                    context.getBean(RaftoralClient.class).start(Greeting::run, "stored").result())
                .isEqualTo("hello, Ann"));

    scanning
        .withBean(WorkflowType.class, type::withDefaultRetriesAccepted)
        .run(context -> {
          assertThat(context.getBean(Workflows.class).types())
              .singleElement()
              .matches(WorkflowType::acceptsDefaultRetries);
          assertThat(context.getBean(RaftoralClient.class).start(Greeting::run, "new").result())
              .isEqualTo("hello, Ann");
        });
  }

  /** Records whether the node is usable during bean initialization and destruction. */
  static final class LifecycleProbe implements SmartInitializingSingleton, DisposableBean {
    private static final List<String> OBSERVATIONS = new ArrayList<>();
    private final RaftoralClient client;

    LifecycleProbe(RaftoralClient client) {
      this.client = client;
    }

    private void recordState(String when) {
      try {
        OBSERVATIONS.add(when + " " + client.clusterStatus().nodes().size());
      } catch (NodeStoppedException e) {
        OBSERVATIONS.add(when + " no node");
      }
    }

    @Override
    public void afterSingletonsInstantiated() {
      recordState("made");
    }

    @Override
    public void destroy() {
      recordState("destroyed");
    }
  }

  @Test
  void theNodeStartsAfterAllBeansAndStopsBeforeTheyAreDestroyed() {
    LifecycleProbe.OBSERVATIONS.clear();
    application()
        .withBean(LifecycleProbe.class)
        .run(context -> {
          context.getBean(LifecycleProbe.class).recordState("running");
          // Spring stops and restarts a cached test context in the same way.
          context.stop();
          context.getBean(LifecycleProbe.class).recordState("stopped");
          context.start();
          context.getBean(LifecycleProbe.class).recordState("again");
        });
    assertThat(LifecycleProbe.OBSERVATIONS)
        .containsExactly(
            "made no node", "running 1", "stopped no node", "again 1", "destroyed no node");
  }

  @Test
  void aClientConnectsToRemoteNodesAndNeedsNeitherEngineNorStore() {
    application()
        .run(service -> {
          String address = service.getBean(RaftoralNode.class).address();
          application()
              .withConfiguration(
                  AutoConfigurations.of(
                      RaftoralHealthAutoConfiguration.class,
                      RaftoralMetricsAutoConfiguration.class))
              .withClassLoader(
                  new FilteredClassLoader(
                      "io.raftoral.workflow.internal.node",
                      "io.raftoral.workflow.internal.metrics",
                      "org.rocksdb"))
              .withPropertyValues("raftoral.mode=client", "raftoral.peers.n1=" + address)
              .run(context -> {
                assertThat(context).doesNotHaveBean(RaftoralNode.class);
                assertThat(context.getBean(RaftoralClient.class).clusterStatus().nodes())
                    .hasSize(1);
              });
        });
  }

  @Test
  void theRegistryOfTheApplicationHasTheMetersOfItsNode() {
    application()
        .withConfiguration(AutoConfigurations.of(RaftoralMetricsAutoConfiguration.class))
        .withBean(SimpleMeterRegistry.class)
        .run(context -> {
          SimpleMeterRegistry registry = context.getBean(SimpleMeterRegistry.class);
          context.getBean(RaftoralClient.class).clusterStatus();
          double term = registry.get("raftoral.raft.term").tag("cluster", "shop").gauge().value();
          context.stop();
          context.start();
          await()
              .atMost(Duration.ofSeconds(60))
              .untilAsserted(() ->
                  assertThat(registry.get("raftoral.raft.term").gauge().value())
                      .isGreaterThan(term));
        });
  }

  @Test
  void theRegistryOfTheApplicationObservesStartsAndEffects() {
    ObservationRegistry registry = ObservationRegistry.create();
    List<String> observed = new CopyOnWriteArrayList<>();
    registry
        .observationConfig()
        .observationHandler(context -> {
          observed.add(context.getName());
          return false;
        });
    application()
        .withConfiguration(AutoConfigurations.of(RaftoralTracingAutoConfiguration.class))
        .withBean(ObservationRegistry.class, () -> registry)
        .withBean(
            WorkflowType.class,
            () ->
                WorkflowType.of(
                    "Order",
                    1,
                    String.class,
                    String.class,
                    (run, input) ->
                        run.sideEffect("charge", String.class, call -> "receipt")
                            .withTimeout(Duration.ofMinutes(1))
                            .call()))
        .run(context -> {
          assertThat(context.getBean(RaftoralClient.class).start("Order", "o", "\"\"").result())
              .isEqualTo("\"receipt\"");
          assertThat(observed).contains("raftoral.start", "raftoral.effect");
        });
  }

  @Test
  void anSslBundleProtectsNodesAndClients() throws Exception {
    TestAuthority authority = new TestAuthority(directory.resolve("ca"));
    ApplicationContextRunner node =
        withBundle(authority.issue(CertificateIdentity.node("shop", "n1"), DAY));
    ApplicationContextRunner client =
        withBundle(authority.issue(CertificateIdentity.client("shop", "tester"), DAY));
    node.withPropertyValues("raftoral.data-dir=" + directory.resolve("data"))
        .run(service -> {
          String address = "raftoral.peers.n1=" + service.getBean(RaftoralNode.class).address();
          client
              .withPropertyValues("raftoral.mode=client", address)
              .run(context ->
                  assertThat(context.getBean(RaftoralClient.class).clusterStatus().nodes())
                      .hasSize(1));
          application()
              .withPropertyValues("raftoral.mode=client", "raftoral.client.timeout=1s", address)
              .run(context ->
                  assertThatThrownBy(() -> context.getBean(RaftoralClient.class).clusterStatus())
                      .isInstanceOf(RaftoralException.class));
        });
  }

  @Test
  void anIdentitiesFileMapsTheCertificateOfABundle() throws Exception {
    Path file = Files.writeString(directory.resolve("identities"), "shop node n1 a.example.com");
    withBundle(new TestAuthority(directory.resolve("ca")).issueFor("n1", "a.example.com"))
        .withPropertyValues(
            "raftoral.data-dir=" + directory.resolve("data"), "raftoral.ssl.identities=" + file)
        .run(context ->
            assertThat(context.getBean(RaftoralClient.class).clusterStatus().nodes()).hasSize(1));
  }

  private ApplicationContextRunner withBundle(TlsFiles files) {
    String bundle = "spring.ssl.bundle.pem.nodes.";
    return application()
        .withPropertyValues(
            "raftoral.ssl.bundle=nodes",
            bundle + "keystore.certificate=file:" + files.certificate(),
            bundle + "keystore.private-key=file:" + files.key(),
            bundle + "truststore.certificate=file:" + files.authority());
  }

  @Test
  void aPropertyDisablesTheAutoConfiguration() {
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(RaftoralAutoConfiguration.class, SslAutoConfiguration.class))
        .withPropertyValues("raftoral.enabled=false")
        .run(context ->
            assertThat(context.getBeansOfType(RaftoralClient.class)).isEqualTo(Map.of()));
  }

  @Configuration(proxyBeanMethods = false)
  static class Encrypting {
    @Bean
    ValueCodec codec() {
      return AesGcm.of(EncryptionKeys.NONE.withEncrypting("bean", new byte[32]));
    }
  }

  @Test
  void valuesAreEncryptedWithAFileOfKeysOrTheApplicationsOwnCodec() throws IOException {
    Path keys =
        Files.writeString(directory.resolve("keys"), "encrypt file AAAAAAAAAAAAAAAAAAAAAA==\n");
    ApplicationContextRunner greeting =
        application()
            .withUserConfiguration(GreetingBeans.class)
            .withPropertyValues(
                "raftoral.workflows.packages=" + Greeting.class.getPackageName(),
                "whom=world",
                "raftoral.encryption-keys=" + keys);
    greeting
        .withPropertyValues("raftoral.data-dir=" + directory.resolve("1"))
        .run(context -> assertEncrypted(context, "file"));
    greeting
        .withPropertyValues("raftoral.data-dir=" + directory.resolve("2"))
        .withUserConfiguration(Encrypting.class)
        .run(context -> assertEncrypted(context, "bean"));
  }

  private void assertEncrypted(AssertableApplicationContext context, String key) {
    RaftoralClient client = context.getBean(RaftoralClient.class);
    assertThat(client.start(Greeting::run, "g").result()).isEqualTo("hello, world");
    String node = "raftoral.peers.n1=" + context.getBean(RaftoralNode.class).address();
    ApplicationContextRunner remoteClient =
        application().withPropertyValues("raftoral.mode=client", node);
    remoteClient.run(other ->
        assertThat(other.getBean(RaftoralClient.class).describe("g").result())
            .startsWith("\"encrypted (key " + key + ", "));
    remoteClient
        .withPropertyValues("raftoral.encryption-keys=" + directory.resolve("keys"))
        .run(other ->
            assertThat(other.getBean(RaftoralClient.class).describe("g").result())
                .contains(key.equals("file") ? "hello" : "encrypted"));
  }
}

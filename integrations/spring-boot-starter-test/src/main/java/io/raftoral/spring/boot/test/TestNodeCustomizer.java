package io.raftoral.spring.boot.test;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.spring.boot.NodeBuilderCustomizer;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.util.FileSystemUtils;

/**
 * Configures a single-node cluster. All instances are equal, so that Spring can cache test
 * contexts.
 */
record TestNodeCustomizer() implements ContextCustomizer {
  private static final String FREE_PORT = "127.0.0.1:0";
  private static final String BEAN = "raftoralTestNode";

  @Override
  public void customizeContext(
      ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    ConfigurableEnvironment environment = context.getEnvironment();
    String name = environment.getProperty("raftoral.node", "n1");
    boolean hasSslBundle = environment.containsProperty("raftoral.ssl.bundle");
    try {
      TestNode node = new TestNode(name, Files.createTempDirectory("raftoral-test-"));
      environment
          .getPropertySources()
          .addFirst(
              new MapPropertySource(
                  "raftoral-test",
                  Map.of(
                      "raftoral.mode",
                      "node",
                      "raftoral.node",
                      name,
                      "raftoral.peers." + name,
                      FREE_PORT,
                      "raftoral.join",
                      "",
                      "raftoral.listen",
                      FREE_PORT,
                      "raftoral.advertise",
                      "",
                      "raftoral.ssl.bundle",
                      "",
                      "raftoral.data-dir",
                      node.directory().toString())));
      environment
          .getPropertySources()
          .addLast(
              new MapPropertySource("raftoral-test-defaults", Map.of("raftoral.cluster", "test")));
      TestPayloadStore.registerIfConfigured(context);
      context
          .getBeanFactory()
          .registerSingleton(
              TestAccessFile.BEAN, new TestAccessFile(context.getBeanFactory(), hasSslBundle));
      context
          .getBeanFactory()
          .registerSingleton(
              TestExportStore.BEAN,
              new TestExportStore(
                  environment, List.of(configuration.getActiveProfiles()), node.exportDirectory()));
      context.getBeanFactory().registerSingleton(BEAN, node);
      // Spring destroys a manually registered singleton only if it is also registered as
      // disposable.
      if (context.getBeanFactory() instanceof DefaultSingletonBeanRegistry registry) {
        registry.registerDisposableBean(BEAN, node);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create a data directory for the test node", e);
    }
  }

  /**
   * Returns the client of the running test node. Returns null if the application has replaced that
   * node or its directory, because its data may then be real.
   */
  static @Nullable RaftoralClient clientOfTestNode(ApplicationContext beans) {
    return beans.containsBean("raftoralNodeLifecycle")
            && beans.getBean("raftoralNodeLifecycle", Lifecycle.class).isRunning()
            && Files.exists(beans.getBean(BEAN, TestNode.class).directory().resolve("identity"))
        ? beans.getBean("raftoralNode", RaftoralNode.class).client()
        : null;
  }

  /**
   * Makes the node the cluster's only member, and deletes its data directory at shutdown. It runs
   * first, so that the application's customizers can override it.
   */
  private record TestNode(String name, Path directory)
      implements NodeBuilderCustomizer, DisposableBean, Ordered {
    @Override
    public void customize(NodeBuilder builder) {
      // The application may know other peers, which do not run here.
      builder
          .peers(Map.of(name, FREE_PORT))
          .addresses("")
          .bootstrap(BootstrapPolicy.MAJORITY)
          .electionTimeout(Duration.ofMillis(200));
    }

    @Override
    public int getOrder() {
      return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public void destroy() throws IOException {
      FileSystemUtils.deleteRecursively(directory);
      FileSystemUtils.deleteRecursively(exportDirectory());
    }

    Path exportDirectory() {
      return directory.resolveSibling(directory.getFileName() + "-export");
    }
  }
}

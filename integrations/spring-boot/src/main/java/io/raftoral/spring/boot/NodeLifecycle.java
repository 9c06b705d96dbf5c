package io.raftoral.spring.boot;

import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/**
 * Starts the node after all singletons exist and before the web server starts. Closes it after the
 * web server stops and before beans are destroyed. It can be restarted, which cached test contexts
 * need.
 */
final class NodeLifecycle implements SmartLifecycle {
  /** Lower than the web server's phase, which is {@code DEFAULT_PHASE - 2048}. */
  static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 4096;

  private final NodeBuilder builder;
  private final RaftoralClient client;
  private final Duration drainTimeout;

  /** Applies the settings that need all singletons; null after it has run. */
  private @Nullable Consumer<NodeBuilder> deferredConfiguration;

  private volatile @Nullable RaftoralNode node;

  NodeLifecycle(
      NodeBuilder builder, Consumer<NodeBuilder> deferredConfiguration, Duration drainTimeout) {
    this.builder = builder;
    this.client = builder.client();
    this.deferredConfiguration = deferredConfiguration;
    this.drainTimeout = drainTimeout;
  }

  /** Returns a client that works once the node is running. */
  RaftoralClient client() {
    return client;
  }

  /** Returns the running node. */
  RaftoralNode node() {
    RaftoralNode running = node;
    if (running == null) {
      throw new NodeStoppedException(
          "the Raftoral node of this application is not running: it starts after all beans have been created, and closes before"
              + " they are destroyed; use it from ApplicationRunner, @EventListener(ApplicationReadyEvent.class) or later");
    }
    return running;
  }

  @Override
  public synchronized void start() {
    if (node == null) {
      if (deferredConfiguration != null) {
        deferredConfiguration.accept(builder);
        deferredConfiguration = null;
      }
      node = builder.start();
    }
  }

  @Override
  public synchronized void stop() {
    RaftoralNode running = node;
    if (running != null) {
      running.close(drainTimeout);
      node = null;
    }
  }

  @Override
  public boolean isRunning() {
    return node != null;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }
}

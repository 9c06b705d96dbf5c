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
 * Starts the node when all singletons exist and before the web server opens, and closes it when
 * that has served its last request, before any bean is destroyed. May be started again, as tests do
 * that share a context.
 */
final class NodeLifecycle implements SmartLifecycle {
  /** Web servers are started 2048 before the last phase, and stopped in it. */
  static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 4096;

  private final NodeBuilder builder;
  private final RaftoralClient client;
  private final Duration drainTimeout;

  /** Adds what exists only when all singletons do; null when it has. */
  private @Nullable Consumer<NodeBuilder> completion;

  private volatile @Nullable RaftoralNode node;

  /**
   * Runs the node that {@code builder} describes when {@code completion} has added the last things.
   */
  NodeLifecycle(NodeBuilder builder, Consumer<NodeBuilder> completion, Duration drainTimeout) {
    this.builder = builder;
    this.client = builder.client();
    this.completion = completion;
    this.drainTimeout = drainTimeout;
  }

  /** Asks the node, as soon as it runs. */
  RaftoralClient client() {
    return client;
  }

  /** The node that runs. */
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
      if (completion != null) {
        completion.accept(builder);
        completion = null;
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

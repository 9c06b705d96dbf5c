package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.Worker;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/**
 * Runs a worker if the application has task handlers. It stops after the web server, whose last
 * requests may wait for tasks, and before the node and the beans, which running tasks still need.
 */
final class WorkerLifecycle implements SmartLifecycle {
  private final RaftoralClient client;
  private final TaskHandlers handlers;
  private final WorkerProperties properties;
  private volatile @Nullable Worker worker;

  WorkerLifecycle(RaftoralClient client, TaskHandlers handlers, WorkerProperties properties) {
    this.client = client;
    this.handlers = handlers;
    this.properties = properties;
  }

  @Override
  public synchronized void start() {
    if (worker != null || !properties.enabled() || handlers.isEmpty()) {
      return;
    }
    Worker.Builder builder = client.worker();
    configure("concurrency", () -> builder.concurrency(properties.concurrency()));
    configure("lease", () -> builder.lease(properties.lease()));
    String name = properties.name();
    if (name != null && !name.isBlank()) {
      configure("name", () -> builder.name(name));
    }
    handlers.registerOn(builder);
    worker = builder.start();
  }

  /** Returns whether there is a worker that has not reached any node yet. */
  boolean isConnecting() {
    Worker running = worker;
    return running != null && !running.hasConnected();
  }

  private static void configure(String property, Runnable setter) {
    try {
      setter.run();
    } catch (ConfigurationException invalid) {
      throw new ConfigurationException(
          "raftoral.worker." + property + ": " + invalid.getMessage(), invalid);
    }
  }

  @Override
  public synchronized void stop() {
    Worker running = worker;
    if (running != null) {
      running.close(properties.shutdownTimeout());
      worker = null;
    }
  }

  @Override
  public boolean isRunning() {
    return worker != null;
  }

  @Override
  public int getPhase() {
    return NodeLifecycle.PHASE + 2;
  }
}

package io.raftoral.workflow;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@linkplain TaskType tasks} for all nodes of a cluster. A worker has no state of its
 * own, so workers can be added and removed at any time. Create one with {@link
 * RaftoralClient#worker()}. It keeps the JVM alive until it or its client is closed. This interface
 * is thread-safe.
 */
public interface Worker extends AutoCloseable {
  /** The default lease of an execution. */
  Duration DEFAULT_LEASE = Duration.ofSeconds(10);

  /** Configures a worker. */
  interface Builder {
    /**
     * Registers the code of a task.
     *
     * @throws ConfigurationException if a task with this name is already registered
     */
    <I extends @Nullable Object, O extends @Nullable Object> Builder handle(
        TaskType<I, O> type, TaskBody<I, O> body);

    /**
     * Sets how many tasks run at once, each on a platform thread: 1 to 10,000. The default is 8.
     */
    Builder concurrency(int tasks);

    /**
     * Sets the name that operators see: 1 to 128 ASCII letters, digits, dots, underscores and
     * dashes. The default is the {@code HOSTNAME} environment variable with a random suffix.
     */
    Builder name(String name);

    /**
     * Sets how long a node waits for a heartbeat before it treats an attempt as timed out: 1 second
     * to 10 minutes. The worker sends heartbeats automatically. The default is {@link
     * #DEFAULT_LEASE}.
     */
    Builder lease(Duration lease);

    /**
     * Starts the worker. It connects in the background, and keeps trying while the cluster is
     * unreachable.
     *
     * @throws ConfigurationException if no task is registered
     */
    Worker start();
  }

  /** Returns the worker's name. */
  String name();

  /**
   * Returns whether the worker has reached a node since it started, for use in a readiness probe.
   * It stays true during a later outage.
   */
  boolean hasConnected();

  /** Returns how many tasks the worker is executing. */
  int running();

  /**
   * Stops taking tasks, and waits until the running ones have finished and their results are
   * delivered. Tasks that still run after the timeout are interrupted, and their attempts count as
   * timed out. Reporting that takes up to one more second.
   */
  void close(Duration timeout);

  /** Closes the worker with a timeout of 30 seconds; see {@link #close(Duration)}. */
  @Override
  default void close() {
    close(Duration.ofSeconds(30));
  }
}

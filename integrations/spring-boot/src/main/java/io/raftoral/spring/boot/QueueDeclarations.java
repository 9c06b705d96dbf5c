package io.raftoral.spring.boot;

import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.Schedules;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Declares the configured queues after the node starts. It runs in the background, because it needs
 * a quorum and a cluster's first nodes must start without one.
 */
final class QueueDeclarations implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(QueueDeclarations.class);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  /**
   * How long startup waits, so that runners and listeners normally find the queues. Short, because
   * there may be no majority yet.
   */
  private static final Duration STARTUP_WAIT = Duration.ofSeconds(3);

  /** How long a call of the {@code Schedules} bean waits. */
  private static final Duration CALL_WAIT = Duration.ofSeconds(10);

  private final RaftoralClient client;
  private final Map<String, QueueLimits> queues;
  private @Nullable Thread thread;
  private volatile boolean stopped;

  QueueDeclarations(RaftoralClient client, Map<String, QueueLimits> queues) {
    this.client = client;
    this.queues = new TreeMap<>(queues);
  }

  @Override
  public void start() {
    await(STARTUP_WAIT);
  }

  /**
   * The client's schedules. Calls first wait for the declarations, because a schedule whose queue
   * does not exist is refused.
   */
  Schedules schedules() {
    if (queues.isEmpty()) {
      return client.schedules();
    }
    return LazyProxy.of(
        Schedules.class,
        () -> {
          if (!stopped) {
            await(CALL_WAIT);
          }
          return client.schedules();
        });
  }

  private void await(Duration timeout) {
    if (queues.isEmpty()) {
      return;
    }
    try {
      ensureThreadStarted().join(timeout);
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized Thread ensureThreadStarted() {
    if (thread == null) {
      stopped = false;
      thread =
          Thread.ofVirtual().name("raftoral-queues").start(() -> queues.forEach(this::declare));
    }
    return thread;
  }

  private void declare(String name, QueueLimits limits) {
    boolean alreadyWarned = false;
    while (!Thread.currentThread().isInterrupted()) {
      try {
        client.queues().declare(name, limits);
        return;
      } catch (RefusedException refused) {
        if (!refused.retryable()) {
          LOG.error("queue {} was not declared", name, refused);
          return;
        }
        alreadyWarned = warnOnce(name, refused, alreadyWarned);
      } catch (RaftoralException unavailable) {
        alreadyWarned = warnOnce(name, unavailable, alreadyWarned);
      }
      try {
        Thread.sleep(RETRY_DELAY);
      } catch (InterruptedException closing) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static boolean warnOnce(String name, RaftoralException cause, boolean alreadyWarned) {
    if (!alreadyWarned) {
      LOG.warn("queue {} could not be declared yet; retrying: {}", name, cause.getMessage());
    }
    return true;
  }

  @Override
  public synchronized void stop() {
    stopped = true;
    if (thread != null) {
      thread.interrupt();
      thread = null;
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return thread != null;
  }

  @Override
  public int getPhase() {
    return NodeLifecycle.PHASE + 1;
  }
}

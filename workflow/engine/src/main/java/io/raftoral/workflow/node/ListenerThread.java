package io.raftoral.workflow.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.log.Workers;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunProblem;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Calls the user's listener on a thread of its own, in the order of events: it may log, and whoever logs may wait for ever. Only
 * checkpoints are told of where they are applied, since there may be a hundred thousand a second. What the listener throws is
 * logged.
 */
final class ListenerThread implements NodeListener, AutoCloseable {
  /** Events that a listener has not been told yet. It hangs if there are more. */
  static final int MAX_WAITING = 10_000;

  /** How long a node that stops waits for its listener. */
  private static final long LAST_EVENTS_MS = 1_000;

  private static final Logger log = QueuedLog.of(ListenerThread.class);

  private final NodeListener listener;
  private final Workers thread;

  /** The thread that is in the listener now. */
  private volatile @Nullable Thread calling;

  ListenerThread(String node, NodeListener listener) {
    this.listener = listener;
    thread = Workers.occasional(MAX_WAITING, Thread.ofPlatform().daemon().name(node + "-listener").factory());
  }

  @Override
  public void activated(String node, long term) {
    later(() -> listener.activated(node, term));
  }

  @Override
  public void deactivated(String node, long term) {
    later(() -> listener.deactivated(node, term));
  }

  @Override
  public void checkpointApplied(String node, String workflowId, long position, long term) {
    safely(() -> listener.checkpointApplied(node, workflowId, position, term));
  }

  @Override
  public void runBlocked(String node, String workflowId, RunProblem problem) {
    later(() -> listener.runBlocked(node, workflowId, problem));
  }

  @Override
  public void runStuck(String node, String workflowId, RunProblem problem) {
    later(() -> listener.runStuck(node, workflowId, problem));
  }

  @Override
  public void removed(String node) {
    later(() -> listener.removed(node));
  }

  @Override
  public void failed(String node, Throwable cause) {
    later(() -> listener.failed(node, cause));
  }

  private void later(Runnable call) {
    if (listener.equals(NONE)) {
      return;
    }
    try {
      thread.execute(
          () -> {
            calling = Thread.currentThread();
            safely(call);
            calling = null;
          });
    } catch (RejectedExecutionException e) {
      if (!thread.isShutdown()) {
        log.warn("{} has not returned for long, and misses an event", listener.getClass().getName());
      }
    }
  }

  private void safely(Runnable call) {
    try {
      call.run();
    } catch (RuntimeException e) {
      log.warn("{} threw an exception, which is ignored", listener.getClass().getName(), e);
    }
  }

  /** Tells the listener what there is left, and does not wait for long. */
  @Override
  public void close() {
    thread.shutdown();
    awaitEnd();
  }

  /** The listener is told nothing more. */
  void kill() {
    thread.getQueue().clear();
    close();
  }

  private void awaitEnd() {
    if (Thread.currentThread().equals(calling)) {
      // It is the listener that stops the node.
      return;
    }
    try {
      if (!thread.awaitTermination(LAST_EVENTS_MS, TimeUnit.MILLISECONDS)) {
        log.warn("{} does not return", listener.getClass().getName());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

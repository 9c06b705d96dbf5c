package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.log.Workers;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunProblem;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Calls the user's listener on a dedicated thread, in event order, because a listener may block
 * indefinitely, for example when it logs. Only checkpoint events are delivered on the apply thread,
 * since there may be 100,000 per second. Exceptions from the listener are logged.
 */
final class ListenerThread implements NodeListener, AutoCloseable {
  /**
   * The limit on undelivered events. Beyond it the listener is assumed to hang, and events are
   * dropped.
   */
  static final int MAX_QUEUED_EVENTS = 10_000;

  /** How long a stopping node waits for its listener. */
  private static final long SHUTDOWN_TIMEOUT_MS = 1_000;

  private static final Logger log = QueuedLog.of(ListenerThread.class);

  private final NodeListener listener;
  private final Workers thread;

  /** The thread that is currently calling the listener. */
  private volatile @Nullable Thread callingThread;

  ListenerThread(String node, NodeListener listener) {
    this.listener = listener;
    thread =
        new Workers(
            1, MAX_QUEUED_EVENTS, Thread.ofPlatform().daemon().name(node + "-listener").factory());
    if (!listener.equals(NONE)) {
      // Starting it for an event would fail the node while the process is at its thread limit.
      thread.prestartCoreThread();
    }
  }

  @Override
  public void activated(String node, long term) {
    enqueue(() -> listener.activated(node, term));
  }

  @Override
  public void deactivated(String node, long term) {
    enqueue(() -> listener.deactivated(node, term));
  }

  @Override
  public void checkpointApplied(String node, String workflowId, long position, long term) {
    callSafely(() -> listener.checkpointApplied(node, workflowId, position, term));
  }

  @Override
  public void runBlocked(String node, String workflowId, RunProblem problem) {
    enqueue(() -> listener.runBlocked(node, workflowId, problem));
  }

  @Override
  public void runStuck(String node, String workflowId, RunProblem problem) {
    enqueue(() -> listener.runStuck(node, workflowId, problem));
  }

  @Override
  public void removed(String node) {
    enqueue(() -> listener.removed(node));
  }

  @Override
  public void failed(String node, Throwable cause) {
    enqueue(() -> listener.failed(node, cause));
  }

  private void enqueue(Runnable call) {
    if (listener.equals(NONE)) {
      return;
    }
    try {
      thread.execute(() -> {
        callingThread = Thread.currentThread();
        callSafely(call);
        callingThread = null;
      });
    } catch (RejectedExecutionException e) {
      if (!thread.isShutdown()) {
        log.warn(
            "Listener {} is not keeping up, so an event was dropped",
            listener.getClass().getName());
      }
    }
  }

  private void callSafely(Runnable call) {
    try {
      call.run();
    } catch (Exception e) {
      log.warn("{} threw an exception, which is ignored", listener.getClass().getName(), e);
    }
  }

  /** Delivers the remaining events, waiting at most {@link #SHUTDOWN_TIMEOUT_MS}. */
  @Override
  public void close() {
    thread.shutdown();
    awaitTermination();
  }

  /** Discards the remaining events and closes. */
  void kill() {
    thread.getQueue().clear();
    close();
  }

  private void awaitTermination() {
    if (Thread.currentThread().equals(callingThread)) {
      // The listener itself is stopping the node, so it must not wait for its own thread.
      return;
    }
    try {
      if (!thread.awaitTermination(SHUTDOWN_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
        log.warn(
            "Listener {} has not returned; the node stops without waiting for it",
            listener.getClass().getName());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

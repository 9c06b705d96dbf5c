package io.raftoral.workflow.internal.worker;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.CompletableFuture;

/** The threads, clock and network of one worker. The simulator has its own implementation. */
public interface WorkerRuntime {
  /** Returns the time on a monotonic clock. */
  long nowMs();

  /** Returns the name of the node that the worker is embedded in; empty if there is none. */
  default String localNode() {
    return "";
  }

  /** Returns a random number. */
  long randomLong();

  /** Runs a short, non-blocking action after a delay, unless the runtime is closed by then. */
  void schedule(long delayMs, Runnable action);

  /** Runs a task on a thread of its own, and returns an action that interrupts it. */
  Runnable spawn(Runnable task);

  /** Called on a task's thread, before its handler. */
  default void onTaskStarted(EffectContext task) {}

  /** Blocks the thread of a task. */
  void sleep(long durationMs) throws InterruptedException;

  /**
   * Sends one request without retrying it. The future completes or fails by the timeout.
   *
   * @param address the node's address; empty for any node
   */
  CompletableFuture<Answer> send(String address, Request request, long timeoutMs);

  /** Returns whether the client has been closed, so that no request can succeed any more. */
  boolean isDisconnected();

  /** Blocks an application thread until the future completes. */
  void await(CompletableFuture<?> future);

  /** Releases the threads. */
  void close();
}

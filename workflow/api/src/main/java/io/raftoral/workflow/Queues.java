package io.raftoral.workflow;

import java.util.List;

/**
 * Creates and manages queues, which limit the concurrency and start rate of runs and side effects.
 * Queues are replicated: their limits apply to the whole cluster and hold through node failures.
 * See {@link RaftoralClient#queues} and {@link StartOptions#withQueue(QueueEntry)}.
 *
 * <p>Every modifying method returns once the change is committed, and can be retried.
 */
public interface Queues {
  /** The revision of a queue that does not exist; see {@link #ifUnchanged}. */
  String NO_QUEUE = "none";

  /**
   * Returns a view that uses optimistic locking: a change is refused if the queue has changed since
   * the given revision.
   *
   * <pre>{@code
   * QueueDescription seen = queues.describe("payments");
   * queues.ifUnchanged(seen.revision()).put("payments", seen.limits().withRunning(5));
   * }</pre>
   *
   * @param revision the revision from a description, or {@link #NO_QUEUE} to create a queue
   * @return a view that refuses conflicting changes with code {@code ID_IN_USE}
   */
  Queues ifUnchanged(String revision);

  /**
   * Creates a queue or replaces its limits, with immediate effect. Active runs continue, so a lower
   * limit is reached only once enough of them have ended.
   *
   * @param name the queue name, at most {@value QueueEntry#MAX_NAME_BYTES} bytes of UTF-8
   */
  void put(String name, QueueLimits limits);

  /**
   * Creates a queue, or updates its limits only if they differ from the previous declaration. Call
   * this at service startup. Limits that an operator has {@linkplain #put put} remain in effect
   * until a release declares different ones.
   */
  void declare(String name, QueueLimits limits);

  /**
   * Stops dispatching from the queue. Active runs continue, and the queue still accepts new runs.
   */
  void pause(String name);

  /** Resumes a paused or draining queue, so that it both dispatches and accepts runs. */
  void resume(String name);

  /**
   * Stops accepting new runs. Runs that are already queued still start as permits become available.
   */
  void drain(String name);

  /**
   * Ends all currently queued runs as {@link RunStatus#TERMINATED}. With thousands of runs, this
   * completes shortly after the call returns.
   */
  void purge(String name);

  /**
   * Terminates all currently queued runs idempotently. Repeating the call with the same {@code
   * requestId} does not affect runs queued since the first call.
   */
  void purge(String name, String requestId);

  /**
   * Deletes a queue that has no queued runs. Active runs continue. Does nothing if the queue does
   * not exist.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if runs are queued
   */
  void delete(String name);

  /**
   * Returns a queue's limits and current state.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the queue does not exist
   */
  QueueDescription describe(String name);

  /**
   * Describes a queue with the next page of its permit holders or of its waiting entries.
   *
   * @param after the {@linkplain QueueWait#cursor cursor} of an entry, whose list continues after
   *     it even if it has left the queue; empty for the first pages
   */
  QueueDescription describe(String name, String after);

  /** Lists all queues, ordered by name. */
  List<QueueDescription> list();
}

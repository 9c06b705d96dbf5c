package io.raftoral.workflow;

import java.util.List;

/**
 * Creates and manages queues, in which runs wait until there is room for them; see {@link RaftoralClient#queues} and {@link
 * StartOptions#withQueue(QueueEntry)}. Queues are replicated: their limits hold for the whole cluster, whatever happens to nodes.
 *
 * <p>Every method that changes something returns when that is committed, and may be repeated.
 */
public interface Queues {
  /** The revision of a queue that is not there; see {@link #ifUnchanged}. */
  String NO_QUEUE = "none";

  /**
   * The same, for somebody who has looked at a queue and wants to act on what he saw: a change is refused if another one has come first.
   *
   * <pre>{@code
   * QueueDescription seen = queues.describe("payments");
   * queues.ifUnchanged(seen.revision()).put("payments", seen.limits().withRunning(5));
   * }</pre>
   *
   * @param revision of the description, or {@link #NO_QUEUE} to create one; empty for any
   * @return refuses changes with code {@code ID_IN_USE}
   */
  Queues ifUnchanged(String revision);

  /**
   * Creates a queue, or gives the one of this name other limits, which take effect at once. Runs that have begun go on: a lower
   * limit holds as soon as enough of them have ended.
   *
   * @param name at most {@value QueueEntry#MAX_NAME_BYTES} bytes of UTF-8
   * @throws RefusedException with code {@code UNAVAILABLE} while a member of the cluster runs an older release
   */
  void put(String name, QueueLimits limits);

  /**
   * What a service says whenever it starts: creates the queue, or gives it these limits if they are others than were declared before.
   * So what an operator has {@linkplain #put put} since stays, until a release declares something new.
   */
  void declare(String name, QueueLimits limits);

  /** Lets no more runs begin. Those that have begun go on, and more are taken. */
  void pause(String name);

  /** Ends a pause, and lets a queue that drains take runs again. */
  void resume(String name);

  /** Takes no more runs: those that wait begin as there is room. */
  void drain(String name);

  /** Ends all runs that wait at this moment, as {@link RunStatus#TERMINATED}. They are gone a moment later if there are thousands. */
  void purge(String name);

  /** The same once, however often it is asked for with this {@code requestId}: a repetition ends none that have come meanwhile. */
  void purge(String name, String requestId);

  /**
   * Deletes a queue in which no runs wait. Those that have begun go on. Nothing happens if there is none of this name.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if some wait
   */
  void delete(String name);

  /**
   * Describes a queue.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if there is none of this name
   */
  QueueDescription describe(String name);

  /** Lists all queues, ordered by name. */
  List<QueueDescription> list();
}

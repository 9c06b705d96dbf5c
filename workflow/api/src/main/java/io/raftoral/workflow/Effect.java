package io.raftoral.workflow;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A side effect: a call from a workflow to an external system. The run's owner executes it and
 * records its return value or exception. Other replicas read that outcome from the journal.
 *
 * <p>The {@code with…} methods return a modified copy. A side effect that is not a task needs a
 * {@linkplain #withTimeout timeout}, a {@linkplain #withTotalTimeout total timeout} or a
 * {@linkplain #withHeartbeatTimeout heartbeat timeout}. Without one, its call blocks the run.
 *
 * <p>Except for tasks, prefer a {@link io.raftoral.workflow.annotation.SideEffect} method.
 */
public interface Effect<T extends @Nullable Object> {

  /** Returns the name of the side effect. */
  String name();

  /**
   * Sets the delivery guarantee, which determines whether the side effect may be executed again
   * after a node failure. The default is {@link Delivery#AT_LEAST_ONCE}.
   */
  Effect<T> withDelivery(Delivery delivery);

  /**
   * Sets the retry policy. Without one, an at-least-once side effect has the {@linkplain
   * io.raftoral.workflow.annotation.SideEffect#retry default policy} of its code's edition.
   */
  Effect<T> withRetry(RetryPolicy retry);

  /**
   * Declares business failures, such as a declined card. These exceptions and their subclasses are
   * thrown at once, without a retry. They add to those of earlier calls and of the retry policy.
   */
  Effect<T> notOn(List<Class<? extends Throwable>> exceptions);

  /**
   * Declares exceptions, including their subclasses, that prove that an attempt changed nothing.
   * They add to those of earlier calls and of the retry policy, which otherwise stays as it is.
   *
   * @see io.raftoral.workflow.annotation.SideEffect#notExecutedOn
   */
  Effect<T> notExecutedOn(List<Class<? extends Throwable>> exceptions);

  /**
   * Declares that the step changes nothing. {@link #call} rejects the combination with {@link
   * #withVerify}.
   *
   * @see io.raftoral.workflow.annotation.SideEffect#readOnly
   */
  Effect<T> readOnly();

  /**
   * Declares that the service refuses this step's request if it arrives after the step's
   * compensation.
   *
   * @see io.raftoral.workflow.annotation.SideEffect#rejectsLateRequests
   */
  Effect<T> rejectsLateRequests();

  /**
   * Makes the step wait for an operator after its last attempt, instead of failing. {@link
   * RaftoralClient#retryStep} starts another round of attempts with the same operation key, and
   * {@link RaftoralClient#failStep} throws the last failure. The wait is a backoff without an end,
   * so it survives failover and can be cancelled.
   *
   * <p>Failures that the retry policy never retries are still thrown. {@link #call} rejects the
   * combination with {@link #withTotalTimeout}.
   */
  Effect<T> thenWait();

  /**
   * Sets the timeout of each attempt. An attempt that exceeds it is interrupted and fails with
   * {@link java.util.concurrent.TimeoutException}. If the body ignores the interrupt, the workflow
   * continues without it, and its later result and progress reports are discarded. The next attempt
   * may then run concurrently with it, using the same {@link EffectContext#operationKey}.
   */
  Effect<T> withTimeout(Duration timeout);

  /**
   * Sets a timeout for all attempts together, including backoff. When it expires, the current
   * attempt is interrupted and no further attempt starts. The time that a task waits for a worker
   * counts; the time that an attempt waits for a queue permit does not. It uses two additional
   * journal positions to read the clock.
   *
   * <p>If a failed attempt's backoff would reach the deadline, the step throws that attempt's
   * exception at once; its wait for a permit counts here. If the time runs out between attempts, it
   * throws a {@code TimeoutException} whose cause is the previous error. During an attempt, or one
   * that a previous owner may have begun, the cause is that attempt's timeout, and an earlier error
   * is suppressed. An interrupted at-most-once attempt has an unknown outcome.
   */
  Effect<T> withTotalTimeout(Duration timeout);

  /**
   * Sets the time after which an attempt that reports no {@linkplain EffectContext#progress()
   * progress} is interrupted. The attempt then fails with {@link
   * java.util.concurrent.TimeoutException}.
   */
  Effect<T> withHeartbeatTimeout(Duration timeout);

  /**
   * Makes a cancelled workflow wait for this side effect to end before it continues. Unlike with
   * {@link #withFinishOnCancel()}, the body is still interrupted, and a value that it returns
   * counts as its result. By default, the workflow waits 250 ms for a local side effect, and not at
   * all for a task.
   *
   * <p>The wait for a task also ends when its worker's lease expires. Other timeouts do not shorten
   * it. You can add or remove this setting while runs are open.
   *
   * @param limit how long to wait at most
   */
  Effect<T> withCancellationWait(Duration limit);

  /**
   * Lets a running attempt finish when its workflow or branch is cancelled, instead of interrupting
   * it. Use this for a step that has a compensation: an interrupted request can still take effect
   * after that compensation. Requires {@link #withTimeout}, which limits the delay.
   *
   * <p>The code receives the attempt's outcome, and the cancellation at its next step or wait. No
   * further attempt starts, unless a {@linkplain WorkflowContext#saga saga} needs a definite
   * answer. This setting overrides {@link #withCancellationWait}, and you can add or remove it
   * while runs are open.
   */
  Effect<T> withFinishOnCancel();

  /**
   * Sets whether a running attempt {@linkplain #withFinishOnCancel() finishes} after a
   * cancellation. That is the default for a side effect that has a {@linkplain #withTimeout
   * timeout} and no {@linkplain #withCancellationWait cancellation wait}, unless it is {@linkplain
   * #readOnly read-only}.
   */
  Effect<T> withFinishOnCancel(boolean finishes);

  /**
   * Sets a verifier that determines the outcome of an {@link Delivery#AT_MOST_ONCE} side effect
   * after a node failure, a timeout or any exception. Without a verifier, the first two give the
   * workflow an {@link OutcomeUnknownException}.
   *
   * <p>The body must make one request, so turn off the HTTP client's own retries and redirects.
   */
  Effect<T> withVerify(EffectVerifier<T> verifier);

  /**
   * Sets a callback for replicas on which the side effect is a no-op, because they read its outcome
   * from the journal instead of executing it. There is none by default. Use it for local
   * bookkeeping, such as warming a cache. It must not interact with external systems and cannot
   * change the outcome.
   */
  Effect<T> withNoOp(Consumer<T> noOp);

  /**
   * Records the side effect's input, so that operators can see what was sent. The input is
   * serialized as JSON before the side effect starts, truncated to 4 KiB, and stored with the
   * outcome for as long as the run is retained. Omit data that operators must not read. The
   * recorded input does not affect the run and may differ between nodes and releases.
   *
   * @param input any value that Jackson can serialize
   */
  Effect<T> withRecordedInput(@Nullable Object input);

  /**
   * Requires a permit from the named queue before the side effect executes; see {@link Queues}. All
   * side effects that name the same queue share its limits, across workflows and nodes. Timeouts
   * count from when the body starts. Any release of your service may add, change or remove the
   * limit.
   *
   * <p>The side effect acquires a permit before each attempt and holds it until the body returns,
   * even if the body ignores an interrupt. If the body throws after an interrupt, a timeout or a
   * lost connection, or its node fails or is partitioned, the remote service may still be
   * processing the call. The permit is then retained until at least {@link QueueLimits#keptFor}
   * after the body started. A body that catches the exception and returns releases its permit
   * immediately.
   *
   * <p>A sleeping workflow keeps its queue positions through node failures, unless it takes more
   * than ten seconds to replay once a permit is granted. The side effects of a workflow that is
   * awake go to the end of the queue when another node takes it over.
   *
   * <p>When 20 side effects on one node request permits of the same queue within 100 ms, the node
   * passes each permit directly from one side effect to the next. This applies only to side effects
   * without a key, in a queue without a rate. The concurrency limit still holds, with these
   * differences:
   *
   * <ul>
   *   <li>While the queue is full, a side effect may wait for 250 ms before it joins the queue.
   *       Until then, {@code waiting} does not count it and a queue that has started draining does
   *       not accept it.
   *   <li>When side effects with a key or another priority are waiting, a node keeps reusing a
   *       permit for another 25 ms. Its own side effects can overtake them during that time.
   *   <li>{@code running}, {@code started} ({@code begun} in JSON and the API) and the list of
   *       permit holders can be 250 ms old.
   *   <li>A node observes a pause or a new limit once it has applied the change. A lagging or
   *       partitioned node can start one more side effect per workflow branch, using permits that
   *       it already holds.
   * </ul>
   *
   * <p>While it waits, even for a full or draining queue, the run handles signals. It also goes to
   * sleep, unless more than 100 of its branches wait, and keeps its own permit despite {@code
   * longSleep}.
   *
   * @param queue the queue name; if the queue does not exist, the side effect waits until it is
   *     created
   */
  default Effect<T> withLimit(String queue) {
    return withLimit(QueueEntry.in(queue));
  }

  /**
   * Requires a permit from a queue, requested with a concurrency key or priority; see {@link
   * #withLimit(String)}.
   */
  Effect<T> withLimit(QueueEntry entry);

  /**
   * Runs the body on a platform thread instead of a virtual thread. Use this for CPU-bound work and
   * blocking native calls, which hold the carrier of a virtual thread and so delay other workflows.
   *
   * <p>A node runs up to {@code max(8, 4 * processors)} such bodies concurrently; further ones wait
   * in order. Timeouts start when the body does. The setting is not recorded in the journal, so you
   * can add or remove it while runs are open.
   */
  Effect<T> withPlatformThread();

  /**
   * Executes the side effect and returns its result, or replays the outcome recorded in the
   * journal.
   *
   * @throws SideEffectFailedException on every replica, if the last attempt threw an exception
   * @throws OutcomeUnknownException if an {@link Delivery#AT_MOST_ONCE} side effect started and its
   *     outcome was lost
   * @throws LimitExceededException if the encoded outcome exceeds the maximum payload size
   */
  T call();
}

package io.raftoral.workflow;

import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A call to the outside world. The active node runs it and records its outcome, a value or an exception; other replicas
 * take the outcome from the journal.
 *
 * <p>The {@code with…} methods return a changed copy.
 */
public interface Effect<T extends @Nullable Object> {

  /** The effect's name. */
  String name();

  /** Sets how often the effect may run when nodes fail. Default: {@link Delivery#AT_LEAST_ONCE}. */
  Effect<T> withDelivery(Delivery delivery);

  /** Sets when to try again after a failure. Default: {@link RetryPolicy#NONE}. */
  Effect<T> withRetry(RetryPolicy retry);

  /**
   * Interrupts an attempt that takes longer, which then has failed with {@link java.util.concurrent.TimeoutException}. If its
   * body does not end, the workflow goes on without it: the next attempt may run beside it, with the same {@link
   * EffectContext#operationKey}, and what the body returns or reports later is ignored.
   */
  Effect<T> withTimeout(Duration timeout);

  /**
   * Limits the time of all attempts together, the waits between them included. No attempt begins later, and the last one is
   * interrupted. Takes two more positions of the journal, for reading the clock.
   */
  Effect<T> withTotalTimeout(Duration timeout);

  /**
   * Interrupts an attempt that reports no {@linkplain EffectContext#progress() progress} for so long, which then has failed
   * with {@link java.util.concurrent.TimeoutException}.
   */
  Effect<T> withHeartbeatTimeout(Duration timeout);

  /**
   * Sets how to find out what became of an {@link Delivery#AT_MOST_ONCE} effect whose outcome was lost, because its node died
   * or it took too long. Without it the workflow gets {@link OutcomeUnknownException}.
   */
  Effect<T> withVerify(EffectVerifier<T> verifier);

  /**
   * Sets what a replica does in place of the effect when it takes the outcome from the journal. Default: nothing. For local
   * bookkeeping such as warming a cache; it must not touch the outside world, and cannot change the outcome.
   */
  Effect<T> withNoOp(Consumer<T> noOp);

  /**
   * Records with what the effect is called, so that people who look at the run find out what was sent. It is written as JSON before the
   * effect begins, kept with its outcome for as long as the run, and cut after 4 KiB. Leave out what nobody is to read there. It has no
   * influence on the run, and may differ between nodes and releases. Nothing is recorded while a member runs release 0.2.0 or older.
   *
   * @param input any value that Jackson writes
   */
  default Effect<T> withRecordedInput(@Nullable Object input) {
    return this;
  }

  /**
   * Lets the effect run only when a queue has a place for it: see {@link Queues}. Effects of all workflows that name the same queue share
   * its limits, on whichever nodes they run. Timeouts count from when the body begins. It may be said, changed and left out with any
   * release.
   *
   * <p>The effect asks for a place before each attempt, and has it until its body has really returned: also if it was interrupted and does
   * not listen. A body that throws after an interrupt, or whose node died or was cut off, says nothing of the service that it has called:
   * its place is kept for at least {@link QueueLimits#keptFor} from when it began. One that catches the interrupt and returns frees its
   * place at once.
   *
   * @param queue its name; while there is none, the effect waits
   */
  default Effect<T> withLimit(String queue) {
    return withLimit(QueueEntry.in(queue));
  }

  /** Lets the effect wait in a queue with a key or a priority; see {@link #withLimit(String)}. */
  default Effect<T> withLimit(QueueEntry entry) {
    throw new UnsupportedOperationException("effects cannot wait in queue " + entry.queue() + " here");
  }

  /**
   * Runs the body on a platform thread instead of a virtual thread. Use this for CPU-bound work and blocking native calls, which hold the
   * carrier of a virtual thread and so delay other workflows.
   *
   * <p>A node runs at most four such bodies per processor at once, but at least eight; further ones wait in order. Timeouts start when the
   * body does. The setting is not recorded in the journal, so any release may add or remove it.
   */
  default Effect<T> withPlatformThread() {
    return this;
  }

  /**
   * Runs the effect, or takes its outcome from the journal.
   *
   * @throws SideEffectFailedException if the last attempt threw an exception, on every replica alike
   * @throws OutcomeUnknownException if an {@link Delivery#AT_MOST_ONCE} effect began, and its outcome was lost
   * @throws LimitExceededException if the outcome's encoding is larger than a payload may be
   */
  T call();
}

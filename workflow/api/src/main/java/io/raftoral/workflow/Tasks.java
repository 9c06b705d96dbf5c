package io.raftoral.workflow;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Inspects tasks, and exposes the worker protocol with JSON values for gateways such as the HTTP
 * API. Java code that executes tasks should use a {@link Worker}. Methods block, and this interface
 * is thread-safe.
 *
 * <p>Methods that name an execution go to the node that owns it. They throw a {@link
 * RefusedException} with code {@code BAD_REQUEST} if the ID is malformed, and a {@linkplain
 * RefusedException#retryable retryable} one if no node confirms the report, for example during a
 * failover. Repeating such a call is safe.
 */
public interface Tasks {
  /**
   * The response to a heartbeat while a cancelled workflow {@linkplain Effect#withCancellationWait
   * waits} for the task. Unlike other receipts with the verdict {@code GONE}, it renews the lease.
   * The worker should interrupt the task, keep sending heartbeats, and report its result or
   * failure. Otherwise the workflow waits until the lease expires.
   */
  Receipt STOP_REQUESTED =
      new Receipt(
          Verdict.GONE, "the task was cancelled: stop it, and then send its result or failure");

  /**
   * One attempt of a task, leased to a worker.
   *
   * @param id identifies this execution in heartbeats and results
   * @param inputJson the input, decrypted
   * @param progressJson the latest progress of an earlier attempt, decrypted; null if there is none
   * @param effect the task's name, keys, attempt number and headers; its progress and counts
   *     discard all reports
   * @param lease how long the node waits for the next heartbeat
   */
  record Execution(
      String id,
      String inputJson,
      @Nullable String progressJson,
      EffectContext effect,
      Duration lease) {}

  /** What a node did with a heartbeat or result. */
  enum Verdict {
    /**
     * The report was accepted. The result of a task that ran for less than about a second may not
     * be committed yet.
     */
    ACCEPTED,
    /** The execution has ended, so the worker should stop. The report was ignored. */
    GONE,
    /** The execution already has a result. The report was ignored. */
    DUPLICATE,
    /** The result exceeds the payload limit. The task has failed, and is not retried. */
    TOO_LARGE,
    /**
     * The result is not valid JSON for the task's result type. The task has failed, and is not
     * retried.
     */
    MALFORMED
  }

  /**
   * The response to a heartbeat or result.
   *
   * @param message explains any verdict other than {@link Verdict#ACCEPTED}
   */
  record Receipt(Verdict verdict, String message) {}

  /**
   * The failure of an attempt.
   *
   * @param type the name that retry policies and {@link SideEffectFailedException#failureType} see
   * @param retryable false to fail the task regardless of its retry policy
   * @param retryAfter the minimum delay before the next attempt, or zero; see {@link
   *     RetryLaterException}
   * @param fields further details, as JSON by name
   */
  record TaskFailure(
      String type,
      String message,
      boolean retryable,
      Duration retryAfter,
      Map<String, String> fields) {}

  /** Returns the open tasks and connected workers of all nodes. */
  TaskStatus status();

  /**
   * Waits until a node has tasks with one of the given names, and leases some of them.
   *
   * @param worker the worker's name; see {@link Worker.Builder#name}
   * @param max the maximum number of executions, at least 1
   * @param lease see {@link Worker.Builder#lease}
   * @param wait how long to wait for a task; zero takes only what is waiting now
   * @param wanted is checked before each attempt to lease; once it returns false, nothing is leased
   * @return the executions, or an empty list if there were none in time
   * @throws ConfigurationException if an argument is invalid
   */
  List<Execution> take(
      String worker,
      List<String> names,
      int max,
      Duration lease,
      Duration wait,
      BooleanSupplier wanted);

  /**
   * Renews an execution's lease.
   *
   * @param progressJson progress as in {@link EffectProgress#report}, or null to report none
   */
  Receipt heartbeat(String execution, @Nullable String progressJson);

  /**
   * Ends an execution with a result. If the result must be written to the {@link PayloadStore} and
   * that store is unavailable, each call renews the lease and throws a retryable exception, and the
   * attempt does not time out.
   */
  Receipt complete(String execution, String resultJson);

  /** Ends an execution with a failure. */
  default Receipt fail(String execution, TaskFailure failure) {
    return fail(execution, failure, List.of());
  }

  /**
   * Ends an execution with a failure and its stack trace.
   *
   * @param stack the frames, innermost first. The first 12 are kept, and are never encrypted
   */
  Receipt fail(String execution, TaskFailure failure, List<String> stack);

  /**
   * Reports how many of a worker's handlers still run although their executions have ended. {@link
   * #status} counts them as running for the next 15 seconds. Does not wait for the nodes.
   *
   * @param hung whether these handlers occupy all of the worker's capacity, so that it does not
   *     count as a worker for its tasks
   */
  void reportAbandoned(String worker, List<String> names, int handlers, boolean hung);

  /**
   * Gives back an execution that the worker never started. Another worker receives the task, in the
   * same attempt.
   */
  Receipt release(String execution);

  /**
   * Gives back an execution whose input this worker cannot decode. Another worker receives the
   * task, in the same attempt. If every connected worker declines, the attempt fails with {@code
   * failure}.
   */
  Receipt decline(String execution, TaskFailure failure);
}

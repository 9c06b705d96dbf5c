package io.raftoral.workflow.internal.wire;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.internal.spi.Names;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** The limits and conventions that nodes and workers share. */
public final class TaskProtocol {
  /**
   * The size at which a request or response takes no further item. The transport's limit is 4 MiB.
   */
  public static final int MAX_BATCH_BYTES = 3 << 20;

  /** The maximum number of executions in a response, and of reports in a request. */
  public static final int MAX_BATCH = 1_000;

  /** The maximum number of handlers that one worker runs at once. */
  public static final int MAX_CONCURRENCY = 10_000;

  /** The maximum number of task names of one worker. */
  public static final int MAX_NAMES = 256;

  /** The maximum encoded size of a failure, including its causes. */
  public static final int MAX_FAILURE_BYTES = 512 << 10;

  /** The longest time for which a worker's long poll waits. */
  public static final long POLL_MS = 5_000;

  /** A pseudo-supertype that marks a failure that no retry policy may retry. */
  public static final String NOT_RETRYABLE = "io.raftoral.workflow.Returned";

  /**
   * The response of a node that does not own an execution now, or has not committed its result yet.
   * It does not renew the task's lease. The sender repeats the report, and tries the other nodes.
   * Applications never see it.
   */
  public static final Tasks.Receipt RETRY =
      new Tasks.Receipt(
          Tasks.Verdict.GONE, "its owner is changing, or its result is not committed yet");

  private static final Duration MIN_LEASE = Duration.ofSeconds(1);
  private static final Duration MAX_LEASE = Duration.ofMinutes(10);

  private TaskProtocol() {}

  /**
   * Returns the progress report which says that the handler has returned, and that its result is on
   * its way to the payload store. It is not JSON, so no handler can report it.
   */
  public static byte[] uploadingResult() {
    return "uploading".getBytes(StandardCharsets.US_ASCII);
  }

  /**
   * Returns a lease in milliseconds, or throws a {@link ConfigurationException} if it is out of
   * range.
   */
  public static long checkLease(Duration lease) {
    if (lease.compareTo(MIN_LEASE) < 0 || lease.compareTo(MAX_LEASE) > 0) {
      throw new ConfigurationException(
          "the lease of a task must be 1 second to 10 minutes, but is " + lease);
    }
    return lease.toMillis();
  }

  /**
   * Returns task names sorted and without duplicates, or throws a {@link ConfigurationException}.
   */
  public static List<String> checkNames(Collection<String> names) {
    if (names.isEmpty() || names.size() > MAX_NAMES) {
      throw new ConfigurationException(
          "a worker must handle 1 to " + MAX_NAMES + " tasks, but has " + names.size());
    }
    return names.stream().map(name -> Names.check("task", name)).distinct().sorted().toList();
  }

  /**
   * Returns how long a node may delay its response while the tasks that it has reserved prepare to
   * start.
   */
  public static long holdMs(long leaseMs) {
    return Math.min(1_000, leaseMs / 10);
  }

  /** Returns the failure of a task whose body has returned a result that cannot be recorded. */
  public static Result.Failure unrecordable(Result.Failure failure) {
    List<String> supertypes = new ArrayList<>(failure.supertypes());
    supertypes.add(NOT_RETRYABLE);
    String message = failure.message() + "; the effect was carried out, and is not run again";
    return new Result.Failure(failure.type(), message, supertypes, failure.origin());
  }

  /** Returns the failure of a task whose result exceeds a size limit. */
  public static Result.Failure oversized(String task, long bytes, long maxBytes) {
    String message =
        "the result of "
            + task
            + " has "
            + bytes
            + " bytes as JSON, more than the "
            + maxBytes
            + " that a payload may have";
    return unrecordable(
        new Result.Failure(LimitExceededException.class.getName(), message, List.of()));
  }
}

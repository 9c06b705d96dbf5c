package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.Batch.BatchView.Outcome;
import io.raftoral.console.Batch.BatchView.Result;
import io.raftoral.console.Batch.BatchView.State;
import io.raftoral.console.BatchTask.BatchAction;
import io.raftoral.console.web.Problem;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Applies one action to many runs concurrently, once each, and records the outcomes. */
final class Batch {
  /** Limits concurrency, so that the cluster can still serve other clients. */
  private static final int WORKERS = 16;

  /** Bounds the stored error messages, which are often identical for thousands of runs. */
  private static final int MAX_DETAILS = 1_000;

  private final BatchFile.Head head;
  private final @Nullable BatchFile file;
  private final boolean hidesValues;

  // Guarded by this.
  private final Result[] results;
  private final @Nullable String[] codes;
  private final @Nullable String[] details;

  /** The runs that resuming the batch would process. */
  private final boolean[] pending;

  private final Map<Result, Integer> counts = new EnumMap<>(Result.class);
  private int pendingCount;
  private int storedDetailCount;
  private int storedWarningCount;
  private int next;
  private int endOfStage;

  /** When the rate allows the next action, on the monotonic clock. */
  private long dueNanos;

  private int activeWorkers;
  private boolean stopped;
  private Instant endedAt;

  /** Creates a new batch. {@code file} is null if it is not persisted. */
  Batch(BatchFile.Head head, @Nullable BatchFile file, boolean hidesValues) {
    this.hidesValues = hidesValues;
    this.head = head;
    this.file = file;
    int size = head.workflows().size();
    results = new Result[size];
    Arrays.fill(results, Result.WAITING);
    codes = new String[size];
    details = new String[size];
    pending = new boolean[size];
    Arrays.fill(pending, true);
    pendingCount = size;
    endedAt = head.startedAt();
  }

  /** Restores a batch from its file. */
  Batch(BatchFile.StoredBatch stored, boolean hidesValues) {
    this(stored.head(), stored.file(), hidesValues);
    stored.lines().stream()
        .filter(line -> line.at() >= 0 && line.at() < results.length)
        .forEach(this::applyOutcome);
    endedAt = stored.changedAt();
  }

  String id() {
    return head.batch();
  }

  /** Returns the equivalent command, including any value. */
  String command() {
    return head.command();
  }

  BatchFile.Head head() {
    return head;
  }

  boolean hasRate() {
    return head.ratePerSecond() != null;
  }

  int size() {
    return results.length;
  }

  /** Starts or resumes the batch. Runs without an outcome are retried with the same request IDs. */
  synchronized void begin(RaftoralClient client) {
    if (activeWorkers > 0 || pendingCount == 0) {
      return;
    }
    stopped = false;
    next = 0;
    dueNanos = System.nanoTime();
    beginStage(client);
  }

  private synchronized void beginStage(RaftoralClient client) {
    List<Integer> stages = Objects.requireNonNullElse(head.stages(), List.of());
    endOfStage = stages.stream().filter(index -> index > next).findFirst().orElse(results.length);
    activeWorkers = Math.min(WORKERS, endOfStage - next);
    for (int i = 0; i < activeWorkers; i++) {
      var _ = Thread.ofVirtual().name("raftoral-batch").start(() -> work(client));
    }
  }

  private void work(RaftoralClient client) {
    for (int index = take(client); index >= 0; index = take(client)) {
      try {
        List<Long> runs = head.runs();
        RaftoralClient userClient = client.actingFor(head.by());
        RaftoralClient runClient = runs == null ? userClient : userClient.forRun(runs.get(index));
        boolean wasOpen = head.wereOpen() != null && head.wereOpen().get(index);
        String warning =
            head.task()
                .apply(runClient, head.workflows().get(index), wasOpen, head.requestId(index));
        record(new BatchFile.Line(index, Result.DONE, null, warning), false);
      } catch (NodeStoppedException e) {
        // The node is shutting down. The remaining runs can be resumed after a restart.
        stop();
      } catch (RaftoralException e) {
        Problem problem = Problem.of(e);
        boolean hasMovedOn = head.task().hasMovedOn(client, head.workflows().get(index), e);
        Result result =
            problem.status() == 504 ? Result.UNKNOWN : hasMovedOn ? Result.SKIPPED : Result.REFUSED;
        record(
            new BatchFile.Line(index, result, problem.code(), problem.detail()),
            problem.retryable());
      } catch (RuntimeException e) {
        record(new BatchFile.Line(index, Result.UNKNOWN, "FAILED", e.toString()), false);
      }
    }
  }

  /**
   * Returns the index of the next run, or a negative number if the stage has none left. The last
   * worker to finish starts the next stage or ends the batch.
   */
  private synchronized int take(RaftoralClient client) {
    Double rate = head.ratePerSecond();
    while (next < endOfStage && !stopped) {
      long nowNanos = System.nanoTime();
      if (!pending[next]) {
        next++;
      } else if (rate != null && dueNanos - nowNanos > 0) {
        pause(dueNanos - nowNanos);
      } else {
        // Counted from now, so that no burst follows a stall.
        dueNanos = rate == null ? nowNanos : nowNanos + (long) (1e9 / rate);
        notifyAll();
        return next++;
      }
    }
    if (--activeWorkers > 0) {
      return -1;
    }
    if (next < results.length && !stopped) {
      beginStage(client);
    } else {
      endedAt = Instant.now();
      if (file != null) {
        file.close();
      }
    }
    return -1;
  }

  private synchronized void pause(long nanos) {
    try {
      TimeUnit.NANOSECONDS.timedWait(this, nanos);
    } catch (InterruptedException _) {
      stop();
    }
  }

  /**
   * Records an outcome. A temporary refusal is not persisted, so the run stays pending in the file.
   */
  private synchronized void record(BatchFile.Line line, boolean temporary) {
    applyOutcome(line);
    if (temporary) {
      setPending(line.at(), true);
    } else if (file != null) {
      file.add(line);
    }
  }

  private synchronized void applyOutcome(BatchFile.Line line) {
    int index = line.at();
    if (results[index] != Result.WAITING) {
      counts.merge(results[index], -1, Integer::sum);
    }
    results[index] = line.outcome();
    counts.merge(line.outcome(), 1, Integer::sum);
    codes[index] = line.code() == null ? null : line.code().intern();
    if (line.detail() == null) {
      details[index] = null;
    } else if ((line.outcome() == Result.DONE ? storedWarningCount++ : storedDetailCount++)
        < MAX_DETAILS) {
      details[index] = line.detail();
    }
    setPending(index, line.outcome() == Result.UNKNOWN);
  }

  private void setPending(int index, boolean isPending) {
    pendingCount += pending[index] == isPending ? 0 : isPending ? 1 : -1;
    pending[index] = isPending;
  }

  /** Stops the batch after the actions in flight. */
  synchronized void stop() {
    stopped = true;
    notifyAll();
  }

  synchronized boolean isOver() {
    return activeWorkers == 0;
  }

  synchronized BatchView view() {
    int done = counts.getOrDefault(Result.DONE, 0);
    int refused = counts.getOrDefault(Result.REFUSED, 0);
    int unknown = counts.getOrDefault(Result.UNKNOWN, 0);
    int skipped = counts.getOrDefault(Result.SKIPPED, 0);
    State state =
        activeWorkers > 0
            ? State.RUNNING
            : done + refused + unknown + skipped < results.length ? State.STOPPED : State.FINISHED;
    return new BatchView(
        head.batch(),
        head.task().action(),
        state,
        results.length,
        done,
        refused,
        unknown,
        skipped,
        pendingCount,
        head.leftOut(),
        head.asOf(),
        head.startedAt(),
        activeWorkers > 0 ? null : endedAt,
        head.by(),
        hidesValues ? head.task().withoutValue(command()) : command(),
        head.ratePerSecond());
  }

  /** Returns the workflows to which the action was applied. */
  synchronized Set<String> done() {
    return IntStream.range(0, results.length)
        .filter(index -> results[index] == Result.DONE)
        .mapToObj(head.workflows()::get)
        .collect(Collectors.toCollection(HashSet::new));
  }

  private @Nullable String shownDetail(int index) {
    return hidesValues
            && head.task().action() == BatchAction.SIGNAL
            && "BAD_REQUEST".equals(codes[index])
        ? "the reason may quote the signal's value, which this console hides: signal this run individually to see it"
        : details[index];
  }

  /** Deletes the batch's file. */
  void forget() {
    if (file != null) {
      file.delete();
    }
  }

  /**
   * Returns a page of outcomes.
   *
   * @param only the result to filter by; null for all
   * @param from the first index to examine
   */
  synchronized BatchView.Outcomes outcomes(@Nullable Result only, int from, int limit) {
    List<Outcome> found = new ArrayList<>();
    int index = from;
    for (; index < results.length && found.size() < limit; index++) {
      if (only == null || results[index] == only) {
        found.add(
            new Outcome(
                head.workflows().get(index), results[index], codes[index], shownDetail(index)));
      }
    }
    return new BatchView.Outcomes(found, index < results.length ? String.valueOf(index) : null);
  }

  /**
   * The progress or preview of a batch.
   *
   * @param left the number of runs that resuming it would process
   * @param leftOut the workflows that were excluded because only their earlier runs matched, or
   *     because they stopped matching after the preview
   */
  record BatchView(
      @Nullable String batch,
      BatchAction action,
      State state,
      int total,
      int done,
      int refused,
      int unknown,
      int skipped,
      int left,
      int leftOut,
      Instant asOf,
      @Nullable Instant startedAt,
      @Nullable Instant endedAt,
      String by,
      String command,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Double ratePerSecond) {

    enum State {
      PLANNED,
      RUNNING,
      FINISHED,
      STOPPED
    }

    /** The outcome for one run. */
    enum Result {
      DONE,
      REFUSED,
      UNKNOWN,
      /** The run no longer waited at the step. */
      SKIPPED,
      WAITING
    }

    record Outcome(
        String workflow, Result outcome, @Nullable String code, @Nullable String detail) {}

    /** A page of outcomes. */
    record Outcomes(List<Outcome> outcomes, @Nullable String nextPageToken) {}

    /** The most recent batches. */
    record All(List<BatchView> batches) {}
  }
}

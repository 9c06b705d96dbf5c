package io.raftoral.compatibility;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * The workflows and requests that fill the log tails of {@link KilledNodesRecorder}: cancellations,
 * backfills and duplicates, which the formats apply differently. It runs on every release, so it
 * uses only the API of release 0.1.0.
 *
 * <p>Each type has a name for each edition, such as {@code trip-2}. Requests come in <i>rounds</i>,
 * whose names prefix their IDs.
 */
final class TailProgram {
  /** The prefix of the runs and the schedule whose last requests were never acknowledged. */
  static final String UNACKNOWLEDGED = "unacknowledged";

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final ScheduleTiming LEAP_DAYS = ScheduleTiming.cron("0 5 29 2 *", ZoneOffset.UTC);
  private static final List<OverlapPolicy> OVERLAPS =
      List.of(
          OverlapPolicy.BUFFER_ALL,
          OverlapPolicy.ALLOW,
          OverlapPolicy.SKIP,
          OverlapPolicy.CANCEL_OTHER);

  private final RaftoralClient client;

  TailProgram(RaftoralClient client) {
    this.client = client;
  }

  /** Returns the types with the names of one edition. The caller declares that edition. */
  static List<WorkflowType<?, ?>> types(int edition) {
    WorkflowType<String, String> part =
        WorkflowType.of(
            "part-" + edition, 1, String.class, String.class, (context, _) -> finish(context));
    WorkflowType<String, String> booking =
        WorkflowType.of(
            "booking-" + edition,
            1,
            String.class,
            String.class,
            (context, _) -> book(context, part));
    return List.of(
        part,
        booking,
        WorkflowType.of(
            "trip-" + edition,
            1,
            String.class,
            String.class,
            (context, _) -> book(context, booking)),
        WorkflowType.of(
            "account-" + edition, 1, Integer.class, Integer.class, TailProgram::account),
        WorkflowType.of("words-" + edition, 1, String.class, String.class, TailProgram::words));
  }

  private static String finish(WorkflowContext context) {
    return context.receive("finish", String.class);
  }

  /** A saga with a child, so that a trip's cancellation has two levels of descendants. */
  private static String book(WorkflowContext context, WorkflowType<String, String> child) {
    return context.saga(saga -> {
      saga.compensateWith(() ->
          context.sideEffect("undo", String.class, _ -> "undone").withTimeout(TIMEOUT).call());
      context.sideEffect("book", String.class, _ -> "booked").withTimeout(TIMEOUT).call();
      return context
          .startChild(child, context.workflowId() + " child", "", ParentClosePolicy.REQUEST_CANCEL)
          .result();
    });
  }

  private static Integer account(WorkflowContext context, Integer start) {
    ReplicatedVar<Integer> sum = context.replicated("sum", Integer.class, start);
    context.<Integer>onSignal(
        "add", Integer.class, amount -> sum.update(before -> before + amount));
    context.<Integer, Integer>onUpdate(
        "take",
        Integer.class,
        Integer.class,
        _ -> {},
        amount -> sum.update(before -> before - amount));
    finish(context);
    return sum.get();
  }

  /** Continues as new after each word, so that a duplicate reaches a later run. */
  private static String words(WorkflowContext context, String before) {
    String word = context.receive("finish", String.class);
    return word.equals("finished") ? before : context.continueAsNew(before + word + ";");
  }

  /** Starts the runs and creates the schedules of a round. */
  void open(String round, int edition) {
    for (String trip : List.of(" cancelled", " terminated", " kept")) {
      client.start("trip-" + edition, round + trip, "\"\"");
    }
    client.start("account-" + edition, round + " account", "100");
    client.start("words-" + edition, round + " words", "\"\"");
    for (OverlapPolicy overlap : OVERLAPS) {
      String id = schedule(round, overlap);
      client
          .schedules()
          .create(
              id,
              LEAP_DAYS,
              "part-" + edition,
              "\"\"",
              ScheduleOptions.DEFAULT.withOverlap(overlap));
      // The next leap day must not start a run in the tests.
      client.schedules().pause(id);
    }
  }

  /** Sends a round's requests, each of them twice, and waits for their responses. */
  void send(String round, int edition) {
    WorkflowHandle<String> account = client.handle(round + " account");
    WorkflowHandle<String> words = client.handle(round + " words");
    for (int repetition = 0; repetition < 2; repetition++) {
      client.start("account-" + edition, round + " account", "100");
      client.start(
          "part-" + edition,
          round + " timed out",
          "\"\"",
          StartOptions.DEFAULT.withTimeout(Duration.ofMillis(1)));
      account.signal("add", "add-1", 5);
      take(round);
      words.signal("finish", "word-1", "one");
      words.signal("finish", "word-2", "two");
      mayBeRefused(() -> client.cancel(round + " cancelled", "not wanted"));
      mayBeRefused(() -> client.terminate(round + " terminated", "not wanted"));
      for (OverlapPolicy overlap : OVERLAPS) {
        // The second range overlaps the first.
        int from = 2003 + 4 * repetition;
        mayBeRefused(() -> backfill(schedule(round, overlap), from, from + 8));
      }
    }
    mayBeRefused(() -> account.signal("add", "add-1", 6));
  }

  /**
   * Returns the requests of the round {@link #UNACKNOWLEDGED}, which a leader without a quorum
   * appends.
   */
  List<Runnable> unacknowledgedRequests() {
    Runnable add = () -> client.signal(UNACKNOWLEDGED + " account", "add", "add-1", "5");
    return List.of(
        () -> client.cancel(UNACKNOWLEDGED + " cancelled", "not wanted"),
        add,
        add,
        () -> backfill(schedule(UNACKNOWLEDGED, OverlapPolicy.ALLOW), 2003, 2011));
  }

  /**
   * Returns what clients can read of the runs and schedules, and the response to each round's
   * update.
   */
  List<String> picture() {
    List<String> lines = new ArrayList<>();
    List<RunSummary> runs =
        runs().stream().filter(run -> !run.workflowId().startsWith(UNACKNOWLEDGED)).toList();
    runs.forEach(run ->
        lines.add(
            run.run()
                + " "
                + run.workflowId()
                + " "
                + run.status()
                + " "
                + run.startedAt()
                + " "
                + run.endedAt()));
    for (String id : runs.stream().map(RunSummary::workflowId).distinct().toList()) {
      lines.add(outcome(id));
      client
          .history(id)
          .forEach(entry ->
              lines.add(
                  id
                      + " "
                      + entry.position()
                      + " "
                      + entry.time()
                      + " "
                      + entry.kind()
                      + " "
                      + entry.name()));
      if (id.endsWith(" account")) {
        lines.add(id + " responds " + take(id.substring(0, id.lastIndexOf(' '))));
      }
    }
    for (ScheduleDescription each : client.schedules().list()) {
      if (!each.id().startsWith(UNACKNOWLEDGED)) {
        lines.add(
            each.id()
                + " started "
                + each.started()
                + " skipped "
                + each.skipped()
                + " waiting "
                + each.waiting()
                + " last "
                + each.lastWorkflowId());
      }
    }
    return lines;
  }

  /**
   * Finishes all runs, including those that schedules have buffered, and returns each workflow ID's
   * outcome.
   */
  List<String> finish() {
    await()
        .until(() -> {
          boolean buffered =
              client.schedules().list().stream().anyMatch(schedule -> schedule.waiting() > 0);
          List<RunSummary> open =
              runs().stream().filter(run -> run.status() == RunStatus.RUNNING).toList();
          open.forEach(run ->
              mayBeRefused(
                  () -> client.handle(run.workflowId()).signal("finish", "finish", "finished")));
          return open.isEmpty() && !buffered;
        });
    return runs().stream()
        .map(RunSummary::workflowId)
        .distinct()
        .sorted()
        .map(this::outcome)
        .toList();
  }

  /** Waits until no run has changed for half a second. */
  void awaitQuiet() {
    AtomicReference<List<RunSummary>> before = new AtomicReference<>(List.of());
    await()
        .pollInterval(Duration.ofMillis(500))
        .until(() -> {
          List<RunSummary> now = runs();
          return now.equals(before.getAndSet(now));
        });
  }

  static ConditionFactory await() {
    return Awaitility.await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20));
  }

  private String outcome(String id) {
    RunDescription run = client.describe(id);
    return id + ": " + run.summary().status() + " " + run.result() + " " + run.variables();
  }

  private List<RunSummary> runs() {
    return client.stream(RunFilter.ALL).sorted(Comparator.comparingLong(RunSummary::run)).toList();
  }

  private int take(String round) {
    return client.handle(round + " account").update("take", "take-1", Integer.class, 30);
  }

  private void backfill(String schedule, int fromYear, int toYear) {
    client
        .schedules()
        .backfill(
            schedule,
            Instant.parse(fromYear + "-01-01T00:00:00Z"),
            Instant.parse(toYear + "-01-01T00:00:00Z"));
  }

  private static String schedule(String round, OverlapPolicy overlap) {
    return round + "-" + overlap;
  }

  /**
   * Sends a request that some releases refuse, or that comes too late. The picture shows what it
   * has changed.
   */
  private static void mayBeRefused(Runnable request) {
    try {
      request.run();
    } catch (RefusedException expected) {
      // A refusal is a response too.
    }
  }
}

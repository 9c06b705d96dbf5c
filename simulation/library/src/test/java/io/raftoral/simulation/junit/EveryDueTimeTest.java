package io.raftoral.simulation.junit;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With the default options, a schedule drops no due time. */
class EveryDueTimeTest {
  private static final Instant MIDNIGHT = Instant.parse("2027-01-04T00:00:00Z");

  private final List<String> runs = new ArrayList<>();
  private final WorkflowType<String, String> billing =
      WorkflowType.of(
          "billing",
          1,
          String.class,
          String.class,
          (context, stuck) -> work(context, stuck, context.dueTime().orElseThrow().toString()));
  private final WorkflowType<String, String> poller =
      WorkflowType.of(
          "poller", 1, String.class, String.class, (context, stuck) -> work(context, stuck, ""));

  @SuppressWarnings("NullAway.Init")
  private VirtualCluster cluster;

  @SuppressWarnings("NullAway.Init")
  private Schedules schedules;

  private String work(WorkflowContext context, String stuckId, String result) {
    String id = context.workflowId();
    context.sideEffect("work", Boolean.class, _ -> runs.add(id)).withTimeout(ofMinutes(1)).call();
    return id.equals(stuckId) ? context.receive("repaired", String.class) : result;
  }

  private void open(int nodes, Owners owners) {
    cluster =
        VirtualCluster.of(nodes)
            .owners(owners)
            .startingAt(MIDNIGHT)
            .queue("small", QueueLimits.atMost(1).withWaiting(1))
            .register(billing, poller)
            .open();
    schedules = cluster.client().schedules();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private static List<String> ids(Duration period, int... numbers) {
    return IntStream.of(numbers)
        .mapToObj(number -> "s@" + MIDNIGHT.plus(period.multipliedBy(number)))
        .toList();
  }

  private void outage(Duration time) {
    cluster.nodes().forEach(cluster::kill);
    cluster.advance(time);
    cluster.nodes().forEach(cluster::restart);
    cluster.advance(ofMinutes(1));
  }

  private void putHourly(WorkflowType<String, String> type, ScheduleOptions options) {
    schedules.put("s", ScheduleTiming.every(ofHours(1)), type, "", options);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWorkflowThatReadsItsDueTimeGetsARunForEachTimeOfAnOutage(boolean everyNode) {
    open(3, everyNode ? Owners.EVERY_NODE : Owners.LEADER);
    putHourly(billing, ScheduleOptions.DEFAULT);
    outage(ofMinutes(270));
    assertThat(runs).isEqualTo(ids(ofHours(1), 1, 2, 3, 4));
    assertThat(schedules.warnings()).isEmpty();
    assertThat(schedules.describe("s").options()).isEqualTo(ScheduleOptions.DEFAULT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anyOtherWorkflowGetsOneRunForAllOfThem(boolean everyNode) {
    open(3, everyNode ? Owners.EVERY_NODE : Owners.LEADER);
    putHourly(poller, ScheduleOptions.DEFAULT);
    outage(ofMinutes(270));
    cluster.advance(ofHours(1));
    assertThat(runs).isEqualTo(ids(ofHours(1), 4, 5));
    assertThat(schedules.warnings()).isEmpty();
  }

  @Test
  void aCatchUpWindowStillSkips() {
    open(1, Owners.LEADER);
    putHourly(billing, ScheduleOptions.DEFAULT.withCatchUp(ofHours(2)));
    outage(ofMinutes(270));
    assertThat(runs).isEqualTo(ids(ofHours(1), 3, 4));
    assertThat(schedules.describe("s").skipped()).isEqualTo(2);
  }

  @Test
  void anOutageDoesNotFloodAPollerThatAllowsOverlap() {
    open(1, Owners.LEADER);
    putHourly(poller, ScheduleOptions.DEFAULT.withOverlap(OverlapPolicy.ALLOW));
    outage(ofMinutes(270));
    assertThat(runs).containsExactlyInAnyOrderElementsOf(ids(ofHours(1), 3, 4));
  }

  private void holdUp(WorkflowType<String, String> type, Duration period, Duration time) {
    String first = ids(period, 1).getFirst();
    schedules.put("s", ScheduleTiming.every(period), type, first, ScheduleOptions.DEFAULT);
    cluster.advance(time);
    assertThat(runs).containsExactly(first);
    assertThat(schedules.warnings().get("s")).singleElement().asString().contains("backlog", first);
    cluster.client().handle(first).signal("repaired", "");
  }

  @Test
  void theNightsBehindAStuckRunFollowInOrder() {
    open(1, Owners.LEADER);
    holdUp(billing, ofDays(1), ofDays(5).plusHours(1));
    cluster.advance(ofMinutes(1));
    assertThat(runs).isEqualTo(ids(ofDays(1), 1, 2, 3, 4, 5));
    assertThat(schedules.warnings()).isEmpty();
  }

  @Test
  void aPauseHoldsTheBacklogUntilTheScheduleIsResumed() {
    open(1, Owners.LEADER);
    String first = ids(ofHours(1), 1).getFirst();
    schedules.put("s", ScheduleTiming.every(ofHours(1)), billing, first, ScheduleOptions.DEFAULT);
    cluster.advance(ofMinutes(200));
    schedules.pause("s");
    cluster.client().handle(first).signal("repaired", "");
    schedules.pause("s");
    outage(ofMinutes(1));
    assertThat(runs).containsExactly(first);
    assertThat(schedules.warnings()).isEmpty();

    schedules.resume("s");
    cluster.advance(ofMinutes(1));
    assertThat(runs).isEqualTo(ids(ofHours(1), 1, 2, 3));
  }

  @Test
  void aBackfillDuringAPauseStillRuns() {
    open(1, Owners.LEADER);
    putHourly(billing, ScheduleOptions.DEFAULT);
    schedules.pause("s");
    cluster.advance(ofMinutes(200));
    schedules.backfill("s", MIDNIGHT.plusSeconds(60), MIDNIGHT.plus(ofMinutes(190)));
    cluster.advance(ofMinutes(1));
    assertThat(runs).isEqualTo(ids(ofHours(1), 1, 2, 3));
  }

  @Test
  void aReadOfTheDueTimeThatTheScanCannotSeeIsRefused() {
    Callable<String> injected = () -> Workflow.dueTime().orElseThrow().toString();
    WorkflowType<String, String> hidden =
        WorkflowType.of(
            "hidden",
            1,
            String.class,
            String.class,
            (context, _) ->
                context
                    .sideEffect("bill", String.class, _ -> injected.call())
                    .withTimeout(ofMinutes(1))
                    .withRetry(RetryPolicy.NONE)
                    .call());
    cluster = VirtualCluster.of(1).startingAt(MIDNIGHT).register(hidden).open();
    schedules = cluster.client().schedules();
    putHourly(hidden, ScheduleOptions.DEFAULT);
    cluster.advance(ofMinutes(61));

    assertThat(cluster.describe(ids(ofHours(1), 1).getFirst()).toString())
        .contains("cannot see, so missed due times would share one run");
  }

  @Test
  void aPollerBehindAStuckRunRunsOnce() {
    open(1, Owners.LEADER);
    holdUp(poller, ofDays(1), ofDays(5).plusHours(1));
    cluster.advance(ofMinutes(1));
    assertThat(runs).isEqualTo(ids(ofDays(1), 1, 2));
  }

  @Test
  @Tag("long")
  void aBacklogMayExceedTheBuffer() {
    open(1, Owners.LEADER);
    Duration period = Duration.ofSeconds(1);
    ScheduleOptions options = ScheduleOptions.DEFAULT.withStart(MIDNIGHT.plusSeconds(60));
    schedules.put(
        "s",
        ScheduleTiming.every(period),
        billing,
        "",
        options.withEnd(MIDNIGHT.plusSeconds(1_260)));
    outage(ofHours(2));
    cluster.advance(ofMinutes(5));
    assertThat(runs).isEqualTo(ids(period, IntStream.range(60, 1_260).toArray()));
  }

  @Test
  void aFullQueueDelaysTheRun() {
    open(1, Owners.LEADER);
    QueueEntry queue = QueueEntry.in("small");
    for (String id : List.of("running", "queued")) {
      cluster.client().start(poller, id, id, StartOptions.DEFAULT.withQueue(queue));
    }
    schedules.put(
        "s",
        ScheduleTiming.every(ofDays(1)),
        billing,
        "",
        ScheduleOptions.DEFAULT.withQueue(queue));
    cluster.advance(ofHours(25));
    ScheduleDescription delayed = schedules.describe("s");
    assertThat(delayed.waiting()).isOne();
    assertThat(delayed.skipped()).isZero();

    cluster.client().handle("running").signal("repaired", "");
    cluster.client().handle("queued").signal("repaired", "");
    cluster.advance(ofMinutes(2));
    assertThat(runs).containsExactly("running", "queued", ids(ofDays(1), 1).getFirst());
  }
}

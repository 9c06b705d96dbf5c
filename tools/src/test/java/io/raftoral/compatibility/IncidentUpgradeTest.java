package io.raftoral.compatibility;

import static incident.Application.BILLING_INTERVAL;
import static incident.Application.DEFAULT_SCHEDULE;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import incident.Application;
import io.raftoral.compatibility.ServiceLedger.Request;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.PausedType;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.ScheduleDescription;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.internal.wire.Format;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades three processes from the previous release, as the manual says, while their services
 * fail: steps retry and wait for an operator, a type is paused, sagas are cancelled, and schedules
 * are late. The {@link ServiceLedger} must end with exactly one booking for each step.
 */
@Tag("long")
@Timeout(1800)
class IncidentUpgradeTest {
  /** The stages of the upgrade. Each starts more runs, and cancels sagas of the old release. */
  private static final List<String> STAGES = List.of("before", "old-leader", "new-leader", "after");

  /** The schedule that buffers all its due times, which is how 0.10.0 drops none. */
  private static final String BUFFERING_SCHEDULE = "buffering";

  /** The default catch-up window of the previous release. */
  private static final Duration OLD_CATCH_UP = Duration.ofHours(1);

  /** A run's expected end, and the steps that it books, in order. */
  private record Outcome(RunStatus status, List<String> steps, List<String> warnings) {}

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @AutoClose private final ServiceLedger ledger = new ServiceLedger();

  @SuppressWarnings("NullAway.Init")
  private MixedCluster cluster;

  @SuppressWarnings("NullAway.Init")
  private RaftoralClient client;

  private final Instant scheduleStart = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private final Map<String, Outcome> expected = new LinkedHashMap<>();
  private final List<String> waitingOrders = new ArrayList<>();
  private final List<String> retryingEntries = new ArrayList<>();
  private int heldPayouts;
  private List<Request> payoutsBeforePause = List.of();

  IncidentUpgradeTest() throws IOException {}

  @Test
  void theLedgerIsExactIfTheLeaderOwnsAllRuns() throws Exception {
    upgradeDuringAnIncident(Owners.LEADER);
  }

  @Test
  void theLedgerIsExactIfEveryNodeOwnsRuns() throws Exception {
    upgradeDuringAnIncident(Owners.EVERY_NODE);
  }

  private void upgradeDuringAnIncident(Owners owners) throws Exception {
    Stream.of("retrying charge", "doubtful charge", "waiting ship", "refund", "debit", "invoice")
        .forEach(ledger::fail);
    List<String> arguments = List.of(ledger.url(), scheduleStart.toString());
    try (MixedCluster started = new MixedCluster(Application.class, arguments, directory, owners)) {
      cluster = started;
      client = started.client();
      beginIncident();
      continueIncident("before", owners);
      client.backup(directory.resolve("before.backup"), false);

      String leader = cluster.leader();
      List<String> followers =
          MixedCluster.NAMES.stream().filter(name -> !name.equals(leader)).toList();
      upgrade(followers.getFirst());
      keepLeadershipFrom(followers.getFirst());
      continueIncident("old-leader", owners);

      upgrade(leader);
      keepLeadershipFrom(followers.getLast());
      continueIncident("new-leader", owners);
      assertThat(client.schedules().describe(DEFAULT_SCHEDULE).options().overlap())
          .isEqualTo(OverlapPolicy.SKIP);

      upgrade(followers.getLast());
      cluster.awaitEachNode("the new format", node -> node.format() == Format.NEWEST);
      long skipped = saveTheDefaultScheduleAgain();
      continueIncident("after", owners);
      awaitRetriesFromBothReleases();

      endIncident();
      assertThatRunsEndAsExpected();
      List<String> entries = new ArrayList<>(finishSchedules(skipped));
      expected.keySet().forEach(id -> entries.addAll(entriesOf(id)));
      assertThat(ledger.booked("")).containsExactlyInAnyOrderElementsOf(entries);
      assertThat(client.failingSteps()).isEmpty();
      assertThat(client.pausedTypes()).isEmpty();
      cluster.awaitEqualStates();
    }
  }

  /** Opens the sagas that later stages cancel, adds a schedule, and pauses a failing type. */
  private void beginIncident() {
    for (String stage : STAGES) {
      startOrder(stage + " reserved", RunStatus.CANCELLED, "reserve", "release");
      for (String state : List.of(" charged", " doubtful")) {
        startOrder(stage + state, RunStatus.CANCELLED, "reserve", "charge", "refund", "release");
        client.handle(stage + state).signal("confirmed", "");
        awaitBooking(stage + state + " charge");
      }
      awaitBooking(stage + " reserved reserve");
      expected.computeIfPresent(
          stage + " doubtful",
          (_, end) -> new Outcome(end.status(), end.steps(), List.of(RunWarning.OUTCOME_UNKNOWN)));
    }

    Application.putSchedule(
        client.schedules(),
        BUFFERING_SCHEDULE,
        ScheduleOptions.DEFAULT
            .withOverlap(OverlapPolicy.BUFFER_ALL)
            .withCatchUp(OLD_CATCH_UP)
            .withStart(scheduleStart));
    eventually(
        () -> assertThat(client.schedules().describe(DEFAULT_SCHEDULE).skipped()).isPositive());

    startPayout("payout failing");
    awaitBooking("payout failing debit");
    client.pauseType("Payout");
    eventually(this::assertThatPayoutsAreHeld);
    payoutsBeforePause = ledger.requests("payout ");
  }

  /** Starts a run of each kind, acts as an operator, and checks what the cluster shows. */
  private void continueIncident(String stage, Owners owners) {
    if (owners.equals(Owners.EVERY_NODE)) {
      cluster.awaitEachNode("a share for each node", node -> node.share() > 0.3);
    }
    retryWaitingShipmentsInVain();
    for (String state : List.of(" healthy", " retrying", " waiting")) {
      startOrder(stage + state, RunStatus.COMPLETED, "reserve", "charge", "ship");
      client.handle(stage + state).signal("confirmed", "");
      client.handle(stage + state).signal("packed", "");
    }
    waitingOrders.add(stage + " waiting");
    startPayout("payout " + stage);
    for (String state : List.of(" reserved", " charged", " doubtful")) {
      client.cancel(stage + state, "the customer gave up");
    }
    retryingEntries.add(stage + " retrying charge");
    retryingEntries.add(stage + " charged refund");
    retryingEntries.add(stage + " doubtful refund");

    assertThatRunEndsAsExpected(stage + " healthy");
    assertThatRunEndsAsExpected(stage + " reserved");
    eventually(() -> assertThatStepsAreFailing(STAGES.indexOf(stage) + 1));
    eventually(this::assertThatPayoutsAreHeld);
    assertThat(ledger.requests("payout ")).isEqualTo(payoutsBeforePause);
    assertThat(ledger.booked(""))
        .as("compensations that must wait for a refund")
        .noneMatch(entry -> entry.matches(".* (charged|doubtful) release"));
    cluster.assertNothingIsBlocked();
  }

  private void retryWaitingShipmentsInVain() {
    for (String id : waitingOrders) {
      int sent = ledger.requests(id + " ship").size();
      client.retryStep(id, "ship");
      eventually(() -> assertThat(ledger.requests(id + " ship")).hasSizeGreaterThan(sent + 1));
    }
  }

  private void assertThatStepsAreFailing(long stages) {
    long uncancelled = STAGES.size() - stages;
    assertThat(client.failingSteps())
        .filteredOn(group -> !group.workflowType().equals("Payout"))
        .extracting(FailingStepGroup::step, FailingStepGroup::count, FailingStepGroup::waiting)
        .containsExactlyInAnyOrder(
            tuple("charge", stages + uncancelled, 0L),
            tuple("refund", 2 * stages, 0L),
            tuple("ship", stages, stages),
            tuple("invoice", 2L, 0L));
  }

  private void assertThatPayoutsAreHeld() {
    assertThat(client.pausedTypes())
        .extracting(PausedType::type, PausedType::heldSteps, PausedType::isResuming)
        .containsExactly(tuple("Payout", (long) heldPayouts, false));
  }

  /** Replaces a node, and waits until it has caught up. */
  private void upgrade(String name) throws IOException, InterruptedException {
    cluster.process(name).terminate();
    cluster.startCurrent(name);
    String leader = cluster.leader();
    long committed =
        client.clusterStatus().nodes().stream()
            .filter(node -> node.node().equals(leader))
            .findAny()
            .orElseThrow()
            .commitIndex();
    cluster.awaitEachNode(name + " has caught up", node -> node.appliedIndex() >= committed);
  }

  /** Drains a node for a moment if it leads, so that a node of the other release does. */
  private void keepLeadershipFrom(String name) {
    if (cluster.leader().equals(name)) {
      client.drainNode(name);
      eventually(() -> assertThat(cluster.leader()).isNotEqualTo(name));
      client.undrainNode(name);
    }
  }

  /**
   * Takes the upgrade step that gives a schedule the new defaults.
   *
   * @return how many due times it has skipped until then
   */
  private long saveTheDefaultScheduleAgain() {
    Application.putSchedule(
        client.schedules(), DEFAULT_SCHEDULE, ScheduleOptions.DEFAULT.withStart(scheduleStart));
    ScheduleDescription saved = client.schedules().describe(DEFAULT_SCHEDULE);
    assertThat(saved.options().overlap()).isEqualTo(OverlapPolicy.WAIT);
    eventually(
        () -> assertThat(client.schedules().describe(DEFAULT_SCHEDULE).waiting()).isGreaterThan(1));
    return saved.skipped();
  }

  /** Makes sure that the ledger can tell if the upgrade has changed a key. */
  private void awaitRetriesFromBothReleases() {
    List<String> entries = new ArrayList<>(retryingEntries);
    entries.addAll(List.of(DEFAULT_SCHEDULE, BUFFERING_SCHEDULE));
    for (String entry : entries) {
      eventually(
          () -> assertThat(ledger.requests(entry)).as(entry).anyMatch(each -> !each.isOld()));
    }
    for (String entry :
        List.of(
            "before retrying charge",
            "before waiting ship",
            "before charged refund",
            "payout failing debit",
            DEFAULT_SCHEDULE,
            BUFFERING_SCHEDULE)) {
      assertThat(ledger.requests(entry)).as(entry).anyMatch(Request::isOld);
    }
  }

  /** Repairs the services. Only the steps that retry may continue without the operator. */
  private void endIncident() {
    ledger.repair();
    for (String stage : STAGES) {
      Stream.of(" retrying", " charged", " doubtful")
          .forEach(state -> assertThatRunEndsAsExpected(stage + state));
    }
    assertThat(ledger.requests("payout ")).isEqualTo(payoutsBeforePause);

    for (String id : waitingOrders) {
      assertThat(client.describe(id).summary().status()).isEqualTo(RunStatus.RUNNING);
      client.retryStep(id, "ship");
    }
    client.resumeType("Payout");
  }

  private void assertThatRunsEndAsExpected() {
    expected.keySet().forEach(this::assertThatRunEndsAsExpected);
  }

  private void assertThatRunEndsAsExpected(String id) {
    eventually(() ->
        assertThat(client.describe(id).summary().status()).as(id).isNotEqualTo(RunStatus.RUNNING));
    Outcome outcome = requireNonNull(expected.get(id));
    RunDescription run = client.describe(id);
    List<String> entries = entriesOf(id);

    assertThat(run.summary().status()).as("%s", run).isEqualTo(outcome.status());
    assertThat(ledger.booked(id + " ")).isEqualTo(entries);
    assertThat(client.warnings(id, run.summary().run()))
        .as("warnings of %s", id)
        .extracting(RunWarning::kind)
        .isEqualTo(outcome.warnings());
    if (outcome.status() == RunStatus.COMPLETED) {
      List<String> receipts = entries.subList(entries.size() - 2, entries.size());
      assertThat(run.result()).isEqualTo('"' + String.join(", ", receipts) + '"');
    }
  }

  /**
   * Lets both schedules catch up, backfills the skipped due times, and deletes the schedules.
   *
   * @return the invoices of all due times
   */
  private List<String> finishSchedules(long skipped) {
    long due = Duration.between(scheduleStart, Instant.now()).dividedBy(BILLING_INTERVAL);
    List<String> inOrder = new ArrayList<>(invoices(DEFAULT_SCHEDULE, 0, 1));
    inOrder.addAll(invoices(DEFAULT_SCHEDULE, skipped + 1, due));
    awaitInvoices(DEFAULT_SCHEDULE, inOrder);
    awaitInvoices(BUFFERING_SCHEDULE, invoices(BUFFERING_SCHEDULE, 0, due));
    assertThat(client.schedules().describe(DEFAULT_SCHEDULE).skipped()).isEqualTo(skipped);
    assertThat(client.schedules().describe(BUFFERING_SCHEDULE).skipped()).isZero();

    client.schedules().backfill(DEFAULT_SCHEDULE, scheduleStart, dueTime(due));
    eventually(() ->
        assertThat(ledger.booked(DEFAULT_SCHEDULE))
            .containsAll(invoices(DEFAULT_SCHEDULE, 0, due)));

    List<String> schedules = List.of(DEFAULT_SCHEDULE, BUFFERING_SCHEDULE);
    schedules.forEach(client.schedules()::delete);
    eventually(
        () -> assertThat(client.stream(RunFilter.ALL.withStatus(RunStatus.RUNNING))).isEmpty());
    List<String> all = new ArrayList<>();
    for (String id : schedules) {
      long runs =
          client.stream(RunFilter.ALL.withType("Billing").withStatus(RunStatus.COMPLETED))
              .filter(run -> run.workflowId().startsWith(id))
              .count();
      all.addAll(invoices(id, 0, runs));
    }
    return all;
  }

  private void awaitInvoices(String schedule, List<String> inOrder) {
    eventually(
        () -> assertThat(ledger.booked(schedule)).startsWith(inOrder.toArray(String[]::new)));
  }

  /** Returns the entries of a schedule's due times, by their indexes. {@code to} is exclusive. */
  private List<String> invoices(String schedule, long from, long to) {
    return LongStream.range(from, to)
        .mapToObj(index -> schedule + " " + dueTime(index) + " invoice")
        .toList();
  }

  private Instant dueTime(long index) {
    return scheduleStart.plus(BILLING_INTERVAL.multipliedBy(index));
  }

  private void startOrder(String id, RunStatus status, String... steps) {
    client.start("Order", id, '"' + id + '"');
    expected.put(id, new Outcome(status, List.of(steps), List.of()));
  }

  private void startPayout(String id) {
    client.start("Payout", id, '"' + id + '"');
    expected.put(id, new Outcome(RunStatus.COMPLETED, List.of("debit", "credit"), List.of()));
    heldPayouts++;
  }

  private List<String> entriesOf(String id) {
    return requireNonNull(expected.get(id)).steps().stream().map(step -> id + " " + step).toList();
  }

  private void awaitBooking(String entry) {
    eventually(() -> assertThat(ledger.booked(entry)).isNotEmpty());
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptionsInstanceOf(RaftoralException.class)
        .untilAsserted(assertion);
  }
}

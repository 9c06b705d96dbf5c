package io.raftoral.simulation.laws;

import static io.raftoral.simulation.laws.Execution.MAIN;

import io.raftoral.simulation.junit.ClusterStepper;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.simulation.laws.OutageScenario.Circumstance;
import io.raftoral.simulation.laws.OutageScenario.Event;
import io.raftoral.simulation.laws.OutageScenario.Operator;
import io.raftoral.simulation.laws.OutageScenario.TimedEvent;
import io.raftoral.simulation.laws.Program.Topology;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One execution of a payment program on a fresh cluster, with the operator who attends to it. */
final class OutageExecution {
  private static final int MAX_RECOVERIES = 2;
  private static final Pattern EXPIRED_KEY = Pattern.compile("step (\\w+) .*forgotten the key");

  /** Hourly visits outlast every incident. */
  private static final int MAX_VISITS = 16;

  record Run(RunSummary summary, List<HistoryEntry> journal, List<RunWarning> warnings) {
    boolean noted(String note) {
      return journal.stream().anyMatch(entry -> entry.value().equals('"' + note + '"'));
    }
  }

  final PaymentProgram program;
  final OutageScenario scenario;
  final Bank bank;
  final Map<OutageRule, String> violations = new EnumMap<>(OutageRule.class);
  final long startMs;
  List<Run> runs = List.of();

  /** The times at which the operator retried a step of an open run. */
  final List<Long> retriesMs = new ArrayList<>();

  /** The retries of a step with a total timeout that had no attempt or time left, by workflow. */
  final Map<String, List<Long>> releasesMs = new HashMap<>();

  /** The times at which the operator restarted the main run, or retried it after its end. */
  final List<Long> recoveriesMs = new ArrayList<>();

  /** The calls that were made before the operator failed a step of their name. */
  final Set<Bank.Call> givenUp = new HashSet<>();

  /** The steps for which the operator has confirmed that they may take effect twice. */
  final Set<String> confirmedSteps = new HashSet<>();

  private final VirtualCluster cluster;
  private final SimulatedCluster.Builder builder;
  private ClusterStepper stepper;
  private final RaftoralClient client;

  private final Deque<TimedEvent> events;
  private final List<String> log = new ArrayList<>();
  private final Set<String> decidedWaits = new HashSet<>();

  OutageExecution(
      PaymentProgram program, WorkflowType<?, ?> type, Bank bank, OutageScenario scenario) {
    this.program = program;
    this.scenario = scenario;
    this.bank = bank;
    events = new ArrayDeque<>(scenario.events());
    builder =
        VirtualCluster.of(scenario.topology() == Topology.ONE_NODE ? 1 : 3)
            .owners(
                scenario.topology() == Topology.THREE_OWNERS ? Owners.EVERY_NODE : Owners.LEADER)
            .seed(scenario.incidents().toString().hashCode())
            .register(type);
    if (program.has(PaymentProgram.Kind.PAY_ON_WORKER)) {
      builder.worker(
          worker -> worker.handle(Bank.CHARGE, bank::charge).handle(Bank.REFUND, bank::refund));
    }
    if (scenario.has(Circumstance.EAGER_SLEEP)) {
      ClusterStepper.configure(
          builder, config -> config.withSleep(new EngineConfig.Sleep(0, 5_000)));
    }
    cluster = builder.open();
    cluster.allowHandlerFailures(MAIN);
    stepper = new ClusterStepper(cluster);
    client = cluster.client();
    if (program.has(PaymentProgram.Kind.PAY_WITH_QUEUED_REFUND)) {
      client.queues().put("bank", QueueLimits.atMost(1));
      client.queues().pause("bank");
    }
    startMs = cluster.now().toEpochMilli();
    bank.reset(scenario.incidents(), this::nowMs);
  }

  /** Checks the laws whenever all runs have ended: at first, and after each recovery. */
  OutageExecution run() {
    long timeoutMs = scenario.timeOf(Event.TIMEOUT);
    try {
      client.start(
          "generated",
          MAIN,
          "\"main\"",
          timeoutMs == Long.MAX_VALUE
              ? StartOptions.DEFAULT
              : StartOptions.DEFAULT.withTimeout(Duration.ofMillis(timeoutMs)));
      int visits = 0;
      do {
        awaitVisit(++visits);
      } while (visit(visits) && violations.isEmpty());
      if (!violations.isEmpty()) {
        readRuns();
      }
      cluster.close();
    } catch (AssertionError | RuntimeException stopped) {
      violations.put(OutageRule.RUN_ENDS_WITHOUT_DIVERGING, stopped.toString());
    }
    return this;
  }

  private void awaitVisit(int number) {
    long visitMs =
        nowMs() + Duration.ofHours(scenario.has(Circumstance.SLOW_OPERATOR) ? 25 : 1).toMillis();
    while (!events.isEmpty() && events.element().atMs() < visitMs) {
      cluster.advance(Duration.ofMillis(events.element().atMs() - nowMs()));
      inject(events.remove().event());
    }
    cluster.advance(Duration.ofMillis(Math.max(600_000, visitMs - nowMs())));
    stepper.awaitExternalCalls();

    if (number == 3 && program.has(PaymentProgram.Kind.PAY_WITH_QUEUED_REFUND)) {
      client.queues().resume("bank");
    }
  }

  /** Returns whether the operator has to come back. */
  private boolean visit(int number) {
    List<RunSummary> open =
        client.stream(RunFilter.ALL).filter(run -> !run.status().ended()).toList();
    if (open.isEmpty()) {
      readRuns();
      new OutageLaws(this).check();
      return violations.isEmpty() && recoveriesMs.size() < MAX_RECOVERIES && recover();
    }
    if (number >= MAX_VISITS) {
      violations.put(OutageRule.RUN_ENDS_WITHOUT_DIVERGING, open.toString());
    }
    if (scenario.has(Circumstance.EAGER_SLEEP)) {
      stepper.advanceSlowly(Duration.ofMillis(45));
    }
    for (RunSummary run : open) {
      client.describe(run.workflowId()).activities().stream()
          .filter(each ->
              each.kind().equals("retry")
                  && (each.until() == null || scenario.operator() != Operator.RESTARTS))
          .findFirst()
          .ifPresent(wait -> decide(run, wait));
    }
    return true;
  }

  private void decide(RunSummary run, RunActivity wait) {
    String id = run.workflowId();
    boolean isUnknownOutcome =
        wait.name().equals("chargeOnce") && !wait.error().contains(Bank.Down.class.getName());
    boolean givesUp =
        isUnknownOutcome
            || (scenario.operator() == Operator.GIVES_UP_ONCE && decidedWaits.isEmpty());
    List<Bank.Call> calls =
        bank.calls.stream()
            .filter(call ->
                call.effect.workflowId().equals(id) && call.effect.effect().equals(wait.name()))
            .toList();
    long decidedMs = nowMs();
    log((givesUp ? "fail " : "retry ") + wait.name() + " of " + id);
    try {
      if (givesUp) {
        client.failStep(id, wait.name(), requestId());
        givenUp.addAll(calls);
      } else {
        retry(id, wait.name());
        (wasRestartedAfterTimeout(run) ? recoveriesMs : retriesMs).add(decidedMs);
        if (wait.until() == null && wait.name().equals("chargeInTime")) {
          releasesMs.computeIfAbsent(id, _ -> new ArrayList<>()).add(decidedMs);
        }
      }
    } catch (RefusedException refused) {
      // The wait may just have ended. Otherwise the run stays open, which is a violation.
      log(refused);
      return;
    }
    if (!decidedWaits.add(id + " " + wait.name() + " " + calls.size() + " " + isKeyExpired(wait))) {
      violations.put(OutageRule.DECISION_ENDS_THE_WAIT, wait.text());
    }
    afterDecision();
  }

  private static boolean isKeyExpired(RunActivity wait) {
    return wait.error().contains("KeyExpired");
  }

  /** Confirms the retry if the step's key may have expired. */
  private void retry(String id, String step) {
    try {
      client.retryStep(id, step, requestId());
    } catch (RefusedException refused) {
      Matcher unsafe = EXPIRED_KEY.matcher(String.valueOf(refused.getMessage()));
      if (!unsafe.find()) {
        throw refused;
      }
      log("confirm");
      confirmedSteps.add(unsafe.group(1));
      client.retryStep(id, step, requestId(), true);
    }
  }

  /** A retry restarts a run that has timed out since the operator looked at it. */
  private boolean wasRestartedAfterTimeout(RunSummary seen) {
    return seen.workflowId().equals(MAIN)
        && nowMs() >= scenario.timeOf(Event.TIMEOUT)
        && client.describe(MAIN).summary().run() != seen.run()
        && client.stream(RunFilter.ALL)
            .anyMatch(run -> run.run() == seen.run() && run.status() == RunStatus.TIMED_OUT);
  }

  private void afterDecision() {
    if (scenario.has(Circumstance.FAILOVER_AFTER_DECISION)) {
      inject(Event.FAILOVER);
    } else if (scenario.has(Circumstance.RESTORE_AFTER_DECISION)) {
      inject(Event.RESTORE);
    }
  }

  private String requestId() {
    return "request" + log.size();
  }

  private void inject(Event event) {
    log(event);
    try {
      switch (event) {
        case CANCEL -> client.cancel(MAIN, "by the test");
        case TIMEOUT -> {} // a start option
        case MAIL -> client.signal(MAIN, "mail", requestId(), "0");
        case DELAYED_MAIL -> client.signal(MAIN, "mail", requestId(), "300");
        case FAILOVER -> {
          bank.onCrash(false);
          stepper.failOver(MAIN);
        }
        case WORKER_CRASH -> {
          bank.onCrash(true);
          cluster.killWorkers();
        }
        case RESTORE -> {
          cluster.leader();
          bank.onCrash(false);
          stepper = stepper.restore(builder);
        }
        case BLACKOUT -> {
          bank.onCrash(false);
          stepper.blackOut(Duration.ofHours(2));
        }
      }
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.RUN_ENDED) {
        throw refused;
      }
    }
  }

  /** Returns whether the operator has started another run. */
  private boolean recover() {
    RunSummary run = client.describe(MAIN).summary();
    long decidedMs = nowMs();
    if (run.status() == RunStatus.COMPLETED
        || !((scenario.operator() != Operator.RESTARTS && retryFailedRun()) || restart(run))) {
      return false;
    }
    recoveriesMs.add(decidedMs);
    afterDecision();
    return true;
  }

  private boolean retryFailedRun() {
    try {
      log("retry the failed run");
      retry(MAIN, "");
      return true;
    } catch (RefusedException refused) {
      log(refused);
      return false;
    }
  }

  private boolean restart(RunSummary run) {
    RestartPlan plan = client.restartPlan(MAIN, run.run());
    boolean safe = plan.warning().isEmpty();
    if (safe) {
      log("restart at " + plan.position());
      client.restart(MAIN, plan.position(), requestId());
    }
    return safe;
  }

  private void readRuns() {
    runs =
        client.stream(RunFilter.ALL)
            .map(run ->
                new Run(
                    run,
                    client.history(run.workflowId(), run.run()).toList(),
                    client.warnings(run.workflowId(), run.run())))
            .toList();
  }

  private long nowMs() {
    return cluster.now().toEpochMilli() - startMs;
  }

  private void log(Object action) {
    log.add(nowMs() + " ms: " + action);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(program + "\n" + scenario + "\n" + log + "\n");
    bank.calls.forEach(call -> text.append(call).append('\n'));
    for (Run run : runs) {
      RunSummary summary = run.summary;
      text.append(
          "%s #%d %s %s\n"
              .formatted(summary.workflowId(), summary.run(), summary.status(), run.warnings));
      run.journal.forEach(
          entry -> text.append(entry.text().lines().findFirst().orElse("").indent(2)));
    }
    return text.toString();
  }
}

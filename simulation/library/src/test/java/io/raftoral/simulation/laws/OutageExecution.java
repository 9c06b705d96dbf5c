package io.raftoral.simulation.laws;

import static io.raftoral.simulation.laws.Execution.MAIN;

import io.raftoral.simulation.junit.ClusterStepper;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.simulation.laws.OutageScenario.Event;
import io.raftoral.simulation.laws.OutageScenario.Operator;
import io.raftoral.simulation.laws.OutageScenario.TimedEvent;
import io.raftoral.simulation.laws.Program.Topology;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** One execution of a payment program on a fresh cluster, with the operator who attends to it. */
final class OutageExecution {
  private static final int MAX_RECOVERIES = 2;

  /** Longer than any incident that delays a run. */
  private static final long HORIZON_MS = Duration.ofDays(30).toMillis();

  record Run(RunSummary summary, List<HistoryEntry> journal, List<RunWarning> warnings) {
    boolean noted(String note) {
      return journal.stream().anyMatch(entry -> entry.value().equals('"' + note + '"'));
    }
  }

  final PaymentProgram program;
  final OutageScenario scenario;
  final Bank bank;
  final Map<OutageRule, String> violations = new EnumMap<>(OutageRule.class);
  List<Run> runs = List.of();

  private final VirtualCluster cluster;
  private final ClusterStepper stepper;
  private final RaftoralClient client;
  private final long startMs;
  private final Deque<TimedEvent> events;
  private final List<String> log = new ArrayList<>();

  OutageExecution(
      PaymentProgram program, WorkflowType<?, ?> type, Bank bank, OutageScenario scenario) {
    this.program = program;
    this.scenario = scenario;
    this.bank = bank;
    events = new ArrayDeque<>(scenario.events());
    SimulatedCluster.Builder builder =
        VirtualCluster.of(scenario.topology() == Topology.ONE_NODE ? 1 : 3)
            .owners(
                scenario.topology() == Topology.THREE_OWNERS ? Owners.EVERY_NODE : Owners.LEADER)
            .seed(scenario.incidents().toString().hashCode())
            .register(type);
    if (program.has(PaymentProgram.Kind.PAY_ON_WORKER)) {
      builder.worker(
          worker -> worker.handle(Bank.CHARGE, bank::charge).handle(Bank.REFUND, bank::refund));
    }
    cluster = builder.open();
    cluster.allowHandlerFailures(MAIN);
    stepper = new ClusterStepper(cluster);
    client = cluster.client();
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
      int recoveries = 0;
      do {
        awaitEnd();
        readRuns();
        new OutageLaws(this).check();
      } while (violations.isEmpty() && recoveries++ < MAX_RECOVERIES && recover());
      cluster.close();
    } catch (AssertionError | RuntimeException stopped) {
      violations.put(OutageRule.RUN_ENDS_WITHOUT_DIVERGING, stopped.toString());
    }
    return this;
  }

  private void awaitEnd() {
    while (!stepper.advanceUntil(
        startMs + (events.isEmpty() ? HORIZON_MS : events.element().atMs()),
        () -> client.stream(RunFilter.ALL).allMatch(run -> run.status().ended()))) {
      if (events.isEmpty()) {
        readRuns();
        throw new AssertionError("a run has not ended");
      }
      inject(events.remove().event());
    }
    stepper.awaitExternalCalls();
  }

  private void inject(Event event) {
    log(event);
    try {
      switch (event) {
        case CANCEL -> client.cancel(MAIN, "by the test");
        case TIMEOUT -> {} // a start option
        case MAIL -> client.signal(MAIN, "mail", "mail" + log.size(), "0");
        case DELAYED_MAIL -> client.signal(MAIN, "mail", "mail" + log.size(), "300");
        case FAILOVER -> {
          bank.onCrash();
          stepper.failOver(MAIN);
        }
        case WORKER_CRASH -> cluster.killWorkers();
        case BLACKOUT -> {
          bank.onCrash();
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
    if (run.status() == RunStatus.COMPLETED || scenario.operator() == Operator.LEAVES_IT) {
      return false;
    }
    cluster.advance(Duration.ofHours(1));
    RestartPlan plan = client.restartPlan(MAIN, run.run());
    if (!plan.warning().isEmpty()) {
      return false;
    }
    log("restart at " + plan.position());
    client.restart(MAIN, plan.position());
    return true;
  }

  private void readRuns() {
    runs =
        client.stream(RunFilter.ALL)
            .map(
                run ->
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

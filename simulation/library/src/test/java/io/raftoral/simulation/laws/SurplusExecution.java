package io.raftoral.simulation.laws;

import static io.raftoral.simulation.laws.Execution.MAIN;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.simulation.junit.ClusterStepper;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.simulation.laws.OutageExecution.Run;
import io.raftoral.simulation.laws.Program.Topology;
import io.raftoral.simulation.laws.SurplusProgram.Option;
import io.raftoral.simulation.laws.SurplusProgram.Statement;
import io.raftoral.simulation.laws.SurplusScenario.Event;
import io.raftoral.simulation.laws.SurplusScenario.TimedEvent;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** One execution of a {@link SurplusProgram} on a fresh cluster, until all runs have ended. */
final class SurplusExecution {
  private static final int MAX_VISITS = 16;

  /** An event that the cluster has accepted. It took effect between the two times. */
  record Occurrence(Event event, long fromMs, long untilMs) {}

  final SurplusProgram program;
  final Bank bank;
  final List<Occurrence> occurrences = new ArrayList<>();
  List<Run> runs = List.of();

  private final SurplusScenario scenario;
  private final SimulatedCluster.Builder builder;
  private final VirtualCluster cluster;
  private final RaftoralClient client;
  private final long startMs;
  private ClusterStepper stepper;

  SurplusExecution(
      SurplusProgram program, WorkflowType<?, ?> type, Bank bank, SurplusScenario scenario) {
    this.program = program;
    this.scenario = scenario;
    this.bank = bank;
    builder =
        VirtualCluster.of(scenario.topology() == Topology.ONE_NODE ? 1 : 3)
            .owners(
                scenario.topology() == Topology.THREE_OWNERS ? Owners.EVERY_NODE : Owners.LEADER)
            .seed(scenario.toString().hashCode())
            .register(type);
    List<Statement> tasks =
        program.statements().filter(each -> each.has(Option.ON_WORKER)).toList();
    if (!tasks.isEmpty()) {
      builder.worker(
          worker -> tasks.forEach(task -> worker.handle(Bank.payment(task.name()), bank::pay)));
    }
    if (scenario.sleepsEagerly()) {
      ClusterStepper.configure(
          builder, config -> config.withSleep(new EngineConfig.Sleep(0, 5_000)));
    }
    cluster = builder.open();
    cluster.allowHandlerFailures(MAIN);
    stepper = new ClusterStepper(cluster);
    client = cluster.client();
    if (scenario.topology() == Topology.THREE_OWNERS) {
      // The first assignment of slots is a change of owners that the scenario does not list.
      cluster.advance(Duration.ofSeconds(2));
    }
    startMs = cluster.now().toEpochMilli();
    bank.reset(scenario.incidents(), this::nowMs);
  }

  /** Throws if a run diverges or never ends. */
  void run() {
    StartOptions options = StartOptions.DEFAULT;
    for (TimedEvent each : scenario.events()) {
      if (each.event() == Event.TIMEOUT) {
        options = options.withTimeout(Duration.ofMillis(each.atMs()));
      }
    }
    client.start("generated", MAIN, "\"main\"", options);
    RunSummary first = client.stream(RunFilter.ALL).findFirst().orElseThrow();
    for (TimedEvent each : scenario.events()) {
      if (each.event() == Event.TIMEOUT) {
        long deadlineMs = msOf(first.startedAt()) + each.atMs();
        occurrences.add(new Occurrence(Event.TIMEOUT, deadlineMs, deadlineMs));
      } else {
        cluster.advance(Duration.ofMillis(Math.max(0, each.atMs() - nowMs())));
        inject(each.event());
      }
    }
    List<RunSummary> open = List.of();
    for (int visit = 0; visit == 0 || (!open.isEmpty() && visit < MAX_VISITS); visit++) {
      cluster.advance(Duration.ofHours(1));
      stepper.awaitExternalCalls();
      open = client.stream(RunFilter.ALL).filter(run -> !run.status().ended()).toList();
      open.forEach(this::attendTo);
    }
    runs =
        client.stream(RunFilter.ALL)
            .map(run ->
                new Run(
                    run,
                    client.history(run.workflowId(), run.run()).toList(),
                    client.warnings(run.workflowId(), run.run())))
            .toList();
    cluster.close();
    if (!open.isEmpty()) {
      throw new AssertionError("runs have not ended: " + open);
    }
  }

  private void attendTo(RunSummary run) {
    for (RunActivity wait : client.describe(run.workflowId()).activities()) {
      if (wait.kind().equals("retry") && wait.until() == null) {
        String requestId = run.workflowId() + nowMs();
        // An at-most-once step that waits is in doubt, so a retry could repeat it.
        boolean isAtMostOnce =
            program
                .statements()
                .anyMatch(each -> each.name().equals(wait.name()) && each.has(Option.AT_MOST_ONCE));
        if (scenario.givesUp() || isAtMostOnce) {
          client.failStep(run.workflowId(), wait.name(), requestId);
        } else {
          client.retryStep(run.workflowId(), wait.name(), requestId);
        }
        return;
      }
    }
  }

  private void inject(Event event) {
    long fromMs = nowMs();
    try {
      switch (event) {
        case CANCEL -> client.cancel(MAIN, "by the test");
        case TIMEOUT -> throw new IllegalArgumentException("a timeout is a start option");
        case RENEW -> send("renew", false);
        case UPDATE -> send("update", true);
        case SIGNAL -> send("signal", false);
        case FAILOVER -> stepper.failOver(MAIN);
        case WORKER_CRASH -> cluster.killWorkers();
        case RESTORE -> {
          cluster.leader();
          stepper = stepper.restore(builder);
        }
        case BLACKOUT -> stepper.blackOut(Duration.ofHours(2));
      }
      occurrences.add(new Occurrence(event, fromMs, nowMs()));
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.RUN_ENDED) {
        throw refused;
      }
    }
  }

  private void send(String name, boolean isUpdate) {
    stepper.send(new Request.Signal(MAIN, name, name, "null".getBytes(UTF_8), isUpdate));
  }

  long msOf(Instant time) {
    return time.toEpochMilli() - startMs;
  }

  private long nowMs() {
    return msOf(cluster.now());
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(program + "\n" + scenario + "\n" + occurrences + "\n");
    bank.calls.forEach(call -> text.append(call).append('\n'));
    for (Run run : runs) {
      text.append(run.summary().workflowId() + " " + run.summary().status() + ":");
      long shownMs = -1;
      for (var entry : run.journal()) {
        long atMs = msOf(entry.time());
        text.append(atMs == shownMs ? " " : "\n  " + atMs + " ms: ")
            .append(
                entry.name().equals("note")
                    ? entry.value()
                    : entry.kind() + "(" + entry.name() + ")");
        shownMs = atMs;
      }
      run.warnings().forEach(each -> text.append("\n  ! " + each.kind() + ": " + each.message()));
      text.append('\n');
    }
    return text.toString();
  }
}

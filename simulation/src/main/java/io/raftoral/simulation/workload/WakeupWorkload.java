package io.raftoral.simulation.workload;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.OwnerPolicy;
import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.WaitingWorkflow.Ending;
import io.raftoral.simulation.workload.WaitingWorkflow.Trigger;
import io.raftoral.simulation.workload.WaitingWorkflow.Wait;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Request;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds lost wake-ups. In other workloads, the next message or timer soon wakes a run that the
 * engine has forgotten. Here each {@link WaitingWorkflow} gets one event and nothing else, so it
 * then stays open forever, whether or not the cluster was healthy. For the same reason, a plan may
 * disable eviction or sleep, each of which reloads runs, and clients observe only {@link
 * ReferenceState}.
 */
public final class WakeupWorkload extends ClusterWorkload {
  private static final long POLL_MS = 100;
  private static final EngineConfig.Sleep NO_SLEEP = new EngineConfig.Sleep(3_600_000, 3_600_000);

  private final SimRandom random;
  private final MemoryPressure memory;
  private final EngineConfig.Sleep sleep;
  private final boolean everyNode;
  private final List<Client> unfinished = new ArrayList<>();

  /** The workflow ID and the name of each side effect that has started. */
  private final Set<List<String>> calls = new HashSet<>();

  private long processes;
  private boolean hasNewestFormat;

  /** Schedules the runs, which start once the cluster has the newest format. */
  public WakeupWorkload(
      World world,
      WorkflowCluster cluster,
      Marks marks,
      SimPlan plan,
      ReferenceState reference,
      EngineThreads.Kind threads) {
    super(world, cluster, reference, threads);
    random = world.random("wakeups");
    // These budgets hold one or two loaded runs, so most waiting runs are evicted.
    memory = new MemoryPressure(world, marks, cluster::violated, 0.6, 12_000L, 16_000L);
    sleep = random.pick(NO_SLEEP, new EngineConfig.Sleep(random.pick(0L, 300L), 100));
    everyNode =
        Objects.requireNonNullElse(plan.workload().owners(), random.pick(OwnerPolicy.values()))
            == OwnerPolicy.EVERY_NODE;
    reference.onStep(step -> hasNewestFormat = step.meta().format() == Format.NEWEST);
    RollingUpgrade announcements = new RollingUpgrade(world, cluster, marks);
    for (int node = 1; node <= plan.allNodes(); node++) {
      announcements.announce(node);
    }
    for (int number = 1; number <= plan.workload().workflows(); number++) {
      Client client = new Client("w" + number);
      unfinished.add(client);
      later(random.between(plan.faultMs() / 4, plan.faultMs()), client::poll);
    }
  }

  private void later(long delayMs, Runnable action) {
    world.later(delayMs * 1_000_000, action);
  }

  /** Starts a run, triggers its event and checks its end. It repeats only unapplied requests. */
  private final class Client {
    private final String id;
    private final Wait kind = random.pick(Wait.values());
    private final long waitMs = random.between(200, 3_000);

    Client(String id) {
      this.id = id;
    }

    void poll() {
      RunRules.Run run = reference.runs().newest(id);
      if (run == null) {
        start();
      } else if (!run.isOpen()) {
        checkEnd(run);
        unfinished.remove(this);
        return;
      } else if (run.requests.isEmpty() && cluster.nowMs() >= run.info.startedMs() + waitMs) {
        trigger(run);
      }
      later(POLL_MS, this::poll);
    }

    private void start() {
      send(
          new Request.Start(
              WaitingWorkflow.TYPE,
              1,
              id,
              ("{\"kind\":\"" + kind + "\",\"waitMs\":" + waitMs + "}")
                  .getBytes(StandardCharsets.UTF_8),
              kind.trigger == Trigger.TIMEOUT ? waitMs : Request.Start.NO_TIMEOUT,
              Map.of(),
              kind.trigger == Trigger.START_DELAY ? waitMs : 0));
    }

    private void trigger(RunRules.Run run) {
      switch (kind.trigger) {
        case SIGNAL, UPDATE ->
            send(
                new Request.Signal(
                    id,
                    "event",
                    WaitingWorkflow.MESSAGE,
                    new byte[] {'0'},
                    kind.trigger == Trigger.UPDATE));
        case CANCEL -> send(new Request.Cancel(id, "event", "no longer needed", false));
        case RETRY_STEP -> {
          if (run.last instanceof Outcome.TimerSet) {
            send(
                new Request.DecideStep(
                    id,
                    "event",
                    "",
                    false,
                    run.info.run(),
                    "",
                    Request.DecideStep.OPEN_RUN,
                    false));
          }
        }
        case NONE, START_DELAY, TIMEOUT -> {}
      }
    }

    private void checkEnd(RunRules.Run run) {
      Ending expected = kind.ending;
      boolean resumed = calls.contains(List.of(id, WaitingWorkflow.RESUMED));
      // A saga that timed out before its first step may or may not compensate.
      boolean optional =
          expected == Ending.COMPENSATES && !calls.contains(List.of(id, WaitingWorkflow.CHARGED));
      if (run.head.status() != expected.status || resumed != expected.resumes && !optional) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            0,
            "the ending " + expected + " of " + kind,
            (resumed ? "resumed: " : "not resumed: ") + run);
      }
    }

    @Override
    public String toString() {
      return id + " (" + kind + ") has not ended: " + reference.runs().newest(id);
    }
  }

  /** Sends a request to all nodes, of which only the owner accepts it. */
  private void send(Request.Command request) {
    for (int node = 1; hasNewestFormat && node <= cluster.nodes(); node++) {
      cluster.onNode(
          node,
          engine -> {
            var _ = engine.requests().execute(request);
          });
    }
  }

  @Override
  public void heal() {}

  @Override
  public @Nullable String waitsFor() {
    // A member that is lost before its announcement keeps the cluster in the first format.
    return unfinished.isEmpty() || !hasNewestFormat ? null : unfinished.getFirst().toString();
  }

  @Override
  public EngineConfig config(int node, SimRandom nodeRandom) {
    long process = ++processes;
    return EngineConfig.of("sim", "n" + node, 1)
        .withSharing(
            new EngineConfig.Sharing(
                everyNode, new Holder(node, process), cluster.electionTimeoutMs(), Set.of()))
        .withLeaseMarginMs(RandomWorkflows.LEASE_MARGIN_MS)
        .withLimits(RunLimits.DEFAULT.withMaxRunMemoryBytes(memory.budgetBytes(process)))
        .withSleep(sleep)
        .withFlushBytes(500)
        .withRetentionMs(EngineConfig.KEEP_FOREVER)
        .withShadowLagMs(nodeRandom.pick(0, 50, 1_000));
  }

  @Override
  public List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
    WorkflowType<?, ?> type =
        WaitingWorkflow.type(effect -> {
          boolean first = calls.add(List.of(effect.workflowId(), effect.effect()));
          runtime.sleep(
              random.exponential(effect.effect().equals(WaitingWorkflow.CHARGED) ? 500e6 : 20e6));
          if (first && effect.effect().equals(WaitingWorkflow.UNRELIABLE)) {
            throw new ConnectException("refused");
          }
          if (effect.effect().equals(WaitingWorkflow.DECLINED)) {
            throw new Program.Declined();
          }
          return 0L;
        });
    return List.of(type);
  }

  @Override
  public NodeListener listener(int node) {
    return new NodeListener() {
      @Override
      public void runBlocked(String name, String workflowId, RunProblem problem) {
        if (!problem.message().contains("simulated disk")) {
          cluster.violated(
              Invariant.I9_JOURNAL, node, workflowId + " not to be blocked", problem.message());
        }
      }
    };
  }

  @Override
  public double preemptionChance(SimRandom nodeRandom) {
    return nodeRandom.pick(0.0, 0.05, 0.4);
  }

  @Override
  public boolean watchesWrites(List<Committed> entries) {
    return false;
  }

  @Override
  public void applied(int node, List<Committed> entries, WorkflowEngine engine) {
    memory.check(node, engine);
  }
}

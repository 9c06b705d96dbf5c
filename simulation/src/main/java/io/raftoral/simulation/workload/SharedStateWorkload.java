package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.SimRuntime;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.workload.RandomWorkflows.WorkloadContext;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Request;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link SharedStateProgram} in some clusters, sends it messages, and checks its side
 * effects.
 */
final class SharedStateWorkload {
  private static final String TYPE = "shared-state";
  private static final String ID = "shared";
  private static final int MESSAGES = 10;
  private static final double POLL_NANOS = 200_000_000;
  private static final double EFFECT_NANOS = 80_000_000;

  private final World world;
  private final WorkflowCluster cluster;
  private final SimRandom random;
  private final long seed;
  private final boolean restarts;

  /** The operation key of each call that the program has made. */
  private final Map<String, String> keys = new HashMap<>();

  private int sent;
  private boolean started;
  private boolean healed;
  private boolean finished;
  private boolean cancelled;

  SharedStateWorkload(WorkloadContext shared) {
    world = shared.world();
    cluster = shared.cluster();
    random = world.random("shared state");
    seed = random.between(0, Integer.MAX_VALUE);
    restarts = random.chance(0.5);
  }

  /** Returns the workflow types for a new process. Version 2 is used only for restarts. */
  List<WorkflowType<?, ?>> types(int node, SimRuntime runtime) {
    SharedStateProgram.Environment environment = new NodeEnvironment(node, runtime);
    WorkflowCode<Long, Long> code =
        (context, input) -> new SharedStateProgram(context, environment, input).run();
    return List.of(
        WorkflowType.of(TYPE, 1, Long.class, Long.class, code),
        WorkflowType.of(TYPE, 2, Long.class, Long.class, code));
  }

  void start(long withinMs) {
    if (random.chance(0.5)) {
      pollAfter(random.between(0, withinMs * 1_000_000));
    }
  }

  void heal() {
    healed = true;
  }

  /** Returns what is still open, or null. */
  @Nullable String waitsFor() {
    return started && !finished ? "workflow " + ID + " has not finished" : null;
  }

  private void pollAfter(long nanos) {
    world.later(
        nanos,
        () -> {
          if (!finished && (started || !healed)) {
            cluster.onAnyNode(random, this::poll);
            pollAfter(random.exponential(POLL_NANOS));
          }
        });
  }

  private void poll(WorkflowEngine engine) {
    RunDescription run = engine.views().describe(ID);
    if (run == null) {
      if (started || !healed) {
        started = true;
        var _ = engine.requests().execute(new Request.Start(TYPE, 1, ID, json(seed)));
      }
    } else if (restarts && run.previous() == 0) {
      // The first position is a fork. The request is refused until that exists.
      var _ = engine.requests().execute(new Request.Restart(ID, 1, 2, "restart"));
    } else if (run.summary().status().ended()) {
      finished = true;
      RunStatus status = run.summary().status();
      if (status != RunStatus.COMPLETED && !(cancelled && status == RunStatus.CANCELLED)) {
        cluster.violated(
            Invariant.I9_JOURNAL,
            0,
            "workflow " + ID + " to complete",
            status + ": " + run.failureTrace());
      }
    } else if (sent < MESSAGES) {
      var _ = engine.requests().execute(nextRequest());
    }
  }

  private Request.Command nextRequest() {
    sent++;
    if (random.chance(0.03)) {
      cancelled = true;
      return new Request.Cancel(ID, "m" + sent, "the client gave up", false);
    }
    boolean update = random.chance(0.5);
    return new Request.Signal(
        ID,
        "m" + sent,
        update ? SharedStateProgram.UPDATE : SharedStateProgram.SIGNAL,
        json(sent),
        update);
  }

  private static byte[] json(long value) {
    return Long.toString(value).getBytes(StandardCharsets.UTF_8);
  }

  private final class NodeEnvironment implements SharedStateProgram.Environment {
    private final int node;
    private final SimRuntime runtime;
    private final int atOnce = 1 + random.nextInt(4);

    NodeEnvironment(int node, SimRuntime runtime) {
      this.node = node;
      this.runtime = runtime;
    }

    @Override
    public int atOnce() {
      return atOnce;
    }

    @Override
    public long call(EffectContext effect, long identity, boolean atMostOnce) throws Exception {
      String key = effect.operationKey();
      // The key's prefix names the run.
      String call = key.substring(0, key.lastIndexOf('/') + 1) + identity;
      String before = keys.get(call);
      if (before == null ? keys.containsValue(key) : !before.equals(key)) {
        violated("each call to keep its own key, unlike " + key);
      }
      if (before != null && atMostOnce) {
        violated("at-most-once effect " + key + " to run once");
      }
      keys.put(call, key);
      runtime.sleep(random.exponential(EFFECT_NANOS));
      if (random.chance(0.2)) {
        throw new ConnectException("refused");
      }
      return random.nextInt(1_000);
    }

    @Override
    public void violated(String expected) {
      cluster.violated(Invariant.I9_JOURNAL, node, expected, "workflow " + ID + " saw otherwise");
    }
  }
}

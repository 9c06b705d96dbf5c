package io.raftoral.workflow.engine;

import io.raftoral.workflow.EffectContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A fake external service that records side effects, controls their responses and generates unique
 * values.
 */
final class World {
  private final TestCluster cluster;
  private final List<Call> calls = new ArrayList<>();
  private final List<SteppedRuntime.SteppedThread> blocked = new ArrayList<>();

  /** The effect that runs of each workflow, of those that have one branch. */
  private final Map<String, Call> running = new HashMap<>();

  private final List<String> overlaps = new ArrayList<>();
  private boolean blocking;
  private boolean unblocked;
  private long fresh;
  private int interruptions;

  /**
   * One start of an effect.
   *
   * @param shown what its workflow had seen by then
   * @param applied how many positions of its journal its node had applied by then
   */
  record Call(EffectContext context, String shown, long applied) {
    /** The position that the idempotency key ends with. */
    long position() {
      String key = context.idempotencyKey();
      return Long.parseLong(key.substring(key.lastIndexOf('/') + 1));
    }
  }

  World(TestCluster cluster) {
    this.cluster = cluster;
  }

  /** A value that was never seen before, as time, chance or an answer of the world would be. */
  long fresh() {
    return ++fresh;
  }

  /**
   * Takes a call. While {@link #block} holds, it does not return before {@link #unblock} or an
   * interrupt.
   */
  void call(EffectContext context) throws InterruptedException {
    call(context, "");
  }

  void call(EffectContext context, String shown) throws InterruptedException {
    int node = Integer.parseInt(context.node().substring(1));
    long applied = cluster.describe(node, context.workflowId()).summary().checkpoints();
    Call call = new Call(context, shown, applied);
    calls.add(call);
    Call beside = running.put(context.workflowId(), call);
    if (beside != null && !beside.context().node().equals(context.node())) {
      overlaps.add(beside + " beside " + call);
    }
    try {
      if (blocking) {
        blocked.add(cluster.runtime.current());
        cluster.runtime.block();
      }
    } catch (InterruptedException interrupted) {
      interruptions++;
      throw interrupted;
    } finally {
      running.remove(context.workflowId(), call);
    }
  }

  /** The process of a node is gone, and with it the effects that ran there. */
  void died(int node) {
    running.values().removeIf(call -> call.context().node().equals("n" + node));
  }

  /** Effects of one workflow that ran on two nodes at a time. */
  List<String> overlaps() {
    return overlaps;
  }

  void block() {
    blocking = true;
  }

  /** Likewise, unless everything was let go before. */
  void blockAtFirst() {
    blocking = !unblocked;
  }

  void unblock() {
    blocking = false;
    unblocked = true;
    blocked.forEach(SteppedRuntime.SteppedThread::wake);
    blocked.clear();
  }

  /** How many calls were interrupted while they were blocked. */
  int interruptions() {
    return interruptions;
  }

  List<Call> calls() {
    return calls;
  }

  List<Call> calls(String effect) {
    return calls.stream().filter(call -> call.context().effect().equals(effect)).toList();
  }
}

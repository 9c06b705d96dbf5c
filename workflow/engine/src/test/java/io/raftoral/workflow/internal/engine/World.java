package io.raftoral.workflow.internal.engine;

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
  private final List<SteppedRuntime.SteppedThread> blockedThreads = new ArrayList<>();

  /** The running effect of each single-branch workflow. */
  private final Map<String, Call> running = new HashMap<>();

  private final List<String> overlaps = new ArrayList<>();
  private boolean blocking;
  private boolean unblocked;
  private long lastUniqueValue;
  private int interruptions;

  /**
   * One execution of an effect.
   *
   * @param shown the state that the workflow had observed and passed to the effect
   * @param applied the number of journal positions that its node had applied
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

  /** Returns a unique value, which stands for any non-deterministic result. */
  long fresh() {
    return ++lastUniqueValue;
  }

  /** Records a call. After {@link #block}, it waits for {@link #unblock} or an interrupt. */
  void call(EffectContext context) throws InterruptedException {
    call(context, "");
  }

  void call(EffectContext context, String shown) throws InterruptedException {
    int node = Integer.parseInt(context.node().substring(1));
    long applied = cluster.describe(node, context.workflowId()).summary().checkpoints();
    Call call = new Call(context, shown, applied);
    calls.add(call);
    Call concurrentCall = running.put(context.workflowId(), call);
    if (concurrentCall != null && !concurrentCall.context().node().equals(context.node())) {
      overlaps.add(concurrentCall + " beside " + call);
    }
    try {
      if (blocking) {
        blockedThreads.add(cluster.runtime.current());
        cluster.runtime.block();
      }
    } catch (InterruptedException interrupted) {
      interruptions++;
      throw interrupted;
    } finally {
      running.remove(context.workflowId(), call);
    }
  }

  /** Forgets the effects that were running on a crashed node. */
  void died(int node) {
    running.values().removeIf(call -> call.context().node().equals("n" + node));
  }

  /** Returns the cases in which a workflow's effects ran on two nodes concurrently. */
  List<String> overlaps() {
    return overlaps;
  }

  void block() {
    blocking = true;
  }

  /** Blocks calls, unless {@link #unblock} has already been called. */
  void blockAtFirst() {
    blocking = !unblocked;
  }

  void unblock() {
    blocking = false;
    unblocked = true;
    blockedThreads.forEach(SteppedRuntime.SteppedThread::wake);
    blockedThreads.clear();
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

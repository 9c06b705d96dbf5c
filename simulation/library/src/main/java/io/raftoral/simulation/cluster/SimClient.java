package io.raftoral.simulation.cluster;

import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.linearizability.Register.Input;
import io.raftoral.simulation.linearizability.Register.Output;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that reads and writes the replicated registers, one operation at a time. After
 * a timeout, it resends the operation with the same sequence number to another node, and eventually
 * gives up. After an unknown outcome it starts a new session, like a restarted process.
 */
final class SimClient {
  private static final long ATTEMPT_NANOS = 400_000_000L;
  private static final long GIVE_UP_NANOS = 5_000_000_000L;
  private static final long RETRY_NANOS = 20_000_000L;
  private static final int SESSIONS_PER_CLIENT = 10_000;

  private final SimCluster cluster;
  private final World world;
  private final int number;
  private final Workload workload;
  private final SimRandom random;
  private int session;
  private long sequence;
  private long valueCounter;
  private int startedOperations;

  /** Identifies the current operation. Unlike {@code startedOperations}, it never decreases. */
  private int operation;

  private int attempt;
  private int target;
  private History.@Nullable Call call;
  private World.@Nullable Event timeout;
  private World.@Nullable Event nextOperationEvent;
  private boolean stopped;
  private int completedSinceHeal;

  SimClient(SimCluster cluster, World world, int number, Workload workload) {
    this.cluster = cluster;
    this.world = world;
    this.number = number;
    this.workload = workload;
    this.random = world.random("client." + number);
    this.session = number * SESSIONS_PER_CLIENT;
  }

  void start() {
    scheduleNextOperation();
  }

  /** Abandons the current operation and starts no more. */
  void stop() {
    stopped = true;
    History.Call unfinished = call;
    if (unfinished != null) {
      finish();
      cluster.clients().history().abandoned(unfinished);
    }
  }

  /**
   * Makes an idle or finished client send another request now, to show that the healed cluster
   * makes progress.
   */
  void heal() {
    completedSinceHeal = 0;
    if (call == null) {
      World.Event pending = nextOperationEvent;
      if (pending != null) {
        pending.cancel();
      }
      startedOperations = Math.min(startedOperations, workload.operations() - 1);
      beginAfter(latency());
    }
  }

  int completedSinceHeal() {
    return completedSinceHeal;
  }

  private void scheduleNextOperation() {
    if (!stopped && startedOperations < workload.operations()) {
      beginAfter(random.exponential(workload.thinkMs() * 1e6));
    }
  }

  private void beginAfter(long nanos) {
    nextOperationEvent = world.later(nanos, this::begin);
  }

  private void begin() {
    if (stopped || call != null) {
      return;
    }
    startedOperations++;
    operation++;
    Input input = drawInput();
    boolean read = input instanceof Input.Read;
    call = new History.Call(session, read ? 0 : ++sequence, input, world.nowNanos());
    if (target == 0 || random.chance(0.2)) {
      target = anyNode();
    }
    attempt();
  }

  private Input drawInput() {
    int key = random.nextInt(workload.keys());
    if (random.nextInt(100) < workload.readPercent()) {
      return new Input.Read(key);
    }
    long value = number * 1_000_000L + ++valueCounter;
    return switch (random.nextInt(3)) {
      case 0 -> new Input.Write(key, value);
      case 1 -> new Input.Add(key, 1 + random.nextInt(3));
      default -> new Input.Cas(key, cluster.clients().lastSeen(key), value);
    };
  }

  private int anyNode() {
    return 1 + random.nextInt(cluster.nodes());
  }

  private void attempt() {
    History.Call current = call;
    if (current == null) {
      return;
    }
    if (world.nowNanos() - current.callNanos() > GIVE_UP_NANOS) {
      finish();
      cluster.clients().history().abandoned(current);
      cluster.trace(TraceLine.Kind.CLIENT, 0, "client " + number + " gives up " + current.input());
      session++;
      scheduleNextOperation();
      return;
    }
    int thisAttempt = ++attempt;
    int node = target;
    timeout = world.later(ATTEMPT_NANOS, () -> retry(thisAttempt, Mark.REQUEST_TIMED_OUT));
    long delay = latency();
    // Created now, because the client may have started another operation when the request arrives.
    Attempt answer = new Attempt(thisAttempt);
    world.after(
        delay, node, EventKind.CLIENT, () -> cluster.clients().request(node, current, answer));
  }

  private long latency() {
    return 100_000 + random.exponential(300_000);
  }

  private void retry(int thisAttempt, Mark why) {
    if (thisAttempt != attempt || call == null) {
      return;
    }
    cluster.marks().hit(why);
    cancelTimeout();
    target = anyNode();
    attempt();
  }

  private void finish() {
    call = null;
    attempt++;
    cancelTimeout();
  }

  private void cancelTimeout() {
    World.Event pending = timeout;
    if (pending != null) {
      pending.cancel();
      timeout = null;
    }
  }

  /** Receives a node's response. */
  interface Answer {
    /** Discards the response. */
    Answer NOBODY =
        new Answer() {
          @Override
          public void done(Output output, long position) {}

          @Override
          public void refused(int leader, Mark why) {}
        };

    /** Reports success. For a read, {@code position} is its position in the log order. */
    void done(Output output, long position);

    /** Reports that the request had no effect. {@code leader} is a hint for the retry. */
    void refused(int leader, Mark why);
  }

  /** One attempt. Its refusal is ignored once another attempt has started. */
  private final class Attempt implements Answer {
    private final int thisAttempt;
    private final int attemptedOperation = operation;

    private Attempt(int thisAttempt) {
      this.thisAttempt = thisAttempt;
    }

    @Override
    public void done(Output output, long position) {
      world.later(latency(), () -> accept(output, position));
    }

    @Override
    public void refused(int leader, Mark why) {
      world.later(
          latency(),
          () -> {
            if (thisAttempt == attempt && call != null) {
              cluster.marks().hit(why);
              cancelTimeout();
              target = leader > 0 ? leader : anyNode();
              world.later(random.exponential(RETRY_NANOS), SimClient.this::retryAfterRefusal);
            }
          });
    }

    private void accept(Output output, long position) {
      History.Call current = call;
      // A response to an earlier attempt of the same operation is also valid.
      if (current == null || attemptedOperation != operation) {
        return;
      }
      finish();
      completedSinceHeal++;
      world.note(output.value());
      cluster.clients().seen(current.input().key(), output.value());
      cluster.clients().history().answered(current, output, world.nowNanos(), position);
      scheduleNextOperation();
    }
  }

  private void retryAfterRefusal() {
    if (call != null && timeout == null) {
      attempt();
    }
  }
}

package io.raftoral.simulation.workload;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * A random workflow whose branches and waiting handlers share plain fields. Only one branch runs at
 * a time, for one <i>turn</i>. Every turn is folded into one hash, which selects the next steps and
 * is assigned to a replicated variable. A replica that schedules a single turn differently
 * therefore diverges. The program also checks that no code runs where it must not.
 */
final class SharedStateProgram {
  static final String SIGNAL = "poke";
  static final String UPDATE = "order";

  /** Enough assignments to fill one batch while another full batch is in flight. */
  private static final int BURST = 530;

  private final WorkflowContext context;
  private final Environment environment;
  private final ReplicatedVar<Long> published;
  private long hash;

  /** The handler that must not be interleaved with other code; empty if there is none. */
  private String exclusive = "";

  /** The services that a simulated process provides to the program. */
  interface Environment {
    /** The concurrency limit in this process's configuration. */
    int atOnce();

    /** Performs the call that {@code identity} stands for. */
    long call(EffectContext effect, long identity, boolean atMostOnce) throws Exception;

    void violated(String expected);
  }

  SharedStateProgram(WorkflowContext context, Environment environment, long seed) {
    this.context = context;
    this.environment = environment;
    published = context.replicated("hash", Long.class, 0L);
    hash = seed;
  }

  long run() {
    context.onSignal(SIGNAL, Long.class, (Long number) -> handle("signal " + number));
    context.onUpdate(
        UPDATE,
        Long.class,
        Long.class,
        (Long _) -> {},
        (Long number) -> handle("update " + number));
    if (draw("", 3) == 0) {
      // The second branch is ready while the first waits for capacity.
      context.all(List.<Callable<Long>>of(() -> keepTurn(BURST), () -> step("", 0)));
    }
    for (int round = 0; round < 4; round++) {
      fork("", 1);
    }
    if (draw("", 2) == 0) {
      context.await(context::handlersFinished);
    }
    return hash;
  }

  private long handle(String handler) {
    for (int left = 1 + draw(handler, 2); left > 0; left--) {
      switch (draw(handler, 4)) {
        case 0 -> step(handler, 1);
        case 1 -> exclusively(handler, () -> context.all(List.of(1, 2), _ -> effect(handler)));
        default ->
            exclusively(
                handler,
                () -> {
                  effect(handler);
                  effect(handler);
                });
      }
    }
    return record(handler, "end");
  }

  private void exclusively(String handler, Runnable calls) {
    exclusive = handler;
    try {
      calls.run();
    } finally {
      exclusive = "";
    }
  }

  /** Folds a turn into the hash. {@code handler} is the one that the code belongs to, or empty. */
  private long record(String handler, Object event) {
    if (!exclusive.isEmpty() && !exclusive.equals(handler)) {
      environment.violated("no other code to run during the effects of " + exclusive);
    }
    hash = Program.see(hash, handler + "/" + event);
    return hash;
  }

  private int draw(String handler, int bound) {
    return Math.floorMod(record(handler, bound), bound);
  }

  private long step(String handler, int depth) {
    long identity = record(handler, "step");
    switch (draw(handler, depth > 0 ? 7 : 6)) {
      case 0, 1 -> effect(handler);
      case 2, 3 -> context.sleep(Duration.ofMillis(draw(handler, 500)));
      case 4 -> {
        boolean met = context.await(() -> hash % 3 == 0, Program.WAIT_TIMEOUT);
        if (met != (hash % 3 == 0)) {
          environment.violated("a condition to hold when its branch resumes");
        }
      }
      case 5 -> keepTurn(1);
      default -> fork(handler, depth - 1);
    }
    published.set(record(handler, identity));
    return hash;
  }

  private long keepTurn(int assignments) {
    long before = hash;
    for (int i = 0; i < assignments; i++) {
      // Short values keep a full batch within the command size of simulated clusters.
      published.set(i % 10L);
    }
    context.commit();
    if (hash != before) {
      environment.violated("backpressure and commit() to keep the turn");
    }
    return hash;
  }

  private void fork(String handler, int depth) {
    Callable<Long> step = () -> step(handler, depth);
    boolean[] done = {false};
    Callable<Long> producer =
        () -> {
          step(handler, depth);
          done[0] = true;
          return step(handler, 0);
        };
    Callable<Long> consumer =
        () -> {
          context.await(() -> done[0]);
          return step(handler, 0);
        };
    Object result =
        switch (draw(handler, 3)) {
          case 0 -> context.all(List.of(step, step, step, step), environment.atOnce());
          case 1 -> context.all(List.of(consumer, producer, consumer));
          default -> context.race(List.of(consumer, producer, step));
        };
    record(handler, result);
  }

  private long effect(String handler) {
    boolean once = draw(handler, 3) == 0;
    long identity = hash;
    Effect<Long> effect =
        context
            .sideEffect("shared", Long.class, call -> environment.call(call, identity, once))
            .withTimeout(Program.LONG_TIMEOUT);
    try {
      return record(
          handler,
          (once ? effect.withDelivery(Delivery.AT_MOST_ONCE) : effect.withRetry(Program.RETRY))
              .call());
    } catch (OutcomeUnknownException | SideEffectFailedException _) {
      return record(handler, identity);
    }
  }
}

package io.raftoral.benchmarks.cluster;

import io.raftoral.benchmarks.load.EchoService;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Workflows that do nothing but checkpoint. Each takes how many steps to make and returns that number. */
public final class StepWorkflows {
  /** What a step is. */
  public enum Kind {
    /** Every step assigns a replicated variable: all replicas compute it, nobody waits. */
    ASSIGN,
    /** Every step is a side effect whose outcome is a value: the thread waits for each. */
    EFFECT,
    /** Three assignments and a side effect in turn. */
    MIXED,
    /** Every step is a side effect that needs a place of the queue {@value StepWorkflows#QUEUE}. */
    LIMITED,
    /** The same with a rate that is not reached, in place of that limit. */
    RATED,
    /** The same with one at a time for each key. Each effect has its own. */
    KEYED,
    /** The same with the first limit as well: of many workflows, most wait for their turn. */
    WAITING;

    /** The limits of the queue that its side effects need; empty if they need none. */
    public Optional<QueueLimits> limits() {
      QueueLimits atATime = QueueLimits.atMost(LIMITED_AT_A_TIME);
      return switch (this) {
        case ASSIGN, EFFECT, MIXED -> Optional.empty();
        case LIMITED -> Optional.of(atATime);
        case RATED -> Optional.of(QueueLimits.NONE.withRate(RATE_PER_SECOND, Duration.ofSeconds(1)));
        case KEYED -> Optional.of(QueueLimits.NONE.withRunningPerKey(1));
        case WAITING -> Optional.of(atATime.withRunningPerKey(1));
      };
    }
  }

  /** The queue of side effects that have a limit. */
  public static final String QUEUE = "bench";

  /** How many side effects with a limit may run. */
  private static final int LIMITED_AT_A_TIME = 100;

  /** Some four times what two cores get done. */
  private static final int RATE_PER_SECOND = 200_000;

  private final String value;
  private final @Nullable EchoService called;

  /** Workflows whose steps checkpoint a string which is {@code valueBytes} long as JSON. */
  public StepWorkflows(int valueBytes) {
    this(valueBytes, null);
  }

  /** The same, and side effects get that string back from a service, unless there is none. */
  public StepWorkflows(int valueBytes, @Nullable EchoService called) {
    value = "x".repeat(Math.max(0, valueBytes - 2));
    this.called = called;
  }

  /** The type that makes steps of {@code kind}. */
  public WorkflowType<Integer, Integer> type(Kind kind) {
    return WorkflowType.of("steps-" + kind.name().toLowerCase(Locale.ROOT), 1, Integer.class, Integer.class,
        (context, steps) -> run(context, kind, steps));
  }

  /** Those that need no queue, and {@link #ticker()} and {@link #sleeper()}. */
  public List<WorkflowType<?, ?>> all() {
    return List.of(type(Kind.ASSIGN), type(Kind.EFFECT), type(Kind.MIXED), ticker(), sleeper());
  }

  private int run(WorkflowContext context, Kind kind, int steps) {
    ReplicatedVar<String> variable = context.replicated("v", String.class, "");
    Effect<String> free = context.sideEffect("e", String.class, _ -> called == null ? value : called.call(value));
    Effect<String> effect = kind == Kind.LIMITED || kind == Kind.RATED ? free.withLimit(QueueEntry.in(QUEUE)) : free;
    for (int i = 0; i < steps; i++) {
      boolean assign =
          switch (kind) {
            case ASSIGN -> true;
            case EFFECT, LIMITED, RATED, KEYED, WAITING -> false;
            case MIXED -> i % 4 != 3;
          };
      if (assign) {
        variable.set(value);
      } else if (kind == Kind.KEYED || kind == Kind.WAITING) {
        effect.withLimit(QueueEntry.in(QUEUE).withKey(context.workflowId() + "/" + i)).call();
      } else {
        effect.call();
      }
    }
    return steps;
  }

  /**
   * Makes as many assignments as it is told, each committed, and then one side effect after the other for ever: the load
   * under which a leader is killed.
   */
  public WorkflowType<Integer, Integer> ticker() {
    return WorkflowType.of(
        "ticker", 1, Integer.class, Integer.class,
        (context, history) -> {
          run(context, Kind.ASSIGN, history);
          context.commit();
          Effect<String> effect = context.sideEffect("tick", String.class, effectContext -> value);
          while (true) {
            effect.call();
          }
        });
  }

  /** Sleeps for as many hours as it is told. */
  public WorkflowType<Integer, Integer> sleeper() {
    return WorkflowType.of(
        "sleeper", 1, Integer.class, Integer.class,
        (context, hours) -> {
          context.sleep(Duration.ofHours(hours));
          return hours;
        });
  }
}

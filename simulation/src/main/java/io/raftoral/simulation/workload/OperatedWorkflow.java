package io.raftoral.simulation.workload;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/**
 * The workflow of {@link OperationsWorkload}. It does what its signals say, so clients can steer it
 * into any state.
 */
final class OperatedWorkflow {
  static final String TYPE = "operated";
  static final String SIGNAL = "do";
  static final String UPDATE = "echo";
  static final String STEP = "step";

  /** An action that only {@link CompletionOperator} requests, so it is no {@link Action}. */
  static final String UNRELIABLE = "UNRELIABLE";

  static final String RUN_QUEUE = "runs";
  static final String EFFECT_QUEUE = "effects";
  static final long MAX_EFFECT_MS = 300;

  /** How long a run waits for its next signal before it completes. */
  private static final Duration SIGNAL_TIMEOUT = Duration.ofMillis(2_500);

  /** What a signal or the input tells a run to do. */
  enum Action {
    WAIT,
    EFFECT,
    EFFECT_ONCE,
    LIMITED_EFFECT,
    SHORT_SLEEP,
    LONG_SLEEP,
    START_CHILD,
    AWAIT_CHILD,
    CONTINUE,
    CONTINUE_WITH_CHILDREN,
    FAIL,
    COMPLETE
  }

  private OperatedWorkflow() {}

  /** Returns the type. A replica takes a wrong first step if {@code diverges} accepts its ID. */
  static WorkflowType<String, String> type(EffectBody<String> body, Predicate<String> diverges) {
    return WorkflowType.of(
            TYPE,
            1,
            String.class,
            String.class,
            (context, input) -> run(context, input, body, diverges))
        .withSearchable(STEP);
  }

  private static String run(
      WorkflowContext context, String input, EffectBody<String> body, Predicate<String> diverges) {
    context.onUpdate(UPDATE, String.class, String.class, (String value) -> value);
    if (diverges.test(context.workflowId())) {
      context.sleep(Duration.ofMillis(1));
    }
    ReplicatedVar<String> step = context.replicated(STEP, String.class, "");
    for (String next = input.strip();
        ;
        next =
            context
                .receive(SIGNAL, String.class, SIGNAL_TIMEOUT)
                .orElse(Action.COMPLETE.name())
                .strip()) {
      step.set(next);
      if (next.equals(UNRELIABLE)) {
        call(
            context
                .sideEffect(next, String.class, body)
                .withTimeout(Program.LONG_TIMEOUT)
                .withRetry(RetryPolicy.exponential(3, Duration.ofMillis(150)))
                .thenWait());
        continue;
      }
      switch (Action.valueOf(next)) {
        case WAIT -> {}
        case EFFECT ->
            call(context.sideEffect(next, String.class, body).withTimeout(Program.LONG_TIMEOUT));
        case EFFECT_ONCE ->
            call(
                context
                    .sideEffect(next, String.class, body)
                    .withTimeout(Program.LONG_TIMEOUT)
                    .withDelivery(Delivery.AT_MOST_ONCE));
        case LIMITED_EFFECT -> {
          // Tells canContinue that the run may be waiting for a permit.
          var _ = context.now();
          call(
              context
                  .sideEffect(next, String.class, body)
                  .withTimeout(Program.LONG_TIMEOUT)
                  .withLimit(QueueEntry.in(EFFECT_QUEUE)));
        }
        case SHORT_SLEEP -> context.sleep(Duration.ofMillis(150));
        case LONG_SLEEP -> context.sleep(Duration.ofMillis(900));
        case START_CHILD -> {
          var _ = startChild(context, body);
        }
        case AWAIT_CHILD -> {
          var _ = startChild(context, body).result();
        }
        case CONTINUE -> {
          return context.continueAsNew(Action.WAIT.name());
        }
        case CONTINUE_WITH_CHILDREN -> {
          return context.continueAsNew(Action.WAIT.name(), ContinueOptions.DEFAULT.withChildren());
        }
        case FAIL -> throw new Program.Declined();
        case COMPLETE -> {
          return context.workflowId();
        }
      }
    }
  }

  private static void call(Effect<String> effect) {
    var _ = effect.call();
  }

  private static ChildWorkflow<String> startChild(
      WorkflowContext context, EffectBody<String> body) {
    int choice = context.randomUuid().hashCode() >>> 1;
    String id = "child" + choice;
    String input = (choice % 2 == 0 ? Action.WAIT : Action.COMPLETE).name();
    ParentClosePolicy onClose = List.of(ParentClosePolicy.values()).get(choice % 3);
    return choice % 5 == 0
        ? context.startChild(type(body, _ -> false), id, input, onClose, QueueEntry.in(RUN_QUEUE))
        : context.startChild(type(body, _ -> false), id, input, onClose);
  }

  /** Whether a run of this workflow has no reason to wait, so that its journal must grow. */
  static boolean canContinue(RunRules.Run run, RunRules runs) {
    if (!run.info.type().equals(TYPE)) {
      return false;
    }
    return run.head.requests().unobservedCancelReason() != null
        || switch (run.last) {
          case null -> run.head.checkpoints() == 0;
          case Outcome.TimerSet timer ->
              timer.durationMs() == SIGNAL_TIMEOUT.toMillis() && !run.inbox.isEmpty();
          case Outcome.ChildStarted child -> {
            RunRules.Run started = runs.newest(child.start().workflowId());
            yield started != null && !started.isOpen();
          }
          // The only branches are update handlers, after which the run may still be waiting.
          case Outcome.TimeRead _, Outcome.Answered _, Outcome.BranchEnded _ -> false;
          default -> true;
        };
  }
}

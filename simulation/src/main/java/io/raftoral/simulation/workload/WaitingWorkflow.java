package io.raftoral.simulation.workload;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.List;

/**
 * The workflow of {@link WakeupWorkload}. It waits for one event, and reports through side effects
 * what its code does afterwards.
 */
final class WaitingWorkflow {
  static final String TYPE = "waiting";
  static final String MESSAGE = "message";

  /** The side effect that follows the wait. */
  static final String RESUMED = "resumed";

  /** The slow side effect that a saga must compensate. */
  static final String CHARGED = "charged";

  /** The side effect that fails at its first attempt. */
  static final String UNRELIABLE = "unreliable";

  /** The side effect that always fails. */
  static final String DECLINED = "declined";

  /** What the client does to end a wait. */
  enum Trigger {
    NONE,
    START_DELAY,
    TIMEOUT,
    SIGNAL,
    UPDATE,
    CANCEL,
    RETRY_STEP
  }

  /** The status of a finished run, and whether it has called {@link #RESUMED}. */
  enum Ending {
    RESUMES(RunStatus.COMPLETED, true),
    SKIPS(RunStatus.COMPLETED, false),
    FAILS(RunStatus.FAILED, false),
    IS_CANCELLED(RunStatus.CANCELLED, false),
    TIMES_OUT(RunStatus.TIMED_OUT, false),
    COMPENSATES(RunStatus.TIMED_OUT, true);

    final RunStatus status;
    final boolean resumes;

    Ending(RunStatus status, boolean resumes) {
      this.status = status;
      this.resumes = resumes;
    }
  }

  /** A kind of wait, with its documented ending. */
  enum Wait {
    TIMER(Trigger.NONE, Ending.RESUMES),
    BACKOFF(Trigger.NONE, Ending.RESUMES),
    OPERATOR(Trigger.RETRY_STEP, Ending.RESUMES),
    CHILD(Trigger.NONE, Ending.RESUMES),
    START_DELAY(Trigger.START_DELAY, Ending.RESUMES),
    SIGNAL(Trigger.SIGNAL, Ending.RESUMES),
    CONDITION(Trigger.UPDATE, Ending.RESUMES),
    TIMEOUT(Trigger.TIMEOUT, Ending.TIMES_OUT),
    TIMEOUT_IN_SAGA(Trigger.TIMEOUT, Ending.COMPENSATES),
    CAUGHT_CANCELLATION(Trigger.CANCEL, Ending.IS_CANCELLED),
    FAILING_HANDLER(Trigger.SIGNAL, Ending.RESUMES),
    UNFINISHED_HANDLER(Trigger.SIGNAL, Ending.RESUMES),
    CHILD_OF_CANCELLED_BRANCH(Trigger.NONE, Ending.SKIPS),
    REUSED_CHILD_ID(Trigger.NONE, Ending.SKIPS),
    DEFAULT_BACKOFF(Trigger.NONE, Ending.RESUMES),
    BUSINESS_FAILURE(Trigger.NONE, Ending.FAILS);

    final Trigger trigger;
    final Ending ending;

    Wait(Trigger trigger, Ending ending) {
      this.trigger = trigger;
      this.ending = ending;
    }
  }

  record Input(Wait kind, long waitMs) {}

  private final WorkflowContext context;
  private final EffectBody<Long> service;
  private final Duration duration;
  private boolean notified;

  private WaitingWorkflow(WorkflowContext context, EffectBody<Long> service, long waitMs) {
    this.context = context;
    this.service = service;
    duration = Duration.ofMillis(waitMs);
  }

  static WorkflowType<Input, Long> type(EffectBody<Long> service) {
    return WorkflowType.of(
        TYPE,
        1,
        Input.class,
        Long.class,
        (context, input) -> new WaitingWorkflow(context, service, input.waitMs).run(input.kind));
  }

  private Long run(Wait kind) {
    switch (kind) {
      case START_DELAY -> {}
      case TIMER -> context.sleep(duration);
      case BACKOFF -> effect(UNRELIABLE).withRetry(RetryPolicy.exponential(2, duration)).call();
      case DEFAULT_BACKOFF -> call(UNRELIABLE);
      case BUSINESS_FAILURE -> effect(DECLINED).notOn(List.of(Program.Declined.class)).call();
      case OPERATOR -> effect(UNRELIABLE).withRetry(RetryPolicy.NONE).thenWait().call();
      case CHILD -> startChild(Wait.TIMER).result();
      case SIGNAL, TIMEOUT -> receive();
      case CONDITION -> {
        context.onUpdate(MESSAGE, Long.class, Boolean.class, (Long _) -> notified = true);
        context.await(() -> notified);
      }
      case TIMEOUT_IN_SAGA ->
          context.saga(saga -> {
            saga.compensateWith(() -> call(RESUMED));
            context
                .sideEffect(CHARGED, Long.class, service)
                .withTimeout(Duration.ofMinutes(1))
                .call();
            return receive();
          });
      case CAUGHT_CANCELLATION -> {
        try {
          receive();
        } catch (WorkflowCancelledException _) {
          context.sleep(duration);
        }
      }
      case FAILING_HANDLER ->
          awaitHandler(() -> {
            throw new Program.Declined();
          });
      case UNFINISHED_HANDLER -> {
        awaitHandler(() -> {
          context.sleep(duration);
          call(RESUMED);
        });
        return 0L;
      }
      case CHILD_OF_CANCELLED_BRANCH -> {
        context.race(
            List.of(
                () -> startChild(Wait.SIGNAL).result(),
                () -> {
                  context.sleep(duration);
                  return 0L;
                }));
        try {
          context.signal(childId(), MESSAGE, 0L);
          context.child(childId(), Long.class).result();
        } catch (RefusedException | WorkflowFailedException _) {
          return 0L;
        }
      }
      case REUSED_CHILD_ID -> {
        startChild(Wait.TIMER).result();
        try {
          startChild(Wait.TIMER);
        } catch (RefusedException _) {
          return 0L;
        }
      }
    }
    return call(RESUMED);
  }

  /** Waits until a signal handler with this body has started. */
  private void awaitHandler(Runnable body) {
    context.onSignal(
        MESSAGE,
        Long.class,
        (Long _) -> {
          notified = true;
          body.run();
        });
    context.await(() -> notified);
  }

  private Long receive() {
    return context.receive(MESSAGE, Long.class);
  }

  private Long call(String effect) {
    return effect(effect).call();
  }

  private Effect<Long> effect(String name) {
    return context.sideEffect(name, Long.class, service).withTimeout(Program.LONG_TIMEOUT);
  }

  private ChildWorkflow<Long> startChild(Wait kind) {
    return context.startChild(type(service), childId(), new Input(kind, duration.toMillis()));
  }

  private String childId() {
    return context.workflowId() + "-child";
  }
}
